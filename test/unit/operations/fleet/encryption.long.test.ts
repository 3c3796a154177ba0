import { expect, test } from 'vitest';
import { readiness } from '../../../../src/operations/admin/readiness.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Deployment } from '../../../simulation/sim/fleet/environment.ts';
import { rotation } from '../../../simulation/sim/fleet/rollout.ts';
import { THREAD_FIRST } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';

/* The upgrade to encryption and the rotation of secrets, in simulated time. */

const OLD: Deployment = { secret: 'secret', isOldRelease: true };
const NEW: Deployment = { secret: 'secret' };
const SEALED = /plaintext is refused from now on/;
const UNUSED = /the others are not in use/;

async function started(deployment: Deployment, size = 3, thread = false): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, thread });
  rig.deployment = deployment;
  for (let i = 0; i < size; i++) rig.boot(rig.add());
  await rig.settle();
  return rig;
}

function restart(rig: FleetRig, instance: SimInstance, deployment: Deployment): void {
  rig.deployment = deployment;
  rig.crash(instance);
  rig.boot(instance);
}

/** Does not wait for the other instances. */
function restarted(rig: FleetRig, instance: SimInstance, deployment: Deployment): Promise<unknown> {
  restart(rig, instance, deployment);
  return rig.kernel.until(
    () => instance.isReady,
    15_000,
    () => 'ready',
  );
}

async function roll(rig: FleetRig, deployment: Deployment, instances = rig.instances): Promise<void> {
  for (const instance of instances) {
    restart(rig, instance, deployment);
    await rig.settle(15_000);
  }
}

const count = (rig: FleetRig, pattern: RegExp): number => rig.lines.filter((line) => pattern.test(line)).length;
const isSealed = ({ disk }: SimInstance): boolean =>
  Buffer.from(disk.get('/data/zab-ensemble.copy')!).includes('"isSealed":true');

const sealed = (rig: FleetRig) =>
  rig.kernel.until(
    () => rig.instances.every(isSealed),
    50_000,
    () => 'sealed',
  );

/** Starts one more instance, and expects that it does not get in. */
async function expectRefused(rig: FleetRig, deployment: Deployment): Promise<void> {
  const before = rig.deployment;
  const instance = rig.add();
  rig.deployment = deployment;
  rig.boot(instance);
  rig.deployment = before;
  await rig.kernel.sleep(45_000);
  expect(instance.node).toBeNull();
  rig.destroy(instance);
  await rig.settle();
}

test('a new fleet never uses plaintext, and refuses an old instance', async () => {
  using rig = await started(NEW, 4);
  expect(rig.instances.map(isSealed)).toEqual([true, true, true, true]);
  expect(rig.plaintextConnections).toBe(0);
  await expectRefused(rig, OLD);
  expect(count(rig, /does not encrypt: .*release 0\.3\.0/)).toBeGreaterThan(0);
});

test.each(THREAD_FIRST)(
  'an upgrade ends plaintext with its last instance, permanently (thread: %s)',
  async (thread) => {
    using rig = await started(OLD, 4, thread);
    rig.lines.length = 0;
    await roll(rig, NEW, rig.instances.slice(1));
    await rig.kernel.sleep(60_000);
    expect([count(rig, SEALED), count(rig, /does not encrypt, so plaintext is accepted/)]).toEqual([0, 3]);
    await roll(rig, NEW, rig.instances.slice(0, 1));
    await sealed(rig);
    await rig.kernel.until(
      () => count(rig, SEALED) === 4,
      1000,
      () => 'logged',
    );

    // Every handshake is now broken off, as by an attacker or by the old release.
    const before = rig.plaintextConnections;
    rig.breaksHandshakes = true;
    for (const instance of rig.instances) restart(rig, instance, NEW);
    await rig.kernel.sleep(30_000);
    expect([rig.plaintextConnections - before, rig.leader]).toEqual([0, undefined]);
    rig.breaksHandshakes = false;
    await rig.settle();
  },
);

test('instances that have met no old instance do not fall back to plaintext with each other', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  rig.breaksHandshakes = true;
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.kernel.sleep(30_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  rig.breaksHandshakes = false;
  await rig.settle();
});

test('connections that were downgraded during an upgrade are closed at its end', async () => {
  using rig = await started(OLD, 4);
  const [last, ...others] = rig.instances.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  rig.breaksHandshakes = true;
  await roll(rig, NEW, others);
  rig.breaksHandshakes = false;
  await roll(rig, NEW, [last]);
  await sealed(rig);
  await rig.settle();
  expect(rig.openPlaintextConnections).toBe(0);
});

