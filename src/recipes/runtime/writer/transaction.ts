import type Long from 'long';
import type { MultiResult } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { Err } from '../../../base/model/codes.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { assert } from '../../../base/util/assert.ts';
import { isLive } from '../../../client/kept/session-state.ts';
import { LightSignal } from '../../../io/async/abort.ts';
import type { Clock, TimerHandle } from '../../../seams/clock.ts';
import type { Verdict } from '../../../tree/sections.ts';
import { GIVE_WAY } from '../../../tree/wait-queues.ts';
import { refusal } from '../errors.ts';
import { isRefusal } from '../retry.ts';
import { atMostOnce } from './at-most-once.ts';
import { exactlyOnce } from './exactly-once.ts';
import { hasBecomeLate } from './late-writes.ts';
import type { MarkerLocation } from './markers.ts';
import type { Plan, Refusal, Section } from './plan.ts';
import type { RetryReason, TransactionState, WriteCall } from './write-call.ts';

/*
 * A transaction sends one plan, and its state only moves forward:
 *
 *   planned ──> sent ──> applied
 *      │         ├─────> lost      The outcome is unknown.
 *      └─────────┴─────> refused   It is certainly not applied.
 *
 * Only a reply makes a sent transaction `refused`; an abort makes it `lost`. A call can join another transaction only
 * if its last one or its section was refused, so it is applied at most once. A retry is a new transaction with a signal
 * and a timer of its own, so nothing that was meant for the old one can abort it.
 */

const SUCCESSORS: Readonly<Record<TransactionState, readonly TransactionState[]>> = {
  planned: ['sent', 'refused'],
  sent: ['applied', 'refused', 'lost'],
  applied: [],
  refused: [],
  lost: [],
};

/** The errors of an outdated read. After any other, the calls of a section are tried alone to find the one at fault. */
export const CONFLICTS: readonly number[] = [Err.badVersion, Err.noNode, Err.nodeExists];

export interface TransactionTerms {
  readonly clock: Clock;
  /** Without markers a lost reply fails the calls, and a plan can have neither fences nor sections. */
  readonly markers?: MarkerLocation;
  /** Whether the recipe applies the rule for late work to each call that is `late`. Otherwise no call replaces a value. */
  readonly judgesLateCalls?: boolean;
}

/** What a round says about one transaction. */
export interface Sending {
  readonly givesWay: boolean;
  readonly sent: (() => void) | undefined;
}

/** Calls that were refused, why, and at which znode if they have operations. */
interface LeftOut<Call> {
  readonly calls: readonly Call[];
  readonly reason: RetryReason;
  readonly path?: string;
}

export class PlanTransaction<Call extends WriteCall> {
  /** Resolves when the transaction is applied, apart from {@link leftOut}. */
  readonly outcome: Promise<void>;
  refusals: readonly Refusal<Call>[] = [];
  /** The calls of each section and increment that was refused. */
  readonly leftOut: LeftOut<Call>[] = [];
  results: readonly MultiResult[] = [];
  /** Set once it is applied, if any of its calls belongs to work. */
  zxid: Long | undefined;
  #state: TransactionState = 'planned';
  readonly #session: Session;
  readonly #terms: TransactionTerms;
  readonly #abort = new LightSignal();
  #pendingCalls: number;
  #grace: TimerHandle | undefined;

  constructor(session: Session, terms: TransactionTerms, plan: Plan<Call>, sending: Sending) {
    for (const call of plan.calls) {
      assert(!call.isOver && !call.mayBeApplied, 'a call that might be applied cannot be sent again');
      call.enter(this, session);
    }
    this.#session = session;
    this.#terms = terms;
    this.#pendingCalls = plan.calls.length;
    this.outcome = this.#send(plan, sending);
  }

  get state(): TransactionState {
    return this.#state;
  }

  get isAborted(): boolean {
    return this.#abort.aborted;
  }

