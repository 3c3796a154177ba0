import { availableParallelism } from 'node:os';
import { fileURLToPath } from 'node:url';
import { configDefaults, defineConfig } from 'vitest/config';
import { boundImports } from './support/bound-imports.ts';
import { COMPOSE, LONG, PACKAGE } from './support/projects.ts';
import { SkipReporter } from './support/skip-reporter.ts';
import { SlowFirst } from './support/slow-first.ts';

const fromRoot = (path: string) => fileURLToPath(new URL(`../${path}`, import.meta.url));

export default defineConfig({
  root: fromRoot('.'),
  plugins: [boundImports(fromRoot('src/'))],
  resolve: {
    alias: [
      { find: /^zab-ensemble$/, replacement: fromRoot('src/index.ts') },
      { find: /^zab-ensemble\/wire$/, replacement: fromRoot('src/io/wire/index.ts') },
      { find: /^zab-ensemble\/(\w+)$/, replacement: fromRoot('src/$1/index.ts') },
    ],
  },
  test: {
    // By default a machine with two cores gets one worker.
    maxWorkers: Math.max(2, availableParallelism() - 1),
    // Generous, for busy machines. Most waits have a shorter timeout with a description (test/support/waiting.ts).
    testTimeout: 150_000,
    hookTimeout: 150_000,
    // Only the tests of the examples use `expect.poll`, because they ship without test/support.
    expect: { poll: { timeout: 60_000 } },
    setupFiles: ['test/support/setup.ts'],
    reporters: ['default', new SkipReporter()],
    sequence: { sequencer: SlowFirst },
    projects: [
      {
        extends: true,
        test: {
          name: 'quick',
          include: ['{test,examples}/**/*.test.ts'],
          exclude: [...configDefaults.exclude, 'test/compatibility/interop/**', ...LONG, ...PACKAGE, ...COMPOSE],
          // Loading the library again for each file would take as long as the tests. It has no module-level state.
          isolate: false,
        },
      },
      { extends: true, test: { name: 'long', include: LONG } },
      { extends: true, test: { name: 'package', include: PACKAGE } },
      // The first build pulls an image.
      { extends: true, test: { name: 'compose', include: COMPOSE, testTimeout: 600_000 } },
    ],
  },
});
