import { describe, expect, test } from 'vitest';
import { type Readiness, readiness } from '../../src/admin/readiness.ts';
import type { SimInstance } from '../sim/fleet/world.ts';
import { shutDownSlowly, started, within, withRole } from './steps.ts';

/* What /readyz says in each state of an instance. All times are simulated. */

const stateOf = ({ host }: SimInstance): Readiness => readiness(host!);

/** From the first to the third failed probe of examples/fleet/kubernetes.yaml, in ms. */
const PROBE_WINDOW = 4000;

describe.each([false, true])('thread: %s', (thread) => {
  test('a new instance is not ready before it has replaced a dead voter', async () => {
    using world = await started(3, { thread });
    world.destroy(withRole(world, 'following'), 'power');
    await world.kernel.sleep(3500);
    const added = world.add();
    world.boot(added);
    await within(world, 5000, () => added.server?.serving === true);
    expect(stateOf(added)).toBe('not admitted');
    await within(world, 10_000, () => stateOf(added) === 'serving');
    expect(added.server!.members.servers.filter(({ id }) => world.lostIds.has(id))).toEqual([]);
  });

  test('an instance is not ready once its shutdown has begun, although it serves its jobs', async () => {
    using world = await started(3, { thread });
    const leaving = withRole(world, 'following');
    await shutDownSlowly(world, leaving);
    await world.kernel.sleep(5);
    expect([stateOf(leaving), leaving.node!.serving]).toEqual(['shutting down', true]);
  });

  test.each(['leading', 'following', 'observing'])('an isolated %s instance is not ready', async (role) => {
    using world = await started(4, { thread });
    const isolated = withRole(world, role);
    world.network.isolate(isolated.machine.id);
    await world.kernel.sleep(3100);
    expect(world.instances.filter((one) => stateOf(one) !== 'serving').map(({ id }) => id)).toEqual([isolated.id]);
    world.network.heal();
    await within(world, 30_000, () => stateOf(isolated) === 'serving');
  });

  test('no instance is ready without a quorum', async () => {
    using world = await started(4, { thread });
    const rest = [world.leader!, withRole(world, 'observing')];
    for (const instance of world.instances) if (!rest.includes(instance)) world.crash(instance);
    await world.kernel.sleep(2000);
    expect(rest.map(stateOf)).toEqual(['not serving', 'not serving']);
  });

  test.each(['process', 'power'] as const)('the loss of the leader (%s) fails no three probes', async (how) => {
    using world = await started(5, { thread });
    world.destroy(world.leader!, how);
    let unreadyFor = 0;
    for (let time = 0; time < 15_000; time += 50) {
      await world.kernel.sleep(50);
      if (world.instances.some((instance) => stateOf(instance) !== 'serving')) unreadyFor += 50;
    }
    expect(unreadyFor).toBeLessThan(PROBE_WINDOW / 2);
  });
});
