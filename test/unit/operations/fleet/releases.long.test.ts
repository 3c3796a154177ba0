import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { incompatibilityOf, PROTOCOL } from '../../../../src/operations/fleet/protocol.ts';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Deployment } from '../../../simulation/sim/fleet/environment.ts';
import { sample, THREAD_FIRST, thorough } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';

/* Which releases run in one fleet, in simulated time. `test/compatibility/interop` runs the real ones. */

const CURRENT: Deployment = { secret: 'secret' };
const PREVIOUS: Deployment = { ...CURRENT, release: 'previous' };
const OLDER: Deployment = { ...CURRENT, release: 'older' };
const TOO_OLD = /is refused, because it runs a release that is too old .* through 0\.8\.0, or stop all instances/;

async function started(deployment: Deployment, thread = false): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true, thread });
  rig.deployment = deployment;
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  rig.lines.length = 0;
  return rig;
}

function restart(rig: FleetRig, instance: SimInstance, deployment: Deployment): void {
  rig.deployment = deployment;
  rig.crash(instance);
  rig.boot(instance);
}

const linesWith = (rig: FleetRig, pattern: RegExp): string[] => rig.lines.filter((line) => pattern.test(line));

test('the protocol has the minor version of the package as its number', () => {
  expect(JSON.parse(readFileSync('package.json', 'utf8')).version).toMatch(new RegExp(`^0\\.${PROTOCOL}\\.`));
});

test.each([
  [{}, 'too old'],
  [{ protocol: PROTOCOL - 2 }, 'too old'],
  [{ protocol: PROTOCOL - 1 }, undefined],
  [{ protocol: PROTOCOL }, undefined],
  [{ protocol: PROTOCOL + 1 }, undefined],
  [{ protocol: PROTOCOL + 2 }, 'too new'],
])('the release of a status with %j is: %s', (status, verdict) => {
  expect(incompatibilityOf(status)?.match(/too \w+/)?.[0]).toBe(verdict);
});

test('an upgrade from the previous release and its rollback refuse nobody', async () => {
  using rig = await started(PREVIOUS);
  for (const deployment of [CURRENT, PREVIOUS])
    for (const instance of rig.instances) {
      restart(rig, instance, deployment);
      await rig.settle(15_000);
    }
  expect(linesWith(rig, /is refused|release/)).toEqual([]);
});

thorough(test.each(THREAD_FIRST))(
  'a rollout that skips a release stops at its first instance, and a restart of all completes it (thread: %s)',
  async (thread) => {
    using rig = await started(OLDER, thread);
    const first = rig.leader!;
    restart(rig, first, CURRENT);
    await rig.kernel.sleep(60_000);
    expect([first.isReady, first.node?.serving]).toEqual([false, false]);
    expect(rig.leader).not.toBeOneOf([undefined, first]);
    expect(linesWith(rig, /waiting to start/).at(-1)).toMatch(TOO_OLD);
    expect(linesWith(rig, /--force/)).toEqual([]);

    for (const instance of rig.instances) if (instance !== first) restart(rig, instance, CURRENT);
    await rig.settle(15_000);
  },
);

test('empty instances neither join an older fleet nor found another beside it', async () => {
  using rig = await started(OLDER);
  rig.deployment = CURRENT;
  const added = [rig.add(), rig.add(), rig.add()];
  for (const instance of added) rig.boot(instance);
  await rig.kernel.sleep(60_000);
  expect(added.map(({ node }) => node)).toEqual([null, null, null]);
  expect(linesWith(rig, /waiting to start/).at(-1)).toMatch(TOO_OLD);
});

test.each(sample(['its own', 'an empty'], 2))(
  'an older instance on %s directory is refused, and delays no other',
  async (disk) => {
    using rig = await started(CURRENT);
    const old = disk === 'its own' ? rig.instances.find((instance) => instance !== rig.leader)! : rig.add();
    rig.deployment = OLDER;
    if (disk === 'its own') rig.crash(old);
    rig.boot(old);
    await rig.kernel.sleep(60_000);
    expect([old.isReady, old.node?.serving ?? false]).toEqual([false, false]);
    expect(linesWith(rig, TOO_OLD)).toHaveLength(rig.instances.length - 1);

    // An election gives the older instance a chance to learn who leads.
    const leader = rig.leader!;
    restart(rig, leader, CURRENT);
    await rig.kernel.until(
      () => leader.isReady,
      15_000,
      () => 'ready',
    );
    await rig.kernel.sleep(10_000);
    expect(old.node?.serving ?? false).toBe(false);

    restart(rig, old, CURRENT);
    await rig.settle(15_000);
  },
);

test('an instance that does not encrypt is refused, with the way to upgrade', async () => {
  using rig = await started(CURRENT);
  const old = rig.add();
  rig.deployment = { ...CURRENT, release: 'unencrypted' };
  rig.boot(old);
  await rig.kernel.sleep(45_000);
  expect(old.node).toBeNull();
  expect(linesWith(rig, /refused a connection.*does not encrypt: .* through 0\.8\.0, or stop all/)).not.toEqual([]);
});
