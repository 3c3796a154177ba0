import { expect, test } from 'vitest';
import { voterIds } from '../../../../src/operations/fleet/policy.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { sample, THREAD_FIRST } from '../../../support/thorough.ts';
import { FleetRig, type RigOptions } from './fleet-rig.ts';

/* Identical instances in simulated time. Every test also has the invariants of the simulator, such as OneEnsemble. */

async function started(size: number, options: Partial<RigOptions> = {}): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, ...options });
  for (let i = 0; i < size; i++) rig.boot(rig.add());
  await rig.settle();
  return rig;
}

const withRole = (rig: FleetRig, role: string): SimInstance => rig.instances.find(({ node }) => node?.role === role)!;
const until = (rig: FleetRig, condition: () => boolean) => rig.kernel.until(condition, 60_000, () => `${condition}`);
const hasLine = (rig: FleetRig, pattern: RegExp): boolean => rig.lines.some((line) => pattern.test(line));

test('more instances than voters form one ensemble with observers', async () => {
  using rig = await started(7);
  const roles = rig.instances.map(({ node }) => node!.role).sort();
  expect(roles.join()).toBe('following,following,leading,observing,observing,observing,observing');
});

test('two groups that discover only one common instance form one ensemble', async () => {
  using rig = new FleetRig({ seed: 2, voters: 3 });
  const instances = Array.from({ length: 7 }, () => rig.add());
  const addresses = instances.map(({ address }) => address);
  rig.dns = (instance) => (instances.indexOf(instance) < 4 ? addresses.slice(0, 4) : addresses.slice(3));
  for (const instance of instances) rig.boot(instance);
  await rig.settle();
  expect(rig.leader!.node!.members.servers).toHaveLength(7);
});

test('instances with the same host option do not bootstrap, log why, and start once it is corrected', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  const instances = [rig.add(), rig.add(), rig.add()];
  rig.deployment = { secret: 'secret', host: instances[0].address, listenHost: '::' };
  for (const instance of instances) rig.boot(instance);
  await until(rig, () => hasLine(rig, /two instances report the address 10\.1\.0\.1:2880: check their options host/));
  rig.deployment = { secret: 'secret' };
  for (const instance of instances) rig.crash(instance);
  for (const instance of instances) rig.boot(instance);
  await rig.settle();
});

test('too few instances wait, and log why', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  for (let i = 0; i < 2; i++) rig.boot(rig.add());
  await rig.kernel.sleep(60_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  expect(
    hasLine(rig, /^shop is waiting to start: found 2 of the 3 instances that a new ensemble needs\. Start the/),
  ).toBe(true);
  rig.boot(rig.add());
  await rig.settle();
});

test('empty instances do not bootstrap while a discovered instance is unreachable, and then join it', async () => {
  using rig = await started(3);
  const old = [...rig.instances];
  for (const instance of old) rig.crash(instance, 'power');
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.kernel.sleep(90_000);
  expect(rig.leader).toBeUndefined();
  expect(hasLine(rig, /an unreachable instance might have one; 10\.1\.0\.1:2880 does not respond/)).toBe(true);
  rig.boot(old[0]);
  await rig.kernel.sleep(10_000);
  expect(rig.leader).toBeUndefined();
  rig.boot(old[1]);
  rig.boot(old[2]);
  await rig.settle();
});

// One of the two is not the proposer.
test.each(sample([0, 1], 2))(
  'a stale address that only instance %i discovers delays the bootstrap until it is dropped',
  async (i) => {
    using rig = new FleetRig({ seed: 1, voters: 3 });
    const accurate = rig.dns;
    rig.dns = (instance) => [...accurate(instance)!, ...(instance === rig.instances[i] ? ['10.9.9.9'] : [])];
    for (let k = 0; k < 3; k++) rig.boot(rig.add());
    await rig.kernel.sleep(40_000);
    expect(rig.fleet.ensembleId).toBeUndefined();
    rig.dns = accurate;
    await rig.settle();
  },
);

test('a single voter does not bootstrap while discovery fails or hangs', async () => {
  using rig = new FleetRig({ seed: 1, voters: 1 });
  const accurate = rig.dns;
  const instance = rig.add();
  rig.dns = () => [instance.address, '10.9.9.9'];
  rig.boot(instance);
  await rig.kernel.sleep(2000);
  rig.dnsDelay = () => 1e9;
  await rig.kernel.sleep(60_000);
  Object.assign(rig, { dns: () => null, dnsDelay: () => 1 });
  await rig.kernel.sleep(20_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  rig.dns = accurate;
  await rig.settle();
});

test('with ensembleId, instances never bootstrap an ensemble', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3, ensembleId: '0123456789abcdef' });
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.kernel.sleep(20_000);
  expect(rig.instances.map(({ node }) => node)).toEqual([null, null, null]);
  expect(hasLine(rig, /no instance of ensemble 0123456789abcdef has responded/)).toBe(true);
});

test('a founding voter that has never served completes the quorum', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3, writes: true });
  const instances = [rig.add(), rig.add(), rig.add()];
  for (const instance of instances) rig.boot(instance);
  await until(rig, () => instances.some(({ node }) => node !== null));
  const late = instances.find(({ node }) => node === null)!;
  rig.crash(late);
  await until(rig, () => rig.acknowledged.length > 3);
  rig.destroy(rig.leader!);
  rig.boot(late);
  rig.boot(rig.add());
  await rig.settle();
});

