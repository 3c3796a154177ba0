import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { CHEAP_COMPILER } from '../../support/node-options.ts';
import { STABLE_INTEROP } from '../../support/projects.ts';
import { SlowFirst } from '../../support/slow-first.ts';

const fromRoot = (path: string) => join(import.meta.dirname, `../../../${path}`);

/**
 * What needs Debian's packages of Apache ZooKeeper and its clients. Three files at a time keep two cores busy: each
 * starts several servers, but often waits.
 */
export default defineConfig(({ mode }) => ({
  root: fromRoot('.'),
  resolve: {
    alias: [
      { find: /^zab-ensemble$/, replacement: fromRoot('src/index.ts') },
      { find: /^zab-ensemble\/wire$/, replacement: fromRoot('src/io/wire/index.ts') },
      { find: /^zab-ensemble\/(\w+)$/, replacement: fromRoot('src/$1/index.ts') },
    ],
  },
  test: {
    include: mode === 'stable' ? STABLE_INTEROP : ['test/compatibility/interop/**/*.test.ts'],
    exclude: mode === 'rest' ? STABLE_INTEROP : [],
    execArgv: [CHEAP_COMPILER],
    globalSetup: 'test/compatibility/interop/build.ts',
    setupFiles: ['test/support/setup.ts'],
    testTimeout: 400_000,
    hookTimeout: 400_000,
    pool: 'forks',
    maxWorkers: 3,
    // Loading the library again for each file would take seconds.
    isolate: false,
    sequence: { sequencer: SlowFirst },
  },
}));
