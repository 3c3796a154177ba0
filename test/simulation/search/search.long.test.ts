import { expect, onTestFinished, test } from 'vitest';
import { runChild } from '../../support/children.ts';
import { buildWith } from '../mutants/build.ts';
import { skippedPredecessor } from '../mutants/of-members.ts';
import { parseCase, runCase } from './case.ts';
import { SITUATIONS } from './situations.ts';

const run = (...args: string[]) =>
  runChild(process.execPath, args, { mayFail: true }).then(({ code, stdout }) => ({ code, stdout }));

test.each(Object.keys(SITUATIONS))('a fault in the situation %s changes only the steps after it', async (name) => {
  const plain = await runCase(parseCase(`${name}:1`));
  const faulty = await runCase(parseCase(`${name}:1:blackout@20`));
  expect([plain.failure, faulty.failure]).toEqual([null, null]);
  expect(faulty.steps.slice(0, 21)).toEqual(plain.steps.slice(0, 21));
  expect(faulty.steps).not.toEqual(plain.steps);
});

test('a case fails if its fault was never injected', async () => {
  expect((await runCase(parseCase('reconfiguration:1:kill@9999'))).failure?.message).toMatch(/has only \d+ steps/);
});

test('single faults expose a server that skips a membership', async () => {
  const storedLate = {
    file: 'src/server/replica/replica.ts',
    find: 'this.#ensemble.version !== version',
    replace: 'false',
  };
  const { file, dispose } = await buildWith('test/simulation/search/main.ts', [skippedPredecessor, storedLate]);
  onTestFinished(dispose);
  const searchSeed = (seed: number) => run(file, '--situation', 'two-reconfigurations', '--bail', '--seed', `${seed}`);
  let { code, stdout } = await searchSeed(1);
  // With some disk latencies the membership is stored first although it is written second.
  for (let seed = 2; seed <= 4 && code === 0; seed++) ({ code, stdout } = await searchSeed(seed));
  expect([code, stdout]).toEqual([1, expect.stringContaining('Leadership1')]);
  const [, found] = /--case (\S+)/.exec(stdout)!;
  expect((await run(file, '--case', found)).stdout).toContain('Leadership1');
  expect((await runCase(parseCase(found))).failure).toBeNull();
});

test('a fleet is founded although its first leader is killed while the followers store their epoch', async () => {
  const situation = 'founding:673572488307';
  const { steps } = await runCase(parseCase(situation));
  const kills = steps.flatMap((step, i) => (JSON.stringify(step).includes('ACKEPOCH') ? `${situation}:kill@${i}` : []));
  expect(kills).not.toEqual([]);
  for (const kill of kills) expect((await runCase(parseCase(kill))).failure, kill).toBeNull();
});
