import { setTimeout as sleep } from 'node:timers/promises';
import pRetry from 'p-retry';
import { describe, expect, test } from 'vitest';
import { explore, replay } from '../../../src/testing/index.ts';
import { thorough } from '../../support/thorough.ts';

/* Code that knows nothing of the simulator runs under `explore`. */

const OPTIONS = {
  simulateGlobals: true,
  simulation: { ensemble: { tickTime: 200 } },
  faults: { kinds: ['crash', 'pause', 'partition', 'isolate'] },
  duration: 10_000,
  player: false,
  print: () => {},
} as const;

describe('a counter that retries with p-retry', () => {
  /** Increments the counter once. The list of applied ids makes a retry idempotent. */
  function increment(session, bug) {
    const id = crypto.randomUUID();
    const attempt = async () => {
      const limit = { signal: AbortSignal.timeout(500) };
      const counter = await session.getData('/counter', limit);
      const ids = JSON.parse(counter.text());
      if (bug !== 'a retry that is not idempotent' && ids.includes(id)) return id;
      await sleep(Math.random() * 20);
      const version = bug === 'no version check' ? -1 : counter.stat.version;
      await session.setData('/counter', JSON.stringify([...ids, id]), { ...limit, version });
      return id;
    };
    return pRetry(attempt, { retries: 100, minTimeout: 20, maxTimeout: 500, randomize: true });
  }

  const counting = (bug) => ({
    ...OPTIONS,
    setup: async (sim) => (await sim.openSession(1)).create('/counter', '[]'),
    scenario: async (sim, { duration, calm }) => {
      const acknowledged = [];
      for (const id of sim.servers) {
        sim.spawn(id, async ({ node }) => {
          for (;;) {
            acknowledged.push(await increment(node.session, bug));
            await sleep(Math.random() * 400);
          }
        });
      }
      await sim.advance(duration);
      calm();
      await sim.settled();
      const before = [...acknowledged];
      await sim.until(() => acknowledged.length > before.length);
      await sim.node(1).sync();
      const ids = JSON.parse(sim.node(1).tree.getData('/counter').text());
      if (before.some((id) => !ids.includes(id))) throw new Error('an increment is lost');
      if (new Set(ids).size < ids.length) throw new Error('an increment is applied twice');
    },
  });

  thorough(test)('counts each increment once', async () => {
    expect(await explore({ ...counting(), seeds: 10 })).toMatchObject({ runs: 10, failures: [] });
  });

  test.each([
    ['no version check', 'an increment is lost'],
    ['a retry that is not idempotent', 'an increment is applied twice'],
  ])('with %s fails within 50 seeds, and the run replays', async (bug, message) => {
    const { result } = await explore({ ...counting(bug), seeds: 50, shrinkRuns: 0 }).catch((error) => error);
    expect(result.failure.message).toBe(message);
    expect((await replay(result.seed, counting(bug))).digest).toBe(result.digest);
  });
});
