import { expect, test } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import { keepSession } from 'zab-ensemble/recipes';
import { explore, type Program } from 'zab-ensemble/testing';
import { procedures, rateLimiter } from './limiter.ts';

const LIMIT = { limit: 3, window: 1500 };
/** How far the servers' wall clocks are apart, at most. */
const SKEW = 100;
const KEYS = ['ada', '..', 'a/b \u0000'];

/** An allowed request. The leader decided on it between these two simulated times. */
interface Grant {
  readonly from: number;
  readonly to: number;
}

/** Throws if more than the limit certainly fell into one window. The leader's clock has whole ms. */
function checkLimit(key: string, grants: readonly Grant[]): void {
  for (const { from } of grants) {
    const inside = grants.filter((other) => other.from >= from && other.to < from + LIMIT.window - SKEW - 1);
    if (inside.length > LIMIT.limit)
      throw new Error(`${inside.length} requests of ${key} were allowed from ${from} ms`);
  }
}

test('the limit holds through crashes, pauses and partitions, and idle keys leave no znodes', async () => {
  let [allowed, refused] = [0, 0];
  await explore({
    seeds: Number(process.env.SEEDS ?? 20),
    duration: 10_000,
    player: false,
    simulation: { ensemble: { procedures, containerCheckInterval: 500 } },
    // The window is measured on the leader's clock, so a clock that jumps ahead shortens it.
    faults: { kinds: ['crash', 'powerLoss', 'crashAll', 'pause', 'partition', 'oneWay', 'isolate', 'reset', 'loss'] },
    setup: async (sim) => {
      sim.client('remote');
      // Simulated clocks start up to minutes apart.
      for (const id of sim.servers) {
        const machine = sim.machine(id);
        machine.jumpWall(sim.clock.wall() - machine.clock.wall() + (id % 2) * (SKEW - 2));
      }
    },
    scenario: async (sim, { duration, calm }) => {
      const grants = new Map(KEYS.map((key): [string, Grant[]] => [key, []]));
      let isOver = false;
      const serve = async (open: () => Promise<Session>, { sleep, chance }: Pick<Program, 'sleep' | 'chance'>) => {
        while (!isOver) {
          const key = chance.pick(KEYS);
          try {
            const decide = rateLimiter(await open(), LIMIT);
            const from = sim.now;
            const decision = await decide(key);
            if (decision.allowed) grants.get(key)!.push({ from, to: sim.now });
            else refused++;
          } catch (error) {
            const isOutage = /CONNECTION_LOSS|OPERATION_TIMEOUT|SESSION_EXPIRED|SESSION_MOVED|NODE_STOPPED/;
            if (!(error instanceof ZabError && isOutage.test(error.code))) throw error;
          }
          await sleep(chance.between(1, 150));
        }
      };
      for (const id of sim.servers) sim.spawn(id, (program) => serve(async () => program.node.session, program));
      sim.clients[0].spawn((program) => {
        const kept = keepSession((signal) => program.connect({ signal }));
        return serve(() => kept.ready(), program);
      });

      await sim.advance(duration);
      calm();
      await sim.settled();
      const calmAt = sim.now;
      await sim.until(() => [...grants.values()].every((list) => list.some(({ from }) => from > calmAt)), 60_000);
      isOver = true;
      for (const [key, list] of grants) checkLimit(key, list);
      allowed += [...grants.values()].flat().length;
      await sim.until(
        () => sim.servers.every((id) => sim.treeOf(id).getChildren('/rate-limits')?.length === 0),
        60_000,
      );
    },
  });
  expect(Math.min(allowed, refused)).toBeGreaterThan(0);
});
