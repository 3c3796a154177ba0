import { Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { explore } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { footprintOf } from '../../../../src/tree/footprint.ts';
import type { Rule } from '../support/contest.ts';
import { BUDGET, CEILING, fillUp } from '../support/full-tree.ts';

const JOBS = 30;
const JOB = 'j'.repeat(10_000);

async function drain(sim: Simulator): Promise<void> {
  const { session } = sim.node(sim.servers[0]);
  await sim.run(new Queue(session, '/jobs', { codec: text }).putAll(Array(JOBS).fill(JOB)));
  await sim.run(fillUp(session));
  const count = (id: number, path: string): number => sim.treeOf(id).getChildren(path)?.length ?? 0;
  const serving = (): number[] => sim.servers.filter((id) => sim.isUp(id) && sim.node(id).serving);
  sim.always('WithinReserve', () => serving().every((id) => footprintOf(sim.treeOf(id)) <= CEILING));
  sim.spawn(async ({ node, sleep }) => {
    await node.start();
    const results = await SharedMap.open(node, '/results', { codec: text });
    const queue = new Queue(node.session, '/jobs', { codec: text }).on('failed', () => {});
    const handle = async ({ id }: { readonly id: string }): Promise<void> => {
      await sleep(300);
      if (sim.seed % 2 === 0) await results.set(id, 'r'.repeat(3000));
      else await node.session.set(`/results/${id}`, 'r'.repeat(3000));
    };
    const compete = async (): Promise<never> => {
      for (; ; await sleep(25))
        await node.session.create('/other-', 'o'.repeat(2500), { mode: 'persistentSequential' }).catch(() => {});
    };
    await Promise.all([queue.work(handle, { concurrency: 2 }), compete()]);
  });
  await sim.until(() => serving().some((id) => count(id, '/results') > JOBS / 3), 20_000);
  const leader = sim.leader!;
  sim.crash(leader);
  sim.restart(leader);
  const left = (id: number): number =>
    count(id, '/jobs/entries') + count(id, '/jobs/delayed') + count(id, '/jobs/set-aside');
  await sim.until(() => serving().some((id) => left(id) === 0), 60_000);
}

/** A full tree drains across a change of the leader, while other writers in the workers' sessions take all they can. */
export const drains: Rule = async (options) => {
  let turns = 0;
  await explore({
    player: false,
    scenario: (sim) => drain(sim).then(() => void (turns += JOBS)),
    ...options,
    faults: { density: 0 },
    simulation: { servers: 3, ensemble: { memoryBudget: BUDGET } },
  });
  return turns;
};
