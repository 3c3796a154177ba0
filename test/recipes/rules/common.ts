import type { Clock } from 'zab-ensemble';
import { ACTIVITIES, type Activity, aborted, EXCLUSIVE, expected, type Part } from '../activities.ts';
import { type Client, contest, KINDS, type Rule } from '../contest.ts';
import { ClearSignals } from '../signals.ts';

/* Rules that all recipes keep. Each process takes part in all of them at once. */

/** Does an activity again and again until the application shuts down. */
async function repeat(activity: Activity, part: Part, { sleep }: Client): Promise<void> {
  while (!part.signal.aborted) {
    await activity(part).catch(expected);
    await Promise.race([sleep(300), aborted(part.signal)]);
  }
}

/**
 * At most one unpaused process has a clear signal, although holds outlast the session timeout and
 * their servers are cut off for longer than that.
 */
export const clearSignals: Rule = (options) =>
  contest(
    (sim) => {
      const signals = new ClearSignals(sim);
      return async (client) => {
        const work: Part['work'] = async (resource, { signal }, isShared) => {
          const end = signals.hold(client, resource, signal, { isShared });
          client.turn();
          await Promise.race([aborted(signal), client.sleep(client.chance.between(1000, 4000))]);
          end();
        };
        const { signal } = new AbortController();
        await Promise.all(
          Object.entries(EXCLUSIVE).map(([name, activity]) =>
            repeat(activity, { ...client, path: `/${name}`, signal, work }, client),
          ),
        );
      };
    },
    {
      duration: 15_000,
      simulation: { ensemble: { tickTime: 500 } },
      faults: { kinds: ['isolate', 'isolate', 'oneWay', 'oneWay', 'partition', 'pause', 'clockDrift'], density: 8 },
      ...options,
    },
  );

/** A clock that knows how many of its timers are pending. */
function counting(inner: Clock): Clock & { readonly pending: ReadonlySet<unknown> } {
  const pending = new Set<unknown>();
  return {
    pending,
    now: () => inner.now(),
    wall: () => inner.wall(),
    defer: (fn) => inner.defer(fn),
    setTimer(ms, fn) {
      const handle = inner.setTimer(ms, () => {
        pending.delete(handle);
        fn();
      });
      pending.add(handle);
      return handle;
    },
    clearTimer(handle) {
      pending.delete(handle);
      inner.clearTimer(handle);
    },
  };
}

const TICK = 200;
/** A silent server is given up after five ticks. Then a cleanup is awaited for a session timeout, or for a second. */
const SHUTDOWN = 5 * TICK + 2 * TICK + 1000;
/** How long a session that goes on may keep what nobody uses any more, such as the marks of its writes. */
const LINGER = 30_000;

/**
 * Waits until nothing is `left`. Time in which the process is paused, or in which it does not `count`, is not counted.
 */
async function drained(
  rule: string,
  left: () => readonly string[],
  limit: number,
  { sleep, label }: Client,
  counts = () => true,
) {
  for (let waited = 0; left().length > 0; waited += counts() ? 100 : 0) {
    if (waited > limit) throw new Error(`${rule}: ${label} still has ${left().join(', ')} after ${waited} ms`);
    await sleep(100);
  }
}

/**
 * A shutdown finishes with or without a quorum. After it no timer of a recipe is pending, and no
 * ephemeral znode is left although the session goes on.
 */
export const shutdown: Rule = (options) =>
  contest(
    (sim) => async (client) => {
      const { source, chance, sleep, turn } = client;
      const clock = counting(client.clock);
      const ephemerals = (): readonly string[] => {
        const { leader } = sim;
        return source.current === undefined || leader === undefined
          ? []
          : sim.treeOf(leader).getEphemerals(source.current.id, '/');
      };
      for (;;) {
        const leaving = new AbortController();
        const { signal } = leaving;
        const work: Part['work'] = async (_resource, hold) =>
          void (await Promise.race([aborted(hold.signal), aborted(signal), sleep(500)]));
        const running = new Set(Object.keys(ACTIVITIES));
        const all = Object.entries(ACTIVITIES).map(async ([name, activity]) => {
          await repeat(activity, { ...client, clock, path: `/${name}`, signal, work }, client);
          running.delete(name);
        });
        await Promise.race([Promise.all(all), sleep(chance.between(0, 2500))]);
        leaving.abort();
        await drained('ShutdownFinishes', () => [...running], SHUTDOWN, client);
        if (sim.now < 6000) continue;
        const isConnected = (): boolean => source.current?.state === 'connected';
        await drained('NothingLeft', ephemerals, LINGER, client, isConnected);
        await drained('NothingPending', () => [...clock.pending].map(() => 'a timer'), LINGER, client, isConnected);
        for (;;) {
          turn();
          await sleep(1000);
        }
      }
    },
    {
      simulation: { ensemble: { tickTime: TICK } },
      faults: { kinds: [...KINDS, 'partition', 'isolate'], density: 10 },
      ...options,
    },
  );
