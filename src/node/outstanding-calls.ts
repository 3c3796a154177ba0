import { ZabError } from '../model/errors.ts';
import type { ResolvedOptions } from '../replica/options.ts';
import { overloaded } from '../session/calls.ts';

type Limits = Pick<ResolvedOptions, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxRequestBytes'>;

/**
 * Counts the calls of this process that are in flight or waiting, and their bytes. A session
 * without such a call may exceed the limits up to twice their value, so that one busy session does
 * not starve the others.
 */
export class OutstandingCalls {
  count = 0;
  #bytes = 0;
  readonly #limits: Limits;

  constructor(limits: Limits) {
    this.#limits = limits;
  }

  /** The error for a call that exceeds a limit; null if it is admitted. `isIdle`: its session has no other call. */
  refusal(bytes: number, isIdle: boolean, path: string | undefined): ZabError | null {
    const { maxOutstanding, maxOutstandingBytes, maxRequestBytes } = this.#limits;
    if (this.count >= (isIdle ? 2 * maxOutstanding : maxOutstanding)) return overloaded(path);
    if (bytes === 0 || this.#bytes === 0 || this.#bytes + bytes <= maxOutstandingBytes) return null;
    // A single request may be larger than the limit, and must not use up the reserve.
    if (isIdle && this.#bytes + bytes <= 2 * Math.max(maxOutstandingBytes, maxRequestBytes)) return null;
    const why = `the writes of this process that are in flight would exceed ${maxOutstandingBytes} bytes (maxOutstandingBytes)`;
    return new ZabError('OVERLOADED', `OVERLOADED: ${why}; nothing was sent`, 'not-done', path);
  }

  add(bytes: number): void {
    this.count++;
    this.#bytes += bytes;
  }

  remove(bytes: number): void {
    this.count--;
    this.#bytes -= bytes;
  }
}
