import { ZabError } from '../../base/model/errors.ts';
import type { MemoryAccount, Size } from '../../base/util/memory-account.ts';
import { countTraffic } from '../../base/util/traffic.ts';
import { internalsOf } from '../../client/session/internals.ts';

/** The memory of a copy without its entries, and of a map that has a listener, in bytes. */
const COPY_BYTES = 16 * 1024;
const LISTENING_BYTES = 2048;
const OPEN_ONCE = 'The map is already open. Open the map once and share it, or close each one after its use';

/** The estimated memory of one copy's entries, which counts in its node's account until the copy is closed. */
export class MapMemory {
  /** How many copies of the same path there are, including this one. */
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
    const all = { data: this.#size.data * copies, objects: (COPY_BYTES + this.#size.objects) * copies };
    if (this.#hasRoom(all)) return;
    const why = `its decoded values do not fit into the memory of this process: it was nearly used up after ${entries} entries`;
    throw notOpened(
      path,
      why,
      copies > 1 ? OPEN_ONCE : 'Give the process more memory, or delete entries through a session',
    );
  }

  /** Throws QUOTA_EXCEEDED if the `count` maps that listen to this copy leave no memory for another. */
  checkRoomForListeners(path: string, count: number): void {
    if (!this.#hasRoom({ data: 0, objects: LISTENING_BYTES * count }))
      throw notOpened(
        path,
        `the memory of this process is nearly used up, and ${count} maps have listeners`,
        OPEN_ONCE,
      );
  }

  #hasRoom(taken: Size): boolean {
    return !(this.#account?.isLarge(taken) && this.#account.isExhaustedAfterCollection());
  }

  /** The budget learns what a map costs from a full collection. */
  loaded(): void {
    if (this.#account?.isLarge(this.#size)) this.#account.collectIfTight();
  }
}

const notOpened = (path: string, why: string, remedy: string): ZabError =>
  new ZabError(
    'QUOTA_EXCEEDED',
    `QUOTA_EXCEEDED ${path}: the map was not opened, because ${why}. ${remedy}`,
    'not-done',
    path,
  );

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
