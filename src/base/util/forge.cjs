/* This file names only the modules of node-forge that PKCS12 stores and SASL need, because the package contains them. */

exports.forge = require('node-forge/lib/forge.js');
// Each of these modules adds itself to that object.
require('node-forge/lib/asn1.js');
require('node-forge/lib/des.js');
require('node-forge/lib/md5.js');
require('node-forge/lib/rc2.js');
