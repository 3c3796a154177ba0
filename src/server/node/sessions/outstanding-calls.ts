import { ZabError } from '../../../base/model/errors.ts';
import { Fifo } from '../../../base/util/fifo.ts';
import { Admission } from '../../../base/util/memory-account.ts';
import { countTraffic } from '../../../base/util/traffic.ts';
import { type Call, outOfMemory, overloaded } from '../../../client/session/calls.ts';
import type { ResolvedOptions } from '../../options/resolve.ts';

type Limits = Pick<ResolvedOptions, 'maxOutstanding' | 'maxOutstandingBytes' | 'maxRequestBytes' | 'account' | 'isSet'>;

/** The memory that a call takes besides its request, in bytes. */
const CALL_BYTES = 768;

/**
 * Backpressure for in-process calls: counts those that are in flight or queued, and their bytes. A reserve of the same
 * size admits a session without such a call, and the retries of recipes, so that one busy caller starves neither.
 */
export class OutstandingCalls {
  count = 0;
  #bytes = 0;
  readonly #limits: Limits;
  readonly #admission: Admission;
  /** How many calls are left of each batch, from number `#first` on. New calls join the last one. */
  readonly #batches = new Fifo<{ left: number; done?: () => void }>();
  #first = 0;
  #isAdvancing = false;

  constructor(limits: Limits) {
    this.#limits = limits;
    this.#admission = new Admission(limits.account, 'calls');
    this.#batches.push({ left: 0 });
  }

  /** The error for a call that exceeds a limit; null if it is admitted. */
  refusal(bytes: number, hasReserve: boolean, path: string | undefined): ZabError | null {
    const { maxOutstanding, maxOutstandingBytes, maxRequestBytes } = this.#limits;
    countTraffic(bytes);
    if (this.count >= (hasReserve ? 2 * maxOutstanding : maxOutstanding)) return overloaded(path);
    if (!this.#hasMemory(bytes, hasReserve)) return outOfMemory(`${this.count} calls`, path);
    if (bytes === 0 || this.#bytes === 0 || this.#bytes + bytes <= maxOutstandingBytes) return null;
    // A single request can be larger than the limit, and must not use up the reserve.
    if (hasReserve && this.#bytes + bytes <= 2 * Math.max(maxOutstandingBytes, maxRequestBytes)) return null;
    const why = `the in-flight writes of this process would exceed ${maxOutstandingBytes} bytes (maxOutstandingBytes)`;
    return new ZabError('OVERLOADED', `OVERLOADED: ${why}; nothing was sent`, 'not-done', path);
  }

  #hasMemory(bytes: number, hasReserve: boolean): boolean {
    const { isSet } = this.#limits;
    const ofCalls = isSet.maxOutstanding ? 0 : CALL_BYTES * this.count;
    const ofWrites = isSet.maxOutstandingBytes ? 0 : this.#bytes;
    // Reads need not fail because of large writes.
    return this.#admission.admits(ofCalls + ofWrites, hasReserve || (bytes === 0 && ofWrites > ofCalls));
  }

  add(call: Call): void {
    this.count++;
    this.#bytes += call.bytes;
    const last = this.#batches.length - 1;
    call.batch = this.#first + last;
    this.#batches.at(last).left++;
  }

  remove(call: Call): void {
    this.count--;
    this.#bytes -= call.bytes;
    if (--this.#batches.at(call.batch - this.#first).left === 0) this.#advance();
  }

  /** Calls `done` once all calls added so far have been removed, immediately if there are none. */
  afterAll(done: () => void): void {
    this.#batches.at(this.#batches.length - 1).done = done;
    this.#batches.push({ left: 0 });
    this.#advance();
  }

  /** `done` can remove a call. That must not recurse, because thousands of batches can complete in a row. */
  #advance(): void {
    if (this.#isAdvancing) return;
    this.#isAdvancing = true;
    while (this.#batches.length > 1 && this.#batches.at(0).left === 0) {
      this.#first++;
      this.#batches.shift()?.done?.();
    }
    this.#isAdvancing = false;
  }
}
