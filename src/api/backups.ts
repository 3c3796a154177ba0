/**
 * Where a fleet keeps its backups, such as a bucket of an object store. A method rejects if the store fails. A call
 * that makes no progress for 20 s is abandoned and repeated, so calls can overlap. Within 5 s of a write, every
 * instance must see it in reads and listings. The package has one for S3 to copy, in `examples/s3-store.ts`.
 */
export interface BackupStore {
  /**
   * The names of all entries, from all pages, as `write` got them: without a prefix that the store adds to its keys. It
   * must reject, rather than return none, if the store is unreachable.
   */
  list(): Promise<readonly string[]>;
  /**
   * Stores an entry, and replaces one with the same name. It should not be visible before it is complete.
   *
   * `data` has no known length, and can be read once, before the call settles. It ends only if it is complete. If the
   * call is abandoned, a loop over it throws, and `Readable.from(data)` stalls without an error.
   */
  write(name: string, data: AsyncIterable<Uint8Array>): Promise<unknown>;
  /** The content of an entry, such as a readable stream. */
  read(name: string): AsyncIterable<Uint8Array> | Promise<AsyncIterable<Uint8Array>>;
  /** Deletes an entry. */
  remove(name: string): Promise<unknown>;
}
