import { availableParallelism, devNull } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { boundImports } from './support/bound-imports.ts';
import { BriefReporter } from './support/brief-reporter.ts';
import { resolveThreadScript } from './support/bundle.ts';
import { CHEAP_COMPILER, LARGE_NURSERY } from './support/node-options.ts';
import { filesOf } from './support/projects.ts';
import { SkipReporter } from './support/skip-reporter.ts';
import { SlowFirst } from './support/slow-first.ts';

const fromRoot = (path: string) => join(import.meta.dirname, `../${path}`);

/** Most files share workers, because loading and compiling the library again would take as long as their tests. */
const SHARED = { isolate: false, setupFiles: ['test/support/shared-worker.ts'] };

/** The AWS SDK must neither ask a metadata service nor read the user's settings. */
const NO_AWS = { AWS_EC2_METADATA_DISABLED: 'true', AWS_CONFIG_FILE: devNull, AWS_SHARED_CREDENTIALS_FILE: devNull };

export default defineConfig({
  root: fromRoot('.'),
  plugins: [boundImports(fromRoot('src/')), { name: 'thread script', enforce: 'pre', resolveId: resolveThreadScript }],
  resolve: {
    alias: [
      { find: /^zab-ensemble$/, replacement: fromRoot('src/index.ts') },
      { find: /^zab-ensemble\/wire$/, replacement: fromRoot('src/io/wire/index.ts') },
      { find: /^zab-ensemble\/(\w+)$/, replacement: fromRoot('src/$1/index.ts') },
    ],
  },
  test: {
    // By default a machine with two cores gets one worker. Many tests wait in real time, so it takes three.
    maxWorkers: Math.max(3, availableParallelism() - 1),
    // These limits only end a test that hangs, because a busy machine takes several times as long as an idle one. Most
    // waits have a shorter timeout with a description (test/support/waiting.ts).
    testTimeout: 600_000,
    hookTimeout: 600_000,
    // Only the tests of the examples use `expect.poll`, because they ship without test/support.
    expect: { poll: { timeout: 60_000 } },
    // Otherwise the start of a test would erase the calls that a concurrent test has recorded.
    clearMocks: false,
    globalSetup: 'test/support/global-setup.ts',
    setupFiles: ['test/support/setup.ts'],
    silent: 'passed-only',
    reporters: [new BriefReporter(), new SkipReporter()],
    sequence: { sequencer: SlowFirst },
    projects: [
      { extends: true, test: { name: 'quick', include: filesOf('quick'), ...SHARED, execArgv: [CHEAP_COMPILER] } },
      { extends: true, test: { name: 'long', include: filesOf('long'), ...SHARED, execArgv: [LARGE_NURSERY] } },
      { extends: true, test: { name: 'isolated', include: filesOf('isolated'), execArgv: [CHEAP_COMPILER] } },
      { extends: true, test: { name: 'package', include: filesOf('package'), execArgv: [CHEAP_COMPILER] } },
      { extends: true, test: { name: 'compose', include: filesOf('compose') } },
      { extends: true, test: { name: 'frameworks', include: filesOf('frameworks') } },
      { extends: true, test: { name: 's3', include: filesOf('s3'), env: NO_AWS } },
    ],
  },
});
