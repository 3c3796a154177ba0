import { Cluster, type Replica } from './cluster.ts';
import { type Result, type Row, tenths } from './report.ts';
import { spread } from './stats.ts';

/** Servers 1 and 2 serve, and server 3 has not started. */
interface Stage {
  readonly cluster: Cluster;
  readonly leader: Replica;
}

interface Case {
  readonly what: string;
  /** Whether server 3 has its replica in a thread. */
  readonly thread?: boolean;
  /** Resolves with the longest turn of the leader, and that of server 3 if it takes part, ms. */
  run(stage: Stage): Promise<number[]>;
}

const CASES: readonly Case[] = [
  {
    what: '600,000 containers are created',
    run: async ({ leader }) => {
      await leader.call('longestTurn', undefined);
      await leader.call('fill', { parent: '/many', znodes: 600_000, lanes: 100, mode: 'container' });
      return [await leader.call('longestTurn', undefined)];
    },
  },
  {
    what: 'joining 600 znodes of 500 KB',
    run: async (stage) => {
      await stage.leader.call('fill', { parent: '/large', znodes: 600, lanes: 4, size: 500_000 });
      return startThird(stage);
    },
  },
  { what: 'joining under load', run: joinUnderLoad },
  { what: 'the same with a thread', thread: true, run: joinUnderLoad },
  {
    what: 'returning after 250,000 writes',
    run: async (stage) => {
      const { cluster, leader } = stage;
      const snapshots = async (): Promise<number> => (await leader.call('status', undefined)).metrics.snapshotsSent;
      await cluster.start(3);
      // The leader verifies a returning server by its last log entries, and sends a snapshot if there are none.
      await cluster.get(3).call('fill', { parent: '/logged', znodes: 10 });
      await cluster.get(3).kill();
      await leader.call('fill', { parent: '/missed', znodes: 250_000 });
      const before = await snapshots();
      const turns = await startThird(stage);
      if ((await snapshots()) !== before) throw new Error('the server received a snapshot instead of the log');
      return turns;
    },
  },
];

async function joinUnderLoad(stage: Stage): Promise<number[]> {
  const { leader } = stage;
  await leader.call('fill', { parent: '/many', znodes: 500_000 });
  await leader.call('prepare', undefined);
  await leader.call('startWriter', { outstanding: 30, pausePerWrite: 0 });
  return startThird(stage);
}

async function startThird({ cluster, leader }: Stage): Promise<number[]> {
  const started = cluster.start(3);
  const third = cluster.get(3);
  await third.call('longestTurn', undefined);
  await leader.call('longestTurn', undefined);
  await started;
  await third.call('sync', undefined);
  const both = [leader, third];
  const turns = await Promise.all(both.map((replica) => replica.call('longestTurn', undefined)));
  const [all, got] = await Promise.all(
    both.map(async (replica) => (await replica.call('status', undefined)).nodeCount),
  );
  if (got !== all) throw new Error(`server 3 serves with ${got} of ${all} znodes`);
  return turns;
}

async function measure(folder: string, { thread, run }: Case): Promise<number[]> {
  // With few snapshots the leader may have deleted the log that server 3 lacks.
  const cluster = await Cluster.create(folder, 3, [], (id) => ({
    snapRetainCount: 10,
    autocreate: true,
    ...(thread && id === 3 ? { thread } : {}),
  }));
  try {
    await cluster.start(1, 2);
    const leader = cluster.get(await cluster.leader());
    // Code that runs for the first time is slow.
    await leader.call('fill', { parent: '/first', znodes: 10_000, lanes: 100 });
    return await run({ cluster, leader });
  } finally {
    await cluster.close();
  }
}

export const pauses: Row = {
  name: 'pauses',
  warmth: 'Cold: a server that joins or returns is a new process.',
  how:
    'The longest turn of the event loop, in CPU time, where much is to be done at once. Two replicas of three serve, and the third starts in a new process. ' +
    'Under load: the tree has 500,000 znodes, and a client at the leader keeps 30 writes in flight.',
  run: async ({ folder, quick }) => {
    const results: Result[] = [];
    for (const each of CASES) {
      const runs: number[][] = [];
      while (runs.length < (quick ? 1 : 3)) runs.push(await measure(folder, each));
      const names = [`${each.what}: the leader`, '  the third server'];
      results.push(
        ...runs[0].map((_, i) => ({
          what: names[i],
          unit: 'ms',
          value: spread(runs.map((turns) => turns[i])),
          show: tenths,
        })),
      );
    }
    return results;
  },
};
