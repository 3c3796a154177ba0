import { expect, test } from 'vitest';
import { filesOf, projectOf, QUICK_SAMPLES, RUNTIME, STABLE_INTEROP } from '../support/projects.ts';
import { SLOW } from '../support/slow-first.ts';
import { listFiles, readText } from './files.ts';

const script = readText('.ci/run');

/** `.ci/run` without its comments and the functions that only `--full` calls. */
const gate = script
  .replace(/^part_\w+\(\) \{$.*?^\}$/gms, '')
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
  const calls = gate.filter((line) => line.includes('part_'));
  expect(calls).toEqual([expect.stringMatching(/^for part in "\$\{chosen\[@]}"/)]);
});

test('--full lists every part', () => {
  const defined = script.match(/(?<=^part_)\w+/gm);
  expect(/^readonly parts=\((.*)\)$/m.exec(script)![1].split(' ')).toEqual(defined);
});

test('each quick, long and thorough file is in one part of --full', () => {
  const folders = script
    .match(/(?<=^ {2}thorough_tests \w+ ).*/gm)!
    .flatMap((line) => line.split(' '))
    .flatMap(
      (word) =>
        /\{(.*)}/
          .exec(word)?.[1]
          .split(',')
          .map((name) => word.replace(/\{.*}/, name)) ?? word,
    );
  const files = listFiles().filter((path) => path.endsWith('.test.ts') && /quick|long|isolated/.test(projectOf(path)));
  expect(files.filter((path) => folders.filter((folder) => path.includes(folder)).length !== 1)).toEqual([]);
});
