import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { Chain } from '../../../base/util/chain.ts';
import { detached } from '../../../base/util/detached.ts';
import { SteadyMap } from '../../../base/util/steady-map.ts';
import { countTraffic } from '../../../base/util/traffic.ts';
import { runtimeOf } from '../runtime.ts';
import { acceptWrite } from '../shutdown.ts';
import { CommonLane, type Key, Lane } from './lane.ts';
import { Latency } from './latency.ts';
import { Markers } from './markers.ts';
import { PendingWrites } from './pending-writes.ts';
import { SHARED_BYTES } from './plan.ts';
import { type Planner, Round, type RoundHost } from './round.ts';
import type { CallOwner, WriteCall } from './write-call.ts';

/*
 * The writes of maps, values, queues and locks go through a writer (docs/internals/recipes.md). It bounds the pending
 * calls, and decides which of them share a transaction and when that starts. The recipe's `Planner` supplies the
 * operations.
 *
 * - A *lane* holds the pending calls of one key, in order. Keys with a single blind call use a *common* lane instead.
 * - A *round* takes some lanes, and tries to apply their first calls in one transaction (round.ts). Calls that arrive
 *   during that transaction share the next.
 * - The first call of a lane decides which round it gets (write-call.ts). Blind lanes and *reading* lanes get separate
 *   rounds, so that blind calls wait for no read.
 * - An *optimistic* round can have many lanes. It makes one attempt, without waiting for other sessions. Calls that do
 *   not depend on each other get separate *sections*, and those of a refused section join the next round.
 * - A lane is *apart* if it needs a round of its own, which retries after a conflict and, if it reads, takes turns with
 *   other sessions. That applies to a contended lane, so that it delays no other, to the lanes of a planner that does
 *   not mix keys, and to a lane whose first call is not `shared`.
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
/** The most keys with which a round starts. */
const MAX_WIDTH = 128;

