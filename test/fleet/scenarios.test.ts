import { expect, test } from 'vitest';
import { voterIds } from '../../src/fleet/policy.ts';
import { type SimInstance, World, type WorldOptions } from '../sim/fleet/world.ts';

/* Identical instances in simulated time. Every test also has the invariants of the world, such as OneEnsemble. */

async function started(size: number, options: Partial<WorldOptions> = {}): Promise<World> {
  const world = new World({ seed: 1, voters: 3, writes: true, ...options });
  for (let i = 0; i < size; i++) world.boot(world.add());
  await world.settle();
  return world;
}

const withRole = (world: World, role: string): SimInstance => world.instances.find(({ node }) => node?.role === role)!;
const until = (world: World, condition: () => boolean) => world.kernel.until(condition, 60_000, () => `${condition}`);
const hasLine = (world: World, pattern: RegExp): boolean => world.lines.some((line) => pattern.test(line));

test('more instances than voters form one ensemble with observers', async () => {
  using world = await started(7);
  const roles = world.instances.map(({ node }) => node!.role).sort();
  expect(roles.join()).toBe('following,following,leading,observing,observing,observing,observing');
});

test('two groups that discover only one common instance form one ensemble', async () => {
  using world = new World({ seed: 2, voters: 3 });
  const instances = Array.from({ length: 7 }, () => world.add());
  const addresses = instances.map(({ address }) => address);
  world.dns = (instance) => (instances.indexOf(instance) < 4 ? addresses.slice(0, 4) : addresses.slice(3));
  for (const instance of instances) world.boot(instance);
  await world.settle();
  expect(world.leader!.node!.members.servers).toHaveLength(7);
});

test('instances with the same host option do not bootstrap, log why, and start once it is corrected', async () => {
  using world = new World({ seed: 1, voters: 3 });
  const instances = [world.add(), world.add(), world.add()];
  world.deployment = { secret: 'secret', host: instances[0].address, listenHost: '::' };
  for (const instance of instances) world.boot(instance);
  await until(world, () =>
    hasLine(world, /two instances report the address 10\.1\.0\.1:2880: check their options host/),
  );
  world.deployment = { secret: 'secret' };
  for (const instance of instances) world.crash(instance);
  for (const instance of instances) world.boot(instance);
  await world.settle();
});

test('too few instances wait, and log why', async () => {
  using world = new World({ seed: 1, voters: 3 });
  for (let i = 0; i < 2; i++) world.boot(world.add());
  await world.kernel.sleep(60_000);
  expect(world.ensembleId).toBeUndefined();
  expect(hasLine(world, /^shop is waiting to start: found 2 of the 3 instances that a new ensemble needs$/)).toBe(true);
  world.boot(world.add());
  await world.settle();
});

test('empty instances do not bootstrap while a discovered instance is unreachable, and then join it', async () => {
  using world = await started(3);
  const old = [...world.instances];
  for (const instance of old) world.crash(instance, 'power');
  for (let i = 0; i < 3; i++) world.boot(world.add());
  await world.kernel.sleep(90_000);
  expect(world.leader).toBeUndefined();
  expect(hasLine(world, /an unreachable instance might have one; 10\.1\.0\.1:2880 does not respond/)).toBe(true);
  world.boot(old[0]);
  await world.kernel.sleep(10_000);
  expect(world.leader).toBeUndefined();
  world.boot(old[1]);
  world.boot(old[2]);
  await world.settle();
});

// One of the two is not the proposer.
test.each([0, 1])(
  'a stale address that only instance %i discovers delays the bootstrap until it is dropped',
  async (i) => {
    using world = new World({ seed: 1, voters: 3 });
    const accurate = world.dns;
    world.dns = (instance) => [...accurate(instance)!, ...(instance === world.instances[i] ? ['10.9.9.9'] : [])];
    for (let k = 0; k < 3; k++) world.boot(world.add());
    await world.kernel.sleep(40_000);
    expect(world.ensembleId).toBeUndefined();
    world.dns = accurate;
    await world.settle();
  },
);

test('a single voter does not bootstrap while discovery fails or hangs', async () => {
  using world = new World({ seed: 1, voters: 1 });
  const accurate = world.dns;
  const instance = world.add();
  world.dns = () => [instance.address, '10.9.9.9'];
  world.boot(instance);
  await world.kernel.sleep(2000);
  world.dnsDelay = () => 1e9;
  await world.kernel.sleep(60_000);
  Object.assign(world, { dns: () => null, dnsDelay: () => 1 });
  await world.kernel.sleep(20_000);
  expect(world.ensembleId).toBeUndefined();
  world.dns = accurate;
  await world.settle();
});

test('with ensembleId, instances never bootstrap an ensemble', async () => {
  using world = new World({ seed: 1, voters: 3, ensembleId: '0123456789abcdef' });
  for (let i = 0; i < 3; i++) world.boot(world.add());
  await world.kernel.sleep(20_000);
  expect(world.instances.map(({ node }) => node)).toEqual([null, null, null]);
  expect(hasLine(world, /no instance of ensemble 0123456789abcdef has responded/)).toBe(true);
});

