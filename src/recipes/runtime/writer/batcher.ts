import type { KeptSession } from '../../../api/kept-session.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { detached } from '../../../base/util/detached.ts';
import { getOrAdd } from '../../../base/util/get-or-add.ts';
import type { Clock } from '../../../seams/clock.ts';
import { inSession } from '../in-session.ts';
import { acceptWrite } from '../shutdown.ts';
import { Latency } from './latency.ts';
import { Lane, Round } from './round.ts';
import type { Key, WriteCall } from './write-call.ts';

/*
 * Every write of a shared value or a map goes through a batcher. It decides which calls share a transaction and when
 * that starts. Its `Target` builds and sends the transaction.
 *
 * - A *lane* holds the pending calls of one key, in order.
 * - A *round* takes some lanes, and tries to apply their first calls in one transaction (round.ts). Calls that arrive
 *   during that transaction share the next.
 * - A call is *blind* if it depends on no read, like a plain `set`. Blind lanes and *reading* lanes get separate
 *   rounds, so that an outdated read does not fail the blind calls of other keys.
 * - An *optimistic* round can have many lanes. It makes one attempt, without waiting for other sessions.
 * - A lane is *apart* if it needs a round of its own, which retries after a conflict and, if it reads, takes turns with
 *   other sessions. That applies to a key with a recent conflict, so that it delays no other key, to a key that the
 *   target cannot share, and to a lane whose first call is alone.
 * - A call is *alone* if it shares its transaction with no other call, even of its key. When a shared transaction is
 *   refused, each of its calls is tried alone, so that only the call at fault fails.
 * - The *width* limits the lanes of a reading round. A conflict halves it, and it grows back slowly.
 * - The *depth* limits the optimistic rounds in flight. It shrinks while their calls time out.
 *
 * A lane is in at most one round at a time, which keeps the calls of a key in order. If `set(k, 1)` and `set(k, 2)`
 * were in concurrent rounds, the first could meet a conflict and be retried after the second, and `k` would end as 1.
 * The exception is an update whose async function is slow: its target lets later calls pass it (`withdraw`).
 */

/** The limits on pending calls. They equal the defaults of a node. */
const MAX_CALLS = 100_000;
const MAX_BYTES = 512 * 1024 * 1024;
/** The most rounds at a time, and the most optimistic ones. More optimistic rounds would only wait for a marker. */
const MAX_ROUNDS = 128;
const MAX_OPTIMISTIC = 32;
/** With this many optimistic rounds in flight, further calls wait until they fill one. */
const PIPELINE = 4;
/** The limits on the keys and on the known bytes of one round. */
const MAX_WIDTH = 128;
const SHARED_BYTES = 64 * 1024;
/** How long a key stays apart from the others after a conflict, in ms. */
const CONTENTION = 1000;

/** What a {@link Batcher} writes to. */
export interface Target<Call extends WriteCall> {
  readonly path: string;
  readonly clock: Clock;
  source(): Session | KeptSession;
  /** Whether the calls of this key can share a transaction with those of others. */
  isShareable(key: Key): boolean;
  /** Settles the calls of one transaction. An optimistic round can instead report a conflict. */
  write(session: Session, round: Round<Call>): Promise<unknown>;
  /** The error of a round in the terms of one call. */
  explain(error: unknown, call: Call): unknown;
  /** No call is pending any more. */
  idle?(): void;
}

export class Batcher<Call extends WriteCall> {
  readonly #target: Target<Call>;
  readonly #pending = new Set<Call>();
  readonly #lanes = new Map<Key, Lane<Call>>();
  /** The lanes that have calls and no round: those that need their own, the blind ones, and the rest. */
  readonly #ready = { apart: new Set<Lane<Call>>(), blind: new Set<Lane<Call>>(), reading: new Set<Lane<Call>>() };
  /** Until when each key with a recent conflict stays apart, oldest first. */
  readonly #contended = new Map<Key, number>();
  readonly #latency = new Latency();
  #bytes = 0;
  #rounds = 0;
  #optimisticRounds = 0;
  /** The most keys in a round that reads. A conflict halves it, because it costs all of them another attempt. */
  #width = MAX_WIDTH;
  /** The most optimistic rounds at a time. It shrinks while they queue in the ensemble for so long that calls time out. */
  #depth = MAX_OPTIMISTIC;
  #isScheduled = false;

  constructor(target: Target<Call>) {
    this.#target = target;
  }

