/* CommonJS, because only `require` loads a module on demand, synchronously, and in a way that an application's bundler follows. */

exports.loadForge = () => require('./node-forge.cjs');
