import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { some } from '../../support/thorough.ts';
import { stage } from './kit.ts';

/* Changes of the members to any others, while servers crash, connections are cut and every server writes. */

/** Writes at a server, across restarts, and records what was acknowledged. */
function write(sim: Simulator, id: number, acknowledged: string[]): void {
  sim.spawn(id, async ({ node, sleep }) => {
    await node.start();
    const open = () => node.openSession({ timeout: 4000 }).catch(() => null);
    let session = await open();
    for (let k = 0; ; k++) {
      await sleep(20);
      if (session === null || session.state === 'expired') session = await open();
      const path = `/${id}-${node.epoch}-${k}-${Math.round(sim.now * 1000)}`;
      const isDone = await session?.create(path).then(
        () => true,
        () => false,
      );
      if (isDone) acknowledged.push(path);
    }
  });
}

/** Asks for any of the servers as members, one of them perhaps as an observer. */
async function change(sim: Simulator, chance: Chance): Promise<void> {
  const observer = chance.below(5);
  const servers = sim.specs
    .filter(() => chance.below(2) === 0)
    .map((spec) => (spec.id === observer ? { ...spec, role: 'observer' as const } : spec));
  if (sim.leader === undefined) return;
  try {
    const session = await sim.openSession(sim.leader);
    await session.reconfigure({ servers });
  } catch {
    // Too few of them are there, or the leader has gone.
  }
}

async function disturb(sim: Simulator, chance: Chance): Promise<void> {
  const what = chance.below(5);
  if (what === 0) sim.crash(sim.servers[chance.below(5)], { power: chance.below(2) === 0 });
  else if (what === 1) {
    const some = sim.servers.filter(() => chance.below(2) === 0);
    sim.partition(
      some,
      sim.servers.filter((id) => !some.includes(id)),
    );
  } else {
    const changed = change(sim, chance);
    if (chance.below(3) === 0) {
      await sim.advance(chance.below(4));
      if (sim.leader !== undefined) sim.crash(sim.leader);
    }
    await Promise.race([changed, sim.advance(1000)]);
  }
  await sim.advance(chance.below(300));
  if (chance.below(2) === 0) sim.heal();
  for (const id of sim.servers) if (chance.below(2) === 0) sim.restart(id);
}

test.each(some([1], [2, 3]))('seed %i: nothing is lost, and all end with the same members', async (seed) => {
  const { sim } = stage({ seed, servers: 5, ensemble: { tickTime: 200, reconfigEnabled: true, skipAcl: true } });
  const chance = new Chance(seed, 'members');
  const acknowledged: string[] = [];
  await sim.start();
  for (const id of sim.servers) write(sim, id, acknowledged);
  for (let step = 0; step < 15; step++) await disturb(sim, chance);
  sim.heal();
  for (const id of sim.servers) sim.restart(id);
  await finale(sim);
  const tree = sim.treeOf(sim.leader!);
  expect(acknowledged.length).toBeGreaterThan(20);
  expect(acknowledged.filter((path) => !tree.has(path))).toEqual([]);
  expect(new Set(sim.servers.map((id) => sim.treeOf(id).getData('/zookeeper/config')!.text())).size).toBe(1);
});
