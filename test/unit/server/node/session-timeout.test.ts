import { expect, it } from 'vitest';
import { createSimulation } from 'zab-ensemble/testing';

it.each([2000, 60_000])('an idle instance keeps its znodes, and a dead one for a sessionTimeout of %i', async (ms) => {
  using sim = createSimulation({ seed: 1, fleet: true, servers: 4, ensemble: { sessionTimeout: ms } });
  await sim.start();
  const [leader, last] = [sim.node(sim.leader!), sim.servers.findLast((id) => id !== sim.leader)!];
  for (const id of sim.servers) await sim.node(id).session.create(`/${id}`, '', { mode: 'ephemeral' });
  await sim.advance(10_000);
  expect(sim.servers.filter((id) => leader.tree.exists(`/${id}`))).toEqual(sim.servers);
  // Other sessions keep their limits.
  const others = [await leader.openSession({ timeout: 1 }), await leader.openSession({ timeout: 1e6 })];
  expect([leader.session, ...others].map(({ timeout }) => timeout)).toEqual([ms, 4000, 40_000]);
  const diedAt = sim.now;
  sim.crash(last);
  await sim.until(() => !leader.tree.exists(`/${last}`), 100_000);
  expect(sim.now - diedAt).toBeGreaterThanOrEqual(ms - 1000);
  expect(sim.now - diedAt).toBeLessThanOrEqual(ms + 3000);
});
