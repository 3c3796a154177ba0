import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { READ_ACL } from '../../../../src/index.ts';
import { backupIn } from '../../../../src/operations/archive/backup.ts';
import { StateSink } from '../../../../src/operations/archive/state-sink.ts';
import { backupName } from '../../../../src/operations/archive/store/backup-names.ts';
import { download } from '../../../../src/operations/archive/store/download.ts';
import { writeHeartbeat } from '../../../../src/operations/archive/store/heartbeat.ts';
import { sample, some, thorough } from '../../../support/thorough.ts';
import { ages, linesWith, prepare, stored } from './backup-rig.ts';
import { addBackup, MemoryStore, useBackups } from './data.ts';
import { FleetRig } from './fleet-rig.ts';
import { within } from './steps.ts';

/* A store that is a network service, and that others use too. */

const logs = (rig, text: string, count = 1, ms = 90_000) => within(rig, ms, () => linesWith(rig, text).length >= count);
const never = () => new Promise<never>(() => {});
const WROTE = 'wrote the backup';

/** Returns before the first backup. A listing that is wrong from the start would stop the founding. */
function founded(rig): Promise<unknown> {
  rig.bootAll();
  return within(rig, 10_000, () => rig.fleet.ensembleId !== undefined);
}

/** Hides each entry from reads or listings for `ms` after its first write. */
function lag({ store, sim }, method: 'read' | 'list', ms: number): void {
  const [write, read, list] = [store.write, store.read, store.list].map((one) => one.bind(store));
  const times = new Map();
  const isVisible = (name) => sim.now - times.get(name) >= ms;
  store.write = (name, data) => write(name, data).then(() => times.has(name) || times.set(name, sim.now));
  if (method === 'list') store.list = async () => (await list()).filter(isVisible);
  else store.read = async (name) => (isVisible(name) ? read(name) : Promise.reject(new Error('NoSuchKey')));
}

test.each(['read', 'list'] as const)('a %s that lags within the contract causes no failure', async (method) => {
  using rig = prepare(3);
  lag(rig, method, 4900);
  rig.bootAll();
  await logs(rig, WROTE, 4);
  expect(linesWith(rig, 'has failed')).toEqual([]);
  expect(stored(rig).length).toBeLessThanOrEqual(3);
});

test.each(sample(['read', 'list'] as const, 2))(
  'a %s that lags for a minute costs neither the file nor a second one',
  async (method) => {
    using rig = prepare(3);
    useBackups(rig.sim, { to: rig.store });
    lag(rig, method, 60_000);
    rig.bootAll();
    await logs(rig, 'a backup has failed');
    const first = stored(rig);
    await logs(rig, WROTE, 1, 150_000);
    expect([first.length, stored(rig)]).toEqual([1, first]);
  },
);

test('a write that takes effect and then fails is not repeated', async () => {
  using rig = prepare(3);
  useBackups(rig.sim, { to: rig.store });
  const write = rig.store.write.bind(rig.store);
  rig.store.write = (name, data) => write(name, data).then(() => Promise.reject(new Error('connection reset')));
  rig.bootAll();
  await logs(rig, WROTE);
  expect(stored(rig)).toHaveLength(1);
});

test('a listing of only the first page is reported, and the store does not grow', async () => {
  using rig = prepare(3);
  await founded(rig);
  rig.store.list = async () => stored(rig).slice(0, 1);
  await logs(rig, 'Does list() return all pages?');
  const [good] = stored(rig);
  await rig.kernel.sleep(120_000);
  expect(stored(rig)[0]).toBe(good);
  // Each of the three instances keeps two, and one can be in flight.
  expect(stored(rig).length).toBeLessThanOrEqual(8);
});

const MISTAKE = 'Its list() must return the names without the prefix "eu/"';

/** Makes the store forget to remove its prefix from the names that it lists, after some entries of subfolders. */
function listWithPrefix({ store }, others: string[] = []): void {
  store.list = async () => [...others, ...store.entries.keys()].map((name) => `eu/${name}`);
}

