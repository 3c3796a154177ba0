import type { MultiOperation } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { clockOf } from '../../../client/kept/session-state.ts';
import { type IncrementTerms, textOfTerms } from '../../../tree/increments.ts';
import { textOfIncrements } from '../../../tree/sections.ts';
import { runtimeOf } from '../runtime.ts';
import type { Increment, Next, Plan } from './plan.ts';
import type { Round } from './round.ts';
import type { WriteCall } from './write-call.ts';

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
    if (this.#epoch === undefined) return false;
    return this.#epoch === this.#session.lastZxid.high && clockOf(this.#session).now() < this.#until;
  }

  lacked(): void {
    this.#epoch = this.#session.lastZxid.high;
    this.#until = clockOf(this.#session).now() + RETRY_AFTER;
  }
}

/** Calls that add to one number. They must have additions of one format. */
export class IncrementOf<Call extends WriteCall> implements Increment<Call> {
  /** `name` is that of a map's entry, or empty for a counter. */
  constructor(
    readonly calls: readonly Call[],
    readonly name: string,
  ) {}

  get amounts(): string {
    const { calls } = this;
    return calls.length === 1 ? `${amountOf(calls[0])}` : calls.map(amountOf).join();
  }

  /** The terms that leave the same deadline as the calls would one by one. */
  get terms(): Omit<IncrementTerms, 'insists'> {
    const { calls } = this;
    let { format, expiry, keepsExpiry } = calls[0].write.addition!;
    for (let at = 1; at < calls.length; at++) {
      const next = calls[at].write.addition!;
      expiry = next.keepsExpiry ? (expiry ?? next.expiry) : next.expiry;
      keepsExpiry &&= next.keepsExpiry;
    }
    return { format, expiry, keepsExpiry };
  }

  computed(before: number): void {
    let value = before;
    for (const call of this.calls) call.answer = { value: (value += amountOf(call)) };
  }
}

const amountOf = ({ write }: WriteCall): number => write.addition!.amount;

/** Adds increments to a plan whose operations are all in sections. `parent` is that of its markers. */
export function withIncrements<Call extends WriteCall>(
  { session }: Round<Call>,
  parent: string,
  plan: Plan<Call>,
  increments: readonly IncrementOf<Call>[],
): Next<Call> {
  const support = runtimeOf(session).one(LeaderSupport);
  if (support.isLacking) return 'uncomputed';
  const fields: string[] = [];
  let last: IncrementTerms | undefined;
  for (const { calls, name, amounts, terms } of increments) {
    const { insists } = calls[0];
    const { format, expiry, keepsExpiry } = terms;
    const isSame =
      last?.format === format && last.expiry === expiry && last.keepsExpiry === keepsExpiry && last.insists === insists;
    fields.push(name, amounts, isSame ? '' : textOfTerms((last = { format, expiry, keepsExpiry, insists })));
  }
  const sentinel: MultiOperation = { type: 'create', path: parent, data: textOfIncrements(fields) };
  const { calls, mixed, sections, operations, applied } = plan;
  const refused: Plan<Call>['refused'] = (_, failed) => {
    if (failed === sentinel) support.lacked();
    return 'uncomputed';
  };
  return { calls, mixed, sections, operations: [sentinel, ...operations], applied, refused, increments };
}
