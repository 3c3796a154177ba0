import { expect, test } from 'vitest';
import type { Sockets } from '../../src/seams/sockets.ts';
import { type SimInstance, World } from '../sim/fleet/world.ts';

/* How instances find each other and their own addresses, in simulated time. */

async function started(size: number, seed = 1, prepare = (_instance: SimInstance): void => {}): Promise<World> {
  const world = new World({ seed, voters: 3, writes: true });
  const instances = Array.from({ length: size }, () => world.add());
  instances.forEach(prepare);
  for (const instance of instances) world.boot(instance);
  await world.settle();
  return world;
}

const until = (world: World, condition: () => boolean, within = 60_000) =>
  world.kernel.until(condition, within, () => `${condition}`);
const hasLine = (world: World, pattern: RegExp): boolean => world.lines.some((line) => pattern.test(line));
const follower = (world: World): SimInstance => world.instances.find(({ node }) => node?.role === 'following')!;

/** The hosts to which an instance connects from its next start on. */
function dialledBy({ sockets }: SimInstance): string[] {
  const hosts: string[] = [];
  const { connect } = sockets;
  sockets.connect = (host, ...rest) => {
    hosts.push(host);
    return connect(host, ...rest);
  };
  return hosts;
}

test('30 instances form one ensemble without a reconfiguration', async () => {
  using world = new World({ seed: 1, voters: 3 });
  for (let i = 0; i < 30; i++) world.boot(world.add());
  await world.settle(3000);
  expect(world.proposals).toEqual([]);
});

test.each([1, 2, 3, 4, 5, 6])(
  '10 instances that start at random times all tolerate a failure soon (seed %i)',
  async (seed) => {
    using world = new World({ seed, voters: 3 });
    for (let i = 0; i < 10; i++) {
      const instance = world.add();
      world.kernel.after(world.chance.below(300), null, 'start', () => world.boot(instance));
    }
    await world.settle(3000);
  },
);

test('a refused clone does not become the address of its original', async () => {
  using world = await started(3);
  const original = follower(world);
  const clone = world.clone(original);
  const errors: Error[] = [];
  world.boot(clone, (error) => errors.push(error));
  await world.kernel.sleep(3000);
  expect(errors).toMatchObject([{ code: 'FOREIGN' }]);
  expect(world.proposals).toEqual([]);
  // The election needs the original's address.
  world.destroy(world.leader!);
  await until(world, () => world.leader !== undefined, 1000);
});

/** Starts a fleet, and a single instance of another with the same name and secret. */
async function twoFleets(): Promise<{ world: World; own: string[]; stranger: SimInstance; dialled: string[] }> {
  const world = await started(3);
  const own = world.instances.map(({ address }) => address);
  const stranger = world.add();
  const dialled = dialledBy(stranger);
  world.instances.pop();
  world.dns = (instance) => (instance === stranger ? [stranger.address] : own);
  const { ensembleId } = world;
  // The invariants of the world are those of one ensemble.
  const fail = world.kernel.fail.bind(world.kernel);
  world.kernel.fail = (error) => void (/OneEnsemble|OneLeader/.test(error.message) || fail(error));
  world.voters = 1;
  world.boot(stranger);
  await until(world, () => stranger.isReady);
  world.voters = 3;
  expect(stranger.node!.ensembleId).not.toBe(ensembleId);
  return { world, own, stranger, dialled };
}

