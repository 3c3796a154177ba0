import type Long from 'long';
import { ZabError } from '../../base/model/errors.ts';
import type { SnapshotSource } from '../../base/model/records.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Done, Recovered, RecoverySink, Storage, StorageOptions } from '../../seams/storage.ts';
import type { LogEntry } from '../../zab/entry.ts';
import type { EpochName } from './epochs.ts';
import type { Steps } from './steps.ts';
import { storageError } from './storage-error.ts';
import type { StorageQueue } from './storage-queue.ts';

/** The arguments of {@link Storage.readLog}. */
export interface WantedRange {
  readonly after: Long;
  readonly upTo: Long;
  readonly maxBytes: number;
  readonly orSnapshot: boolean | undefined;
}

/**
 * What a {@link Storage} does between `open` and `close`. A method is called only when it is allowed to run: all but
 * the early ones after a recovery, and those that change the history exclusively. The caller closes the snapshots that
 * they receive.
 */
export interface Store {
  readonly calls: StorageQueue;
  /** Returns the stored configuration. After a failure the store holds no resources. */
  open(): Steps<string | undefined>;
  recover(sink: RecoverySink): Steps<Recovered>;
  truncate(zxid: Long): Steps<void>;
  setEpoch(name: EpochName, epoch: number): Steps<void>;
  keepConfig(text: string): Steps<void>;
  keepIdentity(text: string): Steps<void>;
  markCommitted?(zxid: Long): void;
  /** Returns where the old data is, if it can be inspected. */
  quarantine(reason: 'corrupt' | 'diverged'): Steps<string | undefined>;
  installSnapshot(source: SnapshotSource): Steps<void>;
  /** The snapshot must not take effect before `logged` has completed. */
  saveSnapshot(source: SnapshotSource, logged: Steps<void>): Steps<void>;
  readLog(range: WantedRange, sink: (entry: LogEntry) => boolean): Steps<void>;
  purge(keep: number): Steps<void>;
  /** Ends the calls with this reason and releases everything. */
  close(reason: Error, done: () => void): void;
}

/**
 * Decides, for every kind of storage, which calls can run when. Each `open` creates a new store, so a closed one cannot
 * write into the next (ZOOKEEPER-4712, ZOOKEEPER-4541, ZOOKEEPER-4502).
 */
export class OpenableStorage<S extends Store> implements Storage {
  readonly #name: string;
  readonly #newStore: (options: StorageOptions) => S;
  #store: S | null = null;
  /** The clock of the last `open`. */
  #clock: Clock | null = null;

  /** `name` is the prefix of error messages. */
  constructor(name: string, newStore: (options: StorageOptions) => S) {
    this.#name = name;
    this.#newStore = newStore;
  }

  get logBytesSinceSnapshot(): number {
    return this.#store?.calls.log.bytesSinceSnapshot ?? 0;
  }

  open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void {
    if (this.#store !== null) {
      options.clock.defer(() => done(new ZabError('DIRECTORY_LOCKED', `${this.#name}: the store is already open`)));
      return;
    }
    const store = this.#newStore(options);
    this.#store = store;
    this.#clock = options.clock;
    store.calls.queue({
      name: 'open',
      isEarly: true,
      steps: () => store.open(),
      done: (error, config) => {
        if (error !== null && this.#store === store) this.#store = null;
        done(error, config);
      },
    });
  }

  recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void {
    const store = this.opened(done);
    store?.calls.queue({
      name: 'recover',
      isEarly: true,
      exclusive: 'the history is being recovered again',
      *steps() {
        store.calls.isRecovered = false;
        const found = yield* store.recover(sink);
        store.calls.isRecovered = true;
        return found;
      },
      done,
    });
  }

  append(entries: readonly LogEntry[], done: Done): void {
    this.opened(done)?.calls.append(entries, done);
  }

  truncate(zxid: Long, done: Done): void {
    const store = this.opened(done);
    store?.calls.queue({
      name: 'truncate',
      exclusive: 'the log is being truncated',
      steps: () => store.truncate(zxid),
      done,
    });
  }

  setAcceptedEpoch(epoch: number, done: Done): void {
    this.#setEpoch('acceptedEpoch', epoch, done);
  }

  setCurrentEpoch(epoch: number, done: Done): void {
    this.#setEpoch('currentEpoch', epoch, done);
  }

  #setEpoch(name: EpochName, epoch: number, done: Done): void {
    const store = this.opened(done);
    store?.calls.queue({ name, overlaps: name === 'acceptedEpoch', steps: () => store.setEpoch(name, epoch), done });
  }

