import type Long from 'long';
import { compareZxid, formatZxid, zxidEquals } from '../../base/model/zxid.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import { versionOf } from '../../zab/ensemble-config.ts';
import { compareTrees } from '../checks/compare.ts';
import { RESTORE_TIME } from '../fleet/fleet.ts';
import { Violation } from '../probes/probe.ts';
import type { Simulator } from '../simulator.ts';
import { type FailedRecovery, type RecoveredDisk, recoverFrom, recoverStorage } from './disk-check.ts';

/**
 * The final check of a run, after all faults have ended. All servers must converge within a time limit, with trees that
 * are equal in every field, in memory and on disk. If clients keep writing, so that the states are never all equal, the
 * servers must keep up with the leader instead. A fleet must first have all its voters and members again.
 *
 * @param within simulated ms until all must serve the same state; the default is far longer than an election and a
 * synchronisation take
 */
export async function finale(sim: Simulator, within = 60 * sim.tickTime): Promise<void> {
  // All faults end at once, except pauses.
  const awake = (): number => Math.max(sim.now, ...sim.servers.map((id) => sim.machine(id).pausedUntil));
  const fleet = sim.fleet;
  if (fleet !== undefined) await fleet.restored(awake() - sim.now + Math.max(within, RESTORE_TIME));
  const began = awake();
  const inTime = async (condition: () => boolean, ms: number): Promise<boolean> => {
    try {
      await sim.until(condition, ms);
    } catch {
      if (sim.failure !== null) throw sim.failure;
    }
    return condition();
  };
  const late = (): Violation =>
    new Violation('Liveness', `no agreement ${Math.round(sim.now - began)} ms after the last fault: ${sim.states()}`);
  let isStill = false;
  for (let keepsUp = false; !isStill && !keepsUp;) {
    const left = began + within - sim.now;
    if (left <= 0 || !(await inTime(() => serving(sim), left))) throw late();
    const goal = sim.treeOf(sim.leader!).lastZxid;
    isStill = await inTime(() => together(sim), 5 * sim.tickTime);
    keepsUp =
      serving(sim) &&
      compareZxid(sim.treeOf(sim.leader!).lastZxid, goal) > 0 &&
      sim.servers.every((id) => has(sim, id, goal));
  }
  const trees = sim.servers.map((id) => ({ id, tree: sim.treeOf(id) }));
  const [first, ...others] = isStill ? trees : [trees[0]];
  for (const other of others) {
    const difference = compareTrees(first.tree, other.tree);
    if (difference !== null)
      throw new Violation('EqualTrees', `servers ${first.id} and ${other.id} differ: ${difference}`);
  }
  for (const { id, tree } of trees) {
    const { version } = sim.node(id).members;
    const shown = versionOf(tree.getData(CONFIG_PATH)?.text() ?? '');
    if (shown !== undefined && !shown.equals(version))
      throw new Violation(
        'MembersAreShown',
        `server ${id} uses configuration ${formatZxid(version)}, but its tree has ${formatZxid(shown)}`,
      );
  }
  await Promise.all(
    trees.map(({ id, tree }) => (isStill || has(sim, id, tree.lastZxid)) && checkStored(sim, id, within)),
  );
}

/** RestartEqualsMemory: the server would recover the tree that it shows. */
async function checkStored(sim: Simulator, id: number, within: number): Promise<void> {
  const tree = sim.treeOf(id);
  const shown = tree.lastZxid;
  const problemOf = (recovered: RecoveredDisk | FailedRecovery): string | null => {
    if (recovered.error !== null) return `could not restart: ${recovered.error.message}`;
    const { lastZxid } = recovered.found;
    if (compareZxid(lastZxid, shown) < 0) return `shows ${formatZxid(shown)}, but its disk has ${formatZxid(lastZxid)}`;
    // Clients that keep writing can move the tree past the recovery of a custom storage, which takes simulated time.
    if (compareZxid(lastZxid, tree.lastZxid) < 0) return null;
    const difference = compareTrees(tree, recovered.treeAt(tree.lastZxid));
    return difference && `(memory, disk): ${difference}`;
  };
  const storage = sim.customStoreOf(id)?.current;
  let problem: string | null | undefined;
  if (storage === undefined) problem = problemOf(recoverFrom(sim.disk(id).image()));
  else {
    sim
      .machine(id)
      .after(0, 'check', () => recoverStorage(storage, false, (found) => void (problem = problemOf(found))));
    await sim.kernel.until(
      () => problem !== undefined,
      within,
      () => `the storage of server ${id} recovers`,
    );
  }
  if (problem) throw new Violation('RestartEqualsMemory', `server ${id} ${problem}`);
}

/** Whether all servers serve with the same leader at the same zxid, in memory and on disk. */
export function together(sim: Simulator): boolean {
  if (!serving(sim)) return false;
  const { lastZxid } = sim.treeOf(sim.leader!);
  return sim.servers.every(
    (id) => zxidEquals(sim.treeOf(id).lastZxid, lastZxid) && zxidEquals(sim.durable.of(id), lastZxid),
  );
}

/** Whether all servers serve with the same leader. */
function serving(sim: Simulator): boolean {
  const { leader, servers } = sim;
  return leader !== undefined && servers.every((id) => sim.isUp(id) && sim.serves(id, leader));
}

/** Whether a server has reached `zxid`, in memory and on disk. */
const has = (sim: Simulator, id: number, zxid: Long): boolean =>
  compareZxid(sim.treeOf(id).lastZxid, zxid) >= 0 && compareZxid(sim.durable.of(id), zxid) >= 0;
