import { expect, test } from 'vitest';
import { STABLE_INTEROP } from '../support/projects.ts';
import { SLOW } from '../support/slow-first.ts';
import { listFiles, readText } from './files.ts';

/** `.ci/run` without its comments and the functions that only `--full` calls. */
const gate = readText('.ci/run')
  .replace(/^(?:fresh_seeds|beyond_the_gate)\(\) \{$.*?^\}$/gms, '')
  .split('\n')
  .filter((line) => !/^\s*#/.test(line));

test('the test files that are listed exist, so that no rename drops one from the gate', () => {
  expect(listFiles()).toEqual(expect.arrayContaining([...STABLE_INTEROP, ...SLOW]));
});

test('neither the commit, the time nor chance selects what the gate runs', () => {
  expect(gate.filter((line) => /\bHEAD\b|\bdate\b|RANDOM|--shard|--shuffle|--minutes/.test(line))).toEqual([]);
});

test('the gate names the first seed of its simulations, which would otherwise follow from the time', () => {
  const simulations = gate.filter((line) => line.includes('npm run sim'));
  expect(simulations).not.toEqual([]);
  expect(simulations.filter((line) => !/--from \d/.test(line))).toEqual([]);
});

test('only --full calls the functions that these checks omit', () => {
  const calls = gate.filter((line) => /fresh_seeds|beyond_the_gate/.test(line));
  expect(calls).toHaveLength(2);
  for (const call of calls) expect(call).toMatch(/if \[ "\$full" = yes \]; then (?:fresh_seeds|beyond_the_gate);/);
});
