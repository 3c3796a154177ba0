import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePortRanges } from '../../examples/support/ports.ts';
import { sendRequests } from '../support/busy-application.mjs';
import { temporaryDirectory } from '../support/directories.ts';
import { InstanceProcess } from '../unit/operations/fleet/instance-process.ts';
import { buildOptions } from './earlier.ts';
import { hundredths, type Result, type Row, tenths } from './report.ts';
import { spread } from './stats.ts';

const PROGRAM = join(import.meta.dirname, 'host-program.mjs');
/** V8 shrinks the heap of a new process during its first seconds, so an idle one is measured after as long a wait. */
const IDLE_SECONDS = 10;

type Usage = Record<'port' | 'cpu' | 'wakeups' | 'rss', number>;

/** Sizes are in MiB. The limit of the `container` is reported to the library, and not enforced. */
interface Scenario {
  readonly work: 'start' | 'idle' | 'uploads' | 'reports' | 'awaits';
  readonly requests?: number;
  readonly container?: number;
  readonly heapLimit?: number;
  readonly heap?: number;
  readonly hasJob?: boolean;
}

const RATIOS: readonly (readonly [what: string, scenario: Scenario, target?: number])[] = [
  ['uploads in 256 MiB', { work: 'uploads', requests: 1000, container: 256, heapLimit: 256, heap: 50 }, 1.2],
  ['reports in 1 GiB that V8 does not see', { work: 'reports', requests: 1600, container: 1024, heapLimit: 4096 }, 1.2],
  ['awaits', { work: 'awaits', requests: 3000 }],
  ['awaits while a job runs', { work: 'awaits', requests: 3000, hasJob: true }],
];

/** What the first of some applications uses. Each has a replica with its options, or none without them. */
async function measure(scenario: Scenario, replicas: readonly (object | undefined)[]): Promise<Usage> {
  const { work, requests = 0, heapLimit } = scenario;
  const flags = buildOptions();
  if (heapLimit !== undefined) flags.push(`--max-old-space-size=${heapLimit}`);
  const all = replicas.map((given) => {
    const options = given && { ...given, dataDir: temporaryDirectory('host') };
    return new InstanceProcess<{ usage(): Promise<Usage> }>([process.execPath, ...flags, PROGRAM], {
      ...scenario,
      options,
    });
  });
  try {
    const started = await all[0].call('usage');
    if (work === 'start') return started;
    const run = async (count: number): Promise<Usage> => {
      await (work === 'idle' ? sleep(1000 * IDLE_SECONDS) : sendRequests(started.port, work, count));
      return all[0].call('usage');
    };
    const [before, after] = [await run(requests / 4), await run(requests)];
    return { ...after, cpu: after.cpu - before.cpu, wakeups: after.wakeups - before.wakeups };
  } finally {
    await Promise.all(all.map((application) => application.kill()));
  }
}

async function fleet(): Promise<object[]> {
  const [ports, secret] = [await freePortRanges(3, 3), randomBytes(32).toString('hex')];
  return ports.map((port) => ({ port, secret, discover: ports.map((other) => `127.0.0.1:${other}`) }));
}

export const host: Row = {
  name: 'host',
  how: 'What an HTTP application pays for a replica that it hardly uses. A ratio is its CPU time with the library to that without.',
  warmth: 'A fifth of the requests warm the application up. The start is cold.',
  async run({ quick }) {
    const results: Result[] = [];
    const repeat = async <T>(once: () => Promise<T>): Promise<T[]> => {
      const runs: T[] = [];
      while (runs.length < (quick ? 1 : 3)) runs.push(await once());
      return runs;
    };
    const add = (what: string, unit: string, values: number[], most?: number): void => {
      const target = most === undefined ? undefined : ({ value: most, better: 'less' } as const);
      results.push({ what, unit, value: spread(values), show: unit === 'times' ? hundredths : tenths, target });
    };
    const compare = async (what: string, scenario: Scenario, target?: number) => {
      const pairs = await repeat(async () => [await measure(scenario, [{}]), await measure(scenario, [undefined])]);
      const ratios = pairs.map(([own, bare]) => own.cpu / bare.cpu);
      add(`CPU of ${what}`, 'times', ratios, target);
      return pairs;
    };
    for (const row of RATIOS) await compare(...row);
    const starts = await compare('a start', { work: 'start' }, 1.5);
    const added = (key: keyof Usage, unit: number) => starts.map(([own, bare]) => (own[key] - bare[key]) / unit);
    add('CPU that a start adds', 'ms', added('cpu', 1));
    add('memory that a start adds', 'MiB', added('rss', 2 ** 20));
    for (const [who, replicas, target] of [
      ['single server', [{}], 15],
      ['voter', await fleet(), undefined],
    ] as const) {
      const runs = await repeat(() => measure({ work: 'idle' }, replicas));
      const rate = (key: keyof Usage, unit: number) => runs.map((run) => run[key] / unit / IDLE_SECONDS);
      add(`wakeups of an idle ${who}`, '/s', rate('wakeups', 1), target);
      add(`CPU of an idle ${who}`, '% of a core', rate('cpu', 10), 1);
    }
    return results;
  },
};
