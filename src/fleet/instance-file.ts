import { DataError } from '../model/errors.ts';
import type { Clock } from '../seams/clock.ts';
import type { FileSystem, LockNotes } from '../seams/file-system.ts';
import { bytesOf, checksumOf, corrupt } from '../storage/checksums.ts';
import { Disk } from '../storage/disk.ts';
import { identityIn } from '../storage/ensemble-files.ts';
import { IDENTITY_FILE, INSTANCE_FILE, LOCK_FILE } from '../storage/layout.ts';
import { run, type Steps } from '../storage/steps.ts';
import { storageError } from '../storage/storage-error.ts';
import { parseIdentity } from '../zab/identity.ts';
import type { BallotState, EnsembleInfo } from './ballots.ts';
import { isInstanceState, parseJson } from './status.ts';

/** What an instance stores next to the data of its replica (docs/internals/protocol/discovery.md#the-stored-state). */
export interface InstanceRecord extends BallotState {
  readonly name: string;
  /** The ensemble that it has founded or found. */
  readonly ensemble?: EnsembleInfo;
  readonly hasServed?: boolean;
  /** Whether it has seen every member encrypt, and therefore refuses plaintext. */
  readonly isSealed?: boolean;
}

/** The file with an instance's record, and the lock that excludes other instances from its directory. */
export class InstanceFile {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #directory: string;
  #unlock: Steps<void> | null = null;
  /** The last operation. Each starts after the previous one. */
  #last: Promise<unknown> = Promise.resolve();

  constructor(fs: FileSystem, clock: Clock, directory: string) {
    this.#disk = new Disk(fs, true);
    this.#clock = clock;
    this.#directory = directory;
  }

  /** Rejects with DIRECTORY_LOCKED. The storage has a lock of its own, which it takes only once the id is known. */
  lock(notes: LockNotes): Promise<void> {
    return this.#run(this.#lock(notes));
  }

  /** Undefined for an empty directory. Rejects with a DataError if it is not that of an instance with this name. */
  read(name: string): Promise<InstanceRecord | undefined> {
    return this.#run(this.#read(name));
  }

  write(record: InstanceRecord): Promise<void> {
    return this.#run(this.#write(record));
  }

  unlock(): Promise<void> {
    const unlock = this.#unlock;
    this.#unlock = null;
    return unlock === null ? Promise.resolve() : this.#run(unlock);
  }

  *#lock(notes: LockNotes): Steps<void> {
    yield* this.#disk.mkdir(this.#directory);
    this.#unlock = yield* this.#disk.lock(`${this.#directory}/${LOCK_FILE}-copy`, notes);
  }

  *#read(name: string): Steps<InstanceRecord | undefined> {
    const directory = this.#directory;
    const text = yield* this.#disk.readUtf8(`${directory}/${INSTANCE_FILE}`);
    const advice = 'Nothing was changed: use an empty directory';
    if (text === undefined) {
      // Treating it as empty would discard its data, or let it found an ensemble although it has a history.
      if ((yield* this.#disk.namesIn(`${directory}/version-2`)).length === 0) return undefined;
      const problem = `${directory} has the data of a server that did not use discover, or of an offline restore`;
      throw new DataError(
        'FOREIGN',
        `${problem}. ${advice}, and restore a backup into the running fleet (docs/operations/backups.md)`,
      );
    }
    const [json, checksum] = text.split('\n');
    const record = parseJson(json);
    if (checksum !== String(checksumOf(json)) || !isInstanceState(record))
      throw corrupt(`${directory}/${INSTANCE_FILE} is corrupt. ${advice}`);
    const stored = record as InstanceRecord;
    if (stored.name === name) return yield* this.#withForcedIdentity(stored);
    throw new DataError('FOREIGN', `${directory} belongs to the name ${stored.name}, not to ${name}. ${advice}`);
  }

  /** `members --force` changes the identity of the replica, which must be known before the first status is sent. */
  *#withForcedIdentity(record: InstanceRecord): Steps<InstanceRecord> {
    const text = yield* this.#disk.readUtf8(`${this.#directory}/version-2/${IDENTITY_FILE}`);
    const identity = parseIdentity(text === undefined ? undefined : identityIn(text));
    const { ensemble } = record;
    if (identity?.forced === undefined || ensemble === undefined || ensemble.id === identity.id) return record;
    const forced = { ...record, ensemble: { ...ensemble, id: identity.id } };
    yield* this.#write(forced);
    return forced;
  }

  *#write(record: InstanceRecord): Steps<void> {
    const json = JSON.stringify(record);
    yield* this.#disk.remove(`${this.#directory}/${INSTANCE_FILE}.tmp`);
    yield* this.#disk.replace(this.#directory, INSTANCE_FILE, bytesOf(`${json}\n${checksumOf(json)}\n`));
  }

  #run<T>(steps: Steps<T>): Promise<T> {
    const start = (): Promise<T> =>
      new Promise((resolve, reject) => {
        run(this.#clock, steps, (error, value) => (error === null ? resolve(value as T) : reject(storageError(error))));
      });
    const result = this.#last.then(start, start);
    this.#last = result;
    return result;
  }
}
