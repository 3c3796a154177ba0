import { copyFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import type { TransportHarness } from '../../../../src/testing/conformance/transport/bench.ts';
import { transportConformance } from '../../../../src/testing/conformance/transport/suite.ts';
import { bundle } from '../../../support/bundle.ts';
import { runChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { Rig } from '../network-kit.ts';
import { runCase } from './contract.ts';
import { tcpHarness } from './simulated-harnesses.ts';
import { cases } from './skips-program.ts';

const installed = (file: string): string => join(import.meta.dirname, `../../../../node_modules/${file}`);

/** Registers the cases as the manual says, runs Node.js with `args`, and returns the output. */
async function outputOf(args: readonly string[], imports = ''): Promise<string> {
  const cwd = temporaryDirectory('skips');
  copyFileSync(await bundle(new URL('./skips-program.ts', import.meta.url)), join(cwd, 'cases.mjs'));
  writeFileSync(join(cwd, 'package.json'), '{ "jest": { "transform": {}, "testRegex": "test.mjs$" } }');
  writeFileSync(
    join(cwd, 'a.test.mjs'),
    `${imports}import { cases } from './cases.mjs';\nfor (const { name, run } of cases) it(name, run);`,
  );
  const { stdout, stderr } = await runChild(process.execPath, args, { cwd, env: { NO_COLOR: '1' }, mayFail: true });
  return stdout + stderr;
}

it('Vitest reports a skipped case with its reason', async () => {
  const output = await outputOf([installed('vitest/vitest.mjs'), 'run', '--globals', '--reporter=verbose']);
  expect(output).toContain('1 failed | 1 passed | 1 skipped');
  expect(output).toMatch(/cannot run.*the harness has no lever/);
});

it('node:test reports a skipped case with its reason', async () => {
  const output = await outputOf(['--test-reporter=tap', 'a.test.mjs'], "import { it } from 'node:test';");
  expect(output).toContain('cannot run # SKIP the harness has no lever');
  expect(output).toMatch(/# pass 1\n# fail 1\n/);
});

it('Jest fails a case that it cannot skip', async () => {
  const output = await outputOf([
    '--experimental-vm-modules',
    installed('jest/bin/jest.js'),
    '--no-watchman',
    '--cacheDirectory=cache',
  ]);
  expect(output).toContain('the test cannot run: the harness has no lever. To skip such tests, call run({ skip');
  expect(output).toContain('2 failed, 1 passed');
});

it('the transport suite refuses a misspelt ability', () => {
  expect(() => transportConformance(vi.fn(), { cut: true } as never)).toThrow('the closest match is cuts');
});

it('a runner can pass its context as `this`', async () => {
  const context = { skip: vi.fn() };
  await cases[1].run.call(context);
  expect(context.skip).toHaveBeenCalledExactlyOnceWith('the harness has no lever');
});

it.each<[string, string, Partial<TransportHarness>]>([
  ['the harness has no cut', 'during a partition', { cut: undefined }],
  ['the harness has cut, but the suite was not given { cuts: true }', 'during a partition', {}],
  ['the harness has stall, but the suite was not given { stalls: true }', 'when a stall ends', {}],
  [
    'server 4294967295 could not be set up',
    'the id 4294967295',
    {
      addresses: async (ids) =>
        ids.map((id) => ({ id, host: 'host1', quorumPort: 2000 + id, electionPort: 3000 + id })),
    },
  ],
])('the transport suite says that %s', async (reason, part, changes) => {
  const dispose = vi.fn();
  const suite = transportConformance(async () => ({ ...tcpHarness(new Rig(6, 1)), ...changes, dispose }));
  await expect(runCase(suite, part)).rejects.toThrow(`skipped: ${reason}`);
  expect(dispose).toHaveBeenCalledOnce();
});