const elsewhere = (folder: string, fleet = 'shop') => folder + backupName(fleet, 'f'.repeat(16), makeZxid(9, 1), 0);

test('a listing with a prefix is reported as that after a backup', async () => {
  using rig = prepare(3);
  await founded(rig);
  listWithPrefix(rig);
  await logs(rig, 'a backup has failed');
  expect(linesWith(rig, 'a backup has failed')).toEqual([expect.stringContaining(MISTAKE)]);
});

test('a listing with a prefix stops a founding', async () => {
  using rig = prepare(3);
  listWithPrefix(rig);
  rig.bootAll();
  await logs(rig, 'list() returns each name as it was written');
  expect(rig.fleet.ensembleId).toBeUndefined();
});

test('a restore waits while its backups are listed with a prefix, also through a failed read', async () => {
  using rig = prepare(3, true);
  const name = addBackup(rig.sim, rig.store);
  listWithPrefix(
    rig,
    [1, 2, 3, 4, 5].map((day) => elsewhere(`old/${day}/`)),
  );
  rig.bootAll();
  await logs(rig, MISTAKE, 3);
  rig.store.broken.add('read');
  await rig.kernel.sleep(4000);
  rig.store.broken.clear();
  await rig.kernel.sleep(40_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  delete rig.store.list;
  await logs(rig, `founded from ${name}`);
});

test.each([
  ['rejects', () => Promise.reject(new Error('NoSuchKey'))],
  ['returns an error page', () => [new TextEncoder().encode('<Error>NoSuchKey</Error>')]],
])('backups in subfolders cause no wait and no warning, if a read of a missing entry %s', async (_, missing) => {
  using rig = prepare(3, true);
  for (const name of [elsewhere('old/'), elsewhere('staging/'), elsewhere('mail/', 'mail'), elsewhere('tmp.1.')])
    rig.store.entries.set(name, new TextEncoder().encode('ZKSN'));
  const read = rig.store.read.bind(rig.store);
  rig.store.read = (name) => (rig.store.entries.has(name) ? read(name) : missing());
  rig.bootAll();
  await logs(rig, WROTE, 3);
  expect(rig.lines.filter((line) => /prefix|has failed|store of backups/.test(line))).toEqual([]);
});

test('a copy of a backup in a subfolder does not prevent its restore', async () => {
  using rig = prepare(3, true);
  const name = addBackup(rig.sim, rig.store);
  rig.store.entries.set(`copies/${name}`, rig.store.entries.get(name)!);
  rig.bootAll();
  await logs(rig, `founded from ${name}`);
});

test('a listing that still shows the temporary file of a backup is not taken for a prefix', async () => {
  using rig = prepare(3);
  await founded(rig);
  rig.store.list = async () => stored(rig).map((name) => `tmp.1.${name}`);
  await logs(rig, 'the store does not list');
});

test('refused deletions are reported, fail no backup, and are made up for', async () => {
  using rig = prepare(3);
  rig.store.remove = () => Promise.reject(new Error('AccessDenied'));
  rig.bootAll();
  await logs(rig, WROTE, 5);
  expect([stored(rig).length, linesWith(rig, 'has failed')]).toEqual([5, []]);
  expect(linesWith(rig, 'old backups cannot be removed')).toEqual([expect.stringContaining('AccessDenied')]);
  delete rig.store.remove;
  await within(rig, 10_000, () => stored(rig).length === 2);
});

test.each(sample(['list', 'write', 'read', 'remove'], 2))(
  'backups continue after a %s that never completes',
  async (method) => {
    using rig = prepare(3);
    rig.store[method] = never;
    rig.bootAll();
    await logs(rig, `waiting for the store of backups to ${method}`);
    delete rig.store[method];
    await logs(rig, WROTE, 5);
    await within(rig, 10_000, () => stored(rig).length === 2);
  },
);

test.each(['list', 'read'])('a restore says that it waits for a %s, and repeats it', async (method) => {
  using rig = prepare(3, true);
  addBackup(rig.sim, rig.store);
  rig.store[method] = never;
  rig.bootAll();
  await logs(rig, `waiting for the store of backups to ${method}`);
  expect(linesWith(rig, 'agreeing on the first members')).toEqual([]);
  delete rig.store[method];
  await logs(rig, 'founded from');
});

thorough(test)('a store that needs a minute before it returns anything of a file can be restored from', async () => {
  using rig = prepare(3, true);
  const name = addBackup(rig.sim, rig.store);
  const read = rig.store.read.bind(rig.store);
  rig.store.read = (entry) => rig.kernel.sleep(60_000).then(() => read(entry));
  rig.bootAll();
  await logs(rig, `founded from ${name}`, 1, 180_000);
  expect(linesWith(rig, 'the store timed out')).not.toEqual([]);
});

test('one truncated download does not make a backup corrupt', async () => {
  using rig = prepare(3, true);
  addBackup(rig.sim, rig.store);
  rig.store.read = async function* (name) {
    delete rig.store.read;
    yield rig.store.entries.get(name)!.subarray(0, 200);
  };
  rig.bootAll();
  await logs(rig, 'founded from');
  expect(linesWith(rig, 'cannot restore')).toEqual([]);
});

test('another instance takes over from a leader that cannot reach the store', async () => {
  using rig = prepare(3);
  const views = new Map(
    rig.instances.map((one) => [one, Object.assign(new MemoryStore(), { entries: rig.store.entries })]),
  );
  for (const [instance, to] of views) {
    useBackups(rig.sim, { to, every: 5000 });
    rig.boot(instance);
  }
  await logs(rig, WROTE);
  for (const method of ['list', 'write', 'read'] as const) views.get(rig.leader!)!.broken.add(method);
  await logs(rig, WROTE, 4, 20_000);
  expect(Math.max(...ages(rig))).toBeLessThan(6000);
});

test('restarts take no further backup, and keep its age', async () => {
  using rig = prepare(3);
  useBackups(rig.sim, { to: rig.store });
  rig.bootAll();
  await logs(rig, WROTE);
  await rig.kernel.sleep(30_000);
  for (const instance of rig.instances) rig.crash(instance);
  rig.bootAll();
  await rig.kernel.sleep(20_000);
  expect(stored(rig)).toHaveLength(1);
  expect(Math.min(...ages(rig))).toBeGreaterThanOrEqual(50_000);
});

test('a fleet whose first backup fails reports the greatest age at once', async () => {
  using rig = prepare(3);
  rig.store.broken.add('write');
  rig.bootAll();
  await logs(rig, 'accepts no heartbeat');
  await rig.kernel.sleep(5000);
  expect(Math.min(...ages(rig))).toBeGreaterThan(365 * 86_400_000);
});

test('backups are taken and pruned under restricted ACLs and at the memory budget', async () => {
  using rig = Object.assign(new FleetRig({ seed: 1, voters: 3, memoryBudget: 1 << 20 }), { store: new MemoryStore() });
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  const { session } = rig.leader!.node!;
  const restrict = async () => {
    await session.create('/app');
    for (const path of ['/', '/zookeeper']) await session.setAcl(path, READ_ACL);
    for (let [i, size] = [0, 1 << 17]; size > 0; i++)
      await session.create(`/app/${i}`, new Uint8Array(size)).catch(() => (size >>= 1));
  };
  await rig.kernel.keepRunning(restrict());
  useBackups(rig.sim, { to: rig.store, every: 2000, keep: 2 });
  for (const instance of rig.instances) rig.crash(instance);
  for (const instance of rig.instances) rig.boot(instance);
  await logs(rig, WROTE, 4);
  await rig.kernel.sleep(500);
  expect([stored(rig).length, linesWith(rig, 'has failed')]).toEqual([2, []]);
});

/** Writes the heartbeat of another ensemble, whose clock is years off, until the result is called. */
function liveElsewhere({ store, kernel }): () => void {
  const theirs = Object.assign(new MemoryStore(), { entries: store.entries });
  let isAlive = true;
  void (async () => {
    for (let time = 0; isAlive; await kernel.sleep(10_000))
      await writeHeartbeat(theirs, 'shop', { ensembleId: '0123456789abcdef', time: ++time, period: 10_000 });
  })().catch(() => {});
  return () => (isAlive = false);
}

test.each(some([true], [false]))(
  'nothing is founded while another ensemble writes heartbeats (restore: %s)',
  async (restore) => {
    using rig = prepare(3, restore);
    if (restore) addBackup(rig.sim, rig.store);
    const end = liveElsewhere(rig);
    rig.bootAll();
    await logs(rig, 'ensemble 0123456789abcdef has this name and is writing');
    await rig.kernel.sleep(45_000);
    expect(rig.fleet.ensembleId).toBeUndefined();
    end();
    await rig.settle(60_000);
    expect(linesWith(rig, 'founded from')).toHaveLength(restore ? 1 : 0);
  },
);

test.each([3, 1])('%i of three instances with hourly backups show life every 10 s', async (running) => {
  using rig = prepare(3);
  useBackups(rig.sim, { to: rig.store });
  rig.bootAll();
  await logs(rig, WROTE);
  for (const instance of rig.instances.slice(running)) rig.crash(instance);
  const beats = new Set();
  for (let i = 0; i < 4; i++, await rig.kernel.sleep(12_000))
    beats.add(String(rig.store.entries.get(`alive.shop.${rig.fleet.ensembleId}`)));
  expect([beats.size, rig.store.entries.size]).toEqual([4, 2]);
});

test('a rehearsal restores beside a live fleet, and changes nothing in the store', async () => {
  using rig = prepare(3);
  useBackups(rig.sim, { to: rig.store, every: 1000, restore: true, readOnly: true });
  addBackup(rig.sim, rig.store);
  liveElsewhere(rig);
  const changes = [];
  rig.store.write = rig.store.remove = async (name) => void changes.push(name);
  rig.bootAll();
  await rig.settle();
  await rig.kernel.sleep(15_000);
  expect([changes, linesWith(rig, 'takes no backups').length]).toEqual([[], 3]);
});

test('a fleet waits between two histories, and continues when one is moved away', async () => {
  using rig = prepare(3, true);
  const own = addBackup(rig.sim, rig.store);
  const other = backupName('shop', 'f'.repeat(16), makeZxid(9, 1), 5000);
  rig.store.entries.set(other, rig.store.entries.get(own)!);
  rig.bootAll();
  await logs(rig, 'Move the backups that you do not want', 3);
  await rig.kernel.sleep(10_000);
  expect(linesWith(rig, 'Move the backups')[0]).toMatch(new RegExp(`${other}.*${own}`));
  expect(rig.fleet.ensembleId).toBeUndefined();
  rig.store.entries.delete(other);
  await logs(rig, `founded from ${own}`);
});

test('a fleet with a long name restores', async () => {
  using rig = prepare(3, true);
  const name = 'checkout-service-production-eu-central';
  const { launch } = rig.fleet.surroundings;
  rig.fleet.surroundings.launch = (instance) => {
    const given = launch!(instance);
    return { ...given, settings: { ...given.settings, name } };
  };
  const backup = addBackup(rig.sim, rig.store, name);
  rig.bootAll();
  await rig.settle();
  expect(linesWith(rig, `founded from ${backup}`)).toHaveLength(1);
});

test('the backup of a fleet that has had no transaction is valid', async () => {
  using rig = Object.assign(new FleetRig({ seed: 1, voters: 3 }), { store: new MemoryStore() });
  useBackups(rig.sim, { to: rig.store });
  for (const instance of [rig.add(), rig.add(), rig.add()]) rig.boot(instance);
  await logs(rig, WROTE);
  expect(rig.leader!.node!.tree.lastZxid.isZero()).toBe(true);
  const read = async (name, consume) => consume(rig.store.entries.get(name));
  const { sink } = await download({ read }, stored(rig)[0], () => new StateSink(true));
  expect(backupIn(sink, 'it').has('/zookeeper')).toBe(true);
});
