import type { Session } from '../../../api/session.ts';
import type { ZabError } from '../../../base/model/errors.ts';
import { clockOf } from '../../../client/kept/session-state.ts';
import { GIVE_WAY, instructionOf } from '../../../tree/increments.ts';
import { runtimeOf } from '../runtime.ts';
import type { Section } from './plan.ts';
import type { Addition, WriteCall } from './write-call.ts';

/*
 * A call that has an *addition* starts as a blind one, and the leader computes its result (tree/increments.ts). If the
 * leader refuses that or lacks increments, the call becomes a reading one, and its function computes the same result.
 */

/** When a leader is asked again, in ms. One that has no room for a verdict answers like one that lacks increments. */
const RETRY_AFTER = 600_000;

/** What a session knows of its leader's increments. */
class LeaderSupport {
  readonly #session: Session;
  /** The epoch of the last leader that lacked them. */
  #epoch: number | undefined;
  #until = 0;

  constructor(session: Session) {
    this.#session = session;
  }

  get isLacking(): boolean {
    return this.#epoch === this.#session.lastZxid.high && clockOf(this.#session).now() < this.#until;
  }

  lacked(): void {
    this.#epoch = this.#session.lastZxid.high;
    this.#until = clockOf(this.#session).now() + RETRY_AFTER;
  }
}

function readFirst(calls: readonly WriteCall[]): void {
  for (const { write } of calls) if (write.addition !== undefined) write.isBlind = false;
}

/** Whether the session's leader might compute increments. If not, those among `calls` need a new round. */
export function offerToLeader(session: Session, calls: readonly WriteCall[]): boolean {
  if (!runtimeOf(session).one(LeaderSupport).isLacking) return true;
  readFirst(calls);
  return false;
}

/** A whole transaction with increments was refused. Its calls need a new round. */
export function incrementsRefused(session: Session, calls: readonly WriteCall[], { code }: ZabError): undefined {
  if (code === 'UNIMPLEMENTED') runtimeOf(session).one(LeaderSupport).lacked();
  readFirst(calls);
}

/**
 * The section that adds the amounts of `calls` to the znode at `path`. They must have additions of one format. `turn`
 * is what the name of the znode's wait queue adds to the common one.
 */
export function incrementSection<Call extends WriteCall>(
  calls: readonly Call[],
  path: string,
  turn: string,
): Section<Call> {
  const amounts: number[] = [];
  // Only the first call can create the key, so it decides the expiry unless a later one replaces that.
  let decisive: Addition = calls[0].write.addition!;
  for (const { write } of calls) {
    amounts.push(write.addition!.amount);
    if (!write.addition!.keepsExpiry) decisive = write.addition!;
  }
  const { format, expiry, keepsExpiry } = decisive;
  // A call gives way only once, so that it cannot starve either.
  const data = instructionOf({ format, amounts, expiry, keepsExpiry, turn: calls[0].givesWay ? undefined : turn });
  return {
    calls,
    operations: [{ type: 'setData', path, data }],
    increment: {
      computed(before) {
        let value = before;
        for (let i = 0; i < calls.length; i++) calls[i].answer = { value: (value += amounts[i]) };
      },
      refused(err) {
        if (err === GIVE_WAY) for (const call of calls) call.givesWay = true;
        else readFirst(calls);
      },
    },
  };
}
