import { expect, test } from 'vitest';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import type { Deployment } from '../../../simulation/sim/fleet/environment.ts';
import { rotation } from '../../../simulation/sim/fleet/rollout.ts';
import { sample, some } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';

/* The secrets of a fleet and their rotation, in simulated time. */

const NEW: Deployment = { secret: 'secret' };
const UNUSED = /the others are not in use/;

async function started(deployment: Deployment): Promise<FleetRig> {
  const rig = new FleetRig({ seed: 1, voters: 3, writes: true });
  rig.deployment = deployment;
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.settle();
  return rig;
}

function restart(rig: FleetRig, instance: SimInstance, deployment: Deployment): void {
  rig.deployment = deployment;
  rig.crash(instance);
  rig.boot(instance);
}

async function roll(rig: FleetRig, deployment: Deployment, instances = rig.instances): Promise<void> {
  for (const instance of instances) {
    restart(rig, instance, deployment);
    await rig.settle(15_000);
  }
}

const count = (rig: FleetRig, pattern: RegExp): number => rig.lines.filter((line) => pattern.test(line)).length;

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

test('instances do not fall back to plaintext if their handshakes are broken off', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  rig.breaksHandshakes = true;
  for (let i = 0; i < 3; i++) rig.boot(rig.add());
  await rig.kernel.sleep(30_000);
  expect(rig.fleet.ensembleId).toBeUndefined();
  rig.breaksHandshakes = false;
  await rig.settle();
});

test.each<[Deployment['secret'], string]>(some([[['new', 'old'], 'old']], [[['old', 'new'], 'new']]))(
  'next to %j, no instance with only %j becomes ready, although it can connect',
  async (secret, skipped) => {
    using rig = await started({ secret });
    for (const instance of rig.instances) {
      rig.lines.length = 0;
      rig.crash(instance);
      await rig.kernel.sleep(3000);
      rig.deployment = { secret: skipped };
      rig.boot(instance);
      await rig.kernel.sleep(20_000);
      expect(instance.isReady).toBe(false);
      expect(instance.host!.node.readiness().isReady).toBe(false);
      expect(count(rig, /waiting to start: the leader .* uses a secret that this instance does not have/)).not.toBe(0);
      await roll(rig, { secret }, [instance]);
    }
  },
);

test.each(
  some(
    [
      ['from one secret to another', 'secret', 'secret', 'other'],
      ['from no secret to one', undefined, 'shop', 'other'],
    ],
    [['that removes a trailing newline', 'secret\n', 'secret\n', 'secret']],
  ),
)('a rotation %s keeps serving, and reports the end of each round', async (_name, secret, from, to) => {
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

test.each<[Deployment, Deployment, RegExp]>(
  sample(
    [
      [
        NEW,
        { secret: 'other' },
        /authentication failed, so check the options name and secret\. Start the others, or remove/,
      ],
      [NEW, { secret: ['other', 'more'] }, /a new secret can come first only once every instance accepts it/],
      [NEW, { secret: 'secret\n' }, /the secrets differ only in surrounding white space, such as a trailing newline/],
    ],
    3,
  ),
)('next to %j, an instance with %j is refused with the cause', async (members, wrong, cause) => {
  using rig = await started(members);
  await expectRefused(rig, wrong);
  expect(rig.lines.filter((line) => line.includes('waiting to start')).at(-1)).toMatch(cause);
});
