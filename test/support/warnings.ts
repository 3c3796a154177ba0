/*
 * Many tests provoke a warning of the library, which Node.js would print without naming the test. As console output,
 * it is reported with its test, and only if that fails. Node.js still prints all other warnings.
 */

const printers = process.listeners('warning');
process.removeAllListeners('warning');
process.on('warning', (warning) => {
  if (warning.name === 'ZabWarning') console.warn(String(warning));
  else for (const print of printers) print(warning);
});
