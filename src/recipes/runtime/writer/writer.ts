import { ZabError } from '../../../base/model/errors.ts';
import { detached } from '../../../base/util/detached.ts';
import { getOrAdd } from '../../../base/util/get-or-add.ts';
import { runtimeOf } from '../runtime.ts';
import { acceptWrite } from '../shutdown.ts';
import { type Key, Lane } from './lane.ts';
import { Latency } from './latency.ts';
import { SHARED_BYTES } from './plan.ts';
import { type Planner, Round, type RoundHost } from './round.ts';
import type { WriteCall } from './write-call.ts';

/*
 * Every write of a map, a value or a queue goes through a writer (docs/internals/recipes.md). It bounds the pending
 * calls, and decides which of them share a transaction and when that starts. The recipe's `Planner` supplies the
 * operations.
 *
 * - A *lane* holds the pending calls of one key, in order.
 * - A *round* takes some lanes, and tries to apply their first calls in one transaction (round.ts). Calls that arrive
 *   during that transaction share the next.
 * - A call is *blind* if it depends on no read, like a plain `set`. Blind lanes and *reading* lanes get separate
 *   rounds, so that an outdated read does not fail the blind calls of other keys.
 * - An *optimistic* round can have many lanes. It makes one attempt, without waiting for other sessions.
 * - A lane is *apart* if it needs a round of its own, which retries after a conflict and, if it reads, takes turns with
 *   other sessions. That applies to a contended lane, so that it delays no other, to the lanes of a planner that does
 *   not mix keys, and to a lane whose first call is alone.
 * - A call is *alone* if it shares its transaction with no other call, even of its key. When a shared transaction is
 *   refused, each of its calls is tried alone, so that only the call at fault fails.
 *
 * A lane is in at most one round at a time, which keeps the calls of a key in order. If `set(k, 1)` and `set(k, 2)`
 * were in concurrent rounds, the first could meet a conflict and be retried after the second, and `k` would end as 1.
 * The exception is a call that waits for something else, such as its async function: later calls pass it (`postpone`).
 */

/** The limits on pending calls. They equal the defaults of a node. */
const MAX_CALLS = 100_000;
const MAX_BYTES = 512 * 1024 * 1024;
/** The most rounds at a time, and the most optimistic ones. More optimistic rounds would only wait for a marker. */
const MAX_ROUNDS = 128;
const MAX_OPTIMISTIC = 32;
/** With this many optimistic rounds in flight, further calls wait until they fill one. */
const PIPELINE = 4;
/** The most lanes with which a round starts. */
const MAX_WIDTH = 128;

export class Writer<Call extends WriteCall, Plans extends Planner<Call> = Planner<Call>> implements RoundHost<Call> {
  readonly planner: Plans;
  readonly latency = new Latency();
  /** The lanes that have calls or a round. */
  readonly lanes = new Map<Key, Lane<Call>>();
  readonly #pending = new Set<Call>();
  /** The lanes that have calls and no round: those that need their own, the blind ones, and the rest. */
  readonly #ready = { apart: new Set<Lane<Call>>(), blind: new Set<Lane<Call>>(), reading: new Set<Lane<Call>>() };
  readonly #idle: (() => void) | undefined;
  /**
   * The last round that could queue for a turn. While that turn lasts, its key skips the optimistic round, which would
   * only give way. Without this, the row "update of 1 key" of the `everyday` benchmark loses 11%.
   */
  #lastInTurn: Round<Call> | undefined;
  #bytes = 0;
  #rounds = 0;
  #optimisticRounds = 0;
  #isScheduled = false;

  /** `idle` is called when no call is pending any more. */
  constructor(plannerOf: (writer: Writer<Call>) => Plans, idle?: () => void) {
    this.planner = plannerOf(this);
    this.#idle = idle;
  }

  /** The writer that all recipe objects of a session or kept session share under `name`, for as long as it has calls. */
  static of<Call extends WriteCall, Plans extends Planner<Call> = Planner<Call>>(
    source: object,
    name: string,
    plannerOf: (writer: Writer<Call>) => Plans,
  ): Writer<Call, Plans> {
    const writers = runtimeOf(source).all(Writer);
    return getOrAdd(writers, name, () => new Writer(plannerOf, () => writers.delete(name)));
  }

