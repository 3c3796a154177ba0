import { describe, expect, test } from 'vitest';
import type { SimInstance } from '../../../../src/testing/fleet/instance.ts';
import { sample } from '../../../support/thorough.ts';
import { shutDownSlowly, started, within, withRole } from './steps.ts';

/* What /readyz and `node.readiness()` say in each state of an instance. All times are simulated. */

/** The application's state, or both states if the replica's thread, which answers /readyz, has another. */
function stateOf({ host, node }: SimInstance): string {
  const [ofCall, ofRoute] = [node!.readiness().state, host!.node.readiness().state];
  return ofCall === ofRoute ? ofCall : `${ofCall}, but /readyz says ${ofRoute}`;
}

/** From the first to the third failed probe of examples/fleet/kubernetes.yaml, in ms. */
const PROBE_WINDOW = 4000;

describe.each(sample([false, true], 2))('thread: %s', (thread) => {
  test('a new instance is not ready before it has replaced a dead voter', async () => {
    using rig = await started(3, { thread });
    rig.destroy(withRole(rig, 'following'), 'power');
    await rig.kernel.sleep(3500);
    const added = rig.add();
    rig.boot(added);
    await within(rig, 5000, () => added.node?.serving === true);
    expect(stateOf(added)).toBe('not admitted');
    await within(rig, 10_000, () => stateOf(added) === 'serving');
    expect(added.server!.members.servers.filter(({ id }) => !rig.sim.servers.includes(id))).toEqual([]);
  });

  test('an instance is not ready once its shutdown has begun, although it serves its jobs', async () => {
    using rig = await started(3, { thread });
    const leaving = withRole(rig, 'following');
    await shutDownSlowly(rig, leaving);
    await rig.kernel.sleep(5);
    expect([stateOf(leaving), leaving.node!.serving]).toEqual(['shutting down', true]);
  });

  test.each(['leading', 'following', 'observing'])('an isolated %s instance is not ready', async (role) => {
    using rig = await started(4, { thread });
    const isolated = withRole(rig, role);
    rig.network.isolate(isolated.id);
    await rig.kernel.sleep(3100);
    expect(rig.instances.filter((one) => stateOf(one) !== 'serving').map(({ id }) => id)).toEqual([isolated.id]);
    rig.network.heal();
    await within(rig, 30_000, () => stateOf(isolated) === 'serving');
  });

  test('no instance is ready without a quorum', async () => {
    using rig = await started(4, { thread });
    const rest = [rig.leader!, withRole(rig, 'observing')];
    for (const instance of rig.instances) if (!rest.includes(instance)) rig.crash(instance);
    await rig.kernel.sleep(2000);
    expect(rest.map(stateOf)).toEqual(['not serving', 'not serving']);
  });

  test.each(['process', 'power'] as const)('the loss of the leader (%s) fails no three probes', async (how) => {
    using rig = await started(5, { thread });
    rig.destroy(rig.leader!, how);
    let unreadyFor = 0;
    for (let time = 0; time < 15_000; time += 50) {
      await rig.kernel.sleep(50);
      if (rig.instances.some((instance) => stateOf(instance) !== 'serving')) unreadyFor += 50;
    }
    expect(unreadyFor).toBeLessThan(PROBE_WINDOW / 2);
  });
});
