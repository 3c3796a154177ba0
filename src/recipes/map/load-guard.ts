import { ZabError } from '../../base/model/errors.ts';
import type { HostMemory } from '../../base/util/memory-account.ts';

/** The memory is measured after this many bytes of entries, which can take 30 times as much when they are decoded. */
const CHECK_BYTES = 64 * 1024;
/** What an entry counts besides its data, in bytes. */
const ENTRY_BYTES = 64;
/** A map below this part of the memory is not what exhausts it, so it is never refused. */
const FLOOR = 1 / 32;

/** Ends the loading of a map before its decoded values exhaust the memory. */
export class LoadGuard {
  readonly #memory: HostMemory;
  readonly #path: string;
  /** The least use since the loading began, which has the least garbage. */
  #before: number;
  #unchecked = 0;

  constructor(memory: HostMemory, path: string) {
    this.#memory = memory;
    this.#path = path;
    this.#before = memory.used();
  }

  /** Counts an entry with `bytes` of data. Returns whether it is time for a {@link check}. */
  isDueAfter(bytes: number): boolean {
    this.#unchecked += ENTRY_BYTES + bytes;
    return this.#unchecked >= CHECK_BYTES;
  }

  /** Throws QUOTA_EXCEEDED if there is no memory for more than the `entries` that have been decoded. */
  check(entries: number): void {
    const memory = this.#memory;
    this.#unchecked = 0;
    const used = memory.used();
    this.#before = Math.min(this.#before, used);
    const limit = Math.min(memory.limit, memory.heapLimit);
    if (used - this.#before < FLOOR * limit || !memory.isExhausted()) return;
    const progress = `its ${Math.round(limit / 2 ** 20)} MiB were nearly used up after ${entries} entries`;
    const why = `the map was not opened, because its decoded values do not fit into the memory of this process: ${progress}`;
    const remedy = 'Give the process more memory, or delete entries through a session';
    throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${this.#path}: ${why}. ${remedy}`, 'not-done', this.#path);
  }
}