test('an upgrade by replacement admits an old instance that was removed while it restarted', async () => {
  using rig = await started(OLD);
  const old = [...rig.instances];
  rig.deployment = NEW;
  rig.boot(rig.add());
  await rig.settle();
  for (const instance of old.slice(0, 2)) {
    rig.destroy(instance);
    rig.boot(rig.add());
    await rig.settle();
  }
  rig.crash(old[2]);
  const joining = rig.add();
  rig.boot(joining);
  await rig.kernel.until(
    () => joining.isReady,
    4000,
    () => 'joined',
  );
  rig.deployment = OLD;
  rig.boot(old[2]);
  await rig.settle(15_000);
  expect(count(rig, SEALED)).toBe(0);
  rig.destroy(old[2]);
  await sealed(rig);
});

test('a rollback takes one round with allowPlaintext', async () => {
  using rig = await started(NEW);
  await roll(rig, { ...NEW, allowPlaintext: true });
  expect([rig.instances.some(isSealed), rig.plaintextConnections]).toEqual([false, 0]);
  await roll(rig, OLD);
  await roll(rig, NEW);
  await sealed(rig);
});

test('an instance that has missed a rollback does not end plaintext for the others', async () => {
  using rig = await started(NEW, 4);
  const [stale, first, ...others] = rig.instances.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  rig.crash(stale);
  for (const deployment of [{ ...NEW, allowPlaintext: true }, OLD])
    for (const instance of [first, ...others]) await restarted(rig, instance, deployment);
  rig.deployment = NEW;
  rig.boot(stale);
  await restarted(rig, first, NEW);
  await rig.kernel.sleep(60_000);
  expect([isSealed(first), first.node?.serving]).toEqual([false, true]);
  for (const instance of others) await restarted(rig, instance, NEW);
  await sealed(rig);
  await rig.settle();
});

test.each<[Deployment['secret'], string]>([
  [['old', 'new'], 'new'],
  [['new', 'old'], 'old'],
])('next to %j, no instance with only %j becomes ready, although it can connect', async (secret, skipped) => {
  using rig = await started({ secret });
  for (const instance of rig.instances) {
    rig.lines.length = 0;
    rig.crash(instance);
    await rig.kernel.sleep(3000);
    rig.deployment = { secret: skipped };
    rig.boot(instance);
    await rig.kernel.sleep(20_000);
    expect(instance.isReady).toBe(false);
    expect(readiness(instance.host!)).not.toBe('serving');
    expect(count(rig, /waiting to start: the leader .* uses a secret that this instance does not have/)).not.toBe(0);
    await roll(rig, { secret }, [instance]);
  }
});

test.each([
  ['from one secret to another', 'secret', 'secret', 'other'],
  ['from no secret to one', undefined, 'shop', 'other'],
  ['that removes a trailing newline', 'secret\n', 'secret\n', 'secret'],
])('a rotation %s keeps serving, and reports the end of each round', async (_name, secret, from, to) => {
  using rig = await started({ secret });
  for (const deployment of rotation(from, to)) {
    const before = count(rig, UNUSED);
    await roll(rig, deployment, rig.instances.slice(1));
    expect(count(rig, UNUSED)).toBe(before);
    await roll(rig, deployment, rig.instances.slice(0, 1));
    expect(count(rig, UNUSED) - before).toBe(Array.isArray(deployment.secret) ? 3 : 0);
  }
  await expectRefused(rig, { secret });
});

test.each<[Deployment, Deployment, RegExp]>([
  [
    NEW,
    { secret: 'other' },
    /authentication failed, so check the options name and secret\. Start the others, or remove/,
  ],
  [NEW, { secret: ['other', 'more'] }, /a new secret can come first only once every instance accepts it/],
  [NEW, { secret: 'secret\n' }, /the secrets differ only in surrounding white space, such as a trailing newline/],
  [OLD, { secret: 'secret\n' }, /check the options name and secret, including .* a trailing newline/],
])('next to %j, an instance with %j is refused with the cause', async (members, wrong, cause) => {
  using rig = await started(members);
  await expectRefused(rig, wrong);
  expect(rig.lines.filter((line) => line.includes('waiting to start')).at(-1)).toMatch(cause);
});