  /** Throws OVERLOADED, or NODE_STOPPED. A shutdown waits for the call unless it `isBackground`. */
  submit(call: Call, isBackground = false): void {
    if (this.#pending.size >= MAX_CALLS) throw this.#overloaded(`${MAX_CALLS} writes`);
    if (this.#pending.size > 0 && this.#bytes + call.bytes > MAX_BYTES)
      throw this.#overloaded(`${MAX_BYTES} bytes of writes`);
    const finished = isBackground ? undefined : acceptWrite(this.#target.source());
    this.#pending.add(call);
    this.#bytes += call.bytes;
    this.requeue(call);
    call.start((wasCancelled) => {
      this.#pending.delete(call);
      this.#bytes -= call.bytes;
      const lane = this.withdraw(call);
      if (wasCancelled) lane?.round?.cancelled(call);
      finished?.();
      this.#checkIdle();
    });
  }

  /** Lets later calls pass a pending one. Returns the lane that it was in. */
  withdraw(call: Call): Lane<Call> | undefined {
    const lane = this.#lanes.get(call.key);
    if (!lane?.calls.delete(call)) return undefined;
    if (lane.calls.size === 0 && lane.round === undefined) this.#drop(lane);
    return lane;
  }

  /** Puts a pending call at the end of its lane. */
  requeue(call: Call): void {
    const lane = getOrAdd(this.#lanes, call.key, () => new Lane<Call>(call.key));
    lane.calls.add(call);
    if (lane.calls.size === 1 && lane.round === undefined) this.#offer(lane);
  }

  cancelAll(reason: unknown): void {
    for (const call of this.#pending) call.cancel(reason);
  }

  /** Takes lanes out of an optimistic round, for rounds of their own. */
  separate(round: Round<Call>, lanes: readonly Lane<Call>[]): void {
    round.lanes = round.lanes.filter((lane) => !lanes.includes(lane));
    for (const lane of lanes) {
      this.noteContention(lane.key);
      this.#release(lane);
    }
  }

  /** The transaction of an optimistic round has met a conflict. */
  conflicted(round: Round<Call>): void {
    if (!round.isBlind && round.lanes.length > 1)
      this.#width = Math.max(1, Math.min(this.#width, round.lanes.length) / 2);
    this.separate(round, round.lanes);
  }

  noteContention(key: Key): void {
    const now = this.#target.clock.now();
    this.#contended.delete(key);
    for (const [old, until] of this.#contended) if (until > now || !this.#contended.delete(old)) break;
    this.#contended.set(key, now + CONTENTION);
  }

  #offer(lane: Lane<Call>): void {
    const { key, first } = lane;
    const isContended = this.#contended.has(key) && this.#contended.get(key)! > this.#target.clock.now();
    const isApart = first!.isAlone || isContended || !this.#target.isShareable(key);
    this.#ready[isApart ? 'apart' : first!.isBlind ? 'blind' : 'reading'].add(lane);
    this.#schedule();
  }

  #drop(lane: Lane<Call>): void {
    this.#lanes.delete(lane.key);
    const { apart, blind, reading } = this.#ready;
    apart.delete(lane) || blind.delete(lane) || reading.delete(lane);
  }

  #release(lane: Lane<Call>): void {
    lane.round = undefined;
    if (lane.calls.size === 0) this.#lanes.delete(lane.key);
    else this.#offer(lane);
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
    for (let before = -1; before !== this.#rounds && this.#rounds < MAX_ROUNDS; ) {
      before = this.#rounds;
      this.#begin(apart, 1, false);
      this.#begin(blind, MAX_WIDTH, true);
      this.#begin(reading, Math.floor(this.#width), true);
    }
  }

  #begin(ready: Set<Lane<Call>>, width: number, isOptimistic: boolean): void {
    const lanes: Lane<Call>[] = [];
    let bytes = 0;
    if (ready.size === 0 || (isOptimistic && this.#optimisticRounds >= this.#depth)) return;
    const now = this.#target.clock.now();
    for (const lane of ready) {
      // Withdraw a lane's only call if it is about to time out. The round would skip the call, and waste its place.
      if (lane.calls.size === 1 && this.#latency.isTooLate(lane.first!, now) && this.withdraw(lane.first!)) continue;
      bytes += lane.first!.bytes;
      if (lanes.length === width || (lanes.length > 0 && bytes > SHARED_BYTES)) break;
      lanes.push(lane);
    }
    const isFull = lanes.length === width || bytes > SHARED_BYTES;
    if (lanes.length === 0 || (!isFull && this.#optimisticRounds >= PIPELINE)) return;
    const round = new Round(lanes, isOptimistic, this.#target.clock, this.#latency);
    for (const lane of lanes) {
      ready.delete(lane);
      lane.round = round;
    }
    void this.#run(round);
  }

  async #run(round: Round<Call>): Promise<void> {
    const target = this.#target;
    this.#rounds++;
    if (round.isOptimistic) this.#optimisticRounds++;
    try {
      await inSession(target.source(), round.signal, (session) => target.write(session, round));
    } catch (error) {
      round.fail(error, (call) => target.explain(error, call));
    }
    round.end();
    this.#rounds--;
    if (round.isOptimistic) this.#optimisticRounds--;
    this.#depth = round.wasTooSlow
      ? Math.max(PIPELINE, this.#depth - 1)
      : Math.min(MAX_OPTIMISTIC, this.#depth + 1 / 2);
    if (round.isOptimistic && !round.isBlind && round.lanes.length > 0)
      this.#width = Math.min(MAX_WIDTH, this.#width * 1.02);
    for (const lane of round.lanes) this.#release(lane);
    if (this.#lanes.size > 0) this.#schedule();
    this.#checkIdle();
  }

  #checkIdle(): void {
    if (this.#pending.size === 0 && this.#rounds === 0) this.#target.idle?.();
  }

  #overloaded(limit: string): ZabError {
    const { path } = this.#target;
    return new ZabError(
      'OVERLOADED',
      `OVERLOADED ${path}: it has reached its limit of ${limit} pending; nothing was sent`,
      'not-done',
      path,
    );
  }
}
