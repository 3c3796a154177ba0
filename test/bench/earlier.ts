import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { dim } from '../../examples/support/print.ts';
import type { Result, Row, Settings } from './report.ts';
import { spread } from './stats.ts';

/* A row with this build and with an earlier one, in turns. */

const ROUNDS = 5;

const dataUrl = (code: string): string => `data:text/javascript,${encodeURIComponent(code)}`;

/** Options of Node with which a process gets the build in `folder` as `zab-ensemble`. */
function optionsFor(folder: string): string[] {
  const build = pathToFileURL(join(resolve(folder), 'dist', 'index.js'));
  if (!existsSync(build)) throw new Error(`${folder} has no build of the package: run "npm ci && npm run build" there`);
  const hook = `export const resolve = (name, context, next) =>
    name === 'zab-ensemble' ? { url: '${build.href}', format: 'module', shortCircuit: true } : next(name, context);`;
  return ['--import', dataUrl(`import { register } from 'node:module'; register(${JSON.stringify(dataUrl(hook))});`)];
}

/** Prints each result of `row` as a multiple of what it is with the build in `folder`. */
export async function compare(row: Row, given: Settings, folder: string): Promise<void> {
  const settings = { ...given, isAlone: true };
  const options = optionsFor(folder);
  const present: Result[][] = [];
  const earlier: Result[][] = [];
  const measurePresent = async (): Promise<void> => void present.push(await row.run(settings));
  const measureEarlier = async (): Promise<void> => void earlier.push(await withOptions(options, () => row.run(settings)));
  for (let round = 0; round < ROUNDS; round++) {
    // Whoever comes first may meet a colder machine.
    for (const measure of round % 2 === 0 ? [measurePresent, measureEarlier] : [measureEarlier, measurePresent]) await measure();
  }
  for (const [i, { what, unit, show }] of present[0].entries()) {
    const medians = (runs: readonly Result[][]): number[] => runs.map((results) => results[i].value.median);
    const [now, before] = [present, earlier].map((runs) => show(spread(medians(runs)).median));
    const ratios = spread(medians(present).map((value, round) => value / medians(earlier)[round]));
    const range = dim(`${ratios.min.toFixed(2)} to ${ratios.max.toFixed(2)}`);
    console.log(`  ${what.padEnd(46)} ${`${now} ${unit}, before ${before}`.padEnd(46)} ${ratios.median.toFixed(2)} times  ${range}`);
  }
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
