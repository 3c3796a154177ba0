import { describe, expect, it } from 'vitest';
import type { Session, ZabError } from 'zab-ensemble';
import { int, SharedMap, SharedValue, type WriteOptions } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

/*
 * A transaction whose call has timed out gets a grace period of the same length. If the transaction then meets a
 * conflict, the end of that period must not affect the next attempt, which carries other calls.
 */

const TIMEOUT = 100;

type Update = (change: (n?: number) => number, options?: WriteOptions) => Promise<unknown>;
type Open = (session: Session) => Promise<Update>;

const RECIPES = Object.entries<Open>({
  'a value': async (session) => {
    const value = new SharedValue(session, '/value', { codec: int, initial: 0 });
    return (change, options) => value.update(change, options);
  },
  'a map': async (session) => {
    const map = await SharedMap.open(session, '/map', { codec: int });
    return (change, options) =>
      map.transaction((tx) => {
        tx.set('key', change(tx.get('key')));
        return tx.get('key');
      }, options);
  },
});

/** Makes an increment that is in flight when the grace period of an earlier call would end. */
async function incrementAfterTimeout(open: Open, options?: WriteOptions): Promise<{ outcome: string; value: unknown }> {
  using sim = createSimulation({ seed: 1, latency: [1, 1] });
  await sim.start();
  const leader = sim.leader!;
  const rival = await sim.run(open(await sim.openSession(leader)));
  const update = await sim.run(open(await sim.openSession(sim.servers.find((id) => id !== leader)!)));
  const outcomeOf = (call: Promise<unknown>): Promise<string> =>
    call.then(
      () => 'done',
      (error: ZabError) => error.outcome,
    );
  await sim.run(update(() => -2).then(() => rival(() => -1)));
  await sim.advance(50);

  // The rival wins, but the paused leader reports the conflict only after the timeout.
  const won = rival(() => 0);
  const lost = outcomeOf(update(() => -3, { timeout: TIMEOUT }));
  await sim.advance(0.5);
  sim.pause(leader, 1.2 * TIMEOUT);
  expect(await sim.run(lost)).toBe('unknown');

  // The function sees the rival's value just before its transaction is sent, which the second pause keeps in flight.
  let runs = 0;
  const increment = (n = 0): number => {
    if (n === 0 && ++runs === 1) sim.pause(leader, 2 * TIMEOUT);
    return n + 1;
  };
  const [outcome] = await sim.run(Promise.all([outcomeOf(update(increment, options)), won]));
  await sim.advance(5 * TIMEOUT);
  return { outcome, value: await sim.run(rival((n = 0) => n)) };
}

describe.each(RECIPES)('a write of %s after another has timed out', (_name, open) => {
  it('is applied once', async () => {
    expect(await incrementAfterTimeout(open)).toEqual({ outcome: 'done', value: 1 });
  });

  it('has an unknown outcome if it times out in flight too', async () => {
    expect(await incrementAfterTimeout(open, { timeout: 1.5 * TIMEOUT })).toEqual({ outcome: 'unknown', value: 1 });
  });
});
