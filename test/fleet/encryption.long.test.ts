import { expect, test } from 'vitest';
import { readiness } from '../../src/admin/readiness.ts';
import { rotation } from '../sim/fleet/rollout.ts';
import { type Deployment, type SimInstance, World } from '../sim/fleet/world.ts';

/* The upgrade to encryption and the rotation of secrets, in simulated time. */

const OLD: Deployment = { secret: 'secret', isOldRelease: true };
const NEW: Deployment = { secret: 'secret' };
const SEALED = /plaintext is refused from now on/;
const UNUSED = /the others are not in use/;

async function started(deployment: Deployment, size = 3, thread = false): Promise<World> {
  const world = new World({ seed: 1, voters: 3, writes: true, thread });
  world.deployment = deployment;
  for (let i = 0; i < size; i++) world.boot(world.add());
  await world.settle();
  return world;
}

function restart(world: World, instance: SimInstance, deployment: Deployment): void {
  world.deployment = deployment;
  world.crash(instance);
  world.boot(instance);
}

/** Does not wait for the other instances. */
function restarted(world: World, instance: SimInstance, deployment: Deployment): Promise<unknown> {
  restart(world, instance, deployment);
  return world.kernel.until(
    () => instance.isReady,
    15_000,
    () => 'ready',
  );
}

async function roll(world: World, deployment: Deployment, instances = world.instances): Promise<void> {
  for (const instance of instances) {
    restart(world, instance, deployment);
    await world.settle(15_000);
  }
}

const count = (world: World, pattern: RegExp): number => world.lines.filter((line) => pattern.test(line)).length;
const isSealed = ({ disk }: SimInstance): boolean =>
  Buffer.from(disk.get('/data/zab-ensemble.copy')!).includes('"isSealed":true');

const sealed = (world: World) =>
  world.kernel.until(
    () => world.instances.every(isSealed),
    50_000,
    () => 'sealed',
  );

/** Starts one more instance, and expects that it does not get in. */
async function expectRefused(world: World, deployment: Deployment): Promise<void> {
  const before = world.deployment;
  const instance = world.add();
  world.deployment = deployment;
  world.boot(instance);
  world.deployment = before;
  await world.kernel.sleep(45_000);
  expect(instance.node).toBeNull();
  world.destroy(instance);
  await world.settle();
}

test('a new fleet never uses plaintext, and refuses an old instance', async () => {
  using world = await started(NEW, 4);
  expect(world.instances.map(isSealed)).toEqual([true, true, true, true]);
  expect(world.plaintextConnections).toBe(0);
  await expectRefused(world, OLD);
  expect(count(world, /does not encrypt: .*release 0\.3\.0/)).toBeGreaterThan(0);
});

test.each([false, true])(
  'an upgrade ends plaintext with its last instance, permanently (thread: %s)',
  async (thread) => {
    using world = await started(OLD, 4, thread);
    world.lines.length = 0;
    await roll(world, NEW, world.instances.slice(1));
    await world.kernel.sleep(60_000);
    expect([count(world, SEALED), count(world, /does not encrypt, so plaintext is accepted/)]).toEqual([0, 3]);
    await roll(world, NEW, world.instances.slice(0, 1));
    await sealed(world);
    await world.kernel.until(
      () => count(world, SEALED) === 4,
      1000,
      () => 'logged',
    );

    // Every handshake is now broken off, as by an attacker or by the old release.
    const before = world.plaintextConnections;
    world.breaksHandshakes = true;
    for (const instance of world.instances) restart(world, instance, NEW);
    await world.kernel.sleep(30_000);
    expect([world.plaintextConnections - before, world.leader]).toEqual([0, undefined]);
    world.breaksHandshakes = false;
    await world.settle();
  },
);

test('instances that have met no old instance do not fall back to plaintext with each other', async () => {
  using world = new World({ seed: 1, voters: 3 });
  world.breaksHandshakes = true;
  for (let i = 0; i < 3; i++) world.boot(world.add());
  await world.kernel.sleep(30_000);
  expect(world.ensembleId).toBeUndefined();
  world.breaksHandshakes = false;
  await world.settle();
});

