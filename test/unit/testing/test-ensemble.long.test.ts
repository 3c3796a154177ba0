import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { beforeAll, expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';

let program = '';
beforeAll(async () => {
  program = fileURLToPath(await bundle(new URL('test-ensemble-program.ts', import.meta.url)));
});

test.for([
  ['real timers', []],
  ['the mock timers of node:test enabled before the import', ['--mock-timers']],
] as const)('a process exits by itself after closing its test ensembles, with %s', async ([, flags]) => {
  const { stdout } = await promisify(execFile)(process.execPath, [program, ...flags], { timeout: 20_000 });
  expect(stdout).toBe('[]\n');
});