  /** Returns the call's result. Throws OVERLOADED, or NODE_STOPPED. */
  submit<Result>(call: Call): Promise<Result> {
    if (this.#pending.size >= MAX_CALLS) throw this.#overloaded(`${MAX_CALLS} writes`);
    if (this.#pending.size > 0 && this.#bytes + call.bytes > MAX_BYTES)
      throw this.#overloaded(`${MAX_BYTES} bytes of writes`);
    const finished = call.write.isBackground ? undefined : acceptWrite(this.planner.source());
    this.#pending.add(call);
    this.#bytes += call.bytes;
    this.#append(call);
    call.start((wasCancelled) => {
      this.#pending.delete(call);
      this.#bytes -= call.bytes;
      const lane = this.withdraw(call);
      if (wasCancelled) lane?.round?.cancelled();
      this.planner.ended?.(call);
      finished?.();
      this.#checkIdle();
    });
    return call.result as Promise<Result>;
  }

  cancelAll(reason: unknown): void {
    for (const call of this.#pending) call.cancel(reason);
  }

  /** Lets later calls pass a pending one, which returns to the end of its lane when `until` resolves. */
  postpone(call: Call, until: Promise<unknown>): void {
    this.withdraw(call);
    void until.then(() => call.isOver || this.#append(call));
  }

  /**
   * Moves a call that `round` is planning behind all calls of `lanes`, which become one lane. Without any, the call
   * gets a new lane in that round.
   */
  join(round: Round<Call>, call: Call, lanes: readonly Lane<Call>[]): void {
    const [longest = new Lane<Call>(Symbol('lane')), ...others] = lanes.toSorted((a, b) => b.calls.size - a.calls.size);
    if (lanes.length === 0) {
      this.lanes.set(longest.key, longest);
      round.lanes.add(longest);
      longest.round = round;
    }
    for (const other of others) {
      longest.predecessors.push(...other.predecessors);
      const { round: owner } = other;
      // The attempt of `round` has its promise only when the planner has returned.
      if (owner !== undefined) longest.predecessors.push(Promise.resolve().then(() => owner.attempt?.catch(() => {})));
    }
    for (const moved of [...others.flatMap(({ calls }) => [...calls]), call]) {
      this.withdraw(moved);
      moved.key = longest.key;
      this.#append(moved);
    }
  }

  /** Takes a call out of its lane, and returns that lane. */
  withdraw(call: Call): Lane<Call> | undefined {
    const lane = this.lanes.get(call.key);
    if (!lane?.calls.delete(call)) return undefined;
    if (lane.calls.size > 0 || lane.round !== undefined) return lane;
    const { apart, blind, reading } = this.#ready;
    apart.delete(lane) || blind.delete(lane) || reading.delete(lane);
    this.lanes.delete(lane.key);
    return lane;
  }

  release(lane: Lane<Call>): void {
    const { first } = lane;
    lane.round = undefined;
    if (first === undefined) return void this.lanes.delete(lane.key);
    const isApart =
      first.isAlone || lane.isContended || !this.planner.mixesKeys || this.#lastInTurn?.hasTurnFor(lane.key);
    this.#ready[isApart ? 'apart' : first.write.isBlind ? 'blind' : 'reading'].add(lane);
    this.#schedule();
  }

  #append(call: Call): void {
    const lane = getOrAdd(this.lanes, call.key, () => new Lane<Call>(call.key));
    lane.calls.add(call);
    lane.last = call;
    if (lane.calls.size === 1 && lane.round === undefined) this.release(lane);
  }

  /**
   * Calls that are made together share a round. The round works for all of them, so it has the async context of none.
   */
  #schedule(): void {
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    void Promise.resolve().then(() => detached(() => this.#dispatch()));
  }

  #dispatch(): void {
    this.#isScheduled = false;
    const { apart, blind, reading } = this.#ready;
    // Start rounds of the three kinds in rotation, so that no kind starves the others.
    for (let before = -1; before !== this.#rounds; ) {
      before = this.#rounds;
      this.#begin(apart, 1, false);
      this.#begin(blind, MAX_WIDTH, true);
      this.#begin(reading, MAX_WIDTH, true);
    }
  }

  #begin(ready: Set<Lane<Call>>, width: number, isOptimistic: boolean): void {
    if (ready.size === 0 || (isOptimistic ? this.#optimisticRounds >= MAX_OPTIMISTIC : this.#rounds >= MAX_ROUNDS))
      return;
    const lanes: Lane<Call>[] = [];
    const now = this.planner.markers.clock.now();
    let bytes = 0;
    for (const lane of ready) {
      // Withdraw a lane's only call if it is about to time out. The round would skip the call, and waste its place.
      if (lane.calls.size === 1 && this.latency.isTooLate(lane.first!.wait, now) && this.withdraw(lane.first!))
        continue;
      bytes += lane.first!.bytes;
      if (lanes.length === width || (lanes.length > 0 && bytes > SHARED_BYTES)) break;
      lanes.push(lane);
    }
    const isFull = lanes.length === width || bytes > SHARED_BYTES;
    if (lanes.length === 0 || (!isFull && this.#optimisticRounds >= PIPELINE)) return;
    const round = new Round(this, lanes, isOptimistic);
    for (const lane of lanes) {
      ready.delete(lane);
      lane.round = round;
      lane.isContended = false;
    }
    void this.#run(round);
  }

  async #run(round: Round<Call>): Promise<void> {
    this.#rounds++;
    if (round.isOptimistic) this.#optimisticRounds++;
    if (!round.isOptimistic) this.#lastInTurn = round;
    await round.run();
    this.#rounds--;
    if (round.isOptimistic) this.#optimisticRounds--;
    for (const lane of round.lanes) this.release(lane);
    if (this.lanes.size > 0) this.#schedule();
    this.#checkIdle();
  }

  #checkIdle(): void {
    if (this.#pending.size === 0 && this.#rounds === 0) this.#idle?.();
  }

  #overloaded(limit: string): ZabError {
    const { path } = this.planner;
    const message = `OVERLOADED ${path}: it has reached its limit of ${limit} pending; nothing was sent`;
    return new ZabError('OVERLOADED', message, 'not-done', path);
  }
}
