/** Directories below `test` that belong entirely to the long project. */
export const LONG_DIRECTORIES = ['cli', 'corruption', 'ensemble', 'manual', 'thread'];

/** `npm run test:long`: long simulations, and tests that start processes, threads or a browser, or mock modules. */
export const LONG = ['{test,examples}/**/*.long.test.ts', `test/{${LONG_DIRECTORIES}}/*.test.ts`];

/** `npm run pack:check`: tests of the built package. */
export const PACKAGE = ['test/package/*.test.ts', 'test/releases/programs.test.ts'];
