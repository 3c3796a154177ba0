import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { freePortRanges } from '../../examples/support/ports.ts';
import { RpcChild } from '../support/children.ts';
import { removeDirectory, temporaryDirectory } from '../support/directories.ts';
import { eventually } from '../support/waiting.ts';
import type { Route } from './cluster.ts';
import type { DelayHandlers } from './delay-process.ts';
import { RedisServers, redisVersion } from './redis.ts';
import { hundredths, type Result, type Row, type Settings, tenths, whole } from './report.ts';
import { spread } from './stats.ts';
import type { TopicHandlers } from './topic-process.ts';
import { WARM, warmUp } from './warm-up.ts';

/** One way between zones, in ms. */
const DELAY = 2;
const IN_FLIGHT = [32, 1000, 1];

type Application = RpcChild<TopicHandlers>;
/** The three applications of each side, by its name. The fleet is the first side, and its leader comes last. */
type Sides = Map<string, Application[]>;

export const topic: Row = {
  name: 'topic',
  warmth: `${WARM} The time to delivery is measured cold.`,
  how:
    'Three instances of a fleet with its defaults and a secret publish messages of 100 bytes of JSON, and each gets all of them. ' +
    'Three clients do the same with Redis Streams, whose writes wait until the primary and one replica have synced. ' +
    `Then one of them publishes one message at a time, while every connection takes ${DELAY} ms each way. ` +
    'The sides take turns, and a ratio compares turns of the same round.',
  run: async (settings) => [...(await throughput(settings)), ...(await delivery(settings))],
};

async function throughput(settings: Settings): Promise<Result[]> {
  await using stack = new AsyncDisposableStack();
  const sides = await start(stack, settings, async (port) => port, ['primary']);
  const rate = async (all: Application[], inFlight: number): Promise<number> => {
    const begin = performance.now();
    const counts = await Promise.all(all.map((one) => one.call('perform', { inFlight, seconds: 1 })));
    const count = counts.reduce((sum, own) => sum + own);
    await Promise.all(all.map((one) => one.call('collect', count)));
    return (1000 * count) / (performance.now() - begin);
  };
  await warmUp(async () => {
    for (const inFlight of IN_FLIGHT) for (const all of sides.values()) await rate(all, inFlight);
  }, sides.size);
  const results: Result[] = [];
  for (const inFlight of IN_FLIGHT) {
    const turns = await inTurns(sides, settings, (all) => rate(all, inFlight));
    results.push(
      ...compared(`${inFlight} in flight`, turns, { unit: 'per s', show: whole }, (own, peer) => own / peer),
    );
  }
  return results;
}

async function delivery(settings: Settings): Promise<Result[]> {
  await using stack = new AsyncDisposableStack();
  const network = new RpcChild<DelayHandlers>('network', new URL('delay-process.ts', import.meta.url));
  stack.defer(() => network.kill());
  const route: Route = (port) => network.call('open', { port, delay: DELAY });
  const sides = await start(stack, settings, route, ['primary', 'replica']);
  const time = async (all: Application[]): Promise<number> => {
    const count = await all[0].call('perform', { inFlight: 1, seconds: 0.7, pause: 5 * DELAY });
    return (await Promise.all(all.map((one) => one.call('collect', count))))[1];
  };
  for (const all of sides.values()) await time(all);
  const turns = await inTurns(sides, settings, time);
  return compared('from publish to delivery', turns, { unit: 'ms', show: tenths }, (own, peer) => peer / own);
}

/** Redis has a side for each of the `sources` from which its subscribers read. */
async function start(stack: AsyncDisposableStack, settings: Settings, route: Route, sources: string[]): Promise<Sides> {
  const root = stack.adopt(temporaryDirectory('topic', { parent: settings.folder }), removeDirectory);
  const three = (name: string): Application[] =>
    [1, 2, 3].map((i) =>
      stack.adopt(new RpcChild(`${name} ${i}`, new URL('topic-process.ts', import.meta.url)), (one) => one.kill()),
    );
  const [instances, firsts] = [three('instance'), await freePortRanges(3, 3)];
  const ports = firsts.flatMap((first) => [first, first + 1, first + 2]);
  const routes = await Promise.all(ports.map(async (port): Promise<[number, number]> => [port, await route(port)]));
  const shared = { discover: firsts.map((port) => `127.0.0.1:${port}`), secret: randomBytes(32).toString('hex') };
  await Promise.all(
    instances.map((one) => one.call('useFleet', { options: { ...shared, dataDir: join(root, one.name) }, routes })),
  );
  const leader = await eventually('two followers', async () => {
    const roles = await Promise.all(instances.map((one) => one.call('role', undefined)));
    return roles.filter((role) => role === 'following').length === 2 && instances[roles.indexOf('leading')];
  });
  const sides: Sides = new Map([['fleet', [...instances.filter((one) => one !== leader), leader]]]);
  const version = settings.isAlone ? undefined : redisVersion();
  if (version === undefined && !settings.isAlone) console.log('  no comparison: redis-server is not installed');
  for (const name of version === undefined ? [] : sources) {
    const servers = stack.adopt(await RedisServers.start(root, route), (all) => all.close());
    const [primary, source] = [servers.port, name === 'primary' ? servers.port : servers.replicaPort];
    const [clients, routed] = [three('Redis'), { primary: await route(primary), source: await route(source) }];
    await Promise.all(clients.map((client) => client.call('useRedis', routed)));
    sides.set(`Redis ${version}, read at the ${name}`, clients);
  }
  return sides;
}

async function inTurns(sides: Sides, { quick }: Settings, measure: (all: Application[]) => Promise<number>) {
  const turns = new Map<string, number[]>();
  for (let round = 0; round < (quick ? 5 : 12); round++)
    for (const [side, all] of sides) turns.getOrInsert(side, []).push(await measure(all));
  return turns;
}

function compared(
  what: string,
  turns: ReadonlyMap<string, number[]>,
  format: Pick<Result, 'unit' | 'show'>,
  lead: (own: number, peer: number) => number,
): Result[] {
  const [[, own], ...peers] = turns;
  return [
    ...[...turns].map(([side, values]) => ({ what: `${what}: ${side}`, value: spread(values), ...format })),
    ...peers.map(([side, values]) => ({
      what: `${what}: lead over ${side}`,
      unit: 'times',
      value: spread(own.map((value, round) => lead(value, values[round]))),
      show: hundredths,
      target: { value: 2, better: 'more' as const },
    })),
  ];
}
