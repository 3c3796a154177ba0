import { expect, test } from 'vitest';
import type { Sockets } from '../../../../src/seams/sockets.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { sample, thorough } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';

/* How instances find each other and their own addresses, in simulated time. */

async function started(size: number, seed = 1, prepare = (_instance: SimInstance): void => {}): Promise<FleetRig> {
  const rig = new FleetRig({ seed, voters: 3, writes: true });
  const instances = Array.from({ length: size }, () => rig.add());
  instances.forEach(prepare);
  for (const instance of instances) rig.boot(instance);
  await rig.settle();
  return rig;
}

const until = (rig: FleetRig, condition: () => boolean, within = 60_000) =>
  rig.kernel.until(condition, within, () => `${condition}`);
const hasLine = (rig: FleetRig, pattern: RegExp): boolean => rig.lines.some((line) => pattern.test(line));
const follower = (rig: FleetRig): SimInstance => rig.instances.find(({ node }) => node?.role === 'following')!;

/** The hosts to which an instance connects from its next start on. */
function dialledBy({ setup: { sockets } }: SimInstance): string[] {
  const hosts: string[] = [];
  const { connect } = sockets;
  sockets.connect = (host, ...rest) => {
    hosts.push(host);
    return connect(host, ...rest);
  };
  return hosts;
}

thorough(test)('30 instances form one ensemble without a reconfiguration', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  for (let i = 0; i < 30; i++) rig.boot(rig.add());
  await rig.settle(3000);
  expect(rig.proposals).toEqual([]);
});

test.each(sample([1, 2, 3, 4, 5, 6], 3))(
  '10 instances that start at random times all tolerate a failure soon (seed %i)',
  async (seed) => {
    using rig = new FleetRig({ seed, voters: 3 });
    for (let i = 0; i < 10; i++) {
      const instance = rig.add();
      rig.kernel.after(rig.sim.chance.below(300), null, 'start', () => rig.boot(instance));
    }
    await rig.settle(3000);
  },
);

test('a clone is refused without waiting for a silent address', async () => {
  using rig = await started(4);
  const original = follower(rig);
  rig.sim.pause(rig.instances.find(({ node }) => node?.role === 'observing')!.id, 5000);
  const errors: Error[] = [];
  rig.outsider(original, (error) => errors.push(error)).start();
  await rig.kernel.sleep(300);
  expect(errors).toMatchObject([{ code: 'FOREIGN' }]);
});

test('a refused clone does not become the address of its original', async () => {
  using rig = await started(3);
  const original = follower(rig);
  const errors: Error[] = [];
  rig.outsider(original, (error) => errors.push(error)).start();
  await rig.kernel.sleep(3000);
  expect(errors).toMatchObject([{ code: 'FOREIGN' }]);
  expect(rig.proposals).toEqual([]);
  // The election needs the original's address.
  rig.destroy(rig.leader!);
  await until(rig, () => rig.leader !== undefined, 1000);
});

/** Starts a fleet, and a single instance of another with the same name and secret. */
async function twoFleets(): Promise<{ rig: FleetRig; own: string[]; stranger: SimInstance; dialled: string[] }> {
  const rig = await started(3);
  const own = rig.instances.map(({ address }) => address);
  const stranger = rig.outsider();
  const dialled = dialledBy(stranger);
  rig.dns = (instance) => (instance === stranger ? [stranger.address] : own);
  const { ensembleId } = rig.fleet;
  rig.voters = 1;
  stranger.start();
  await until(rig, () => stranger.isReady);
  rig.voters = 3;
  expect(stranger.node!.ensembleId).not.toBe(ensembleId);
  return { rig, own, stranger, dialled };
}

