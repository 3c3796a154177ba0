/*
 * The built counterpart of package-files.ts. It is CommonJS because `require` loads a module on demand in a way that
 * bundlers follow, and because `import.meta` does not survive bundling.
 */

// In a bundle, `module` has no file name or that of the bundle, whose directory belongs to the application.
exports.libraryPath = /package-files\.cjs$/.test(module.filename) ? module.filename : undefined;

exports.workerScript = (unpack) => unpack(require('./embedded/worker.cjs'));

exports.pageText = (name) => require('./embedded/page.cjs')[name];
