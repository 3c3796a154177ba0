import type { Clock } from 'zab-ensemble';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { backupOf } from '../../../simulation/sim/backup.ts';
import { ACTIVITIES, type Activity, aborted, EXCLUSIVE, expected, type Part } from '../support/activities.ts';
import { type Client, contest, KINDS, type Opening, type Rule } from '../support/contest.ts';
import { ClearSignals } from '../support/signals.ts';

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

/** An operator restores the present state, which ends all sessions, often while a holder is cut off. */
function restoreNowAndThen(sim: Simulator, until: number): void {
  const { chance, leader } = sim;
  if (sim.now >= until) return;
  sim.clock.setTimer(chance.between(500, 4000), () => restoreNowAndThen(sim, until));
  if (leader === undefined || sim.machine(leader).pausedUntil > sim.now) return;
  const victim = chance.pick([...sim.servers, ...sim.clients.map(({ id }) => id)]);
  if (victim !== leader && chance.chance(0.6)) {
    sim.isolate(victim);
    sim.clock.setTimer(chance.between(100, 2000), () => sim.network.heal(victim));
  }
  const replica = sim.replicaOf(leader)!;
  replica.restore(backupOf(replica.tree), () => {});
}

/** The same for a lock with restores, in half of the runs with replica threads. Its sessions outlast an election. */
export const restoredHolds: Rule = (options) =>
  contest(
    (sim) => {
      const signals = new ClearSignals(sim);
      sim.clock.setTimer(1000, () => restoreNowAndThen(sim, sim.now + 9000));
      return (client) => {
        const work: Part['work'] = async (resource, { signal }) => {
          const end = signals.hold(client, resource, signal);
          client.turn();
          await Promise.race([aborted(signal), client.sleep(client.chance.between(200, 3000))]);
          end();
        };
        return repeat(EXCLUSIVE.Lock, { ...client, path: '/lock', signal: new AbortController().signal, work }, client);
      };
    },
    {
      duration: 10_000,
      simulation: (seed) => ({
        ensemble: { tickTime: 1500, leaderTimeout: 500, finalizeWait: 20 },
        threadLatency: seed % 2 === 0 ? [0.01, 20] : undefined,
      }),
      faults: { kinds: ['isolate', 'oneWay', 'crash', 'pause', 'pause', 'clockDrift'], density: 5, clients: 2 },
      ...options,
    },
  );

/** The next leader then starts a holder's session with the stored timeout, and never hears from it. */
function cutOffAndDepose(sim: Simulator): void {
  const { leader } = sim;
  if (leader === undefined) return;
  sim.isolate(sim.chance.pick([...sim.servers, ...sim.clients.map(({ id }) => id)].filter((id) => id !== leader)));
  sim.crash(leader);
  sim.restart(leader);
  sim.clock.setTimer(1500, () => sim.heal());
}

/** Opens a session with one timeout, and resumes it with another. */
const resuming: Opening = async (open, chance) => {
  const timeouts = [400, 400, 1500, 4000];
  const first = await open({ timeout: chance.pick(timeouts) });
  await first.detach();
  return open({ timeout: chance.pick(timeouts), resume: first });
};

/**
 * The same for resumed sessions, with leaders that change while a holder is cut off, and with a follower whose requests
 * reach the leader although its pings do not.
 */
const resumed =
  (threadLatency?: readonly [number, number]): Rule =>
  (options) =>
    contest(
      (sim) => {
        const signals = new ClearSignals(sim);
        for (const at of [1500, 4000]) sim.clock.setTimer(at, () => cutOffAndDepose(sim));
        const muted = sim.seed % 3 === 0 ? sim.servers[0] : undefined;
        sim.filterSends((from, _to, message, send) => {
          if (from !== muted || sim.now > 5000 || !('touches' in message) || message.touches === null) return true;
          sim.clock.setTimer(5000 - sim.now, send);
          return false;
        });
        return (client) => {
          const work: Part['work'] = async (resource, { signal }) => {
            const end = signals.hold(client, resource, signal);
            client.turn();
            await Promise.race([aborted(signal), client.sleep(client.chance.between(500, 4000))]);
            end();
          };
          const { signal } = new AbortController();
          // Besides the lock that all want, each client holds one of its own.
          const parts = ['/shared', `/${client.label}`].map((path) => ({ ...client, path, signal, work }));
          return Promise.race(parts.map((part) => repeat(EXCLUSIVE.Lock, part, client)));
        };
      },
      {
        simulation: { ensemble: { tickTime: 200, finalizeWait: 20 }, threadLatency },
        faults: { kinds: ['isolate', 'oneWay', 'oneWay', 'crash', 'clockDrift'], density: 12, clients: 2 },
        ...options,
      },
      resuming,
    );

export const resumedHolds: Rule = resumed();
export const resumedHoldsWithThreads: Rule = resumed([0.01, 20]);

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
/** How long a session that goes on may keep what nobody uses any more, such as the surplus markers of its writes. */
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

const withoutKeptMarkers = (paths: readonly string[]): string[] =>
  [...Map.groupBy(paths, (path) => /^(.*)\/mark-[^/]*$/.exec(path)?.[1])].flatMap(([parent, some]) =>
    parent === undefined ? some : some.slice(2),
  );

/**
 * A shutdown finishes with or without a quorum. After it no timer of a recipe is pending, and no
 * ephemeral znode is left although the session goes on, except the two markers that it keeps for each recipe.
 */
export const shutdown: Rule = (options) =>
  contest(
    (sim) => async (client) => {
      const { source, chance, sleep, turn } = client;
      const clock = counting(client.clock);
      const ephemerals = (): readonly string[] => {
        const { leader } = sim;
        if (source.current === undefined || leader === undefined) return [];
        return withoutKeptMarkers(sim.treeOf(leader).getEphemerals(source.current.id, '/'));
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
