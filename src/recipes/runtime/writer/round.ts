import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { LightSignal } from '../../../io/async/abort.ts';
import type { Clock, TimerHandle } from '../../../seams/clock.ts';
import { checkFence } from '../fence.ts';
import { isLive } from '../waits.ts';
import type { Conditions } from './exactly-once.ts';
import type { Latency } from './latency.ts';
import type { Key, WriteCall } from './write-call.ts';

/** The most calls in one transaction. Their functions run without yielding. */
const MAX_CALLS = 4096;

/** The pending calls of one key, in order. */
export class Lane<Call extends WriteCall> {
  readonly calls = new Set<Call>();
  /** The round that currently has this lane, if any. */
  round: Round<Call> | undefined;

  constructor(readonly key: Key) {}

  get first(): Call | undefined {
    return this.calls.values().next().value;
  }
}

/** The attempts to apply the first calls of some lanes in one transaction. */
export class Round<Call extends WriteCall> {
  /** Whether the round takes only calls that depend on no read. */
  readonly isBlind: boolean;
  /** The calls in the transaction of the current attempt. */
  members: readonly Call[] = [];
  /** Whether a member has timed out. */
  wasTooSlow = false;
  readonly #clock: Clock;
  readonly #latency: Latency;
  readonly #abort = new LightSignal();
  #sentAt: number | undefined;
  #session: Session | undefined;
  /** This timer aborts a transaction in flight whose members are all cancelled. It must not outlive that transaction. */
  #grace: TimerHandle | undefined;
  #liveMembers = 0;
  #enlisted = new Set<Call>();

  /** `isOptimistic` says that the round makes one attempt, without waiting for a turn. */
  constructor(
    public lanes: readonly Lane<Call>[],
    readonly isOptimistic: boolean,
    clock: Clock,
    latency: Latency,
  ) {
    this.isBlind = lanes[0].first?.isBlind === true;
    this.#clock = clock;
    this.#latency = latency;
  }

  /** Aborted when no call is left that would need the round. */
  get signal(): AbortSignal {
    return this.#abort.signal;
  }

  /** Begins an attempt, and returns the calls that it can take. Those of one key are in order. */
  select(session: Session): Call[] {
    this.retract();
    this.#session = session;
    const now = this.#clock.now();
    const calls: Call[] = [];
    for (const lane of this.lanes) {
      const limit = calls.length + MAX_CALLS / this.lanes.length;
      for (const call of lane.calls) {
        if (calls[0]?.isAlone) return calls;
        if (calls.length >= limit) break;
        if ((this.isBlind && !call.isBlind) || (call.isAlone && calls.length > 0)) break;
        if (this.#latency.isTooLate(call, now)) lane.calls.delete(call);
        else if (mayWrite(call, session)) calls.push(call);
      }
    }
    return calls;
  }

  /** Makes `calls` the members, and returns what their transaction needs. */
  enlist(calls: readonly Call[]): Conditions {
    this.members = calls;
    this.#enlisted = new Set(calls);
    this.#liveMembers = calls.length;
    return { fences: calls.flatMap(({ fence }) => fence ?? []), sending: this.sending };
  }

  readonly sending = (): void => {
    this.#sentAt ??= this.#clock.now();
    this.#advance('sent');
  };

  /** The transaction is applied. */
  applied(): void {
    this.#latency.add(this.#clock.now() - (this.#sentAt ?? this.#clock.now()));
    this.#advance('applied');
  }

  /** The transaction is certainly not applied. */
  unsent(): void {
    this.#advance('waiting');
    this.#sentAt = undefined;
    if (this.#grace === undefined) return;
    // The timer would abort the next attempt in flight, whose calls would then count as not sent.
    this.#clock.clearTimer(this.#grace);
    this.#grace = undefined;
    if (!this.#hasCalls) this.#giveUp();
  }

  /** Like {@link unsent}, and also ends the attempt, so that the round has no members. */
  retract(): void {
    this.unsent();
    this.enlist([]);
  }

  /**
   * A transaction that has a cancelled call is not sent any more. One that is only slow gets as much time again, because
   * aborting it loses its marker, whose replacement would make the next one slower still.
   */
  cancelled(call: Call): void {
    const isMember = this.#enlisted.has(call);
    const hasTimedOut = isMember && call.hasTimedOut;
    this.wasTooSlow ||= hasTimedOut;
    const isPointless = isMember && (--this.#liveMembers === 0 || this.#sentAt === undefined);
    if (!isPointless && this.#hasCalls) return;
    if (!hasTimedOut || this.#sentAt === undefined || !isLive(this.#session)) this.#giveUp();
    else this.#grace ??= this.#clock.setTimer(call.deadline - call.startedAt, () => this.#giveUp());
  }

  end(): void {
    if (this.#grace !== undefined) this.#clock.clearTimer(this.#grace);
  }

  /** Rejects the calls that an error concerns. A refusal of several is no fault of all, so each is then tried alone. */
  fail(error: unknown, explain: (call: Call) => unknown): void {
    const { members } = this;
    const isRefusal =
      error instanceof ZabError && error.outcome === 'not-done' && members.every(({ stage }) => stage !== 'applied');
    if (isRefusal || this.signal.aborted) this.retract();
    if (this.signal.aborted) return;
    if (isRefusal && members.length > 1) for (const call of members) call.isAlone = true;
    else
      for (const call of members.length > 0 ? members : this.lanes.flatMap(({ calls }) => [...calls]))
        call.reject(explain(call));
  }

  get #hasCalls(): boolean {
    return this.lanes.some(({ calls }) => calls.size > 0);
  }

  #giveUp(): void {
    this.#abort.abort('no call needs the transaction');
  }

  #advance(stage: Call['stage']): void {
    for (const call of this.members) if (!call.isOver) call.stage = stage;
  }
}

/** Rejects a call whose fence is known to have ended. */
function mayWrite(call: WriteCall, session: Session): boolean {
  try {
    if (call.fence !== undefined) checkFence(call.fence, session);
    return true;
  } catch (error) {
    call.reject(error);
    return false;
  }
}
