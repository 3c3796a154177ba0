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

/** `npm run test:compose`: needs a Docker engine, and is therefore outside the gate. */
export const COMPOSE = ['test/system/containers/compose.test.ts'];

/**
 * The interoperability tests that `.ci/run` runs: all that involve earlier releases, and a short test of each boundary
 * with Apache ZooKeeper. Tests that kill Apache's servers under load stay out, because defects of those servers can
 * decide their outcome.
 */
export const STABLE_INTEROP = [
  // Earlier releases.
  'rolling-upgrade',
  'release-calls',
  'shared-recipes',
  'recipes/earlier-release',
  // The election and quorum ports.
  'join',
  'mixed-sync',
  'mixed-sections',
  // The client port, from both sides.
  'client',
  'odd-multi',
  'sasl',
  'words',
  'recipes/queues',
  // The data directory.
  'backup',
].map((name) => `test/compatibility/interop/${name}.test.ts`);
