import type Long from 'long';
import { DataError } from '../../base/model/errors.ts';
import type { SnapshotDigest, SnapshotHead, SnapshotSource, ZnodeRecord } from '../../base/model/records.ts';
import { compareZxid, epochOf, followsInHistory, formatZxid, ZXID_NONE, zxidEquals } from '../../base/model/zxid.ts';
import { partitionPoint } from '../../base/util/partition-point.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Done, Recovered, RecoverySink, Storage, StorageOptions } from '../../seams/storage.ts';
import { LogEntry } from '../../zab/entry.ts';
import { checkEpoch, type EpochName, type Epochs } from './epochs.ts';
import { OpenableStorage, type Store, type WantedRange } from './openable-storage.ts';
import { type Steps, step } from './steps.ts';
import { type Log, StorageQueue } from './storage-queue.ts';

/** Log entries or znodes processed at a time before the event loop gets a turn. */
const SLICE = 1024;

interface StoredSnapshot {
  readonly zxid: Long;
  readonly head: SnapshotHead;
  readonly nodes: readonly ZnodeRecord[];
  readonly digest: SnapshotDigest | null;
}

/** The data that survives a restart, like the content of a disk. */
interface StoredData {
  serverId: number | undefined;
  /** Oldest first. `log` continues the first of them, or starts at the first transaction. */
  snapshots: StoredSnapshot[];
  log: LogEntry[];
  epochs: Epochs;
  config?: string;
  identity?: string;
  whenEmpty?: 'wait';
}

/**
 * Storage in memory, for tests and simulations. The data survives `close` and a new `open`, as a
 * disk survives a restart of the process. Writes that were not reported durable before `close` are
 * lost.
 */
export function memoryStorage(): Storage {
  const kept: StoredData = {
    serverId: undefined,
    snapshots: [],
    log: [],
    epochs: { acceptedEpoch: 0, currentEpoch: 0 },
  };
  return new MemoryStorage('memory storage', (options) => new MemoryStore(kept, options));
}

class MemoryStorage extends OpenableStorage<MemoryStore> {
  readonly maxSnapSizeLimitInKb = 16_384;
}

/** The store from `open` to `close`. After `close` it changes nothing in `StoredData`. */
class MemoryStore implements Store {
  readonly #stored: StoredData;
  readonly #serverId: number;
  readonly #clock: Clock;
  readonly #log: MemoryLog;
  readonly calls: StorageQueue;

