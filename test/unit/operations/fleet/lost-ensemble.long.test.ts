import { expect, test } from 'vitest';
import { FIRST_VERSION } from '../../../../src/operations/fleet/bootstrap.ts';
import { isLost } from '../../../../src/operations/fleet/lost-ensemble.ts';
import { specOf } from '../../../../src/operations/fleet/status.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { recordOf } from '../../../../src/testing/fleet/memberships.ts';
import { DATA_DIR } from '../../../../src/testing/server.ts';
import { configText, serversIn } from '../../../../src/zab/ensemble-config.ts';
import { sample, some, thorough } from '../../../support/thorough.ts';
import { stored } from './backup-rig.ts';
import { addBackup, MemoryStore, useBackups } from './data.ts';
import { FleetRig } from './fleet-rig.ts';
import { started, within } from './steps.ts';

/* Simulated fleets of which only empty instances are left. test/system/ensemble/lost-disks.test.ts has real ones. */

const hasLogged = (rig: FleetRig, text: string): boolean => rig.lines.some((line) => line.includes(text));
const ensemblesOf = (rig: FleetRig) => new Set(rig.instances.map((one) => recordOf(one)?.ensemble?.id));

function replace(rig: FleetRig, instance: SimInstance, keepsAddress = true): SimInstance {
  const address = rig.destroy(instance);
  const added = rig.add(keepsAddress ? address : undefined);
  rig.boot(added);
  return added;
}

/** Two of three disks have been replaced. The store lists a backup, which cannot be read. */
async function withOneSurvivor(restore = true) {
  const rig = await started(3, { writes: false });
  const store = new MemoryStore();
  store.entries.set(`backup.shop.20260101T000000Z.${rig.fleet.ensembleId}.100000001`, new Uint8Array());
  store.broken.add('read');
  if (restore) useBackups(rig.sim, { to: store, restore });
  const [survivor, ...lost] = rig.instances;
  const empty = lost.map((one) => replace(rig, one));
  await within(rig, 10_000, () => empty.every(({ node }) => node?.role === 'looking'));
  return Object.assign(rig, { store, survivor, empty });
}

const CASES = (['accepted', 'ensemble'] as const).flatMap((stage) =>
  (stage === 'accepted' ? some([1], [2, 3, 4]) : some([3], [1, 2, 4])).map((seed) => ({ stage, seed })),
);

test.for(sample(CASES, 2))(
  'a fleet restores again if its seed is lost at the stage $stage ($seed)',
  async ({ stage, seed }) => {
    using rig = new FleetRig({ seed, voters: 3, thread: seed > 2 });
    const store = new MemoryStore();
    const [first, ...others] = [rig.add(), rig.add(), rig.add()].sort((a, b) => a.id - b.id);
    useBackups(rig.sim, { to: store, restore: true });
    addBackup(rig.sim, store);
    for (const instance of rig.instances) rig.boot(instance);
    await within(rig, 60_000, () => others.some((one) => recordOf(one)?.accepted !== undefined));
    const { plan } = recordOf(first)!.accepted!;
    expect(serversIn(plan.config)).toMatchObject([{ id: first.id }]);
    // The checks know only one history, so the seed must not begin its own.
    first.disk.latency = { cached: [60_000, 60_000], durable: [60_000, 60_000] };
    await within(rig, 60_000, () => others.some((one) => recordOf(one)?.[stage] !== undefined));
    rig.sim.checks.ledger.forgot(replace(rig, first, seed % 2 === 0).id);
    await within(rig, 120_000, () => rig.instances.every((one) => recordOf(one)?.lost === plan.id));
    rig.fleet.ensembleId = undefined;
    for (const { id } of rig.instances) rig.sim.checks.ledger.forgot(id);
    await rig.settle();
    for (const { tree } of rig.instances) expect(tree!.has('/kept')).toBe(true);
  },
);

test('empty instances stay while an instance has data or does not respond', async () => {
  using rig = await withOneSurvivor();
  await rig.kernel.sleep(60_000);
  rig.crash(rig.survivor);
  await rig.kernel.sleep(90_000);
  expect(hasLogged(rig, 'has left it')).toBe(false);
  expect(hasLogged(rig, 'start that one first')).toBe(true);
});

test('they return to their ensemble when an instance with its data does', async () => {
  using rig = await withOneSurvivor();
  rig.crash(rig.survivor);
  rig.dns = () => rig.empty.map(({ address }) => address);
  await within(rig, 90_000, () => rig.empty.every((one) => recordOf(one)?.lost !== undefined));
  rig.boot(rig.survivor);
  await rig.kernel.sleep(15_000);
  expect(ensemblesOf(rig)).toEqual(new Set([rig.fleet.ensembleId]));
});

thorough(test.for(some(['currentEpoch'], ['log.1', 'snapshot.100000001'])))(
  'an instance that has got %s stays',
  async (name) => {
    using rig = await withOneSurvivor();
    rig.empty[0].disk.put(`${DATA_DIR}/version-2/${name}`, new Uint8Array(1));
    replace(rig, rig.survivor);
    await rig.kernel.sleep(60_000);
    expect(ensemblesOf(rig)).toEqual(new Set([rig.fleet.ensembleId]));
  },
);

