import { Admission, type MemoryAccount } from '../../../base/util/memory-account.ts';
import { outOfMemory } from '../../../client/session/calls.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { runtimeOf } from '../runtime.ts';

/** The memory that a pending write takes besides its data, in bytes. */
const WRITE_BYTES = 1536;

/** The pending writes of all writers on a node, which have one share of its memory account between them. */
export class PendingWrites {
  readonly #account: MemoryAccount;
  readonly #admission: Admission;
  #count = 0;
  #bytes = 0;

  constructor(account: MemoryAccount) {
    this.#account = account;
    this.#admission = new Admission(account, 'recipes');
  }

  /** Undefined for a session whose caller has supplied the seams. */
  static of(source: object): PendingWrites | undefined {
    const { account } = internalsOf(source);
    return account && runtimeOf(account).one(PendingWrites);
  }

  /** Throws OVERLOADED if a writer that has `count` writes of `bytes` in total cannot have another. */
  check(count: number, bytes: number, path: string): void {
    const isModest = WRITE_BYTES * count + bytes < this.#account.share('reserve') / 8;
    if (!this.#admission.admits(WRITE_BYTES * this.#count + this.#bytes, isModest))
      throw outOfMemory(`${this.#count} writes of maps, values and queues`, path);
  }

  add(bytes: number): void {
    this.#count++;
    this.#bytes += bytes;
  }

  remove(bytes: number): void {
    this.#count--;
    this.#bytes -= bytes;
  }
}