test('a new instance joins the ensemble at most of its addresses, and the two fleets forget each other', async () => {
  const { rig, own, stranger, dialled } = await twoFleets();
  using _ = rig;
  const fresh = rig.add();
  const accurate = rig.dns;
  rig.dns = (instance) => (instance === fresh ? [stranger.address, ...own] : accurate(instance));
  // The stranger responds first.
  for (const { machine } of rig.instances.slice(0, 3)) machine.pause(300);
  rig.boot(fresh);
  await until(rig, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(rig.fleet.ensembleId);

  rig.dns = accurate;
  await rig.kernel.sleep(70_000);
  dialled.length = 0;
  await rig.kernel.sleep(25_000);
  expect(new Set(dialled)).toEqual(new Set([stranger.address]));
});

test('a new instance waits while its addresses are divided between two ensembles', async () => {
  const { rig, own, stranger } = await twoFleets();
  using _ = rig;
  const fresh = rig.add();
  const accurate = rig.dns;
  rig.dns = (instance) => (instance === fresh ? [stranger.address, own[0]] : accurate(instance));
  rig.boot(fresh);
  await until(rig, () => hasLine(rig, /waiting to start: discovery leads to the ensembles \w+ and \w+/));
  expect(fresh.node).toBeNull();
  rig.dns = accurate;
  await until(rig, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(rig.fleet.ensembleId);
});

test('a new instance with a slow lookup does not join a fleet that remembers its address', async () => {
  const { rig, stranger } = await twoFleets();
  using _ = rig;
  const fresh = rig.add();
  const accurate = rig.dns;
  rig.dns = (instance) => [...accurate(instance)!, ...(instance === stranger ? [fresh.address] : [])];
  rig.of(fresh).lookupDelay = 7000;
  rig.boot(fresh);
  await until(rig, () => fresh.node !== null);
  await until(rig, () => fresh.isReady);
  expect(fresh.node!.ensembleId).toBe(rig.fleet.ensembleId);
});

/** Makes every incoming connection of an instance arrive from `source`, as behind a proxy on its machine. */
const behindProxy =
  (source: (instance: SimInstance) => string) =>
  (instance: SimInstance): void => {
    const { listen, connect } = instance.setup.sockets;
    const proxied: Pick<Sockets, 'listen' | 'connect'> = {
      listen: (host, port, accept, ...rest) =>
        listen(host, port, (socket) => accept(Object.assign(socket, { remote: `${source(instance)}:40000` })), ...rest),
      connect: (...route) => Object.assign(connect(...route), { localAddress: instance.address }),
    };
    Object.assign(instance.setup.sockets, proxied);
  };

test.each([
  ['loopback', behindProxy(() => '127.0.0.6')],
  ['the address of their receiver', behindProxy(({ address }) => address)],
])('unlisted instances join at their own addresses if connections arrive from %s', async (_, prepare) => {
  using rig = await started(3, 1, prepare);
  const listed = rig.instances.map(({ address }) => address);
  rig.dns = () => listed;
  // The server with the lower id asks the other to connect to it.
  const lowest = Math.min(...rig.instances.map(({ id }) => id!));
  do {
    const instance = rig.add();
    prepare(instance);
    rig.boot(instance);
    await rig.settle(5000);
  } while (rig.instances.at(-1)!.id! > lowest);
});

test.each([30_000, 31_000, 32_000, 33_000, 34_000, 120_500])(
  'voters that have moved during an outage of %i ms write within 3 s, beside a dead address',
  async (outage) => {
    using rig = await started(3);
    const accurate = rig.dns;
    rig.network.backoff = true;
    rig.dns = (instance) => [...accurate(instance)!, '10.9.9.9'];
    for (const instance of rig.instances) {
      rig.crash(instance, 'power');
      rig.fleet.move(instance);
      rig.network.isolate(instance.id);
      rig.boot(instance);
    }
    await rig.kernel.sleep(outage);
    rig.network.heal();
    const before = rig.acknowledged.length;
    await until(rig, () => rig.acknowledged.length > before, 3000);
  },
);

test('an announcement that is lost is repeated', async () => {
  using rig = await started(4);
  const observer = rig.instances.find(({ node }) => node?.role === 'observing')!;
  const tolerated = () => observer.node!.metrics().failuresTolerated;
  const victim = follower(rig);
  rig.crash(victim);
  await until(rig, () => tolerated() === 0);
  rig.blocked.add(`${observer.address}:2880`);
  rig.boot(victim);
  await until(rig, () => rig.leader!.node!.metrics().failuresTolerated === 1);
  await rig.kernel.sleep(100);
  rig.blocked.clear();
  await until(rig, () => tolerated() === 1, 1000);
});

test('a serving instance logs that discovery hangs, and that it has recovered', async () => {
  using rig = await started(3);
  rig.dnsDelay = () => 1e9;
  await until(rig, () => hasLine(rig, /^discovery finds no instances: discover is not returning$/));
  rig.dnsDelay = () => 1;
  await until(rig, () => hasLine(rig, /^discovery works again$/));
});

test('an instance logs the cause of a failure of its discover function', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  const cause = Object.assign(new AggregateError([]), { code: 'ECONNREFUSED' });
  rig.deployment = { ...rig.deployment, discover: () => Promise.reject(new TypeError('fetch failed', { cause })) };
  rig.boot(rig.add());
  await until(rig, () => hasLine(rig, /discover failed: fetch failed: AggregateError \(ECONNREFUSED\)/));
});
