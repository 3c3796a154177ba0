import { expect, test } from 'vitest';
import { writeHeartbeat } from '../../../../src/operations/archive/store/heartbeat.ts';
import { linesWith, prepare } from './backup-rig.ts';
import { useBackups } from './data.ts';
import { within } from './steps.ts';

/* How long a founding watches a store that has the entries of an earlier ensemble. */

const EARLIER = '0123456789abcdef';
const WATCHING = 'watching the store of backups for 30 s';

const heartbeatOf = ({ store, fleet }): string => String(store.entries.get(`alive.shop.${fleet.ensembleId}`));
const beat = ({ store }, time: number, isLast = false) =>
  writeHeartbeat(store, 'shop', { ensembleId: EARLIER, time, period: 10_000, isLast });
const shutDown = (rig, instances) =>
  rig.kernel.keepRunning(Promise.all(instances.map(({ id }) => rig.sim.shutdown(id))));

/** A fleet with hourly backups that has written its first backup and a heartbeat. */
async function running(size: number, thread = false) {
  const rig = prepare(size, false, thread);
  useBackups(rig.sim, { to: rig.store });
  rig.bootAll();
  await within(rig, 30_000, () => linesWith(rig, 'wrote the backup').length > 0 && rig.store.entries.size === 2);
  return rig;
}

/** Founds a fleet on a copy of a store's entries, and returns for how many seconds it has watched them. */
async function watch({ entries }): Promise<number> {
  using rig = prepare(3);
  for (const [name, bytes] of entries) rig.store.entries.set(name, bytes);
  rig.bootAll();
  await rig.settle(60_000);
  return Number(/for (\d+) s/.exec(linesWith(rig, 'watching the store')[0])![1]);
}

test.for([
  { size: 3, thread: false },
  { size: 5, thread: true },
])('after $size instances have shut down together, a founding watches briefly', async ({ size, thread }) => {
  using rig = await running(size, thread);
  await shutDown(rig, rig.instances);
  expect(await watch(rig.store)).toBe(9);
});

test('so it does after they have shut down in turn', async () => {
  using rig = await running(3);
  for (const instance of rig.instances) await shutDown(rig, [instance]);
  expect(await watch(rig.store)).toBe(9);
});

test('it watches in full after a crash, also of a fleet that had shut down before', async () => {
  using rig = await running(3);
  await shutDown(rig, rig.instances);
  rig.bootAll();
  await within(rig, 10_000, () => !heartbeatOf(rig).includes('last'));
  for (const instance of rig.instances) rig.crash(instance);
  expect(await watch(rig.store)).toBe(30);
});

test('nothing is founded beside a fleet that has just restarted, although the store lags', async () => {
  using rig = prepare(3);
  await beat(rig, 1000, true);
  rig.bootAll();
  // The first heartbeat after a start is due in 3 s, and the store can show it 5 s later.
  await rig.kernel.sleep(8000);
  await beat(rig, 2000);
  await rig.kernel.sleep(20_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  expect(linesWith(rig, 'has this name and is writing')).toHaveLength(3);
});

test('a founding that would restore watches in full even after a shutdown', async () => {
  using rig = prepare(3, true);
  await beat(rig, 1000, true);
  rig.bootAll();
  await within(rig, 10_000, () => linesWith(rig, WATCHING).length > 0);
});

test('a deployment does not mark the heartbeat', async () => {
  using rig = await running(3);
  const written = [];
  const write = rig.store.write.bind(rig.store);
  rig.store.write = (name, data) => write(name, data).then(() => void written.push(heartbeatOf(rig)));
  for (const instance of rig.instances) {
    await shutDown(rig, [instance]);
    rig.boot(instance);
    await rig.settle();
    await rig.kernel.sleep(5000);
  }
  expect(written).not.toEqual([]);
  expect(written.filter((text) => text.includes('last'))).toEqual([]);
});

test('a shutdown adds no heartbeat to a store that has none', async () => {
  using rig = prepare(3);
  useBackups(rig.sim, { to: rig.store, every: 1000 });
  rig.bootAll();
  await within(rig, 30_000, () => linesWith(rig, 'wrote the backup').length > 0);
  await shutDown(rig, rig.instances);
  expect([...rig.store.entries.keys()].filter((name) => name.startsWith('alive'))).toEqual([]);
});

test('the last heartbeat does not delay the end of a node, so no leader outlasts its followers', async () => {
  using rig = await running(3);
  const nodes = rig.instances.map(({ node }) => node!);
  const serving: number[] = [];
  const write = rig.store.write.bind(rig.store);
  rig.store.write = async (name, data) => {
    await rig.kernel.sleep(300);
    serving.push(nodes.filter((node) => node.serving).length);
    await write(name, data);
  };
  await shutDown(rig, rig.instances);
  expect([Math.max(...serving), heartbeatOf(rig)]).toEqual([0, expect.stringContaining('last')]);
});

test('a store that hangs does not make a shutdown time out', async () => {
  using rig = await running(3);
  rig.store.write = () => new Promise(() => {});
  await shutDown(rig, rig.instances);
  expect(linesWith(rig, 'timed out')).toEqual([]);
});

test('a founding that needs no backup continues if the store answers once and then fails', async () => {
  using rig = prepare(3);
  await beat(rig, 1000);
  rig.bootAll();
  await rig.kernel.sleep(500);
  rig.store.broken.add('list');
  await rig.kernel.sleep(25_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  expect(linesWith(rig, 'waiting to start: cannot list the backups')).toHaveLength(3);
  await rig.settle(15_000);
});

test('it keeps waiting if the store has shown a running ensemble before it failed', async () => {
  using rig = prepare(3);
  await beat(rig, 1000);
  rig.bootAll();
  await rig.kernel.sleep(2000);
  await beat(rig, 2000);
  await rig.kernel.sleep(2000);
  rig.store.broken.add('list');
  await rig.kernel.sleep(120_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  rig.store.broken.clear();
  await rig.settle(60_000);
});

test('too few instances are not blamed on a store that a founding does not need', async () => {
  using rig = prepare(1);
  rig.store.broken.add('list');
  rig.bootAll();
  await rig.kernel.sleep(10_000);
  expect(linesWith(rig, 'waiting to start')).toEqual([expect.stringContaining('found 1 of the 3')]);
});
