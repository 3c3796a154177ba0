/*
 * This file is CommonJS because `require` loads a module on demand in a way that bundlers follow. The other modules of
 * node-forge require built-ins, which fails in a bundle that is an ES module.
 */

exports.forge = () => {
  const forge = require('node-forge/lib/forge.js');
  // Each of these modules adds itself to that object.
  require('node-forge/lib/asn1.js');
  require('node-forge/lib/des.js');
  require('node-forge/lib/rc2.js');
  return forge;
};
