import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePortRanges } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import type { Route } from './cluster.ts';
import type { DelayHandlers } from './delay-process.ts';
import { EtcdCluster, etcdVersion } from './etcd.ts';
import { RedisServers, redisVersion } from './redis.ts';
import { hundredths, type Result, type Row, type Settings, tenths } from './report.ts';
import { spread } from './stats.ts';
import type { Operation, ZoneHandlers } from './zones-process.ts';

/** One way, in ms. */
const DELAY = 2;
/** The length of a turn, in s. */
const SECONDS = 0.7;

type Application = RpcChild<ZoneHandlers>;

/** `target` is the least ratio to the best peer. `pause` lets the previous call leave nothing in flight, in ms. */
const KINDS: readonly { name: string; operation: Operation; target: number; pause?: number }[] = [
  { name: 'write', operation: 'write', target: 1.3 },
  { name: 'increment', operation: 'increment', target: 1.3 },
  { name: 'compare-and-set', operation: 'swap', target: 1.3 },
  { name: 'linearizable read', operation: 'read', target: 1.3 },
  { name: 'a free lock, until held', operation: 'acquire', target: 1.3 },
  { name: 'a free lock, run', operation: 'lock', target: 1.3 },
  { name: 'a job, from put to start', operation: 'job', target: 1.5, pause: 20 * DELAY },
];

export const zones: Row = {
  name: 'zones',
  warmth: 'One turn of each call precedes its measurement, which leaves the code as cold as in a quiet application.',
  how:
    `One call at a time, while every connection of every side takes ${DELAY} ms each way. The caller is a follower of a ` +
    "fleet with its defaults and a secret. The peers' clients use the primary or the leader, which is their best case. " +
    'Redis has `appendfsync always` and waits for one replica, but BullMQ waits for none. The sides take ' +
    'turns, and a ratio compares the medians of the same round.',
  run: async (settings) => {
    await using stack = new AsyncDisposableStack();
    const root = stack.adopt(temporaryDirectory('zones', { parent: settings.folder }), removeDirectory);
    const network = new RpcChild<DelayHandlers>('network', new URL('delay-process.ts', import.meta.url));
    stack.defer(() => network.kill());
    const route: Route = (port) => network.call('open', { port, delay: DELAY });
    const sides = new Map([['fleet', await startFleet(stack, root, route)]]);
    if (!settings.isAlone) await addPeers(sides, stack, root, route);
    return await compare(sides, settings);
  },
};

function application(stack: AsyncDisposableStack, name: string): Application {
  const child = new RpcChild<ZoneHandlers>(name, new URL('zones-process.ts', import.meta.url));
  return stack.adopt(child, () => child.kill());
}

/** Resolves to a follower, which has the only worker. */
async function startFleet(stack: AsyncDisposableStack, root: string, route: Route): Promise<Application> {
  const firsts = await freePortRanges(3, 3);
  const ports = firsts.flatMap((first) => [first, first + 1, first + 2]);
  const routes = await Promise.all(ports.map(async (port): Promise<[number, number]> => [port, await route(port)]));
  const shared = { discover: firsts.map((port) => `127.0.0.1:${port}`), secret: randomBytes(32).toString('hex') };
  const instances = firsts.map((_, i) => application(stack, `instance ${i}`));
  await Promise.all(
    instances.map((one) => one.call('useFleet', { options: { ...shared, dataDir: join(root, one.name) }, routes })),
  );
  const follower = await eventually('two followers', async () => {
    const follows = await Promise.all(instances.map((one) => one.call('isFollower', undefined)));
    return follows.filter(Boolean).length === 2 ? instances[follows.indexOf(true)] : undefined;
  });
  await follower.call('work', undefined);
  return follower;
}

async function addPeers(sides: Map<string, Application>, stack: AsyncDisposableStack, root: string, route: Route) {
  const [redis, etcd] = [redisVersion(), etcdVersion()];
  if (redis === undefined) console.log('  no comparison: redis-server is not installed');
  else {
    const servers = stack.adopt(await RedisServers.start(root, route), (all) => all.close());
    const client = application(stack, 'Redis');
    await client.call('useRedis', await route(servers.port));
    sides.set(`Redis ${redis}`, client);
  }
  if (etcd === undefined) return console.log('  no comparison: etcd is not installed');
  const cluster = stack.adopt(await EtcdCluster.start(root, route), (all) => all.close());
  const client = application(stack, 'etcd');
  await client.call('useEtcd', await route(Number(new URL((await cluster.leader()).url).port)));
  sides.set(`etcd ${etcd}`, client);
}

async function compare(sides: ReadonlyMap<string, Application>, { quick, cases }: Settings): Promise<Result[]> {
  const results: Result[] = [];
  for (const { name, operation, target, pause = 1 } of KINDS.filter(({ name }) => cases?.test(name) ?? true)) {
    const times = new Map<string, number[]>();
    for (let round = 0; round <= (quick ? 4 : 10); round++) {
      for (const [side, caller] of sides) {
        const median = await caller.call('measure', { operation, seconds: SECONDS, pause });
        if (round > 0 && median !== null) times.getOrInsert(side, []).push(median);
      }
    }
    for (const [side, own] of times)
      results.push({ what: `${name}: ${side}`, unit: 'ms', value: spread(own), show: tenths });
    const [ours, ...peers] = times.values();
    if (peers.length === 0) continue;
    const ratios = ours.map((time, round) => Math.min(...peers.map((peer) => peer[round])) / time);
    const verdict = { value: target, better: 'more' } as const;
    results.push({
      what: `${name}: best peer / fleet`,
      unit: 'times',
      value: spread(ratios),
      show: hundredths,
      target: verdict,
    });
  }
  return results;
}
