import { expect, test } from 'vitest';
import { World } from '../sim/fleet/world.ts';

/* An overloaded instance looks like a silent one. So silence must not multiply the work of a large fleet. */

const SIZE = 30;
const SECONDS = 10;

async function started(seed = 1) {
  const world = new World({ seed, voters: 3 });
  world.network.backoff = true;
  for (let i = 0; i < SIZE; i++) world.boot(world.add());
  await world.settle();
  return world;
}

/** The traffic per second and instance, once the instances have noticed a fault. */
async function trafficOf({ kernel, network }) {
  await kernel.sleep(25_000);
  const before = { ...network.traffic };
  await kernel.sleep(SECONDS * 1000);
  const rate = (name) => (network.traffic[name] - before[name]) / SECONDS / SIZE;
  return { connections: rate('connections'), bytes: rate('bytes') };
}

function healsInTime({ network, kernel, instances }) {
  network.heal();
  const waiting = () => instances.filter(({ node }) => !node?.serving).length;
  return kernel.until(
    () => waiting() === 0,
    3000,
    () => `${waiting()} instances do not serve`,
  );
}

test('silent instances are not retried all to all, and serve within 3 s of the outage', async () => {
  using world = await started();
  for (const { machine } of world.instances) world.network.isolate(machine.id);
  // Two ports of each voter, every 2 s, account for 3.
  expect((await trafficOf(world)).connections).toBeLessThan(3.5);
  await healsInTime(world);
});

test.each([1, 2, 3])('instances that have all moved during an outage serve within 3 s (seed %i)', async (seed) => {
  using world = await started(seed);
  for (const instance of world.instances) {
    world.crash(instance, 'power');
    world.move(instance, world.newAddress());
    world.network.isolate(instance.machine.id);
    world.boot(instance);
  }
  await world.kernel.sleep(10_000 + 700 * seed);
  await healsInTime(world);
});

test('observers probe voters without a leader at a reduced rate', async () => {
  using world = await started();
  const voters = world.instances.filter(({ node }) => node.role !== 'observing').map(({ machine }) => machine.id);
  for (const [i, id] of voters.entries()) world.network.partition([id], voters.slice(i + 1));
  expect((await trafficOf(world)).bytes).toBeLessThan(45_000);
  await healsInTime(world);
});

test('a slow proposer does not turn another founder into a candidate', async () => {
  using world = new World({ seed: 1, voters: 3 });
  const accurate = world.dns;
  world.dns = (instance) => [...accurate(instance), '10.9.9.9'];
  for (let i = 0; i < SIZE; i++) world.boot(world.add());
  await world.kernel.sleep(3000);
  for (const { machine } of world.instances) world.network.isolate(machine.id);
  const before = world.network.traffic.connections;
  await world.kernel.sleep(20_000);
  expect((world.network.traffic.connections - before) / 20 / SIZE).toBeLessThan(2);
});

test.each([1, 2, 3])('founders agree while all queries are slow and some time out (seed %i)', async (seed) => {
  using world = new World({ seed, voters: 3 });
  const { network, kernel, instances } = world;
  const { latency } = network;
  network.latency = { min: 100, max: 800 };
  for (let i = 0; i < SIZE; i++) world.boot(world.add());
  await kernel.until(
    () => instances.some(({ server }) => server),
    120_000,
    () => 'no instance has started its replica',
  );
  network.latency = latency;
  await world.settle();
});