test('a new instance joins the ensemble at most of its addresses, and the two fleets forget each other', async () => {
  const { world, own, stranger, dialled } = await twoFleets();
  using _ = world;
  const fresh = world.add();
  const accurate = world.dns;
  world.dns = (instance) => (instance === fresh ? [stranger.address, ...own] : accurate(instance));
  // The stranger responds first.
  for (const { machine } of world.instances.slice(0, 3)) machine.pause(300);
  world.boot(fresh);
  await until(world, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(world.ensembleId);

  world.dns = accurate;
  await world.kernel.sleep(70_000);
  dialled.length = 0;
  await world.kernel.sleep(25_000);
  expect(new Set(dialled)).toEqual(new Set([stranger.address]));
});

test('a new instance waits while its addresses are divided between two ensembles', async () => {
  const { world, own, stranger } = await twoFleets();
  using _ = world;
  const fresh = world.add();
  const accurate = world.dns;
  world.dns = (instance) => (instance === fresh ? [stranger.address, own[0]] : accurate(instance));
  world.boot(fresh);
  await until(world, () => hasLine(world, /waiting to start: discovery leads to the ensembles \w+ and \w+/));
  expect(fresh.node).toBeNull();
  world.dns = accurate;
  await until(world, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(world.ensembleId);
});

test('a new instance with a slow lookup does not join a fleet that remembers its address', async () => {
  const { world, stranger } = await twoFleets();
  using _ = world;
  const fresh = world.add();
  const accurate = world.dns;
  world.dns = (instance) => [...accurate(instance)!, ...(instance === stranger ? [fresh.address] : [])];
  fresh.lookupDelay = 7000;
  world.boot(fresh);
  await until(world, () => fresh.node !== null);
  await until(world, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(world.ensembleId);
});

/** Makes every incoming connection of an instance arrive from `source`, as behind a proxy on its machine. */
const behindProxy =
  (source: (instance: SimInstance) => string) =>
  (instance: SimInstance): void => {
    const { listen, connect } = instance.sockets;
    const proxied: Pick<Sockets, 'listen' | 'connect'> = {
      listen: (host, port, accept, ...rest) =>
        listen(host, port, (socket) => accept(Object.assign(socket, { remote: `${source(instance)}:40000` })), ...rest),
      connect: (...route) => Object.assign(connect(...route), { localAddress: instance.address }),
    };
    Object.assign(instance.sockets, proxied);
  };

test.each([
  ['loopback', behindProxy(() => '127.0.0.6')],
  ['the address of their receiver', behindProxy(({ address }) => address)],
])('unlisted instances join at their own addresses if connections arrive from %s', async (_, prepare) => {
  using world = await started(3, 1, prepare);
  const listed = world.instances.map(({ address }) => address);
  world.dns = () => listed;
  // The server with the lower id asks the other to connect to it.
  const lowest = Math.min(...world.instances.map(({ id }) => id!));
  do {
    const instance = world.add();
    prepare(instance);
    world.boot(instance);
    await world.settle(5000);
  } while (world.instances.at(-1)!.id! > lowest);
});

test.each([30_000, 31_000, 32_000, 33_000, 34_000, 120_500])(
  'voters that have moved during an outage of %i ms write within 3 s, beside a dead address',
  async (outage) => {
    using world = await started(3);
    const accurate = world.dns;
    world.network.backoff = true;
    world.dns = (instance) => [...accurate(instance)!, '10.9.9.9'];
    for (const instance of world.instances) {
      world.crash(instance, 'power');
      world.move(instance, world.newAddress());
      world.network.isolate(instance.machine.id);
      world.boot(instance);
    }
    await world.kernel.sleep(outage);
    world.network.heal();
    const before = world.acknowledged.length;
    await until(world, () => world.acknowledged.length > before, 3000);
  },
);

test('an announcement that is lost is repeated', async () => {
  using world = await started(4);
  const observer = world.instances.find(({ node }) => node?.role === 'observing')!;
  const tolerated = () => observer.node!.metrics().failuresTolerated;
  const victim = follower(world);
  world.crash(victim);
  await until(world, () => tolerated() === 0);
  world.blocked.add(`${observer.address}:2880`);
  world.boot(victim);
  await until(world, () => world.leader!.node!.metrics().failuresTolerated === 1);
  await world.kernel.sleep(100);
  world.blocked.clear();
  await until(world, () => tolerated() === 1, 1000);
});

test('a serving instance logs that discovery hangs, and that it has recovered', async () => {
  using world = await started(3);
  world.dnsDelay = () => 1e9;
  await until(world, () => hasLine(world, /^discovery finds no instances: discover is not returning$/));
  world.dnsDelay = () => 1;
  await until(world, () => hasLine(world, /^discovery works again$/));
});
