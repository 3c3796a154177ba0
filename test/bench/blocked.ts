import { Cluster } from './cluster.ts';
import { hundredths, type Result, type Row, tenths, whole } from './report.ts';
import { Histogram, spread } from './stats.ts';
import { WARM, warmUp } from './warm-up.ts';

/** The application of the leader stands still for so long in every so many, ms. */
const BLOCK = { block: 100, every: 200 };
const OUTSTANDING = 10;
/** A block delays only the writes that are in flight. On a fast machine they are fewer than one in a hundred. */
const PERCENTILES = [99, 99.9];

export const blocked: Row = {
  name: 'blocked',
  warmth: WARM,
  how:
    'Two ensembles of three processes as above, one with `thread: true`. Clients at the followers keep 10 writes in flight, while the application of the leader is ' +
    'idle, and while it blocks its event loop for 100 ms in every 200 (it sleeps, so that it takes no processor from the others). All in turns. ' +
    'Then one client at a time has one write in flight.',
  run: async ({ folder, quick }) => {
    const sides = await Promise.all([false, true].map((thread) => side(folder, thread)));
    try {
      for (let round = 0; round < (quick ? 2 : 7); round++) for (const each of sides) await each.measure(quick ? 2 : 4);
      for (let round = 0; round < (quick ? 3 : 7); round++) for (const each of sides) await each.measureAlone();
      return sides.flatMap((each) => each.results());
    } finally {
      await Promise.all(sides.map(({ cluster }) => cluster.close()));
    }
  },
};

interface Side {
  readonly cluster: Cluster;
  measure(seconds: number): Promise<void>;
  measureAlone(): Promise<void>;
  results(): Result[];
}

async function side(folder: string, thread: boolean): Promise<Side> {
  const cluster = await Cluster.create(folder, 3, [], () => ({ thread }));
  await cluster.start(...cluster.ids);
  await cluster.get(1).call('prepare', undefined);
  const leader = await cluster.leader();
  const followers = cluster.ids.filter((id) => id !== leader).map((id) => cluster.get(id));
  await Promise.all(followers.map((replica) => replica.call('openClients', undefined)));
  const latencies = async (seconds: number): Promise<Histogram> => {
    const load = { outstanding: OUTSTANDING / followers.length, size: 100, leadIn: 0.5, seconds };
    const all = new Histogram();
    for (const { counts } of await Promise.all(followers.map((replica) => replica.call('load', load))))
      all.merge(new Histogram(counts));
    return all;
  };
  // Both sides warm up at the same time, and share the processors.
  await warmUp(() => latencies(2), 2);
  const idle: Histogram[] = [];
  const blocking: Histogram[] = [];
  const alone: number[] = [];
  const resident: number[] = [];
  const name = thread ? 'own thread' : 'one thread';
  return {
    cluster,
    measure: async (seconds) => {
      idle.push(await latencies(seconds));
      await cluster.get(leader).call('block', BLOCK);
      blocking.push(await latencies(seconds));
      await cluster.get(leader).call('block', null);
    },
    measureAlone: async () => {
      const { counts } = await followers[0].call('load', { outstanding: 1, size: 100, leadIn: 0.5, seconds: 2 });
      alone.push(new Histogram(counts).percentile(0.5));
      resident.push((await followers[0].call('residentBytes', undefined)) / 2 ** 20);
    },
    results: () => [
      ...PERCENTILES.flatMap((percent): Result[] => {
        const [quiet, busy] = [idle, blocking].map((runs) => runs.map((run) => run.percentile(percent / 100)));
        return [
          { what: `p${percent} of writes, ${name}, idle`, unit: 'ms', value: spread(quiet), show: tenths },
          {
            what: `p${percent} of writes, ${name}, blocked`,
            unit: 'ms',
            value: spread(busy),
            show: tenths,
            note: ratio(busy, quiet),
          },
        ];
      }),
      { what: `p50 of one write, ${name}`, unit: 'ms', value: spread(alone), show: hundredths },
      { what: `memory of a process, ${name}`, unit: 'MiB', value: spread(resident), show: whole },
    ],
  };
}

const ratio = (blocking: readonly number[], idle: readonly number[]): string =>
  `${(spread(blocking).median / spread(idle).median).toFixed(2)} times the idle one`;
