import type { CallOptions } from '../../api/operations.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { checkOptions } from './call-options.ts';
import { CallSettler } from './call-settler.ts';
import { abortError, Call, CallKind } from './calls.ts';
import { USAGES } from './usages.ts';

/** Pending `ready` calls, which wait until a session or a node serves. */
export class ReadyCalls {
  readonly #answers = new CallSettler();
  #waiting: Call[] = [];
  /** The length at which aborted calls are dropped next. It doubles, so each call costs constant time. */
  #pruneAt = 0;

  /**
   * Waits until calls are accepted. Settles immediately if they are, or if they never will be again. `refusalOf`
   * returns the error that any other call would get. A `timeout` must already be part of the signal.
   */
  async wait(
    options: CallOptions | undefined,
    refusalOf: (signal: AbortSignal | undefined) => ZabError | null,
  ): Promise<void> {
    checkOptions(USAGES.ready, options);
    const signal = options?.signal || undefined;
    const refusal = refusalOf(signal);
    if (refusal === null) return;
    if (refusal.code !== 'CONNECTION_LOSS') throw refusal;
    if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
    if (this.#waiting.length >= this.#pruneAt) {
      this.#waiting = this.#waiting.filter((call) => !call.settled);
      this.#pruneAt = 2 * this.#waiting.length;
    }
    await new Promise((resolve, reject) => {
      const call = new Call(CallKind.read, 0, '', null, resolve, reject, this.#answers);
      if (signal !== undefined) call.listen(signal);
      this.#waiting.push(call);
    });
  }

  /** Settles the calls, because the session or node serves. */
  succeed(): void {
    for (const call of this.#take()) call.succeed(undefined);
  }

  /** Fails the calls, because the session or node will not serve again. */
  fail(errorOf: (call: Call) => Error): void {
    for (const call of this.#take()) call.fail(errorOf(call));
  }

  #take(): Call[] {
    const waiting = this.#waiting;
    this.#waiting = [];
    this.#pruneAt = 0;
    return waiting;
  }
}
