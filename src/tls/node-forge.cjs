/* The parts of node-forge that read PKCS12. The build bundles them into a file of this name, so the package has its own copy. */

require('node-forge/lib/pkcs12');
require('node-forge/lib/md.all');

module.exports = require('node-forge/lib/forge');
