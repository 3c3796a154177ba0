import type { KeptSession } from '../../../api/kept-session.ts';
import type { Session } from '../../../api/session.ts';
import { isUnusable } from '../../../client/kept/session-state.ts';
import { MultiError } from '../../../client/session/results.ts';
import { LightSignal } from '../../../io/async/abort.ts';
import { GIVE_WAY } from '../../../tree/wait-queues.ts';
import { checkFence } from '../fence.ts';
import { inSession } from '../in-session.ts';
import { hasCode, isRefusal, synced } from '../retry.ts';
import { CONFLICT, compareAndSet } from './compare-and-set.ts';
import type { Lane } from './lane.ts';
import { hasBecomeLate, recordCalls, treatAsLate } from './late-writes.ts';
import type { Latency } from './latency.ts';
import type { Next, Plan } from './plan.ts';
import { CONFLICTS, PlanTransaction, type TransactionTerms } from './transaction.ts';
import type { RetryReason, WriteCall } from './write-call.ts';
import { occupiedQueues, WriteTurn } from './write-turn.ts';

/*
 * A round applies the first calls of some lanes. Each *attempt* reads, lets the recipe plan, validates the plan and
 * only then settles its calls. Two rules hold for every recipe, because only this file settles a plan:
 *
 * - No answer rests on an unvalidated read. Either the leader has accepted the plan's operations, or the plan has none
 *   and was made after a sync that began later than all of its calls. A thrown error is an answer like any other.
 * - A retry reads again. After a conflict the round syncs and asks for a new plan, and never resends the old one.
 */

/** The most calls in one transaction. */
const MAX_CALLS = 4096;

/** The part of a recipe that plans its writes. `State` is what it reads first. */
export interface Planner<Call extends WriteCall, State = unknown> extends TransactionTerms {
  readonly path: string;
  /** Whether the calls of different keys can share a transaction. */
  readonly mixesKeys?: boolean;
  source(): Session | KeptSession;
  /** The wait queues of the sessions that contend for what a call reads. */
  turnsOf?(call: Call): readonly string[];
  /** The wait queues that a write of a znode can pass. Without this, the leader lets every write pass. */
  queuesAt?(path: string): readonly string[];
  /** The znodes that an applied call has written, as far as its work might later replace them. */
  pathsOf?(call: Call): readonly string[];
  /** A blind round reads only after a sync. */
  read?(round: Round<Call>): Promise<State> | undefined;
  /**
   * Plans the first of `round.calls` in each lane, or all. `beforeSync` is the plan without operations that had these
   * calls, if the round has synced since.
   */
  plan(round: Round<Call>, state: State | undefined, beforeSync?: Plan<Call>): Next<Call> | Promise<Next<Call>>;
  /** Replaces one call of `round.commit`, for calls that must wait until they can be planned. */
  commit?(round: Round<Call>): Promise<unknown>;
  /** The error of a round in the terms of one call. */
  explain?(error: unknown, call: Call): unknown;
  ended?(call: Call): void;
}

/** What a round needs of its writer. */
export interface RoundHost<Call extends WriteCall> {
  readonly planner: Planner<Call>;
  readonly latency: Latency;
  withdraw(call: Call): void;
  /** Takes a lane out of its round. */
  release(lane: Lane<Call>): void;
}

type Retry = typeof CONFLICT | undefined;

const isReadOnly = <Call extends WriteCall>(next: Next<Call>): next is Plan<Call> & { readonly operations: [] } =>
  typeof next === 'object' && next.operations.length === 0 && next.calls.length > 0;

export class Round<Call extends WriteCall> {
  /** Whether the round takes only calls that depend on no read. */
  readonly isBlind: boolean;
  /** Whether the round makes one attempt, without waiting for a turn. */
  readonly isOptimistic: boolean;
  readonly lanes: Set<Lane<Call>>;
  session!: Session;
  /** The calls of the current attempt. Those of one lane are in order. */
  calls: readonly Call[] = [];
  /** When the current attempt began, for its latency. */
  startedAt = 0;
  attempt: Promise<Retry> | undefined;
  readonly #host: RoundHost<Call>;
  readonly #planner: Planner<Call>;
  readonly #abort = new LightSignal();
  /** Tells the round's turn, if it takes one, of each transaction. */
  #sending: (() => void) | undefined;

  constructor(host: RoundHost<Call>, lanes: readonly Lane<Call>[], isOptimistic: boolean) {
    this.isBlind = lanes[0].first?.isBlind === true;
    this.isOptimistic = isOptimistic;
    this.lanes = new Set(lanes);
    this.#host = host;
    this.#planner = host.planner;
  }

  /** Ends the round's reads and waits. It does not reach a transaction. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** The pending calls get a new round. */
  abort(): void {
    this.#abort.abort('the round has ended');
  }

  cancelled(): void {
    for (const { size } of this.lanes) if (size > 0) return;
    if (this.calls.every(({ isOver }) => isOver)) this.abort();
  }

