import { expect, test } from 'vitest';
import { rotation } from '../sim/fleet/rollout.ts';
import { type Deployment, type SimCopy, World } from '../sim/fleet/world.ts';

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

function restart(world: World, copy: SimCopy, deployment: Deployment): void {
  world.deployment = deployment;
  world.crash(copy);
  world.boot(copy);
}

/** Does not wait for the other copies. */
function restarted(world: World, copy: SimCopy, deployment: Deployment): Promise<unknown> {
  restart(world, copy, deployment);
  return world.kernel.until(
    () => copy.isReady,
    15_000,
    () => 'ready',
  );
}

async function roll(world: World, deployment: Deployment, copies = world.copies): Promise<void> {
  for (const copy of copies) {
    restart(world, copy, deployment);
    await world.settle(15_000);
  }
}

const count = (world: World, pattern: RegExp): number => world.lines.filter((line) => pattern.test(line)).length;
const isSealed = ({ disk }: SimCopy): boolean =>
  Buffer.from(disk.get('/data/zab-ensemble.copy')!).includes('"isSealed":true');

const sealed = (world: World) =>
  world.kernel.until(
    () => world.copies.every(isSealed),
    50_000,
    () => 'sealed',
  );

/** Starts one more copy, and expects that it does not get in. */
async function expectRefused(world: World, deployment: Deployment): Promise<void> {
  const before = world.deployment;
  const copy = world.add();
  world.deployment = deployment;
  world.boot(copy);
  world.deployment = before;
  await world.kernel.sleep(45_000);
  expect(copy.node).toBeNull();
  world.destroy(copy);
  await world.settle();
}

test('a new fleet never uses plaintext, and refuses an old copy', async () => {
  using world = await started(NEW, 4);
  expect(world.copies.map(isSealed)).toEqual([true, true, true, true]);
  expect(world.plaintextConnections).toBe(0);
  await expectRefused(world, OLD);
  expect(count(world, /does not encrypt: .*release 0\.3\.0/)).toBeGreaterThan(0);
});

test.each([false, true])('an upgrade ends plaintext with its last copy, for good (thread: %s)', async (thread) => {
  using world = await started(OLD, 4, thread);
  world.lines.length = 0;
  await roll(world, NEW, world.copies.slice(1));
  await world.kernel.sleep(60_000);
  expect([count(world, SEALED), count(world, /does not encrypt, so plaintext is accepted/)]).toEqual([0, 3]);
  await roll(world, NEW, world.copies.slice(0, 1));
  await sealed(world);
  await world.kernel.until(
    () => count(world, SEALED) === 4,
    1000,
    () => 'logged',
  );

  // Every handshake is now broken off, as by an attacker or by the old release.
  const before = world.plaintextConnections;
  world.breaksHandshakes = true;
  for (const copy of world.copies) restart(world, copy, NEW);
  await world.kernel.sleep(30_000);
  expect([world.plaintextConnections - before, world.leader]).toEqual([0, undefined]);
  world.breaksHandshakes = false;
  await world.settle();
});

test('copies that have met no old copy do not fall back to plaintext with each other', async () => {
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
  const [last, ...others] = world.copies.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  world.breaksHandshakes = true;
  await roll(world, NEW, others);
  world.breaksHandshakes = false;
  await roll(world, NEW, [last]);
  await sealed(world);
  await world.settle();
  expect(world.openPlaintextConnections).toBe(0);
});

test('an upgrade by replacement admits an old copy that was removed while it restarted', async () => {
  using world = await started(OLD);
  const old = [...world.copies];
  world.deployment = NEW;
  world.boot(world.add());
  await world.settle();
  for (const copy of old.slice(0, 2)) {
    world.destroy(copy);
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
  expect([world.copies.some(isSealed), world.plaintextConnections]).toEqual([false, 0]);
  await roll(world, OLD);
  await roll(world, NEW);
  await sealed(world);
});

test('a copy that has missed a rollback does not end plaintext for the others', async () => {
  using world = await started(NEW, 4);
  const [stale, first, ...others] = world.copies.toSorted((a) => (a.node!.role === 'observing' ? -1 : 1));
  world.crash(stale);
  for (const deployment of [{ ...NEW, allowPlaintext: true }, OLD])
    for (const copy of [first, ...others]) await restarted(world, copy, deployment);
  world.deployment = NEW;
  world.boot(stale);
  await restarted(world, first, NEW);
  await world.kernel.sleep(60_000);
  expect([isSealed(first), first.node?.serving]).toEqual([false, true]);
  for (const copy of others) await restarted(world, copy, NEW);
  await sealed(world);
  await world.settle();
});

test.each<[Deployment['secret'], string]>([
  [['old', 'new'], 'new'],
  [['new', 'old'], 'old'],
])('next to %j, no copy with only %j becomes ready, although it can connect', async (secret, skipped) => {
  using world = await started({ secret });
  for (const copy of world.copies) {
    world.lines.length = 0;
    world.crash(copy);
    await world.kernel.sleep(3000);
    world.deployment = { secret: skipped };
    world.boot(copy);
    await world.kernel.sleep(20_000);
    expect(copy.isReady).toBe(false);
    expect(count(world, /waiting to start: the leader .* uses a secret that this copy does not have/)).not.toBe(0);
    await roll(world, { secret }, [copy]);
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
    await roll(world, deployment, world.copies.slice(1));
    expect(count(world, UNUSED)).toBe(before);
    await roll(world, deployment, world.copies.slice(0, 1));
    expect(count(world, UNUSED) - before).toBe(Array.isArray(deployment.secret) ? 3 : 0);
  }
  await expectRefused(world, { secret });
});

test.each<[Deployment, Deployment, RegExp]>([
  [NEW, { secret: 'other' }, /authentication failed, so check the options name and secret$/],
  [NEW, { secret: ['other', 'more'] }, /a new secret can come first only once every copy accepts it/],
  [NEW, { secret: 'secret\n' }, /the secrets differ only in surrounding white space, such as a trailing newline/],
  [OLD, { secret: 'secret\n' }, /check the options name and secret, including .* a trailing newline/],
])('next to %j, a copy with %j is refused with the cause', async (members, wrong, cause) => {
  using world = await started(members);
  await expectRefused(world, wrong);
  expect(world.lines.filter((line) => line.includes('waiting to start')).at(-1)).toMatch(cause);
});
