import { bold, red } from '../../../examples/support/print.ts';
import { RpcChild } from '../../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../../support/directories.ts';
import { within } from '../../support/waiting.ts';
import { type Result, type Row, type Settings, tenths, whole } from '../report.ts';
import { spread } from '../stats.ts';
import type { Line, WidthHandlers } from './process.ts';

const WORST = 15;

/** One garbage collection can cause this growth, so even `--quick` takes the median of three runs from here on. */
const SUSPECT = 2;

/** A case that takes longer than this has failed, ms. */
const PATIENCE = 120_000;

/** `runs` has the CPU times at both sizes, µs. It is empty if the build lacks the case, or if the case has failed. */
interface Measured extends Line {
  readonly runs: readonly number[][];
}

const titleOf = ({ name, through }: Line): string => `${name} (${through})`;
const microseconds = (time: number): string => (time < 10 ? time.toPrecision(2) : whole(time));

async function runsOf(child: RpcChild<WidthHandlers>, line: Line, folder: string, quick: boolean): Promise<number[][]> {
  const run = (): Promise<number[]> =>
    within('the case', child.call('measure', { ...line, folder, pass: quick ? 15 : 50 }), PATIENCE);
  const first = await run();
  return quick && first[1] / first[0] < SUSPECT ? [first] : [first, await run(), await run()];
}

/** Measures the selected lines. After a failure the others follow in a new process, and the command fails. */
async function* measure({ folder: parent, quick, cases = /./ }: Settings): AsyncGenerator<Measured, void> {
  const folder = temporaryDirectory('bench-width', { parent });
  const start = (): RpcChild<WidthHandlers> => new RpcChild('width', new URL('process.ts', import.meta.url));
  let child = start();
  try {
    const lines = (await child.call('lines', undefined)).filter((line) => cases.test(titleOf(line)));
    if (lines.length === 0) throw new Error(`no case matches ${cases}`);
    const failed: string[] = [];
    for (const line of lines) {
      let runs: number[][] = [];
      try {
        if (!line.isMissing) runs = await runsOf(child, line, folder, quick);
      } catch (error) {
        console.log(red(`  FAILED: ${titleOf(line)}: ${(error as Error).message}`));
        failed.push(titleOf(line));
        process.exitCode = 1;
        await child.kill();
        child = start();
      }
      yield { ...line, runs };
    }
    if (failed.length > 0) console.log(red(`\n  FAILED: ${failed.join('; ')}`));
  } finally {
    await child.kill();
    removeDirectory(folder);
  }
}

/** The times at each size. Without a run they are NaN. */
const timesOf = (line: Measured): Result[] =>
  line.sizes.map((n, at) => ({
    what: `${titleOf(line)}, n = ${whole(n)}`,
    unit: 'µs',
    value: spread(line.runs.map((times) => times[at])),
    show: microseconds,
  }));

const growthOf = (line: Measured): Result => ({
  what: titleOf(line),
  unit: 'times',
  value: spread(line.runs.map(([usual, tenfold]) => tenfold / usual)),
  show: tenths,
  note: timesOf(line)
    .map(({ value }, at) => `${microseconds(value.median)} µs at ${whole(line.sizes[at])}`)
    .join(', '),
});

const columns = (name: string, through: string, ...figures: string[]): string =>
  `  ${name.padEnd(50)} ${through.padEnd(8)}${figures.map((figure) => figure.padStart(11)).join('')}`;

export const width: Row = {
  name: 'width',
  how: 'Every feature of the manual through each interface: the CPU time of an operation at the size n and at ten times that.',
  warmth: 'Briefly warm: all cases share a process, and each runs once before it is measured. A thread is new in each.',
  async run(settings) {
    console.log(bold(columns('case', 'through', 'n', 'µs at n', 'µs at 10 n', 'growth')));
    const growths: Result[] = [];
    for await (const line of measure(settings)) {
      if (line.isMissing) console.log(columns(line.name, line.through, 'skipped'));
      if (line.runs.length === 0) continue;
      const growth = growthOf(line);
      const times = timesOf(line).map(({ value }) => microseconds(value.median));
      console.log(columns(line.name, line.through, whole(line.sizes[0]), ...times, tenths(growth.value.median)));
      growths.push(growth);
    }
    console.log(
      bold(
        `\n  The worst growths of ${growths.length}, whose median is ${tenths(spread(growths.map(({ value }) => value.median)).median)}:`,
      ),
    );
    return growths.sort((a, b) => b.value.median - a.value.median).slice(0, WORST);
  },
  async *turns(settings) {
    for await (const line of measure(settings)) yield* timesOf(line);
  },
};
