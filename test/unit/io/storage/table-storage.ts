import {
  type Clock,
  counterOf,
  DataError,
  type Done,
  epochOf,
  LogEntry,
  Long,
  makeZxid,
  parseZxidHex,
  type Recovered,
  type RecoverySink,
  type SnapshotDigest,
  type SnapshotHead,
  type SnapshotSource,
  type Storage,
  type StorageOptions,
  ZabError,
  type ZnodeRecord,
  ZXID_NONE,
  zxidHex,
} from '../../../../src/index.ts';

/*
 * A synchronous storage, as one over SQLite would be. It follows the doc comments of `Storage` and uses only the public
 * API. Each method is one transaction, which is durable when the method returns.
 */

/** The database, which outlives a process. Rows are keyed by {@link keyOf}. */
export class Tables {
  readonly log = new Map<string, Uint8Array>();
  readonly snapshots = new Map<string, string>();
  isLocked = false;
  /** Whether the log starts at the first transaction. */
  isLogComplete = true;
  serverId?: number;
  acceptedEpoch = 0;
  currentEpoch = 0;
  config?: string;
  identity?: string;
  whenEmpty?: 'wait';
}

interface Snapshot {
  readonly head: SnapshotHead;
  readonly nodes: ZnodeRecord[];
  readonly digest: SnapshotDigest | null;
}

type Callback<T> = (error: Error | null, value?: T) => void;

/** Text that sorts like the unsigned zxid. */
const keyOf = (zxid: Long): string => zxidHex(zxid).padStart(16, '0');
const zxidOf = (key: string): Long => parseZxidHex(key) as Long;
const NONE = keyOf(ZXID_NONE);

const keysOf = (table: ReadonlyMap<string, unknown>): string[] => [...table.keys()].sort();

function deleteWhere(table: Map<string, unknown>, condition: (key: string) => boolean): void {
  for (const key of keysOf(table).filter(condition)) table.delete(key);
}

function follows(last: Long, next: Long): boolean {
  if (epochOf(next) === epochOf(last)) return counterOf(next) === counterOf(last) + 1;
  return epochOf(next) > epochOf(last) && counterOf(next) === 1;
}

function serialise(source: SnapshotSource): string {
  const nodes: ZnodeRecord[] = [];
  for (let batch = source.next(500); batch.length > 0; batch = source.next(500)) nodes.push(...batch);
  const snapshot: Snapshot = { head: source.head, nodes, digest: source.digest() };
  return JSON.stringify(snapshot, (_, value) => (Long.isLong(value) ? { long: [value.high, value.low] } : value));
}

const deserialise = (text: string): Snapshot =>
  JSON.parse(text, (_, value) => (value?.long ? makeZxid(value.long[0], value.long[1]) : value));

export class TableStorage implements Storage {
  logBytesSinceSnapshot = 0;
  #state: 'closed' | 'open' | 'recovered' = 'closed';
  #clock: Pick<Clock, 'defer'> = { defer: queueMicrotask };

  constructor(readonly tables: Tables) {}

