import type { Session } from '../../../api/session.ts';
import { assert } from '../../../base/util/assert.ts';
import { LightSignal } from '../../../io/async/abort.ts';
import type { TimerHandle } from '../../../seams/clock.ts';
import { isRefusal } from '../retry.ts';
import { isLive } from '../waits.ts';
import { exactlyOnce } from './exactly-once.ts';
import type { MarkerLocation } from './markers.ts';
import type { Plan } from './plan.ts';
import type { TransactionState, WriteCall } from './write-call.ts';

/*
 * A transaction sends one plan, and its state only moves forward:
 *
 *   planned ──> sent ──> applied
 *      │         ├─────> lost      The outcome is unknown.
 *      └─────────┴─────> refused   It is certainly not applied.
 *
 * Only a reply makes a sent transaction `refused`; an abort makes it `lost`. A call can join another transaction only
 * if its last one was refused, so it is applied at most once. A retry is a new transaction with a signal and a timer of
 * its own, so nothing that was meant for the old one can abort it.
 */

const SUCCESSORS: Readonly<Record<TransactionState, readonly TransactionState[]>> = {
  planned: ['sent', 'refused'],
  sent: ['applied', 'refused', 'lost'],
  applied: [],
  refused: [],
  lost: [],
};

export class Transaction {
  /** Resolves when the transaction is applied. */
  readonly outcome: Promise<void>;
  #state: TransactionState = 'planned';
  readonly #session: Session;
  readonly #markers: MarkerLocation;
  readonly #abort = new LightSignal();
  #pendingCalls: number;
  #grace: TimerHandle | undefined;

  constructor(session: Session, markers: MarkerLocation, plan: Plan<WriteCall>) {
    for (const call of plan.calls) {
      assert(!call.isOver && !call.mayBeApplied, 'a call that might be applied cannot be sent again');
      call.transaction = this;
    }
    this.#session = session;
    this.#markers = markers;
    this.#pendingCalls = plan.calls.length;
    this.outcome = this.#send(plan);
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
    else this.#grace = this.#markers.clock.setTimer(wait.deadline - wait.startedAt, abort);
  }

  async #send({ calls, operations, incarnation, verify, sent, fences: own = [] }: Plan<WriteCall>): Promise<void> {
    const { clock } = this.#markers;
    const { signal } = this.#abort;
    const fences = [...calls.flatMap(({ fence }) => fence ?? []), ...own];
    const sending = (): void => {
      if (this.#state === 'sent') return;
      this.#enter('sent');
      sent?.(this.outcome);
    };
    try {
      await exactlyOnce(this.#session, this.#markers, operations, { signal, incarnation, fences, verify, sending });
      this.#enter('applied');
    } catch (error) {
      this.#enter(this.#state === 'planned' || isRefusal(error) ? 'refused' : 'lost');
      throw error;
    } finally {
      if (this.#grace !== undefined) clock.clearTimer(this.#grace);
    }
  }

  #enter(state: TransactionState): void {
    assert(SUCCESSORS[this.#state].includes(state), 'the state of a transaction cannot go back');
    this.#state = state;
  }
}