test('connections that were downgraded during an upgrade are closed at its end', async () => {
  using world = await started(OLD, 4);
  const [last, ...others] = world.instances.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  world.breaksHandshakes = true;
  await roll(world, NEW, others);
  world.breaksHandshakes = false;
  await roll(world, NEW, [last]);
  await sealed(world);
  await world.settle();
  expect(world.openPlaintextConnections).toBe(0);
});

test('an upgrade by replacement admits an old instance that was removed while it restarted', async () => {
  using world = await started(OLD);
  const old = [...world.instances];
  world.deployment = NEW;
  world.boot(world.add());
  await world.settle();
  for (const instance of old.slice(0, 2)) {
    world.destroy(instance);
    world.boot(world.add());
    await world.settle();
  }
  world.crash(old[2]);
  const joining = world.add();
  world.boot(joining);
  await world.kernel.until(
    () => joining.isReady,
    4000,
    () => 'joined',
  );
  world.deployment = OLD;
  world.boot(old[2]);
  await world.settle(15_000);
  expect(count(world, SEALED)).toBe(0);
  world.destroy(old[2]);
  await sealed(world);
});

test('a rollback takes one round with allowPlaintext', async () => {
  using world = await started(NEW);
  await roll(world, { ...NEW, allowPlaintext: true });
  expect([world.instances.some(isSealed), world.plaintextConnections]).toEqual([false, 0]);
  await roll(world, OLD);
  await roll(world, NEW);
  await sealed(world);
});

test('an instance that has missed a rollback does not end plaintext for the others', async () => {
  using world = await started(NEW, 4);
  const [stale, first, ...others] = world.instances.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  world.crash(stale);
  for (const deployment of [{ ...NEW, allowPlaintext: true }, OLD])
    for (const instance of [first, ...others]) await restarted(world, instance, deployment);
  world.deployment = NEW;
  world.boot(stale);
  await restarted(world, first, NEW);
  await world.kernel.sleep(60_000);
  expect([isSealed(first), first.node?.serving]).toEqual([false, true]);
  for (const instance of others) await restarted(world, instance, NEW);
  await sealed(world);
  await world.settle();
});

test.each<[Deployment['secret'], string]>([
  [['old', 'new'], 'new'],
  [['new', 'old'], 'old'],
])('next to %j, no instance with only %j becomes ready, although it can connect', async (secret, skipped) => {
  using world = await started({ secret });
  for (const instance of world.instances) {
    world.lines.length = 0;
    world.crash(instance);
    await world.kernel.sleep(3000);
    world.deployment = { secret: skipped };
    world.boot(instance);
    await world.kernel.sleep(20_000);
    expect(instance.isReady).toBe(false);
    expect(readiness(instance.host!)).not.toBe('serving');
    expect(count(world, /waiting to start: the leader .* uses a secret that this instance does not have/)).not.toBe(0);
    await roll(world, { secret }, [instance]);
  }
});

test.each([
  ['from one secret to another', 'secret', 'secret', 'other'],
  ['from no secret to one', undefined, 'shop', 'other'],
  ['that removes a trailing newline', 'secret\n', 'secret\n', 'secret'],
])('a rotation %s keeps serving, and reports the end of each round', async (_name, secret, from, to) => {
  using world = await started({ secret });
  for (const deployment of rotation(from, to)) {
    const before = count(world, UNUSED);
    await roll(world, deployment, world.instances.slice(1));
    expect(count(world, UNUSED)).toBe(before);
    await roll(world, deployment, world.instances.slice(0, 1));
    expect(count(world, UNUSED) - before).toBe(Array.isArray(deployment.secret) ? 3 : 0);
  }
  await expectRefused(world, { secret });
});

test.each<[Deployment, Deployment, RegExp]>([
  [NEW, { secret: 'other' }, /authentication failed, so check the options name and secret$/],
  [NEW, { secret: ['other', 'more'] }, /a new secret can come first only once every instance accepts it/],
  [NEW, { secret: 'secret\n' }, /the secrets differ only in surrounding white space, such as a trailing newline/],
  [OLD, { secret: 'secret\n' }, /check the options name and secret, including .* a trailing newline/],
])('next to %j, an instance with %j is refused with the cause', async (members, wrong, cause) => {
  using world = await started(members);
  await expectRefused(world, wrong);
  expect(world.lines.filter((line) => line.includes('waiting to start')).at(-1)).toMatch(cause);
});
