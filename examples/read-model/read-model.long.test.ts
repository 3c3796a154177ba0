import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { ZabError } from 'zab-ensemble';
import { explore, type Program, type RunControl, type Simulation } from 'zab-ensemble/testing';
import { follow, load } from './read-model.ts';

/* Every server writes orders and keeps a read model, amid crashes and partitions. The files survive the crashes. */

async function write({ node, chance, sleep }: Program, isOver: () => boolean): Promise<void> {
  while (!isOver()) {
    const path = `/orders/${chance.below(10)}`;
    const data = `amount ${chance.below(1000)}`;
    try {
      if (!node.tree.exists(path)) await node.session.create(path, data);
      else if (chance.chance(0.2)) await node.session.delete(path);
      else await node.session.setData(path, data);
    } catch (error) {
      if (!(error instanceof ZabError) || error.code === 'NODE_STOPPED') throw error;
    }
    await sleep(chance.below(300));
  }
}

async function scenario(sim: Simulation, control: RunControl): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'zab-read-model-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const fileOf = (id: number): string => join(folder, `${id}.json`);
  const end = sim.now + control.duration;
  for (const id of sim.servers) {
    sim.spawn(id, ({ node }) => follow(node, fileOf(id)));
    sim.spawn(id, (program) => write(program, () => sim.now >= end));
  }
  await sim.advance(control.duration);
  control.calm();
  await sim.settled();
  await sim.advance(10_000);

  for (const id of sim.servers) {
    const znodes = [...sim.node(id).tree.walk('/orders')];
    expect(znodes.length).toBeGreaterThan(1);
    expect(load(fileOf(id)).orders).toEqual(Object.fromEntries(znodes.map(([path, znode]) => [path, znode.text()])));
  }
}

test('the file of every server ends equal to the tree', async () => {
  await explore({
    seeds: Number(process.env.SEEDS ?? 2),
    simulateGlobals: true,
    simulation: { ensemble: { tickTime: 200, snapCount: 20 } },
    faults: { kinds: ['crash', 'powerLoss', 'partition', 'isolate', 'pause'], density: 8, longest: 4000 },
    setup: (sim) => sim.node(1).session.create('/orders'),
    scenario,
  });
});
