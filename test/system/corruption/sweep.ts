import { createSimulation, type Simulator } from '../../../src/testing/simulator.ts';
import { bring, bringLedBy3, level } from '../../simulation/scenarios/kit.ts';
import { type Damage, damaged, damagesOf } from './corruptions.ts';

/*
 * Corrupts one file of one member of three where it hurts most: the second member has missed most
 * writes, and the third is down until the other two have had time to form a quorum.
 */

const [VICTIM, LAGGING, INTACT] = [1, 2, 3];

/** How the victim goes down after the last acknowledgement. */
export const ENDINGS = {
  stop: (sim: Simulator): Promise<void> => sim.stop(VICTIM),
  kill: async (sim: Simulator): Promise<void> => sim.crash(VICTIM),
  /** The watermark has been synced. */
  async power(sim: Simulator): Promise<void> {
    await sim.advance(1100);
    sim.crash(VICTIM, { power: true, remains: 'nothing' });
  },
  /** The watermark has not been synced: see docs/internals/protocol/files.md#what-cannot-be-detected. */
  'power-at-once': async (sim: Simulator): Promise<void> => sim.crash(VICTIM, { power: true, remains: 'nothing' }),
};
export type Ending = keyof typeof ENDINGS;

export interface Case extends Damage {
  readonly ending: Ending;
  readonly selfRepair: boolean;
  readonly path: string;
}

/**
 * `harmless`: the victim serves without a quarantine. `repaired`: it serves after one. `refused`: it
 * does not start. In these three every running server has every acknowledged write.
 */
export type Outcome = 'harmless' | 'repaired' | 'refused' | 'lost';

/** Writes a history of several epochs, snapshots and logs, and takes all servers down. */
async function prepare(ending: Ending, selfRepair: boolean): Promise<{ sim: Simulator; written: Map<string, string> }> {
  const sim = createSimulation({
    seed: 1,
    preAllocSize: 4096,
    ensemble: { selfRepair, reconfigEnabled: true, snapCount: 24, autocreate: true, clientPort: undefined },
  });
  const written = new Map<string, string>();
  const write = async (count: number): Promise<void> => {
    const session = await sim.openSession(INTACT);
    for (let i = 0; i < count; i++) {
      const path = `/n${written.size}`;
      const value = i % 3 === 0 ? '\0'.repeat(1100) : path;
      await session.create(path, value);
      written.set(path, value);
    }
  };
  await bringLedBy3(sim);
  // A reconfiguration leaves a configuration file.
  await sim.node(INTACT).reconfigure({ servers: sim.specs });
  await write(2);
  await level(sim, INTACT, VICTIM, LAGGING);
  await sim.stop(LAGGING);
  for (const count of [4, 30, 3]) {
    await write(count);
    await sim.stop(VICTIM);
    await sim.stop(INTACT);
    await bring(sim, VICTIM, INTACT);
  }
  await write(4);
  sim.crash(INTACT);
  await ENDINGS[ending](sim);
  return { sim, written };
}

/** The cases for every file of the victim, with `offsets` offsets for each kind of damage. */
export async function casesOf(ending: Ending, selfRepair: boolean, offsets: number): Promise<Case[]> {
  const { sim } = await prepare(ending, selfRepair);
  sim.close();
  const disk = sim.disk(VICTIM);
  return disk
    .list()
    .flatMap((path) => damagesOf(disk.get(path)!, offsets).map((damage) => ({ ...damage, ending, selfRepair, path })));
}

export const describeCase = ({ ending, selfRepair, path, kind, offset }: Case): string =>
  `${ending}, ${kind} ${path} at ${offset}${selfRepair ? ', selfRepair' : ''}`;

/** Runs one case. A violated rule of the protocol, or an ensemble that never serves, counts as lost. */
export async function runCase(one: Case): Promise<{ outcome: Outcome; why?: string }> {
  const { sim, written } = await prepare(one.ending, one.selfRepair);
  const disk = sim.disk(VICTIM);
  const bytes = damaged(disk.get(one.path)!, one);
  if (bytes === undefined) disk.remove(one.path);
  else disk.put(one.path, bytes);
  // The victim alone may forget. What counts is whether the ensemble does.
  sim.checks.ledger.forgot(VICTIM);
  try {
    for (const id of [VICTIM, LAGGING]) sim.restart(id);
    await sim.advance(3 * sim.tickTime);
    sim.restart(INTACT);
    await sim.settled(100 * sim.tickTime);
    for (const id of sim.isUp(VICTIM) ? sim.servers : [LAGGING, INTACT]) {
      const missing = [...written].filter(([path, value]) => sim.treeOf(id).getData(path)?.octets !== value);
      if (missing.length > 0)
        return { outcome: 'lost', why: `server ${id} lacks ${missing.length} of ${written.size} writes` };
    }
    if (!sim.isUp(VICTIM)) return { outcome: 'refused', why: sim.errorOf(VICTIM)?.message };
    return { outcome: disk.list().some((path) => /\/quarantine\/(?!replaced)/.test(path)) ? 'repaired' : 'harmless' };
  } catch (error) {
    return { outcome: 'lost', why: (error as Error).message.split('\n')[0] };
  } finally {
    sim.close();
  }
}