export class Writer<Call extends WriteCall, Plans extends Planner<Call> = Planner<Call>> implements RoundHost<Call> {
  readonly planner: Plans;
  readonly latency = new Latency();
  /** The lane of each key that has calls or a round. */
  readonly lanes = new SteadyMap<Key, Lane<Call>>();
  /** The pending calls that are in no lane. */
  readonly #withdrawn = new Chain<Call>();
  /** The lanes that have calls and no round: those that need their own, the blind ones, and the rest. */
  readonly #ready = {
    apart: new Chain<Lane<Call>>(),
    blind: new Chain<Lane<Call>>(),
    reading: new Chain<Lane<Call>>(),
  };
  readonly #idle: (() => void) | undefined;
  #all: PendingWrites | undefined;
  /** That of the last round. */
  #session: Session | undefined;
  #pending = 0;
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
    return writers.getOrInsertComputed(name, () => new Writer(plannerOf, () => writers.delete(name)));
  }

  /** Returns the call's result. Throws OVERLOADED, or NODE_STOPPED. */
  submit<Result>(call: Call): Promise<Result> {
    countTraffic(call.bytes);
    if (this.#pending >= MAX_CALLS) throw this.#overloaded(`${MAX_CALLS} writes`);
    if (this.#pending > 0 && this.#bytes + call.bytes > MAX_BYTES)
      throw this.#overloaded(`${MAX_BYTES} bytes of writes`);
    // Background writes complete jobs and delete expired keys, so refusing them would free no memory.
    const source = call.write.isBackground ? undefined : this.planner.source();
    const all = source && (this.#all ??= PendingWrites.of(source));
    try {
      all?.check(this.#pending, this.#bytes, this.planner.path);
    } catch (error) {
      // A writer that was created for this call must not stay in the runtime.
      this.#checkIdle();
      throw error;
    }
    call.finished = source && acceptWrite(source);
    call.counted = all;
    all?.add(call.bytes);
    if (call.owner !== undefined) call.owner.pending++;
    this.#pending++;
    this.#bytes += call.bytes;
    this.#append(call);
    call.start(this.#ended);
    return call.result as Promise<Result>;
  }

  readonly #ended = (call: Call, wasCancelled: boolean): void => {
    if (call.owner !== undefined) call.owner.pending--;
    this.#pending--;
    this.#bytes -= call.bytes;
    call.counted?.remove(call.bytes);
    const lane = this.#remove(call);
    if (wasCancelled) lane?.round?.cancelled();
    this.planner.ended?.(call);
    call.finished?.();
    this.#checkIdle();
  };

  /** Cancels all calls, and gives up the markers that would be kept for the next. */
  close(reason: unknown): void {
    const { markers } = this.planner;
    if (this.#session && markers) runtimeOf(this.#session).one(Markers).release(markers.parent);
    for (const call of this.#calls()) call.cancel(reason);
  }

  /** Cancels the calls of one owner. */
  cancel(owner: CallOwner, reason: unknown): void {
    if (owner.pending > 0) for (const call of this.#calls()) if (call.owner === owner) call.cancel(reason);
  }

  #calls(): Call[] {
    return [...new Set(this.lanes.values()), this.#withdrawn].flatMap((calls) => calls.items());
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
    const [longest = new Lane<Call>(Symbol('lane')), ...others] = lanes.toSorted((a, b) => b.size - a.size);
    if (lanes.length === 0) {
      this.lanes.set(longest.key, longest);
      round.lanes.add(longest);
      longest.round = round;
    }
    for (const other of others) {
      const { round: owner } = other;
      // The attempt of `round` has its promise only when the planner has returned.
      const attempt = owner && Promise.resolve().then(() => owner.attempt?.catch(() => {}));
      longest.predecessors = longest.predecessors.concat(other.predecessors, attempt ?? []);
    }
    for (const moved of [...others.flatMap((lane) => lane.items()), call]) {
      this.withdraw(moved);
      moved.key = longest.key;
      this.#append(moved);
    }
  }

  /** Takes a pending call out of its lane. */
  withdraw(call: Call): void {
    this.#remove(call);
    if (!call.isOver) this.#withdrawn.add(call);
  }

  /** Returns the lane that the call was in. */
  #remove(call: Call): Lane<Call> | undefined {
    if (this.#withdrawn.delete(call)) return undefined;
    const lane = call.chain as Lane<Call> | undefined;
    if (!lane?.delete(call) || lane.size > 0 || lane.round !== undefined) return lane;
    lane.chain?.delete(lane);
    this.release(lane);
    return lane;
  }

  release(lane: Lane<Call>): void {
    const { first } = lane;
    lane.round = undefined;
    if (lane instanceof CommonLane) return this.#dissolve(lane);
    if (first === undefined) return void this.lanes.delete(lane.key);
    const isApart = first.state !== 'shared' || lane.isContended || !this.planner.mixesKeys;
    this.#ready[isApart ? 'apart' : first.isBlind ? 'blind' : 'reading'].add(lane);
    this.#schedule();
  }

  #append(call: Call): void {
    const { key } = call;
    const known = this.lanes.get(key);
    this.#withdrawn.delete(call);
    if (known === undefined && call.isBlind && !call.isAlone && this.planner.mixesKeys) return this.#share(call);
    const lane = known === undefined || known instanceof CommonLane ? this.#separate(key, known) : known;
    lane.add(call);
    if (lane.chain === undefined && lane.round === undefined) this.release(lane);
  }

  #share(call: Call): void {
    const { blind } = this.#ready;
    let lane = blind.last;
    if (!(lane instanceof CommonLane) || lane.width === MAX_WIDTH || lane.bytes + call.bytes > SHARED_BYTES)
      blind.add((lane = new CommonLane()));
    lane.add(call);
    this.lanes.set(call.key, lane);
    this.#schedule();
  }

  /** Gives a key a lane of its own, which takes over its call and its round from a common lane. */
  #separate(key: Key, common: Lane<Call> | undefined): Lane<Call> {
    const lane = new Lane<Call>(key);
    const call = common?.items().find((one) => one.key === key);
    this.lanes.set(key, lane);
    lane.round = common?.round;
    lane.round?.lanes.add(lane);
    if (call === undefined) return lane;
    this.#remove(call);
    lane.add(call);
    return lane;
  }

  /** The calls that are left, as after a refusal, continue in lanes of their own. */
  #dissolve(common: CommonLane<Call>): void {
    for (const key of common.keys) if (this.lanes.get(key) === common) this.lanes.delete(key);
    for (const call of common.items()) {
      const lane = this.#separate(call.key, undefined);
      common.delete(call);
      lane.add(call);
      this.release(lane);
    }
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
    for (let before = -1; before !== this.#rounds;) {
      before = this.#rounds;
      this.#begin(apart, 1, false);
      this.#begin(blind, MAX_WIDTH, true);
      this.#begin(reading, MAX_WIDTH, true);
    }
  }

  #begin(ready: Chain<Lane<Call>>, width: number, isOptimistic: boolean): void {
    if (ready.size === 0 || (isOptimistic ? this.#optimisticRounds >= MAX_OPTIMISTIC : this.#rounds >= MAX_ROUNDS))
      return;
    const lanes: Lane<Call>[] = [];
    const now = this.planner.clock.now();
    let [keys, bytes] = [0, 0];
    for (let lane = ready.first, next = lane; lane !== undefined; lane = next) {
      next = lane.next;
      // Withdraw a lane's only call if it is about to time out. The round would skip the call, and waste its place.
      if (lane.size === 1 && this.latency.isTooLate(lane.first!.wait, now)) {
        this.withdraw(lane.first!);
        continue;
      }
      keys += lane.width;
      bytes += lane.bytes;
      if (lanes.length > 0 && (keys > width || bytes > SHARED_BYTES)) break;
      lanes.push(lane);
    }
    const isFull = keys >= width || bytes > SHARED_BYTES;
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
    await round.run();
    this.#session = round.session ?? this.#session;
    this.#rounds--;
    if (round.isOptimistic) this.#optimisticRounds--;
    for (const lane of round.lanes) this.release(lane);
    if (this.lanes.size > 0) this.#schedule();
    this.#checkIdle();
  }

  #checkIdle(): void {
    if (this.#pending === 0 && this.#rounds === 0) this.#idle?.();
  }

  #overloaded(limit: string): ZabError {
    const { path } = this.planner;
    const message = `OVERLOADED ${path}: it has reached its limit of ${limit} pending; nothing was sent`;
    return new ZabError('OVERLOADED', message, 'not-done', path);
  }
}
