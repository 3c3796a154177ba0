import { ZabError } from '../../base/model/errors.ts';
import type { MemoryAccount, Size } from '../../base/util/memory-account.ts';
import { SteadyMap } from '../../base/util/steady-map.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { onAbort } from '../../io/async/abort.ts';

/** The most maps of one path that a node or a session can have open. Each has its own copy, and decodes every write. */
const MAX_COPIES = 100;
const OPEN_ONCE = 'Open the map once and share it, or close each one after its use';

/** Counts the maps of a node or a session that are open or loading, by path. */
export class OpenMaps {
  readonly #counts = new SteadyMap<string, number>();

  /** Counts a map until `closing` is aborted, and returns how many its path has at any time. Throws OVERLOADED. */
  add(path: string, closing: AbortSignal): () => number {
    const copies = (): number => this.#counts.get(path) ?? 0;
    if (copies() >= MAX_COPIES) {
      const why = `the map was not opened, because it is already open ${MAX_COPIES} times, each with a copy of all entries`;
      throw new ZabError('OVERLOADED', `OVERLOADED ${path}: ${why}. ${OPEN_ONCE}`, 'not-done', path);
    }
    this.#change(path, 1);
    onAbort(closing, () => this.#change(path, -1));
    return copies;
  }

  has(path: string): boolean {
    return this.#counts.has(path);
  }

  #change(path: string, by: number): void {
    const count = (this.#counts.get(path) ?? 0) + by;
    if (count === 0) this.#counts.delete(path);
    else this.#counts.set(path, count);
  }
}

/** The estimated memory of one map's entries, which counts in its node's account while the map is open. */
export class MapMemory {
  /** How many maps of the same path there are, including this one. */
  copies = (): number => 1;
  readonly #size: Size = { data: 0, objects: 0 };
  #account: MemoryAccount | undefined;

  /** Charges the map to an account, or to none when it is closed. */
  chargeTo(account: MemoryAccount | undefined): void {
    const size = { ...this.#size };
    this.add(size, -1);
    this.#account = account?.memory && account;
    this.add(size, 1);
  }

  add({ data, objects }: Size, sign: 1 | -1): void {
    this.#size.data += sign * data;
    this.#size.objects += sign * objects;
    if (this.#account === undefined) return;
    this.#account.maps.data += sign * data;
    this.#account.maps.objects += sign * objects;
    // An entry counts half when it is decoded, and half when it is released.
    countTraffic((data + objects) / 2);
  }

  /** Throws QUOTA_EXCEEDED if there is no memory to load more than the `entries` of the map at `path`. */
  checkRoom(path: string, entries: number): void {
    const copies = this.copies();
    const all = { data: this.#size.data * copies, objects: this.#size.objects * copies };
    if (!this.#account?.isLarge(all)) return;
    // The newest values are in the young generation, which no reading counts and which can be half of a small heap.
    this.#collectIfTight();
    if (!this.#account.memory?.isExhausted()) return;
    const progress = `it was nearly used up after ${entries} entries`;
    const why = `the map was not opened, because its decoded values do not fit into the memory of this process: ${progress}`;
    const remedy =
      copies > 1
        ? `The map is already open. ${OPEN_ONCE}`
        : 'Give the process more memory, or delete entries through a session';
    throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}. ${remedy}`, 'not-done', path);
  }

  /** The budget learns what a map costs from a full collection. */
  loaded(): void {
    if (this.#account?.isLarge(this.#size)) this.#collectIfTight();
  }

  /** Collects if the growth since the last collection is a quarter of the room. With more room, that can wait for V8. */
  #collectIfTight(): void {
    const memory = this.#account?.memory;
    memory?.collect(memory.spare() / 4);
  }
}

/**
 * Throws QUOTA_EXCEEDED if a job must not add a key to the map at `path`. The leader admits any result that is smaller
 * than its job, but decoded it can take many times the memory that the job frees.
 */
export function checkRoomForResult(source: object, path: string): void {
  const { account } = internalsOf(source);
  if (!account?.isOverfull || !account.isLarge(account.maps)) return;
  const why = 'nothing was written, because this process has no memory for the decoded value of another key';
  const use = `Its open maps take about ${Math.ceil((account.maps.data + account.maps.objects) / (1 << 20))} MiB`;
  const remedy = 'Delete keys, or give every instance more memory';
  throw new ZabError('QUOTA_EXCEEDED', `QUOTA_EXCEEDED ${path}: ${why}. ${use}. ${remedy}`, 'not-done', path);
}
