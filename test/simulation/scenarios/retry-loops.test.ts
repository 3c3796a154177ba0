import { afterEach, describe, expect, test } from 'vitest';
import { counterOf } from '../../../src/base/model/zxid.ts';
import { THRESHOLDS } from '../../../src/base/util/thresholds.ts';
import { resetThresholds } from '../sim/tiny-sizes.ts';
import { begin, bring, stage } from './kit.ts';

afterEach(resetThresholds);

/** The retry loop of the manual. It is bounded, because one that never yields would hang the test. */
async function retry(waiter, call) {
  for (let refusals = 0; refusals < 100; refusals++) {
    try {
      await waiter.ready();
      await call();
      return { refusals };
    } catch (error) {
      if (error.code !== 'CONNECTION_LOSS') return { refusals, code: error.code, outcome: error.outcome };
    }
  }
  throw new Error('ready() kept resolving while calls were refused');
}

async function leaderWithSession() {
  const { sim } = stage({ seed: 1 });
  await bring(sim, 1, 2, 3);
  const id = sim.leader;
  const node = sim.node(id);
  return { sim, id, node, session: await sim.run(node.openSession()) };
}

/** Makes the next write end the epoch. */
function exhaustCounter(node) {
  THRESHOLDS.lastCounter = counterOf(node.tree.lastZxid);
  node.once('serving', resetThresholds);
}

describe.each([
  ['a write', ({ session }) => retry(session, () => session.create('/retried'))],
  ['node.openSession', ({ node }) => retry(node, () => node.openSession())],
  ['a resumption', ({ node, session }) => retry(node, () => node.openSession({ resume: session }))],
  ['node.sync', ({ node }) => retry(node, () => node.sync())],
])('retrying %s', (_, loop) => {
  test('waits for the next epoch when the zxid counter is exhausted', async () => {
    const world = await leaderWithSession();
    exhaustCounter(world.node);
    begin(world.session, '/ends-the-epoch');
    expect(await world.sim.run(loop(world))).toEqual({ refusals: 1 });
  });

  test('ends with NODE_STOPPED when the disk fails', async () => {
    const world = await leaderWithSession();
    const { sim, id, node, session } = world;
    // The role ends at once; the node stops only when its files are closed.
    const result = new Promise((resolve) => node.once('role', () => resolve(loop(world))));
    sim.disk(id).failNext('EIO');
    begin(session, '/fails');
    expect(await sim.run(result)).toEqual({ refusals: 0, code: 'NODE_STOPPED', outcome: 'not-done' });
  });
});

test('a signal ends the wait of a refused call', async () => {
  const { sim, node, session } = await leaderWithSession();
  exhaustCounter(node);
  const controller = new AbortController();
  const refused = session.create('/refused', '', { signal: controller.signal });
  controller.abort();
  await expect(sim.run(refused)).rejects.toMatchObject({ code: 'ABORTED', outcome: 'not-done' });
});
