import { DataError } from '../../base/model/errors.ts';
import { bytesOf, checksumOf, corrupt } from '../../io/storage/checksums.ts';
import { Disk } from '../../io/storage/disk.ts';
import { writeIdentity } from '../../io/storage/ensemble-files.ts';
import { IDENTITY_FILE, INSTANCE_FILE, LOCK_FILE } from '../../io/storage/layout.ts';
import { run, type Steps } from '../../io/storage/steps.ts';
import { storageError } from '../../io/storage/storage-error.ts';
import type { Clock } from '../../seams/clock.ts';
import type { FileSystem, LockNotes } from '../../seams/file-system.ts';
import type { BallotState, EnsembleInfo } from './ballots.ts';
import { type Content, clearReplica, contentOf } from './empty-directory.ts';
import { hasHistory, readSeed, type Seed, storedIdentity } from './seed.ts';
import { isInstanceState, type NamedHost, parseJson } from './status.ts';

/** What an instance stores next to the data of its replica (docs/internals/protocol/discovery.md#the-stored-state). */
export interface InstanceRecord extends BallotState {
  readonly name: string;
  /** The ensemble that it has founded or found. */
  readonly ensemble?: EnsembleInfo;
  /** See {@link InstanceState.lost}. */
  readonly lost?: string;
  readonly hasServed?: boolean;
  /** The abandoned ensembles whose accepted epoch it has discarded. There it counts as having lost its disk. */
  readonly forgotten?: readonly string[];
  /** Keeps a backup of this directory that is made by hand from counting as one of the real fleet. */
  readonly isRehearsal?: true;
  /** The hosts of the other instances that it has met. */
  readonly hosts?: readonly NamedHost[];
}

/** The record in the text of its file. Undefined if that is corrupt. */
export function parseRecord(text: string): InstanceRecord | undefined {
  const [json, checksum] = text.split('\n');
  const record = parseJson(json);
  return checksum === String(checksumOf(json)) && isInstanceState(record) ? (record as InstanceRecord) : undefined;
}

/** The file with an instance's record, and the lock that excludes other instances from its directory. */
export class InstanceFile {
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #directory: string;
  readonly #notes: LockNotes;
  #unlock: Steps<void> | null = null;
  /** Releases the lock of the storage, which keeps a single server out of a seed until the replica starts. */
  #unlockSeed: Steps<void> | null = null;
  /** The last operation. Each starts after the previous one. */
  #last: Promise<unknown> = Promise.resolve();
  #inFlight = 0;

  constructor(fs: FileSystem, clock: Clock, directory: string, notes: LockNotes) {
    this.#disk = new Disk(fs, true);
    this.#clock = clock;
    this.#directory = directory;
    this.#notes = notes;
  }

  /** Whether an operation waits for the disk. */
  get isBusy(): boolean {
    return this.#inFlight > 0;
  }

  /** Rejects with DIRECTORY_LOCKED. The storage has a lock of its own, which it takes only once the id is known. */
  lock(): Promise<void> {
    return this.#run(this.#lock());
  }

  /** Undefined if the directory has never been an instance's. Rejects with a DataError if it is not that of an instance with this name. */
  read(name: string): Promise<InstanceRecord | undefined> {
    return this.#run(this.#read(name));
  }

  write(record: InstanceRecord): Promise<void> {
    return this.#run(this.#write(record));
  }

  /** For an instance without an ensemble. Undefined if it has no data. Rejects with DIRECTORY_LOCKED or FOREIGN. */
  seed(): Promise<Seed | undefined> {
    return this.#run(this.#seed());
  }

  /** Gives the seed the identity of the ensemble that it founds, unless it has one of a fleet already. */
  adoptSeed(ensembleId: string): Promise<void> {
    return this.#run(this.#adoptSeed(ensembleId));
  }

  /** What the directory holds of the ensemble in `record`. */
  async content({ id, ensemble, hasServed }: InstanceRecord): Promise<Content> {
    return hasServed ? 'data' : this.#run(contentOf(this.#disk, this.#directory, id, ensemble!));
  }

  /** For a stopped replica that has no data. */
  clearReplica(keepsSeed: boolean): Promise<void> {
    return this.#run(clearReplica(this.#disk, this.#directory, keepsSeed));
  }

  unlockSeed(): Promise<void> {
    const unlock = this.#unlockSeed;
    this.#unlockSeed = null;
    return unlock === null ? Promise.resolve() : this.#run(unlock);
  }

  async unlock(): Promise<void> {
    await this.unlockSeed();
    const unlock = this.#unlock;
    this.#unlock = null;
    return unlock === null ? Promise.resolve() : this.#run(unlock);
  }

  *#lock(): Steps<void> {
    yield* this.#disk.mkdir(this.#directory);
    this.#unlock = yield* this.#disk.lock(`${this.#directory}/${LOCK_FILE}-copy`, this.#notes);
  }

  *#seed(): Steps<Seed | undefined> {
    if (!(yield* hasHistory(this.#disk, this.#directory))) return undefined;
    this.#unlockSeed ??= yield* this.#disk.lock(`${this.#directory}/${LOCK_FILE}`, this.#notes);
    return yield* readSeed(this.#disk, this.#directory);
  }

  *#adoptSeed(ensembleId: string): Steps<void> {
    const [disk, snapshots] = [this.#disk, `${this.#directory}/version-2`];
    const identity = yield* storedIdentity(disk, this.#directory);
    if (identity !== undefined && !identity.isAlone) return;
    // Check that the seed still exists, or an empty tree would become the fleet's.
    if ((yield* this.#seed()) === undefined)
      throw corrupt(`${snapshots} is empty, but had the data from which ensemble ${ensembleId} was founded`);
    yield* disk.remove(`${snapshots}/${IDENTITY_FILE}.tmp`);
    yield* writeIdentity(disk, snapshots, ensembleId);
  }

  *#read(name: string): Steps<InstanceRecord | undefined> {
    const directory = this.#directory;
    const text = yield* this.#disk.readUtf8(`${directory}/${INSTANCE_FILE}`);
    const advice = 'Nothing was changed: use an empty directory';
    if (text === undefined) return undefined;
    const stored = parseRecord(text);
    if (stored === undefined) throw corrupt(`${directory}/${INSTANCE_FILE} is corrupt. ${advice}`);
    if (stored.name === name) return yield* this.#withForcedIdentity(stored);
    const renaming = 'To keep the data under the new name, found the fleet from it with `zab-ensemble restore`';
    throw new DataError(
      'FOREIGN',
      `${directory} belongs to the name ${stored.name}, not to ${name}. ${advice}. ${renaming}`,
    );
  }

  /** `members --force` changes the identity of the replica, which must be known before the first status is sent. */
  *#withForcedIdentity(record: InstanceRecord): Steps<InstanceRecord> {
    const identity = yield* storedIdentity(this.#disk, this.#directory);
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
        run(this.#clock, steps, (error, value) => {
          this.#inFlight--;
          if (error === null) resolve(value as T);
          else reject(storageError(error));
        });
      });
    this.#inFlight++;
    const result = this.#last.then(start, start);
    this.#last = result;
    return result;
  }
}
