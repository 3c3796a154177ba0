import { freePorts } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { eventually } from '../support/waiting.ts';
import { Cluster, type Replica } from './cluster.ts';
import type { CrowdHandlers } from './crowd-process.ts';
import { closeSession, get, set } from './frames.ts';
import { LeanClient } from './lean-client.ts';
import { type Result, type Row, tenths, whole } from './report.ts';
import { Rival } from './rival.ts';
import { Histogram, type Spread, spread } from './stats.ts';

const LEADER_TIMEOUT = 1000;
const CHILDREN = 195_000;
/** The quiet client sends a request this often, in ms, whether or not it has its replies. */
const QUIET_PERIOD = 5;

type Crowd = RpcChild<CrowdHandlers>;

interface Case {
  readonly what: string;
  prepare?(crowd: Crowd): Promise<unknown>;
  /** What network clients do to any server. */
  disturb?(crowd: Crowd): Promise<unknown>;
  /** What applies only to this library. */
  disturbOurs?(leader: Replica, crowd: Crowd, adminPort: number): Promise<unknown>;
}

/** Each case builds on the state that the earlier ones have left. */
const CASES: readonly Case[] = [
  {
    what: '50 lists of 195,000 children',
    prepare: (crowd) => crowd.call('connect', 50),
    disturb: (crowd) => crowd.call('list', false),
  },
  { what: 'the same, each after a create', disturb: (crowd) => crowd.call('list', true) },
  { what: 'a flood of 20,000 writes', disturb: (crowd) => crowd.call('flood', undefined) },
  {
    what: 'a write fires 50,000 watches',
    prepare: (crowd) => crowd.call('watch', { count: 2000, each: 25, spread: 25 }),
    disturb: (crowd) => crowd.call('fire', undefined),
  },
  {
    what: '500 clients restore 500,000 watches',
    prepare: (crowd) => crowd.call('watch', { count: 500, each: 1000, spread: 50_000 }),
    disturb: (crowd) => crowd.call('reconnect', undefined),
  },
  {
    what: 'four-letter words',
    prepare: (crowd) => crowd.call('own', 50_000),
    disturb: (crowd) => crowd.call('words', undefined),
  },
  { what: 'the admin port', disturbOurs: (_, crowd, adminPort) => crowd.call('browse', adminPort) },
  { what: '50,000 ephemerals end', disturb: (crowd) => crowd.call('disown', undefined) },
  {
    what: '50 lists in process',
    disturbOurs: (leader) => leader.call('callers', { count: 50, path: '/jobs/entries' }),
  },
  { what: '50 workers in process', disturbOurs: (leader) => leader.call('work', { count: 50, path: '/jobs' }) },
  { what: '5,000 sessions in process', disturbOurs: (leader) => leader.call('callers', { count: 5000 }) },
];

/** The 99th percentile of a client that alternates reads and writes while `disturb` runs, in ms. */
async function quietDuring(port: number, disturb: () => Promise<unknown>): Promise<number> {
  const client = await LeanClient.open(port);
  const latencies = new Histogram();
  const requests = [get('/quiet'), set('/quiet', 100)];
  client.onAnswer = (err, sentAt) => {
    if (err !== 0) throw new Error(`a request of the quiet client has failed with ${err}`);
    latencies.add(performance.now() - sentAt);
  };
  const timer = setInterval(() => client.send([requests.reverse()[0]], performance.now()), QUIET_PERIOD);
  await disturb().finally(() => clearInterval(timer));
  await eventually('the replies to the quiet client', () => client.underWay === 0, { interval: 5 });
  await client.call([closeSession()]);
  return latencies.percentile(0.99);
}

async function withCrowd<T>(port: number, run: (crowd: Crowd) => Promise<T>): Promise<T> {
  const crowd: Crowd = new RpcChild('the crowd', new URL('crowd-process.ts', import.meta.url));
  try {
    await crowd.call('prepare', { port, children: CHILDREN });
    return await run(crowd);
  } finally {
    await crowd.kill();
  }
}

