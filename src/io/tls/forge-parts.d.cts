/** The object to which each module of node-forge adds itself. Only the whole package has types. */
declare module 'node-forge/lib/forge.js' {
  import forge = require('node-forge');
  export = forge;
}