test('a founding voter that has never served completes the quorum', async () => {
  using world = new World({ seed: 1, voters: 3, writes: true });
  const instances = [world.add(), world.add(), world.add()];
  for (const instance of instances) world.boot(instance);
  await until(world, () => instances.some(({ node }) => node !== null));
  const late = instances.find(({ node }) => node === null)!;
  world.crash(late);
  await until(world, () => world.acknowledged.length > 3);
  world.destroy(world.leader!);
  world.boot(late);
  world.boot(world.add());
  await world.settle();
});

test.each([false, true])(
  'each instance in turn is lost as soon as its predecessor is replaced (thread: %s)',
  async (thread) => {
    using world = await started(3, { thread });
    for (const old of [...world.instances]) {
      const address = world.destroy(old);
      const next = world.add(thread ? address : undefined);
      world.boot(next);
      await until(world, () => next.isReady);
    }
    await world.settle();
    expect(world.acknowledged.length).toBeGreaterThan(10);
  },
);

test('every instance reports the failures that are tolerated', async () => {
  using world = await started(6, { voters: 5 });
  const observer = withRole(world, 'observing');
  const counts: number[] = [];
  withRole(world, 'following').node!.on('failuresTolerated', (count) => counts.push(count));
  world.destroy(world.instances.findLast(({ node }) => node?.role === 'following')!, 'power');
  await until(world, () => counts.length === 2);
  expect([counts, observer.node!.role]).toEqual([[1, 2], 'following']);
});

test('members keep their ids when they exchange their addresses', async () => {
  using world = await started(5);
  const addresses = world.instances.map(({ address }) => address);
  for (const instance of world.instances) world.crash(instance, 'power');
  for (const [i, instance] of world.instances.entries()) world.move(instance, addresses[(i + 1) % 5]);
  for (const instance of world.instances) world.boot(instance);
  await world.settle();
  expect(hasLine(world, /autopilot: (replacing|removing)/)).toBe(false);
});

test('an instance at the address of a member does not get the connections for that member', async () => {
  using world = await started(3);
  const [first, second, third] = [...world.instances].sort((a, b) => b.id! - a.id!);
  for (const instance of world.instances) world.crash(instance);
  const { address } = second;
  world.move(second, world.newAddress());
  world.move(third, address);
  const refused = new RegExp(
    `Cannot open channel to ${second.id} at election address ${address}.*another instance has this address`,
  );
  world.boot(third);
  await world.kernel.sleep(1000);
  world.boot(first);
  await until(world, () => first.isReady && third.isReady);
  expect(hasLine(world, refused)).toBe(true);
});

test('an instance that was cut off while all others were replaced rejoins without a restart', async () => {
  using world = await started(4);
  const away = withRole(world, 'following');
  const { node } = away;
  world.network.isolate(away.machine.id);
  await until(world, () => world.leader?.node?.members.servers.length === 3);
  for (const old of world.instances.filter((instance) => instance !== away)) {
    const next = world.add();
    world.destroy(old);
    world.boot(next);
    await until(world, () => next.isReady);
  }
  world.network.heal();
  await world.settle();
  expect([away.node === node, node!.role]).toEqual([true, 'observing']);
});

test.each([1, 3])('a shutdown passes the vote on, so that %i voters can end in quick succession', async (voters) => {
  using world = await started(2 * voters, { voters });
  for (const instance of world.instances.filter(({ node }) => node!.role !== 'observing')) {
    await world.kernel.keepRunning(instance.node!.shutdown());
    world.destroy(instance);
  }
  await world.settle();
  expect(hasLine(world, /replacing voter \d+, which is shutting down/)).toBe(true);
});

test('most instances, including all voters, can shut down at the same time', async () => {
  using world = await started(9);
  const staying = world.instances.filter(({ node }) => node!.role === 'observing').slice(-3);
  const leaving = world.instances.filter((instance) => !staying.includes(instance));
  const end = (instance: SimInstance) => instance.node!.shutdown().then(() => world.destroy(instance));
  await world.kernel.keepRunning(Promise.all(leaving.map(end)));
  await world.settle();
  expect(hasLine(world, /timed out/)).toBe(false);
});

test('votes do not move to machines that have just lost power', async () => {
  using world = await started(4);
  const leader = world.leader!;
  const lost = [withRole(world, 'following'), withRole(world, 'observing')];
  for (const instance of lost) world.destroy(instance, 'power');
  await world.kernel.keepRunning(leader.node!.shutdown());
  world.crash(leader);
  world.boot(leader);
  world.boot(world.add());
  await world.settle();
  expect(world.proposals.some(({ servers }) => !servers.some(({ id }) => id === leader.id))).toBe(false);
});

test('a spare whose disk has just hung does not keep another from getting the vote', async () => {
  using world = await started(4);
  const hung = withRole(world, 'observing');
  const spare = world.add();
  world.boot(spare);
  await until(world, () => spare.isReady);
  hung.disk.hang();
  world.destroy(withRole(world, 'following'));
  await until(world, () => spare.node!.role === 'following');
  expect(world.proposals.some(({ servers }) => voterIds(servers).includes(hung.id!))).toBe(false);
});

test('a rolling restart changes the number of voters', async () => {
  using world = await started(5, { voters: 1 });
  for (const voters of [5, 3]) {
    world.voters = voters;
    for (const instance of world.instances) {
      world.crash(instance);
      world.boot(instance);
      await until(world, () => instance.isReady);
    }
    await world.settle();
  }
  expect(world.leader!.node!.members.servers.filter(({ role }) => role === 'observer')).toHaveLength(2);
});