/** The quiet client's figure for each case that applies. Empty without Apache ZooKeeper. */
async function atApache(folder: string): Promise<Map<Case, number>> {
  const figures = new Map<Case, number>();
  const rival = await Rival.start(folder);
  if (rival === null) return figures;
  try {
    const port = await rival.leaderPort();
    return await withCrowd(port, async (crowd) => {
      for (const one of CASES) {
        await one.prepare?.(crowd);
        if (one.disturb) figures.set(one, await quietDuring(port, () => one.disturb!(crowd)));
      }
      return figures;
    });
  } finally {
    await rival.stop();
  }
}

/** The figures of all cases, in ms. */
interface Run {
  readonly turns: readonly number[];
  readonly p99s: readonly number[];
  readonly elections: number;
}

async function atOurs(folder: string): Promise<Run> {
  const ports = await freePorts(6);
  const cluster = await Cluster.create(folder, 3, [], (id) => ({
    leaderTimeout: LEADER_TIMEOUT,
    clientPort: ports[id - 1],
    clientHost: '127.0.0.1',
    maxClientCnxns: 0,
    fourLetterWords: ['*'],
    admin: { port: ports[id + 2], host: '127.0.0.1' },
  }));
  try {
    await cluster.start(...cluster.ids);
    const id = await cluster.leader();
    const [leader, port] = [cluster.get(id), ports[id - 1]];
    const epoch = async (): Promise<number> => (await leader.call('status', undefined)).epoch;
    const before = await epoch();
    const [turns, p99s]: number[][] = [[], []];
    await withCrowd(port, async (crowd) => {
      for (const one of CASES) {
        await one.prepare?.(crowd);
        await leader.call('longestTurn', undefined);
        p99s.push(
          await quietDuring(port, () => one.disturb?.(crowd) ?? one.disturbOurs!(leader, crowd, ports[id + 2])),
        );
        turns.push(await leader.call('longestTurn', undefined));
      }
    });
    return { turns, p99s, elections: (await epoch()) - before };
  } finally {
    await cluster.close();
  }
}

const resultsOf = ({ what }: Case, turn: Spread, p99: Spread, theirs: number | undefined): Result[] => [
  {
    what: `${what}: turn`,
    unit: 'ms',
    value: turn,
    show: tenths,
    target: { value: 50, better: 'less' },
    limit: LEADER_TIMEOUT / 4,
  },
  {
    what: `${what}: quiet p99`,
    unit: 'ms',
    value: p99,
    show: tenths,
    note: theirs === undefined ? '' : `Apache’s ${tenths(theirs)} ms${p99.median > theirs ? ': BEHIND' : ''}`,
  },
];

export const crowd: Row = {
  name: 'crowd',
  warmth: 'Filling the tree warms up the writes. Everything else runs for the first time, as in an incident.',
  how: 'Three processes with a `leaderTimeout` of 1000 ms, and in one run three servers of Apache ZooKeeper. While greedy clients disturb the leader, a quiet one reads or writes there every 5 ms. A turn is CPU time of the leader’s event loop.',
  run: async ({ folder, quick, isAlone }) => {
    const theirs = isAlone ? new Map<Case, number>() : await atApache(folder);
    const runs: Run[] = [];
    while (runs.length < (quick ? 1 : 3)) runs.push(await atOurs(folder));
    const elections = spread([runs.reduce((sum, run) => sum + run.elections, 0)]);
    return [
      ...CASES.flatMap((one, at) =>
        resultsOf(
          one,
          spread(runs.map(({ turns }) => turns[at])),
          spread(runs.map(({ p99s }) => p99s[at])),
          theirs.get(one),
        ),
      ),
      { what: 'elections', unit: '', value: elections, show: whole, limit: 0 },
    ];
  },
};
