import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dim } from '../../examples/support/print.ts';
import type { Result, Row, Settings } from './report.ts';
import { spread } from './stats.ts';

/*
 * A row with this build and with an earlier one, in turns. Only a new process can load the earlier build, so a row must
 * run the library in a `Child`, or in a process with `buildOptions`.
 */

/** Options of Node with which a process gets the build in `folder` as `zab-ensemble`. */
function optionsFor(folder: string): string[] {
  const build = pathToFileURL(join(resolve(folder), 'dist', 'index.js'));
  if (!existsSync(build)) throw new Error(`${folder} has no build of the package: run "npm ci && npm run build" there`);
  const urls = {
    'zab-ensemble': build,
    'zab-ensemble/recipes': new URL('recipes/index.js', build),
    'zab-ensemble/testing': new URL('testing/index.js', build),
  };
  const hook = `import { registerHooks } from 'node:module';
    const urls = ${JSON.stringify(urls)};
    const resolve = (name, context, next) =>
      Object.hasOwn(urls, name) ? { url: urls[name], format: 'module', shortCircuit: true } : next(name, context);
    registerHooks({ resolve });`;
  return ['--import', `data:text/javascript,${encodeURIComponent(hook)}`];
}

/** The options with which a process without this one's loader gets the build whose turn it is. */
export const buildOptions = (): string[] =>
  process.execArgv.filter((option) => option.startsWith('data:')).map((url) => `--import=${url}`);

/** The same result of this build and of the earlier one. */
type Pair = readonly [present: Result, earlier: Result];

/**
 * Prints each result of `row` as a multiple of what it is with the build in `folder`: the median of the rounds, and
 * their range.
 */
export async function compare(row: Row, given: Settings, folder: string, roundCount: number): Promise<void> {
  const settings = { ...given, isAlone: true };
  // Both builds are loaded through the hook, because it takes time too.
  const options = [join(import.meta.dirname, '../..'), folder].map(optionsFor);
  const { turns } = row;
  const rounds: Pair[][][] = [];
  for (let round = 0; round < roundCount; round++) {
    if (turns === undefined) {
      const [present, earlier] = await both(round, options, () => row.run(settings));
      rounds.push(present.map((result, i) => [[result, earlier[i]]]));
    } else rounds.push(await inShortTurns(round, options, [turns(settings), turns(settings)]));
  }
  for (const i of rounds[0].keys()) print(rounds.map((round) => round[i]));
}

/**
 * Measures this build (0) and the earlier one (1). The order depends on `round`, because whoever comes first may meet a
 * colder machine.
 */
async function both<T>(
  round: number,
  options: readonly string[][],
  measure: (build: number) => Promise<T>,
): Promise<T[]> {
  const results: T[] = [];
  for (const build of round % 2 === 0 ? [0, 1] : [1, 0])
    results[build] = await withOptions(options[build], () => measure(build));
  return results;
}

/** The pairs of each result. */
async function inShortTurns(
  round: number,
  options: readonly string[][],
  builds: readonly AsyncGenerator<Result, void>[],
): Promise<Pair[][]> {
  const pairs = new Map<string, Pair[]>();
  try {
    for (;;) {
      const [{ value: present }, { value: earlier }] = await both(round, options, (build) => builds[build].next());
      if (!present || !earlier) return [...pairs.values()];
      pairs.set(present.what, [...(pairs.get(present.what) ?? []), [present, earlier]]);
    }
  } finally {
    await Promise.all(builds.map((build) => build.return()));
  }
}

function print(rounds: readonly (readonly Pair[])[]): void {
  const all = rounds.flat();
  const { what, unit, show } = all[0][0];
  if (all.flat().some(({ value }) => value.runs === 0))
    return console.log(`  ${what.padEnd(46)} ${dim('skipped: one of the builds has no result')}`);
  const [now, before] = [0, 1].map((build) => show(spread(all.map((pair) => pair[build].value.median)).median));
  const ratios = spread(
    rounds.map(
      (pairs) => spread(pairs.map(([present, earlier]) => present.value.median / earlier.value.median)).median,
    ),
  );
  const range = dim(`${ratios.min.toFixed(2)} to ${ratios.max.toFixed(2)}`);
  console.log(
    `  ${what.padEnd(46)} ${`${now} ${unit}, before ${before}`.padEnd(46)} ${ratios.median.toFixed(2)} times  ${range}`,
  );
}

/** Every process that is started meanwhile has these options too: `Child` passes on those of this one. */
async function withOptions<T>(options: readonly string[], run: () => Promise<T>): Promise<T> {
  const { length } = process.execArgv;
  process.execArgv.push(...options);
  try {
    return await run();
  } finally {
    process.execArgv.length = length;
  }
}
