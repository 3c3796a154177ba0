import { expect, test } from 'vitest';
import { type Session, ZabError } from '../../../../src/index.ts';
import { runSeed } from '../../../../src/testing/explore/run.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/*
 * Clients create and delete the same small subtrees under faults. As each goes in one transaction,
 * no server ever shows a part of one.
 */

const NAMES = ['x', 'y'];
const isWhole = (sim: Simulator): boolean =>
  sim.servers.every((id) => {
    if (!sim.isUp(id) || !sim.node(id).serving) return true;
    const { tree } = sim.node(id);
    return (tree.getChildren('/jobs') ?? []).every((name) => tree.exists(`/jobs/${name}/a/b`) !== undefined);
  });

const LOST = ['CONNECTION_LOSS', 'SESSION_EXPIRED'];

/** Creates and deletes until the time is over; counts the outcomes. */
async function work(
  sim: Simulator,
  open: () => Promise<Session>,
  until: number,
  counts: Map<string, number>,
): Promise<void> {
  let session = await open();
  while (sim.now < until) {
    const path = `/jobs/${sim.chance.pick(NAMES)}`;
    const isCreation = sim.chance.chance(0.5);
    let end = isCreation ? 'created' : 'deleted';
    try {
      await (isCreation ? session.createPath(`${path}/a/b`, 'x') : session.deleteTree(path));
    } catch (error) {
      if (!(error instanceof ZabError) || !['NODE_EXISTS', ...LOST].includes(error.code)) throw error;
      end = error.code;
    }
    counts.set(end, (counts.get(end) ?? 0) + 1);
    await sim.advance(sim.chance.between(0, 50));
    // A session that is lost for good is replaced, any other continues.
    if (LOST.includes(end)) await session.ready().catch(async () => (session = await open()));
  }
}

test('createPath and deleteTree are atomic', async () => {
  const counts = new Map<string, number>();
  for (const seed of [1, 2]) {
    const { failure } = await runSeed(seed, {
      simulation: { ensemble: { tickTime: 200, clientPort: 2181 } },
      duration: 8000,
      scenario: async (sim, { duration }) => {
        sim.always('WholeSubtrees', () => isWhole(sim));
        const until = sim.now + duration;
        const clients = [1, 2, 3].map(() => sim.client());
        const open = clients.map(
          (client) => () => client.connect({ timeout: 3000, openTimeout: Number.POSITIVE_INFINITY }),
        );
        const session = await open[0]();
        await session.create('/jobs');
        await Promise.all(open.map((one) => work(sim, one, until, counts)));
      },
    });
    expect(failure, `seed ${seed}`).toBeNull();
  }
  for (const end of ['created', 'deleted', 'NODE_EXISTS', 'CONNECTION_LOSS']) expect([...counts.keys()]).toContain(end);
});