thorough(
  test.for(some([[true, 'The store has no backup']], [[false, 'set the option backups without restore: false']])),
)('without a backup they wait, and say what can help (restore: %s)', async ([restore, advice]) => {
  using rig = await withOneSurvivor(restore);
  rig.store.entries.clear();
  await rig.kernel.sleep(5000);
  replace(rig, rig.survivor);
  await rig.kernel.sleep(10_000);
  rig.lines.length = 0;
  await rig.kernel.sleep(120_000);
  expect(hasLogged(rig, advice)).toBe(true);
  expect(rig.lines.filter((line) => line.includes('--force'))).toEqual([]);
});

thorough(test)('if the backup vanishes, neither they nor their replacements found an empty ensemble', async () => {
  using rig = await withOneSurvivor();
  replace(rig, rig.survivor);
  await within(rig, 60_000, () => hasLogged(rig, 'cannot restore a backup'));
  rig.store.entries.clear();
  for (const instance of rig.instances) {
    replace(rig, instance);
    await rig.kernel.sleep(45_000);
  }
  expect(ensemblesOf(rig)).toEqual(new Set([undefined]));
  expect(hasLogged(rig, 'The store has no backup')).toBe(true);
});

test.for([true, false])(
  'a second copy of a lost seed is used only without a backup (backup: %s)',
  async (hasBackup) => {
    using rig = new FleetRig({ seed: 1, voters: 3 });
    const store = new MemoryStore();
    const [first, second, third] = [rig.add(), rig.add(), rig.add()].sort((a, b) => a.id - b.id);
    useBackups(rig.sim, { to: store, restore: true });
    addBackup(rig.sim, store);
    for (const instance of rig.instances) rig.boot(instance);
    await within(rig, 60_000, () => recordOf(third)?.accepted !== undefined);
    first.disk.latency = { cached: [60_000, 60_000], durable: [60_000, 60_000] };
    const snapshot = `${DATA_DIR}/version-2/${recordOf(first)!.accepted!.plan.seed!.split(' ')[1]}`;
    rig.crash(second);
    second.disk.put(snapshot, first.disk.get(snapshot)!);
    rig.boot(second);
    await within(rig, 60_000, () => second.node?.role === 'looking');
    if (!hasBackup) store.entries.clear();
    await rig.kernel.sleep(5000);
    rig.lines.length = 0;
    replace(rig, first);
    await within(rig, 120_000, () => rig.instances.every((one) => recordOf(one)?.lost !== undefined));
    rig.fleet.ensembleId = undefined;
    for (const { id } of rig.instances) rig.sim.checks.ledger.forgot(id);
    await rig.settle();
    expect(hasLogged(rig, 'founded from')).toBe(hasBackup);
  },
);

test('an ensemble is not lost while most first voters respond, or an instance with its data does', () => {
  const voters = [1, 2, 3].map((id) => specOf(id, { host: `10.0.0.${id}`, port: 2880 }));
  const ensemble = { id: '0123456789abcdef', config: configText(voters, FIRST_VERSION) };
  const empty = { id: 1, ensemble, isEmpty: true };
  expect(isLost(ensemble, [empty, { id: 2 }])).toBe(false);
  expect(isLost(ensemble, [empty, { id: 4, ensemble }])).toBe(false);
  expect(isLost(ensemble, [empty, { ...empty, id: 4 }])).toBe(true);
});

test('a first voter that has only accepted an epoch leaves, and is no new voter if its ensemble returns', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  const store = new MemoryStore();
  useBackups(rig.sim, { to: store, restore: true });
  for (const instance of [rig.add(), rig.add(), rig.add()]) rig.boot(instance);
  const has = ({ disk }: SimInstance, name: string) => disk.get(`${DATA_DIR}/version-2/${name}`) !== undefined;
  const promised = () => rig.instances.find((one) => has(one, 'acceptedEpoch') && !has(one, 'currentEpoch'));
  await within(rig, 10_000, () => promised() !== undefined);
  const voter = promised()!;
  const others = rig.instances.filter((one) => one !== voter);
  rig.crash(voter);
  await within(rig, 60_000, () => others.every(({ isReady }) => isReady) && stored({ store }).length > 0);
  for (const other of others) rig.crash(other);
  rig.dns = () => [voter.address];
  rig.sim.checks.ledger.forgot(voter.id);
  rig.boot(voter);
  await within(rig, 90_000, () => recordOf(voter)?.lost !== undefined);

  rig.sim.checks.ledger.forgot(voter.id);
  rig.dns = () => rig.instances.map(({ address }) => address);
  rig.boot(others[0]);
  await rig.kernel.sleep(20_000);
  expect([recordOf(voter)?.ensemble?.id, voter.isReady]).toEqual([rig.fleet.ensembleId, false]);
  rig.boot(others[1]);
  await rig.settle();
});