  open({ serverId, clock }: StorageOptions, done: Callback<string>): void {
    this.#clock = clock;
    this.#complete(done, () => {
      const { tables } = this;
      if (tables.isLocked) throw new ZabError('DIRECTORY_LOCKED', 'the database is in use');
      tables.serverId ??= serverId;
      if (tables.serverId !== serverId) throw new DataError('FOREIGN', `the database is server ${tables.serverId}'s`);
      tables.isLocked = true;
      this.#state = 'open';
      return tables.config;
    });
  }

  recover(sink: RecoverySink, done: Callback<Recovered>): void {
    this.#whenOpen(done, (tables) => {
      const base = keysOf(tables.snapshots).at(-1);
      if (base !== undefined) {
        const { head, nodes, digest } = deserialise(tables.snapshots.get(base) as string);
        sink.begin(zxidOf(base), head);
        sink.nodes(nodes);
        sink.end(digest);
      }
      const entries = this.#entriesAfter(base ?? NONE);
      for (const entry of entries) sink.entry(entry);
      this.logBytesSinceSnapshot = entries.reduce((sum, { bytes }) => sum + bytes.length, 0);
      const lastZxid = this.#lastZxid();
      tables.currentEpoch = Math.max(tables.currentEpoch, epochOf(lastZxid));
      tables.acceptedEpoch ||= tables.currentEpoch;
      this.#state = 'recovered';
      const { acceptedEpoch, currentEpoch, identity, whenEmpty } = tables;
      return { lastZxid, snapshotZxid: zxidOf(base ?? NONE), acceptedEpoch, currentEpoch, identity, whenEmpty };
    });
  }

  append(entries: readonly LogEntry[], done: Done): void {
    this.#whenRecovered(done, ({ log }) => {
      if (!entries.every(({ zxid }, i) => follows(entries[i - 1]?.zxid ?? this.#lastZxid(), zxid)))
        throw new Error('the entries do not continue the history');
      for (const { zxid, bytes } of entries) {
        log.set(keyOf(zxid), Uint8Array.from(bytes));
        this.logBytesSinceSnapshot += bytes.length;
      }
    });
  }

  truncate(zxid: Long, done: Done): void {
    this.#whenRecovered(done, ({ log, snapshots, isLogComplete }) => {
      const end = keyOf(zxid);
      const isKnown = end === NONE || log.has(end) || snapshots.has(end);
      const isRecoverable = isLogComplete || keysOf(snapshots).some((key) => key <= end);
      if (!isKnown || !isRecoverable) throw new Error(`cannot truncate to ${end}`);
      for (const table of [log, snapshots]) deleteWhere(table, (key) => key > end);
    });
  }

  setAcceptedEpoch(epoch: number, done: Done): void {
    this.#whenRecovered(done, (tables) => {
      if (epoch < tables.acceptedEpoch) throw new Error(`cannot accept epoch ${epoch}`);
      tables.acceptedEpoch = epoch;
    });
  }

  setCurrentEpoch(epoch: number, done: Done): void {
    this.#whenRecovered(done, (tables) => {
      if (epoch < tables.currentEpoch || epoch > tables.acceptedEpoch) throw new Error(`cannot enter epoch ${epoch}`);
      tables.currentEpoch = epoch;
      tables.whenEmpty = undefined;
    });
  }

  keepConfig(text: string, done: Done): void {
    this.#whenOpen(done, (tables) => {
      tables.config = text;
    });
  }

  keepIdentity(text: string, done: Done): void {
    this.#whenOpen(done, (tables) => {
      tables.identity = text;
    });
  }

  quarantine(_reason: string, done: Done): void {
    this.#whenOpen(done, (tables) => {
      this.#clearHistory();
      tables.isLogComplete = true;
      tables.currentEpoch = 0;
      tables.whenEmpty = 'wait';
    });
  }

  installSnapshot(source: SnapshotSource, done: Done): void {
    this.#whenRecovered(done, (tables) => {
      const text = serialise(source);
      this.#clearHistory();
      tables.snapshots.set(keyOf(source.zxid), text);
      tables.isLogComplete = false;
      tables.whenEmpty = undefined;
    });
    source.close();
  }

  saveSnapshot(source: SnapshotSource, done: Done): void {
    this.#whenRecovered(done, ({ snapshots }) => {
      this.logBytesSinceSnapshot = 0;
      snapshots.set(keyOf(source.zxid), serialise(source));
    });
    source.close();
  }

  readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done): void {
    this.#whenRecovered(done, ({ log }) => {
      if (!log.has(keyOf(after))) throw new Error(`${keyOf(after)} is not in the log`);
      let [last, bytes] = [after, 0];
      for (const entry of this.#entriesAfter(keyOf(after))) {
        if (keyOf(entry.zxid) > keyOf(upTo)) return;
        if (!follows(last, entry.zxid)) throw new Error(`the log has a gap after ${keyOf(last)}`);
        bytes += entry.bytes.length;
        if (bytes > maxBytes) throw new Error(`the range has more than ${maxBytes} bytes`);
        if (!sink(entry)) return;
        last = entry.zxid;
      }
    });
  }

  purge(keep: number, done: Done): void {
    this.#whenRecovered(done, (tables) => {
      if (keep < 1) throw new Error('at least one snapshot must be kept');
      const [oldest] = keysOf(tables.snapshots).slice(-keep);
      if (oldest === undefined) return;
      for (const table of [tables.log, tables.snapshots]) deleteWhere(table, (key) => key < oldest);
      tables.isLogComplete = false;
    });
  }

  close(done: () => void): void {
    if (this.#state !== 'closed') this.tables.isLocked = false;
    this.#state = 'closed';
    this.#clock.defer(done);
  }

  #lastZxid(): Long {
    const { log, snapshots } = this.tables;
    return zxidOf([...log.keys(), ...snapshots.keys()].sort().at(-1) ?? NONE);
  }

  #entriesAfter(after: string): LogEntry[] {
    const { log } = this.tables;
    const keys = keysOf(log).filter((key) => key > after);
    return keys.map((key) => new LogEntry(zxidOf(key), Uint8Array.from(log.get(key) as Uint8Array)));
  }

  #clearHistory(): void {
    this.tables.log.clear();
    this.tables.snapshots.clear();
    this.logBytesSinceSnapshot = 0;
  }

  #whenRecovered(done: Done, work: (tables: Tables) => void): void {
    this.#whenOpen(done, (tables) => {
      if (this.#state !== 'recovered') throw new Error('the database has not been recovered');
      work(tables);
    });
  }

  #whenOpen<T>(done: Callback<T>, work: (tables: Tables) => T | undefined): void {
    this.#complete(done, () => {
      if (this.#state === 'closed') throw new Error('the database is closed');
      return work(this.tables);
    });
  }

  /** Does the work now, and reports its outcome at the end of the turn. */
  #complete<T>(done: Callback<T>, work: () => T | undefined): void {
    try {
      const value = work();
      this.#clock.defer(() => done(null, value));
    } catch (error) {
      this.#clock.defer(() => done(error as Error));
    }
  }
}
