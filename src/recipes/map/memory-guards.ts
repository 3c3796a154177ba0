import { ZabError } from '../../base/model/errors.ts';
import type { HostMemory } from '../../base/util/memory-account.ts';
import { internalsOf } from '../../client/session/internals.ts';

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

  /** Whether the map has taken enough memory to matter for the budget. */
  get isLarge(): boolean {
    return this.#growth() >= (FLOOR / 4) * this.#limit;
  }

  get #limit(): number {
    return Math.min(this.#memory.limit, this.#memory.heapLimit);
  }

  #growth(): number {
    const used = this.#memory.used();
    this.#before = Math.min(this.#before, used);
    return used - this.#before;
  }

  /** Counts an entry with `bytes` of data. Returns whether it is time for a {@link check}. */
  isDueAfter(bytes: number): boolean {
    this.#unchecked += ENTRY_BYTES + bytes;
    return this.#unchecked >= CHECK_BYTES;
  }

  /** Throws QUOTA_EXCEEDED if there is no memory for more than the `entries` that have been decoded. */
  check(entries: number): void {
    const limit = this.#limit;
    // The growth is measured again after a collection, whose memory the process returns only a moment later.
    if (this.#growth() < FLOOR * limit || !this.#memory.isExhausted() || this.#growth() < FLOOR * limit) return;
    const progress = `it was nearly used up after ${entries} entries`;
    const why = `the map was not opened, because its decoded values do not fit into the memory of this process: ${progress}`;
    const remedy = 'Give the process more memory, or delete entries through a session';
    throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${this.#path}: ${why}. ${remedy}`, 'not-done', this.#path);
  }
}

/**
 * Throws QUOTA_EXCEEDED if a job must not add a key to the map at `path`. The leader admits any result that is smaller
 * than its job, but decoded it can take many times the memory that the job frees.
 */
export function checkRoomForResult(source: object, path: string): void {
  if (internalsOf(source).account?.isOverfull !== true) return;
  const why = 'nothing was written, because this process has no memory for the decoded value of another key';
  const remedy = 'Delete keys, or give every instance more memory';
  throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}. ${remedy}`, 'not-done', path);
}