  /**
   * A transaction that has a cancelled call is not sent any more. One in flight is given up with its last call. If that
   * has only timed out, the transaction gets as much time again, because aborting it loses its marker, whose
   * replacement would make the next one slower still.
   */
  cancelled({ wait }: WriteCall): void {
    const abort = (): void => this.#abort.abort('a call of the transaction was cancelled');
    if (this.#state === 'planned') return abort();
    if (this.#state !== 'sent' || --this.#pendingCalls > 0) return;
    if (wait === undefined || wait.spent < 1 || !isLive(this.#session)) abort();
    else this.#grace = this.#terms.clock.setTimer(wait.deadline - wait.startedAt, abort);
  }

  async #send(plan: Plan<Call>, { givesWay, sent }: Sending): Promise<void> {
    const { calls, operations, incarnation, verify: verifyPlan, sections = [], fences: own = [] } = plan;
    const { clock, markers } = this.#terms;
    const { signal } = this.#abort;
    const fences = [...own];
    for (const { fence } of calls) if (fence !== undefined) fences.push(fence);
    const sending = (): void => {
      if (this.#state === 'sent') return;
      this.#enter('sent');
      sent?.();
      for (const section of sections) section.sent?.(this.#outcomeOf(section));
    };
    const verify = (): void => {
      for (const call of calls) {
        call.write.check?.();
        if (hasBecomeLate(this.#terms, call))
          throw refusal('ENDED_HOLD', 'the work was lost after its write was planned');
      }
      verifyPlan?.();
    };
    const lengths = sections.map((section) => section.operations.length);
    const payer = calls[0]?.state === 'announced' ? calls[0].payer : undefined;
    const increments = plan.increments?.length;
    const applied = calls.some(({ works }) => works !== undefined)
      ? (zxid?: Long) => void (this.zxid = zxid)
      : undefined;
    const conditions = {
      payer,
      signal,
      incarnation,
      fences,
      sections: lengths,
      increments,
      givesWay,
      verify,
      sending,
      applied,
    };
    try {
      if (markers === undefined) this.results = await atMostOnce(this.#session, operations, conditions);
      else this.#accept(await exactlyOnce(this.#session, markers, operations, conditions), plan);
      this.#enter('applied');
    } catch (error) {
      this.#enter(this.#state === 'planned' || isRefusal(error) ? 'refused' : 'lost');
      throw error;
    } finally {
      if (this.#grace !== undefined) clock.clearTimer(this.#grace);
    }
  }

  #accept({ refusals, counts }: Verdict, { sections = [], increments = [] }: Plan<Call>): void {
    this.refusals = refusals.map(({ section, operation, err }) => ({
      section: sections[section],
      failed: sections[section].operations[operation],
      err,
    }));
    for (const { section, failed, err } of this.refusals) {
      const reason = err === GIVE_WAY ? 'overtaking' : CONFLICTS.includes(err) ? 'conflict' : 'suspect';
      this.#leave(section.calls, reason, failed.path);
    }
    for (let at = 0; at < increments.length; at++) {
      const count = counts[at];
      if (typeof count === 'number') increments[at].computed(count);
      else this.#leave(increments[at].calls, count.err === GIVE_WAY ? 'overtaking' : 'uncomputed');
    }
  }

  /** These calls were certainly not applied. */
  #leave(calls: readonly Call[], reason: RetryReason, path?: string): void {
    this.leftOut.push({ calls, reason, path });
    for (const call of calls) call.transaction = undefined;
  }

  async #outcomeOf(section: Section<Call>): Promise<void> {
    await this.outcome;
    const refusal = this.refusals.find((one) => one.section === section);
    if (refusal !== undefined) throw ZabError.fromNumber(refusal.err, refusal.failed.path);
  }

  #enter(state: TransactionState): void {
    assert(SUCCESSORS[this.#state].includes(state), 'the state of a transaction cannot go back');
    this.#state = state;
  }
}
