import type Long from 'long';
import type { SnapshotSource } from '../../../base/model/records.ts';
import { ZXID_NONE } from '../../../base/model/zxid.ts';
import type { Clock } from '../../../seams/clock.ts';
import type { Logger } from '../../../seams/logger.ts';
import type { Recovered, RecoverySink, Storage } from '../../../seams/storage.ts';
import type { LogEntry } from '../../../zab/entry.ts';
import type { CallbackWatch } from './callback-watch.ts';
import { equal } from './equal.ts';
import { KeepingSink } from './sinks.ts';

/** What {@link StorageCalls.recover} gives. */
export interface RecoveredHistory extends Recovered {
  readonly snapshot: string;
  readonly entries: readonly string[];
}

/**
 * The calls of a storage as promises. Each checks that its callback comes once and not before the
 * call has returned.
 */
export class StorageCalls {
  constructor(
    readonly storage: Storage,
    readonly clock: Clock,
    public watch?: CallbackWatch,
  ) {}

  /** What `open` has given: the configuration that was kept. */
  config: string | undefined;

  /** Called inside each callback, before the store can do anything else. */
  onCallback: (method: string) => void = () => {};

  async open(serverId = 1, logger: Logger = () => {}): Promise<void> {
    this.config = await this.call<string | undefined>('open', (done) =>
      this.storage.open({ serverId, clock: this.clock, logger }, done),
    );
  }

  keepConfig(text: string): Promise<void> {
    return this.call('keepConfig', (done) => this.storage.keepConfig?.(text, done));
  }

  keepIdentity(text: string): Promise<void> {
    return this.call('keepIdentity', (done) => this.storage.keepIdentity?.(text, done));
  }

  quarantine(reason: 'corrupt' | 'diverged'): Promise<string | undefined> {
    return this.call('quarantine', (done) => this.storage.quarantine?.(reason, done));
  }

  /** Recovers a history whose snapshots are samples. */
  async recover(): Promise<RecoveredHistory> {
    const sink = new KeepingSink();
    const found = await this.recoverInto(sink);
    equal(found.snapshotZxid, sink.content?.zxid ?? ZXID_NONE, 'snapshotZxid');
    return { ...found, snapshot: sink.describeSample(), entries: sink.entries };
  }

  async recoverInto(sink: RecoverySink): Promise<Recovered> {
    const found = await this.call<Recovered | undefined>('recover', (done) => this.storage.recover(sink, done));
    if (found === undefined) throw new Error('a successful recovery must report what it found');
    return found;
  }

  append(...entries: LogEntry[]): Promise<void> {
    return this.call('append', (done) => this.storage.append(entries, done));
  }

  truncate(zxid: Long): Promise<void> {
    return this.call('truncate', (done) => this.storage.truncate(zxid, done));
  }

  setAcceptedEpoch(epoch: number): Promise<void> {
    return this.call('setAcceptedEpoch', (done) => this.storage.setAcceptedEpoch(epoch, done));
  }

  setCurrentEpoch(epoch: number): Promise<void> {
    return this.call('setCurrentEpoch', (done) => this.storage.setCurrentEpoch(epoch, done));
  }

  installSnapshot(source: SnapshotSource): Promise<void> {
    return this.call('installSnapshot', (done) => this.storage.installSnapshot(source, done));
  }

  saveSnapshot(source: SnapshotSource): Promise<void> {
    return this.call('saveSnapshot', (done) => this.storage.saveSnapshot(source, done));
  }

  async readLog(
    after: Long,
    upTo: Long,
    maxBytes = 1e9,
    maxEntries = Infinity,
    orSnapshot?: boolean,
  ): Promise<string[]> {
    const read = new KeepingSink();
    let count = 0;
    const sink = (entry: LogEntry): boolean => {
      read.entry(entry);
      return ++count < maxEntries;
    };
    await this.call('readLog', (done) => this.storage.readLog(after, upTo, maxBytes, sink, done, orSnapshot));
    return read.entries;
  }

  purge(keep: number): Promise<void> {
    return this.call('purge', (done) => this.storage.purge(keep, done));
  }

  close(): Promise<void> {
    return this.call('close', (done) => this.storage.close(() => done(null)));
  }

  /** Makes a call of `method`, and resolves to the value that its callback receives. */
  call<T = void>(method: string, start: (done: (error?: Error | null, value?: T) => void) => unknown): Promise<T> {
    return new Promise((resolve, reject) => {
      let hasReturned = false;
      let callbacks = 0;
      let arrived: (() => void) | undefined;
      const violated = (problem: string, options?: ErrorOptions): void => {
        const error = new Error(`${method} ${problem}`, options);
        if (this.watch !== undefined) this.watch.report(error);
        else if (callbacks > 1) throw error;
        else reject(error);
      };
      const threw = (cause: unknown): void => violated(`threw instead of calling its callback: ${cause}`, { cause });
      try {
        const result = start((error, value) => {
          if (++callbacks > 1) return violated('called its callback twice');
          if (!hasReturned) return violated('called its callback synchronously');
          arrived?.();
          this.onCallback(method);
          if (error === null || error === undefined) resolve(value as T);
          else if (error.message) reject(error);
          else violated(`passed "${error}" to its callback, which is neither null nor an Error with a message`);
        });
        hasReturned = true;
        if (result instanceof Promise) result.catch(threw);
        if (callbacks === 0) arrived = this.watch?.expect({ method, returnedPromise: result instanceof Promise });
      } catch (error) {
        threw(error);
      }
    });
  }
}