test.each(THREAD_FIRST)(
  'each instance in turn is lost as soon as its predecessor is replaced (thread: %s)',
  async (thread) => {
    using rig = await started(3, { thread });
    for (const old of [...rig.instances]) {
      const address = rig.destroy(old);
      const next = rig.add(thread ? address : undefined);
      rig.boot(next);
      await until(rig, () => next.isReady);
    }
    await rig.settle();
    expect(rig.acknowledged.length).toBeGreaterThan(10);
  },
);

test('every instance reports the failures that are tolerated', async () => {
  using rig = await started(6, { voters: 5 });
  const observer = withRole(rig, 'observing');
  const counts: number[] = [];
  withRole(rig, 'following').node!.on('failuresTolerated', (count) => counts.push(count));
  rig.destroy(rig.instances.findLast(({ node }) => node?.role === 'following')!, 'power');
  await until(rig, () => counts.length === 2);
  expect([counts, observer.node!.role]).toEqual([[1, 2], 'following']);
});

test('members keep their ids when they exchange their addresses', async () => {
  using rig = await started(5);
  const addresses = rig.instances.map(({ address }) => address);
  for (const instance of rig.instances) rig.crash(instance, 'power');
  for (const [i, instance] of rig.instances.entries()) rig.fleet.move(instance, addresses[(i + 1) % 5]);
  for (const instance of rig.instances) rig.boot(instance);
  await rig.settle();
  expect(hasLine(rig, /autopilot: (replacing|removing)/)).toBe(false);
});

test('an instance at the address of a member does not get the connections for that member', async () => {
  using rig = await started(3);
  const [first, second, third] = [...rig.instances].sort((a, b) => b.id! - a.id!);
  for (const instance of rig.instances) rig.crash(instance);
  const { address } = second;
  rig.fleet.move(second);
  rig.fleet.move(third, address);
  const refused = new RegExp(
    `Cannot open channel to ${second.id} at election address ${address}.*another instance has this address`,
  );
  rig.boot(third);
  await rig.kernel.sleep(1000);
  rig.boot(first);
  await until(rig, () => first.isReady && third.isReady);
  expect(hasLine(rig, refused)).toBe(true);
});

test('an instance that was cut off while all others were replaced rejoins without a restart', async () => {
  using rig = await started(4);
  const away = withRole(rig, 'following');
  const { node } = away;
  rig.network.isolate(away.id);
  await until(rig, () => rig.leader?.node?.members.servers.length === 3);
  for (const old of rig.instances.filter((instance) => instance !== away)) {
    const next = rig.add();
    rig.destroy(old);
    rig.boot(next);
    await until(rig, () => next.isReady);
  }
  rig.network.heal();
  await rig.settle();
  expect([away.node === node, node!.role]).toEqual([true, 'observing']);
});

test.each([1, 3])('a shutdown passes the vote on, so that %i voters can end in quick succession', async (voters) => {
  using rig = await started(2 * voters, { voters });
  for (const instance of rig.instances.filter(({ node }) => node!.role !== 'observing')) {
    await rig.kernel.keepRunning(instance.node!.shutdown());
    rig.destroy(instance);
  }
  await rig.settle();
  expect(hasLine(rig, /replacing voter \d+, which is shutting down/)).toBe(true);
});

test('most instances, including all voters, can shut down at the same time', async () => {
  using rig = await started(9);
  const staying = rig.instances.filter(({ node }) => node!.role === 'observing').slice(-3);
  const leaving = rig.instances.filter((instance) => !staying.includes(instance));
  const end = (instance: SimInstance) => instance.node!.shutdown().then(() => rig.destroy(instance));
  await rig.kernel.keepRunning(Promise.all(leaving.map(end)));
  await rig.settle();
  expect(hasLine(rig, /timed out/)).toBe(false);
});

test('votes do not move to machines that have just lost power', async () => {
  using rig = await started(4);
  const leader = rig.leader!;
  const lost = [withRole(rig, 'following'), withRole(rig, 'observing')];
  for (const instance of lost) rig.destroy(instance, 'power');
  await rig.kernel.keepRunning(leader.node!.shutdown());
  rig.crash(leader);
  rig.boot(leader);
  rig.boot(rig.add());
  await rig.settle();
  expect(rig.proposals.some(({ servers }) => !servers.some(({ id }) => id === leader.id))).toBe(false);
});

test('a spare whose disk has just hung does not keep another from getting the vote', async () => {
  using rig = await started(4);
  const hung = withRole(rig, 'observing');
  const spare = rig.add();
  rig.boot(spare);
  await until(rig, () => spare.isReady);
  hung.disk.hang();
  rig.destroy(withRole(rig, 'following'));
  await until(rig, () => spare.node!.role === 'following');
  expect(rig.proposals.some(({ servers }) => voterIds(servers).includes(hung.id!))).toBe(false);
});

test('a rolling restart changes the number of voters', async () => {
  using rig = await started(5, { voters: 1 });
  for (const voters of [5, 3]) {
    rig.voters = voters;
    for (const instance of rig.instances) {
      rig.crash(instance);
      rig.boot(instance);
      await until(rig, () => instance.isReady);
    }
    await rig.settle();
  }
  expect(rig.leader!.node!.members.servers.filter(({ role }) => role === 'observer')).toHaveLength(2);
});