  /** Never rejects. */
  async run(): Promise<void> {
    const commit = (session: Session): Promise<unknown> => {
      this.session = session;
      return this.#planner.commit?.(this) ?? this.commit();
    };
    try {
      // The next session can continue, because `#send` settles every call that might have been applied.
      await inSession(this.#planner.source(), this.signal, commit, true);
    } catch (error) {
      if (this.signal.aborted) return;
      // The end of the session concerns every call of the lanes.
      if (this.calls.length > 0 && isUnusable(this.session)) this.calls = [];
      // The refusal of several calls is no fault of all, so each is then tried alone.
      if (isRefusal(error) && this.calls.length > 1) retryAll(this.calls, 'suspect');
      else if (needsAdvance(this.calls[0], error)) this.calls[0].retry('full');
      else this.#fail(this.calls.length > 0 ? this.calls : [...this.lanes].flatMap((lane) => lane.items()), error);
    }
  }

  /** Makes attempts until one has no conflict. An optimistic round instead leaves each lane to a round of its own. */
  async commit(): Promise<void> {
    const { session, signal } = this;
    const [lane] = this.lanes;
    const read = async (): Promise<unknown> => this.#planner.read?.(this);
    this.calls = [];
    const queue = this.isBlind || this.isOptimistic ? undefined : (lane.turn ??= this.#turnsOf(lane.first)[0]);
    if (!this.isOptimistic && lane.first?.insists) await this.#letPass(lane.first, queue);
    if (queue !== undefined) {
      const write = async (state: unknown, sending: () => void): Promise<Retry> => {
        this.#sending = sending;
        const retry = await this.#try(state);
        // If the conflict has shown another queue to be the right one, a new round takes its turn there.
        lane.isContended = lane.turn !== queue;
        return lane.isContended ? undefined : retry;
      };
      return compareAndSet(session, { queue, signal, read, write });
    }
    if (this.isOptimistic && !this.isBlind)
      await this.giveWay([...this.lanes].map(({ first }) => first).filter((call) => call !== undefined));
    if (this.lanes.size === 0) return;
    for (let state = this.isBlind ? undefined : await read(); (await this.#try(state)) === CONFLICT;) {
      state = await this.#syncAndRead();
      if (!this.isOptimistic && (this.isBlind || lane.turn === undefined)) continue;
      for (const each of this.lanes) each.isContended = true;
      return;
    }
  }

  /**
   * Releases the lanes of those calls for whose reads other sessions are queueing, so that they queue too. Otherwise a
   * session that always wins would starve the others. Resolves to whether there were any.
   */
  async giveWay(calls: readonly Call[]): Promise<boolean> {
    const turns = calls.map((call) => this.#turnsOf(call));
    const occupied = await occupiedQueues(this.session, ([] as string[]).concat(...turns), this.signal);
    if (occupied.size === 0) return false;
    const contended = new Map<unknown, string>();
    for (const [i, { key }] of calls.entries())
      for (const queue of turns[i]) if (occupied.has(queue)) contended.set(key, queue);
    for (const lane of this.lanes) {
      if (!contended.has(lane.key)) continue;
      lane.turn = contended.get(lane.key);
      lane.isContended = true;
      this.release(lane);
    }
    return true;
  }

  /** Lets a lane go on without this round, which must not send any of its calls. */
  release(lane: Lane<Call>): void {
    if (this.lanes.delete(lane)) this.#host.release(lane);
  }

  /** Waits for the sessions that a call would have passed, except in the queue that it is about to join. */
  async #letPass(call: Call, own: string | undefined): Promise<void> {
    for (const queue of this.#planner.queuesAt!(call.awaited ?? this.#planner.pathsOf!(call)[0]))
      if (queue !== own) await new WriteTurn(this.session, queue).letPass(this.signal);
  }

  #turnsOf(call: Call | undefined): readonly string[] {
    return (call && this.#planner.turnsOf?.(call)) ?? [];
  }

  async #syncAndRead(): Promise<unknown> {
    await synced(this.session, this.#planner.path, this.signal);
    return this.#planner.read?.(this);
  }

  async #try(state: unknown): Promise<Retry> {
    const predecessors: Promise<unknown>[] = [];
    for (const lane of this.lanes) for (const attempt of lane.predecessors) predecessors.push(attempt);
    if (predecessors.length > 0) {
      await Promise.allSettled(predecessors);
      for (const lane of this.lanes) lane.predecessors = lane.predecessors.filter((one) => !predecessors.includes(one));
      return this.#try(state);
    }
    this.calls = this.#select();
    if (this.calls.length === 0) return undefined;
    const retry = await (this.attempt = this.#attempt(state));
    this.calls = [];
    return retry;
  }

  async #attempt(state: unknown): Promise<Retry> {
    const { clock } = this.#planner;
    this.startedAt = clock.now();
    let next = await this.#planner.plan(this, state);
    const planned = this.calls;
    if (isReadOnly(next)) {
      const fresh = await this.#syncAndRead();
      // A call that was made during the sync could miss a write that was complete before it.
      this.calls = next.calls.filter(({ isOver }) => !isOver);
      next = this.calls.length === 0 ? undefined : await this.#planner.plan(this, fresh, next);
      if (typeof next === 'object') for (const call of next.answered ?? []) call.settle();
    }
    // An attempt that sends nothing says little about the latency, unless its calls have timed out meanwhile.
    const isSample = (typeof next === 'object' && next.operations.length > 0) || planned.some(({ isOver }) => isOver);
    while (typeof next === 'object') next = await this.#send(next);
    if (isSample) this.#host.latency.add(clock.now() - this.startedAt);
    return typeof next === 'string' ? retryAll(this.calls, next) : next;
  }

  async #send(plan: Plan<Call>): Promise<Next<Call>> {
    const { calls, operations } = plan;
    this.calls = calls;
    if (plan.mixed !== undefined) retryAll(plan.mixed, 'mixed');
    // The other answers can depend on a call that was cancelled during the planning.
    if (calls.some(({ isOver }) => isOver)) return undefined;
    if (operations.length > 0 || calls.some(({ fence }) => fence !== undefined)) {
      const takesNoTurn = this.isBlind || this.isOptimistic;
      const givesWay = takesNoTurn && this.#planner.queuesAt !== undefined && !calls[0].insists;
      const transaction = new PlanTransaction(this.session, this.#planner, plan, { givesWay, sent: this.#sending });
      try {
        await transaction.outcome;
        recordCalls(this.#planner, this.session, calls, transaction.zxid);
        await plan.applied?.(transaction.results);
      } catch (error) {
        if (transaction.state !== 'refused')
          return void this.#fail(
            calls.filter(({ mayBeApplied }) => mayBeApplied),
            error,
          );
        if (transaction.isAborted || calls.some((call) => hasBecomeLate(this.#planner, call))) return undefined;
        if (!isRefusal(error)) throw error;
        const failed = error instanceof MultiError ? operations[error.results.findIndex(Boolean)] : undefined;
        if (failed !== undefined && error.number === GIVE_WAY) return retryAll(calls, 'overtaking', failed.path);
        if (plan.refused === undefined) throw error;
        return plan.refused(error, failed);
      }
      if (transaction.leftOut.length > 0) return this.#settlePartly(plan, transaction);
    }
    for (const call of calls) call.settle();
    // The callers' next calls would otherwise wait for this round where they have its keys, and miss the shared one.
    if (this.isOptimistic) for (const lane of this.lanes) this.release(lane);
    return undefined;
  }

  /** The retry needs no sync, because the write that caused a conflict precedes the transaction. */
  #settlePartly(plan: Plan<Call>, { leftOut, refusals }: PlanTransaction<Call>): Next<Call> | Promise<Next<Call>> {
    for (const call of plan.calls) if (call.mayBeApplied) call.settle();
    this.calls = plan.calls.filter(({ mayBeApplied }) => !mayBeApplied);
    for (const { calls, reason, path } of leftOut) retryAll(calls, reason, path);
    return plan.partlyRefused?.(refusals.filter(({ err }) => CONFLICTS.includes(err)));
  }

  #select(): Call[] {
    const now = this.#planner.clock.now();
    const calls: Call[] = [];
    for (const lane of this.lanes) {
      const start = calls.length;
      const limit = start + Math.max(lane.width, MAX_CALLS / this.lanes.size);
      for (let call = lane.first, next = call; call !== undefined; call = next) {
        next = call.next;
        if (calls[0]?.isAlone) return calls;
        if (hasBecomeLate(this.#planner, call)) treatAsLate(this.#planner, call);
        if (calls.length >= limit || (call.isAlone && calls.length > 0)) break;
        if (this.isBlind && !call.isBlind) {
          // Increments join the round of an update behind them, which would otherwise wait for theirs.
          if (calls[start]?.write.addition !== undefined) calls.splice(start)[0].retry('mixed');
          break;
        }
        if (this.#host.latency.isTooLate(call.wait, now)) this.#host.withdraw(call);
        else if (mayWrite(call, this.session)) calls.push(call);
      }
    }
    return calls;
  }

  #fail(calls: readonly Call[], error: unknown): void {
    for (const call of calls) call.fail(this.#planner.explain?.(error, call) ?? error);
  }
}

function retryAll(calls: readonly WriteCall[], reason: RetryReason, path?: string): undefined {
  for (const call of calls) call.retry(reason, path);
}

/** Whether a call that was refused for space can be repeated on the account of its job. */
const needsAdvance = (call: WriteCall | undefined, error: unknown): boolean =>
  call?.payer !== undefined && call.state !== 'announced' && isRefusal(error) && hasCode(error, 'QUOTA_EXCEEDED');

/** Rejects a call whose check fails, or whose fence is known to have ended. */
function mayWrite(call: WriteCall, session: Session): boolean {
  try {
    call.write.check?.();
    if (call.fence !== undefined) checkFence(call.fence, session);
    return true;
  } catch (error) {
    call.fail(error);
    return false;
  }
}
