import type { Simulator } from '../../../src/testing/simulator.ts';
import { Caller, type Instance, type Stage } from './caller.ts';
import * as counts from './calls/counts.ts';
import { lateWork, setZnode } from './calls/late-work.ts';
import { inJob, lock, underLock } from './calls/locks.ts';
import * as maps from './calls/maps.ts';
import * as queues from './calls/queues.ts';
import { publish, transaction } from './calls/transactions.ts';
import * as values from './calls/values.ts';
import { Endings } from './endings.ts';
import { describeCall, excerptOf, HistoryViolation } from './excerpt.ts';
import type { Faults } from './faults.ts';
import type { Call } from './history.ts';
import { LATE } from './lifetime.ts';
import { startLoad } from './load.ts';
import { type ActionName, drawMix } from './mix.ts';
import { Recorder } from './recorder.ts';
import { findDeadEnd } from './search.ts';
import { actInVolleys } from './volleys.ts';

const ACTIONS: Record<ActionName, (caller: Caller) => Promise<unknown>> = {
  ...maps,
  ...counts,
  ...values,
  ...queues,
  delete: maps.deleteKey,
  transaction,
  publish,
  lock,
  underLock,
  inJob,
  lateWork,
  setZnode,
};

const ACTIONS_PER_EPISODE = 80;
/** Faults begin only in so many ms of an episode. */
const STORM = 3000;
/** An episode must end within so many ms. */
const PATIENCE = 30_000;
/** An episode that ends sessions gets so many ms more, which is for two expiries. */
const EXPIRIES = 90_000;

/**
 * Runs one mix of calls on new paths, reads what they have left, and judges the history. Its rules are:
 *
 * - Serializable: the model accepts the calls in some order that respects their times.
 * - Decided: the search for that order ends.
 * - CallsEnd: every call ends once the faults have.
 * - ErrorsHaveCauses: a call fails only for its own timeout, abort, fence or size, or with an unknown outcome at
 *   the end of its session.
 */
export async function runEpisode(
  sim: Simulator,
  instances: readonly Instance[],
  faults: Faults,
  number: number,
): Promise<readonly Call[]> {
  const chance = sim.chance.fork(`episode ${number}`);
  const recorder = new Recorder(() => sim.now);
  const stage: Stage = {
    root: `/e${number}`,
    mix: drawMix(chance, faults.clocks !== 'right'),
    chance,
    recorder,
    endings: new Endings(sim),
    callers: [],
    names: 0,
  };
  const chosen = chance.shuffle(instances).slice(0, chance.between(2, 4));
  const { callers } = stage;
  callers.push(...chosen.map((instance) => new Caller(instance, stage)));
  if (stage.mix.consumers === 'single') for (const caller of callers.slice(1)) caller.mayConsume = false;
  const violation = (rule: string, lines: readonly string[]): Error =>
    new HistoryViolation(
      rule,
      [`episode ${number}, theme ${stage.mix.theme}, clocks ${faults.clocks}`, ...lines].join('\n'),
    );
  const timer = sim.clock.setTimer(PATIENCE + (stage.mix.endsSessions ? EXPIRIES : 0), () =>
    sim.kernel.fail(violation('CallsEnd', Array.from(recorder.pending, describeCall))),
  );

  await Promise.all(callers.map((caller) => caller.open()));
  const far = chosen.findLast(({ id }) => id !== sim.leader)!;
  if (stage.mix.lag !== 'none') faults.distance(far.id, stage.mix.lag === 'sending');
  const stopLoad = startLoad(sim, instances, stage, faults);
  const work = stage.mix.hasVolleys
    ? actInVolleys(sim, callers, stage, () => ACTIONS[chance.pick(stage.mix.actions)])
    : act(callers, stage);
  const endOne = (): void => stage.endings.endOne(chosen, chance, stage.mix.expiries);
  const timers = stage.mix.endsSessions ? [100, 500].map((ms) => sim.clock.setTimer(chance.below(ms), endOne)) : [];
  await faults.during(work, STORM);
  for (const pending of timers) sim.clock.clearTimer(pending);
  await stage.endings.over();
  if (stage.mix.traits.ttl && chance.chance(0.2)) await sim.advance(LATE + 500);
  await readAll(callers);
  stopLoad();
  await Promise.all(callers.flatMap((caller) => [...caller.maps, caller.counts].map((map) => map.close())));
  sim.clock.clearTimer(timer);

  const [surprise] = recorder.surprises;
  if (surprise) throw violation('ErrorsHaveCauses', [describeCall(surprise.call), `${surprise.error}`]);
  const history = { calls: recorder.calls, clockSteps: faults.clockSteps };
  const deadEnd = findDeadEnd(history);
  if (deadEnd) throw violation(deadEnd.hasGivenUp ? 'Decided' : 'Serializable', excerptOf(history, deadEnd));
  return recorder.calls;
}

/** Each caller has two tasks, which at times make several calls at once. */
async function act(callers: readonly Caller[], { chance, mix }: Stage): Promise<void> {
  let left = ACTIONS_PER_EPISODE;
  const task = async (caller: Caller): Promise<void> => {
    while (left > 0) {
      await caller.pause();
      const length = chance.pick([1, 1, 1, 2, 3]);
      left -= length;
      const isStaggered = chance.chance(0.5);
      const calls = Array.from({ length }, async (_, i) => {
        if (i > 0 && isStaggered) await caller.pause();
        await ACTIONS[chance.pick(mix.actions)](caller);
      });
      await Promise.all(calls);
    }
  };
  await Promise.all([...callers, ...callers].map(task));
}

async function readAll(callers: readonly Caller[]): Promise<void> {
  const [first] = callers;
  await Promise.all(callers.flatMap((caller) => caller.maps.map((_, i) => maps.peek(caller, i))));
  await Promise.all([
    ...callers.map(counts.peekCounts),
    values.getValue(first),
    values.getCount(first),
    ...first.queues.map((_, i) => queues.drain(first, i)),
  ]);
}
