/*
 * This file is CommonJS because `require` loads a module on demand in a way that bundlers follow. It names only the
 * modules of node-forge that PKCS12 stores need, because the build puts them into the package.
 */

exports.forge = () => {
  const forge = require('node-forge/lib/forge.js');
  // Each of these modules adds itself to that object.
  require('node-forge/lib/asn1.js');
  require('node-forge/lib/des.js');
  require('node-forge/lib/rc2.js');
  return forge;
};
