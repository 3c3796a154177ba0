import { expect, test } from 'vitest';
import { IS_THOROUGH, some, thorough } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';

/* An overloaded instance looks like a silent one. So silence must not multiply the work of a large fleet. */

const SIZE = 30;
const SECONDS = 10;

async function started(seed = 1, size = SIZE) {
  const rig = new FleetRig({ seed, voters: 3 });
  rig.network.backoff = true;
  for (let i = 0; i < size; i++) rig.boot(rig.add());
  await rig.settle();
  return rig;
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

thorough(test)('silent instances are not retried all to all, and serve within 3 s of the outage', async () => {
  using rig = await started();
  for (const { machine } of rig.instances) rig.network.isolate(machine.id);
  // Two ports of each voter, every 2 s, account for 3.
  expect((await trafficOf(rig)).connections).toBeLessThan(3.5);
  await healsInTime(rig);
});

test.each(some([1], [2, 3]))(
  'instances that have all moved during an outage serve within 3 s (seed %i)',
  async (seed) => {
    using rig = await started(seed, IS_THOROUGH ? SIZE : 12);
    for (const instance of rig.instances) {
      rig.crash(instance, 'power');
      rig.fleet.move(instance);
      rig.network.isolate(instance.id);
      rig.boot(instance);
    }
    await rig.kernel.sleep(10_000 + 700 * seed);
    await healsInTime(rig);
  },
);

thorough(test)('observers probe voters without a leader at a reduced rate', async () => {
  using rig = await started();
  const voters = rig.instances.filter(({ node }) => node.role !== 'observing').map(({ machine }) => machine.id);
  for (const [i, id] of voters.entries()) rig.network.partition([id], voters.slice(i + 1));
  expect((await trafficOf(rig)).bytes).toBeLessThan(45_000);
  await healsInTime(rig);
});

test('a slow proposer does not turn another founder into a candidate', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  const accurate = rig.dns;
  rig.dns = (instance) => [...accurate(instance), '10.9.9.9'];
  for (let i = 0; i < SIZE; i++) rig.boot(rig.add());
  await rig.kernel.sleep(3000);
  for (const { machine } of rig.instances) rig.network.isolate(machine.id);
  const before = rig.network.traffic.connections;
  await rig.kernel.sleep(20_000);
  expect((rig.network.traffic.connections - before) / 20 / SIZE).toBeLessThan(2);
});

thorough(test.each(some([1], [2, 3])))(
  'founders agree while all queries are slow and some time out (seed %i)',
  async (seed) => {
    using rig = new FleetRig({ seed, voters: 3 });
    const { network, kernel } = rig;
    const { latency } = network;
    network.latency = { min: 100, max: 800 };
    for (let i = 0; i < SIZE; i++) rig.boot(rig.add());
    await kernel.until(
      () => rig.instances.some(({ server }) => server),
      120_000,
      () => 'no instance has started its replica',
    );
    network.latency = latency;
    await rig.settle();
  },
);
