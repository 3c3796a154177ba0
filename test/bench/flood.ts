import { eventually } from '../support/waiting.ts';
import { Cluster } from './cluster.ts';
import type { LoadOptions } from './load.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import { Histogram, spread } from './stats.ts';
import { WARM, warmUp } from './warm-up.ts';

type Flood = Pick<LoadOptions, 'outstanding' | 'size'>;

const FLOODS: Readonly<Record<string, Flood | null>> = {
  'no flood': null,
  '20,000 writes of 100 B': { outstanding: 20_000, size: 100 },
  '10,000 writes of 10 KB': { outstanding: 10_000, size: 10_000 },
};

/** Three processes with `thread: true`, and so with fast failure detection, and their clients. */
async function withEnsemble(folder: string, run: (cluster: Cluster) => Promise<Result[]>): Promise<Result[]> {
  const cluster = await Cluster.create(folder, 3, [], () => ({ thread: true }));
  try {
    await cluster.start(...cluster.ids);
    await cluster.get(1).call('prepare', undefined);
    await Promise.all(cluster.ids.map((id) => cluster.get(id).call('openClients', undefined)));
    // The metrics of a replica's thread are up to half a second old, and the first election counts too.
    await eventually('current metrics', async () => (await elections(cluster)) >= cluster.ids.length, { interval: 5 });
    const before = await elections(cluster);
    const load = { outstanding: 100, size: 100, leadIn: 0, seconds: 1 };
    await warmUp(() => Promise.all(cluster.ids.map((id) => cluster.get(id).call('load', load))));
    const results = await run(cluster);
    const value = spread([(await elections(cluster)) - before]);
    return [...results, { what: 'times that a server lost its leader', unit: '', value, show: whole, limit: 0 }];
  } finally {
    await cluster.close();
  }
}

async function elections(cluster: Cluster): Promise<number> {
  const statuses = await Promise.all(cluster.ids.map((id) => cluster.get(id).call('status', undefined)));
  return statuses.reduce((sum, { metrics }) => sum + metrics.elections, 0);
}

export const flood: Row = {
  name: 'flood',
  warmth: WARM,
  how: 'Three processes with `thread: true`. A quiet client at one follower makes one write at a time, while one session at the other follower keeps a flood in flight.',
  run: ({ folder, quick }) =>
    withEnsemble(folder, async (cluster) => {
      const leader = await cluster.leader();
      const [quiet, flooder] = cluster.ids.filter((id) => id !== leader).map((id) => cluster.get(id));
      const time = { leadIn: 1, seconds: quick ? 3 : 10 };
      const results: Result[] = [];
      for (const [name, load] of Object.entries(FLOODS)) {
        const [own, other] = await Promise.all([
          quiet.call('load', { outstanding: 1, size: 100, ...time }),
          load && flooder.call('load', { ...load, ...time, sessions: 1 }),
        ]);
        const latencies = new Histogram(own.counts);
        const flooded =
          other === null
            ? ''
            : `; the flood: ${whole(other.acknowledged / time.seconds)} per s, ${other.failed} failed`;
        const note = `p50 ${tenths(latencies.percentile(0.5))} ms${flooded}`;
        results.push({
          what: `quiet p99, ${name}`,
          unit: 'ms',
          value: spread([latencies.percentile(0.99)]),
          show: tenths,
          note,
        });
      }
      return results;
    }),
};

export const endurance: Row = {
  name: 'endurance',
  warmth: WARM,
  how: 'The same ensemble under full load for five minutes (`--quick`: 20 s). Clients in each process keep 2,000 writes in flight, of 100 B, 1 KB and 10 KB. No election may happen.',
  run: ({ folder, quick }) =>
    withEnsemble(folder, async (cluster) => {
      const seconds = quick ? 20 : 300;
      const loads = await Promise.all(
        [100, 1000, 10_000].map((size, i) =>
          cluster.get(i + 1).call('load', { outstanding: 2000, size, leadIn: 0, seconds }),
        ),
      );
      const sum = (key: 'acknowledged' | 'failed'): number => loads.reduce((total, load) => total + load[key], 0);
      return [
        {
          what: 'writes',
          unit: 'per s',
          value: spread([sum('acknowledged') / seconds]),
          show: whole,
          note: `${sum('failed')} failed`,
        },
      ];
    }),
};