  /**
   * Nothing is acknowledged before this completes, neither entries nor a new leader. Removed members might be gone
   * permanently, and a restart with the previous membership would wait for them.
   */
  keepConfig(text: string, done: Done): void {
    const store = this.opened(done);
    store?.calls.queue({
      name: 'keepConfig',
      isEarly: true,
      isConcurrent: true,
      steps: () => store.keepConfig(text),
      done,
    });
  }

  markCommitted(zxid: Long): void {
    this.#store?.markCommitted?.(zxid);
  }

  keepIdentity(text: string, done: Done): void {
    if (!/^[ -~]*$/.test(text))
      return this.#refuse(done, `an identity must be one line of printable ASCII, not ${JSON.stringify(text)}`);
    const store = this.opened(done);
    store?.calls.queue({ name: 'keepIdentity', isEarly: true, steps: () => store.keepIdentity(text), done });
  }

  quarantine(reason: 'corrupt' | 'diverged', done: (error: Error | null, place?: string) => void): void {
    if (reason !== 'corrupt' && reason !== 'diverged')
      return this.#refuse(done, `${reason} is not a valid quarantine reason`);
    const store = this.opened(done);
    store?.calls.queue({
      name: 'quarantine',
      isEarly: true,
      exclusive: 'the history is being quarantined',
      steps: () => store.quarantine(reason),
      done,
    });
  }

  installSnapshot(source: SnapshotSource, done: Done): void {
    const store = this.opened(done);
    if (store === null) return source.close();
    store.calls.queue({
      name: 'installSnapshot',
      exclusive: 'a snapshot is replacing the history',
      steps: () => store.installSnapshot(source),
      release: () => source.close(),
      done,
    });
  }

  saveSnapshot(source: SnapshotSource, done: Done): void {
    const store = this.opened(done);
    if (store === null) return source.close();
    const { calls } = store;
    calls.job({
      name: 'saveSnapshot',
      isSingle: true,
      frees: true,
      steps: () => {
        calls.log.roll();
        // The log must hold every transaction that the snapshot contains before the snapshot takes effect. Otherwise a
        // crash in between would leave a gap in the log.
        return store.saveSnapshot(source, calls.allAppended());
      },
      release: () => source.close(),
      done,
    });
  }

  readLog(
    after: Long,
    upTo: Long,
    maxBytes: number,
    sink: (entry: LogEntry) => boolean,
    done: Done,
    orSnapshot?: boolean,
  ): void {
    const store = this.opened(done);
    store?.calls.job({
      name: 'readLog',
      steps: () => store.readLog({ after, upTo, maxBytes, orSnapshot }, sink),
      done,
    });
  }

  purge(keep: number, done: Done): void {
    if (!Number.isSafeInteger(keep) || keep < 1) return this.#refuse(done, `purge cannot keep ${keep} snapshots`);
    const store = this.opened(done);
    store?.calls.job({ name: 'purge', isSingle: true, frees: true, steps: () => store.purge(keep), done });
  }

  close(done: () => void): void {
    const store = this.#store;
    if (store === null) return this.#later(done);
    store.close(new Error(`${this.#name}: the store is closed`), () => {
      if (this.#store === store) this.#store = null;
      done();
    });
  }

  /** Null while it is closed. */
  protected get store(): S | null {
    return this.#store;
  }

  /** The open store. Without one, calls `done` with an error and returns null. */
  protected opened(done: Done): S | null {
    if (this.#store === null) this.#refuse(done, 'the store is not open');
    return this.#store;
  }

  #refuse(done: Done, problem: string): void {
    this.#later(() => done(storageError(new Error(`${this.#name}: ${problem}`))));
  }

  /** Before the first `open` there is no clock, so a promise defers the call. */
  #later(fn: () => void): void {
    if (this.#clock === null) void Promise.resolve().then(fn);
    else this.#clock.defer(fn);
  }
}
