/** Directories below `test` that belong entirely to the long project. */
export const LONG_DIRECTORIES = [
  'system/corruption',
  'system/ensemble',
  'system/manual',
  'unit/cli',
  'unit/server/thread',
];

/** `npm run test:long`: long simulations, and tests that start processes, threads or a browser, or mock modules. */
export const LONG = ['{test,examples}/**/*.long.test.ts', `test/{${LONG_DIRECTORIES}}/*.test.ts`];

/** `npm run pack:check`: tests of the built package. */
export const PACKAGE = ['test/compatibility/package/*.test.ts', 'test/compatibility/releases/programs.test.ts'];
