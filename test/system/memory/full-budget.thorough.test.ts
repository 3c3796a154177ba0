import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import type { Shape } from './full-budget-program.ts';

const program = fileURLToPath(await bundle(new URL('full-budget-program.ts', import.meta.url)));

test.each<Shape>([
  'jobs',
  'jobs that are rejected',
  'delayed jobs',
  'jobs with ids',
  'a key for each job',
  'a key for two jobs',
  'keys that fail',
  'keys that are rejected',
  'jobs in short queues',
  'keys beside a map',
  'entries with a ttl',
  'entries of small objects',
  'a mirror',
  'members of a group',
  'contenders of a lock',
])('a small heap holds the consumer of a full budget: %s', { timeout: 300_000 }, async (shape) => {
  const directory = temporaryDirectory('full-budget');
  for (const step of ['fill', 'consume']) {
    const args = ['--max-old-space-size=48', program, step, shape, directory];
    expect((await runChild(process.execPath, args)).code).toBe(0);
  }
});