  constructor(kept: StoredData, { serverId, clock }: StorageOptions) {
    this.#stored = kept;
    this.#serverId = serverId;
    this.#clock = clock;
    this.#log = new MemoryLog(kept, clock, () => this.calls.pump());
    this.calls = new StorageQueue(clock, this.#log, () => false);
  }

  *open(): Steps<string | undefined> {
    yield* this.#turn();
    this.#stored.serverId ??= this.#serverId;
    const { serverId } = this.#stored;
    if (serverId !== this.#serverId)
      throw new DataError('FOREIGN', `memory storage: it belongs to server ${serverId}, not to ${this.#serverId}`);
    return this.#stored.config;
  }

  close(reason: Error, done: () => void): void {
    this.calls.end(reason);
    this.calls.whenIdle(() => this.#clock.defer(done));
  }

  *recover(sink: RecoverySink): Steps<Recovered> {
    const { snapshots, log } = this.#stored;
    const base = snapshots.at(-1);
    if (base !== undefined) {
      sink.begin(base.zxid, base.head);
      for (let at = 0; at < base.nodes.length; at += SLICE) {
        sink.nodes(base.nodes.slice(at, at + SLICE));
        yield* this.#pause();
      }
      sink.end(base.digest);
    }
    const from = base === undefined ? 0 : firstAfter(log, base.zxid);
    let bytes = 0;
    for (let at = from; at < log.length; at++) {
      const { zxid, bytes: payload } = log[at];
      // A new entry each time, because a restart must not find what the state machine attached to
      // the old one.
      sink.entry(new LogEntry(zxid, payload));
      bytes += payload.length;
      if ((at - from) % SLICE === SLICE - 1) yield* this.#pause();
    }
    const last = endOf(this.#stored);
    this.#log.reset(last, bytes);
    // Like the file storage after a crash between the end of a synchronisation and setCurrentEpoch
    // (ZOOKEEPER-1653, ZOOKEEPER-2354).
    const { acceptedEpoch, currentEpoch } = this.#stored.epochs;
    const reached = epochOf(last);
    this.#stored.epochs = {
      acceptedEpoch: Math.max(acceptedEpoch, reached),
      currentEpoch: Math.max(currentEpoch, reached),
    };
    const { epochs, identity, whenEmpty } = this.#stored;
    return { lastZxid: last, snapshotZxid: base?.zxid ?? ZXID_NONE, ...epochs, identity, whenEmpty };
  }

  *truncate(zxid: Long): Steps<void> {
    yield* this.#turn();
    const { snapshots, log } = this.#stored;
    const kept = snapshots.filter((snapshot) => compareZxid(snapshot.zxid, zxid) <= 0);
    const end = firstAfter(log, zxid);
    const isEntry = end > 0 && zxidEquals(log[end - 1].zxid, zxid);
    const isBase = kept.length > 0 ? zxidEquals(kept[kept.length - 1].zxid, zxid) : zxidEquals(zxid, ZXID_NONE);
    const rebuildable = kept.length > 0 || log.length === 0 || followsInHistory(ZXID_NONE, log[0].zxid);
    if (!rebuildable || !(isEntry || isBase)) throw new Error(`truncate: ${formatZxid(zxid)} is not in the log`);
    this.#stored.snapshots = kept;
    this.#stored.log = log.slice(0, end);
    this.#log.reset(zxid, this.#log.bytesSinceSnapshot);
  }

  *setEpoch(name: EpochName, epoch: number): Steps<void> {
    yield* this.#turn();
    checkEpoch(this.#stored.epochs, name, epoch);
    this.#stored.epochs = { ...this.#stored.epochs, [name]: epoch };
    if (name === 'currentEpoch') this.#stored.whenEmpty = undefined;
  }

  *keepConfig(text: string): Steps<void> {
    yield* this.#turn();
    this.#stored.config = text;
  }

  *keepIdentity(text: string): Steps<void> {
    yield* this.#turn();
    this.#stored.identity = text;
  }

  /** Drops the history: no operator could inspect it in memory. */
  *quarantine(): Steps<undefined> {
    yield* this.#turn();
    const kept = this.#stored;
    kept.epochs = { acceptedEpoch: Math.max(kept.epochs.acceptedEpoch, epochOf(endOf(kept))), currentEpoch: 0 };
    kept.snapshots = [];
    kept.log = [];
    kept.whenEmpty = 'wait';
    this.#log.reset(ZXID_NONE, 0);
  }

  *installSnapshot(source: SnapshotSource): Steps<void> {
    const snapshot = yield* this.#pull(source);
    this.#stored.snapshots = [snapshot];
    this.#stored.log = [];
    this.#stored.whenEmpty = undefined;
    this.#log.reset(source.zxid, 0);
  }

  *saveSnapshot(source: SnapshotSource, logged: Steps<void>): Steps<void> {
    const snapshot = yield* this.#pull(source);
    yield* logged;
    const others = this.#stored.snapshots.filter((other) => !zxidEquals(other.zxid, snapshot.zxid));
    this.#stored.snapshots = [...others, snapshot].sort((a, b) => compareZxid(a.zxid, b.zxid));
  }

  *#pull(source: SnapshotSource): Steps<StoredSnapshot> {
    const nodes: ZnodeRecord[] = [];
    for (let batch = source.next(SLICE); batch.length > 0; batch = source.next(SLICE)) {
      nodes.push(...batch);
      yield* this.#pause();
    }
    return { zxid: source.zxid, head: source.head, nodes, digest: source.digest() };
  }

  *readLog({ after, upTo, maxBytes, orSnapshot }: WantedRange, sink: (entry: LogEntry) => boolean): Steps<void> {
    const { log, snapshots } = this.#stored;
    const from = firstAfter(log, after);
    const isEntry = from > 0 && zxidEquals(log[from - 1].zxid, after);
    if (!isEntry && !(orSnapshot && snapshots.some(({ zxid }) => zxidEquals(zxid, after))))
      throw new Error(`readLog: ${formatZxid(after)} is not in the log`);
    let bytes = 0;
    for (let at = from; at < log.length && compareZxid(log[at].zxid, upTo) <= 0; at++) {
      if (!followsInHistory(at === from ? after : log[at - 1].zxid, log[at].zxid))
        throw new Error(`readLog: transactions are missing before ${formatZxid(log[at].zxid)}`);
      bytes += log[at].bytes.length;
      if (bytes > maxBytes) throw new Error(`readLog: more than ${maxBytes} bytes after ${formatZxid(after)}`);
      if (!sink(new LogEntry(log[at].zxid, log[at].bytes))) return;
      if ((at - from) % SLICE === SLICE - 1) yield* this.#pause();
    }
  }

  *purge(keep: number): Steps<void> {
    yield* this.#pause();
    const kept = this.#stored.snapshots.slice(-keep);
    this.#stored.snapshots = kept;
    // Keep the entry at the oldest snapshot's zxid, so that readLog can start after it.
    if (kept.length > 0)
      this.#stored.log = this.#stored.log.slice(Math.max(0, firstAfter(this.#stored.log, kept[0].zxid) - 1));
  }

  /** Waits for the end of the turn: like a disk, the store changes nothing within the turn of the call. */
  *#turn(): Steps<void> {
    yield* step((done) => this.#clock.defer(() => done(null)));
  }

  /** Gives the event loop a turn. */
  *#pause(): Steps<void> {
    yield* step((done) => void this.#clock.setTimer(0, () => done(null)));
  }
}

/** Index of the first entry beyond `zxid`. */
const firstAfter = (log: readonly LogEntry[], zxid: Long): number =>
  partitionPoint(log, (entry) => compareZxid(entry.zxid, zxid) <= 0);

function endOf({ snapshots, log }: StoredData): Long {
  const snapshot = snapshots.at(-1)?.zxid ?? ZXID_NONE;
  const entry = log.at(-1)?.zxid ?? ZXID_NONE;
  return compareZxid(entry, snapshot) > 0 ? entry : snapshot;
}

/** Gathers the entries appended in one turn and makes them durable at the end of the turn. */
class MemoryLog implements Log {
  readonly #stored: StoredData;
  readonly #clock: Clock;
  readonly #progress: () => void;
  #last: Long = ZXID_NONE;
  #entries: LogEntry[] = [];
  #waiting: Done[] = [];
  #stopped: Error | null = null;
  bytesSinceSnapshot = 0;
  readonly full = false;

  constructor(kept: StoredData, clock: Clock, progress: () => void) {
    this.#stored = kept;
    this.#clock = clock;
    this.#progress = progress;
  }

  get idle(): boolean {
    return this.#waiting.length === 0;
  }

  reset(last: Long, bytesSinceSnapshot: number): void {
    this.#last = last;
    this.bytesSinceSnapshot = bytesSinceSnapshot;
  }

  roll(): void {
    this.bytesSinceSnapshot = 0;
  }

  append(entries: readonly LogEntry[], done: Done): Error | null {
    let last = this.#last;
    for (const entry of entries) {
      if (!followsInHistory(last, entry.zxid))
        return new Error(`append: ${formatZxid(entry.zxid)} cannot follow ${formatZxid(last)}`);
      last = entry.zxid;
    }
    for (const entry of entries) {
      this.#entries.push(new LogEntry(entry.zxid, entry.bytes));
      this.bytesSinceSnapshot += entry.bytes.length;
    }
    this.#last = last;
    if (this.#waiting.push(done) === 1) this.#clock.defer(this.#flush);
    return null;
  }

  stop(error: Error, done: () => void): void {
    this.#stopped = error;
    this.#entries = [];
    for (const waiting of this.#waiting.splice(0)) waiting(error);
    done();
  }

  #flush = (): void => {
    if (this.#stopped !== null) return;
    for (const entry of this.#entries) this.#stored.log.push(entry);
    this.#entries = [];
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const done of waiting) done(null);
    this.#progress();
  };
}
