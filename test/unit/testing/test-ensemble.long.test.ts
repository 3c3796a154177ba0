import { fileURLToPath } from 'node:url';
import { beforeAll, expect, test } from 'vitest';
import { bundle } from '../../support/bundle.ts';
import { runChild } from '../../support/children.ts';

let program = '';
beforeAll(async () => {
  program = fileURLToPath(await bundle(new URL('test-ensemble-program.ts', import.meta.url)));
});

test.for([
  ['real timers', []],
  ['the mock timers of node:test enabled before the import', ['--mock-timers']],
] as const)('a process exits by itself after closing its test ensembles, with %s', async ([, flags]) => {
  const { stdout } = await runChild(process.execPath, [program, ...flags], { timeout: 20_000 });
  expect(stdout).toBe('[]\n');
});
