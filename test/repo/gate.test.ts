import { expect, test } from 'vitest';
import { filesOf, QUICK_SAMPLES, RUNTIME, STABLE_INTEROP } from '../support/projects.ts';
import { SLOW } from '../support/slow-first.ts';
import { listFiles, readText } from './files.ts';

/** `.ci/run` without its comments and the functions that only `--full` calls. */
const gate = readText('.ci/run')
  .replace(/^(?:fresh_seeds|beyond_the_gate)\(\) \{$.*?^\}$/gms, '')
  .split('\n')
  .filter((line) => !/^\s*#/.test(line));

test('the test files that are listed exist, so that no rename drops one from the gate', () => {
  expect(listFiles()).toEqual(expect.arrayContaining([...STABLE_INTEROP, ...SLOW, ...QUICK_SAMPLES]));
  const files = [...filesOf('quick'), ...filesOf('long'), ...filesOf('isolated')];
  expect(RUNTIME.filter((start) => !files.some((path) => path.startsWith(start)))).toEqual([]);
});

test('the unit tests of every layer include quick ones', () => {
  const foldersOf = (paths: string[]) =>
    new Set(paths.flatMap((path) => /^test\/unit\/(?:testing|.*)\/(?=.*\.test\.ts$)/.exec(path) ?? []));
  expect(foldersOf(filesOf('quick'))).toEqual(foldersOf(listFiles()));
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
  expect(calls).toEqual(['if [ "$full" = yes ]; then beyond_the_gate; fi']);
});
