/** Where a fleet keeps its backups, such as a bucket of an object store. A method rejects if the store fails. */
export interface BackupStore {
  /** The names of all entries. It must reject, rather than return none, if the store cannot be reached. */
  list(): Promise<readonly string[]>;
  /** Stores an entry. It should not be listed before it is complete. */
  write(name: string, data: AsyncIterable<Uint8Array>): Promise<unknown>;
  /** The content of an entry, such as a readable stream. */
  read(name: string): AsyncIterable<Uint8Array> | Promise<AsyncIterable<Uint8Array>>;
  /** Deletes an entry. */
  remove(name: string): Promise<unknown>;
}
