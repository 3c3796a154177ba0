import sqlite, { type Database } from 'node-sqlite3-wasm';
import type { Done, Recovered, RecoverySink, SnapshotSource, Storage, StorageOptions } from 'zab-ensemble';
import { DataError, epochOf, type LogEntry, type Long, systemClock, ZXID_NONE } from 'zab-ensemble';
import { openDatabase } from './database.ts';
import { encodeSnapshot, keyOf, replaySnapshot } from './encoding.ts';
import { follows, type Tables, tablesOf } from './tables.ts';

type Callback<T> = (error: Error | null, value?: T) => void;

/**
 * A store on SQLite: `createEnsembleNode({ storage: new SqliteStorage('data') })`. Each call is one synchronous
 * transaction, and a snapshot is one row, which suits a tree of a few megabytes. A larger one would delay heartbeats.
 */
export class SqliteStorage implements Storage {
  readonly directory: string;
  readonly connect: typeof openDatabase;
  logBytesSinceSnapshot = 0;
  #db: Database | undefined;
  #clock = systemClock();
  #isRecovered = false;
  #failure: Error | undefined;

  constructor(directory: string, connect = openDatabase) {
    this.directory = directory;
    this.connect = connect;
  }

  open({ serverId, clock }: StorageOptions, done: Callback<string>): void {
    this.#clock = clock;
    this.#report(done, () => {
      const db = this.connect(this.directory);
      try {
        const { serverId: owner = serverId, config } = tablesOf(db).state();
        if (owner !== serverId) throw new DataError('FOREIGN', `${this.directory} belongs to server ${owner}`);
        tablesOf(db).update({ serverId });
        this.#db = db;
        return config;
      } catch (error) {
        db.close();
        throw error;
      }
    });
  }

  recover(sink: RecoverySink, done: Callback<Recovered>): void {
    this.#transact('early', done, (tables) => {
      this.#isRecovered = false;
      this.logBytesSinceSnapshot = 0;
      const lastZxid = tables.lastZxid();
      const [snapshotZxid = ZXID_NONE] = tables.newest('snapshots', 1);
      const snapshot = tables.get('snapshots', snapshotZxid);
      if (snapshot) replaySnapshot(snapshot, sink);
      for (const entry of tables.entriesBetween(snapshotZxid, lastZxid)) {
        this.logBytesSinceSnapshot += entry.bytes.length;
        sink.entry(entry);
      }
      const currentEpoch = Math.max(tables.state().currentEpoch, epochOf(lastZxid));
      tables.update({ currentEpoch, acceptedEpoch: Math.max(tables.state().acceptedEpoch, currentEpoch) });
      this.#isRecovered = true;
      const { acceptedEpoch, identity, whenEmpty } = tables.state();
      return { lastZxid, snapshotZxid, acceptedEpoch, currentEpoch, identity, whenEmpty };
    });
  }

  append(entries: readonly LogEntry[], done: Done): void {
    this.#transact('normal', done, (tables) => {
      for (const [i, { zxid, bytes }] of entries.entries()) {
        if (!follows(entries[i - 1]?.zxid ?? tables.lastZxid(), zxid)) throw new Error(`cannot append ${keyOf(zxid)}`);
        tables.put('log', zxid, bytes);
      }
      for (const { bytes } of entries) this.logBytesSinceSnapshot += bytes.length;
    });
  }

  truncate(zxid: Long, done: Done): void {
    this.#transact('normal', done, (tables) => {
      const isKnown = zxid.isZero() || tables.get('log', zxid) || tables.get('snapshots', zxid);
      if (!isKnown || keyOf(zxid) < tables.state().start) throw new Error(`${keyOf(zxid)} is not in the history`);
      tables.remove('>', zxid);
    });
  }

  setAcceptedEpoch(epoch: number, done: Done): void {
    this.#transact('normal', done, (tables) => {
      if (epoch < tables.state().acceptedEpoch) throw new Error(`epoch ${epoch} is below the accepted one`);
      tables.update({ acceptedEpoch: epoch });
    });
  }

  setCurrentEpoch(epoch: number, done: Done): void {
    this.#transact('normal', done, (tables) => {
      const { currentEpoch, acceptedEpoch } = tables.state();
      if (epoch < currentEpoch || epoch > acceptedEpoch) throw new Error(`epoch ${epoch} is past or not accepted`);
      tables.update({ currentEpoch: epoch, whenEmpty: undefined });
    });
  }

  keepConfig(config: string, done: Done): void {
    this.#transact('early', done, (tables) => tables.update({ config }));
  }

  keepIdentity(identity: string, done: Done): void {
    this.#transact('early', done, (tables) => tables.update({ identity }));
  }

  quarantine(_reason: string, done: Done): void {
    this.#transact('early', done, (tables) => {
      tables.remove('>=', ZXID_NONE);
      tables.update({ start: '', currentEpoch: 0, whenEmpty: 'wait' });
    });
  }

  installSnapshot(source: SnapshotSource, done: Done): void {
    this.#transact('normal', done, (tables) => {
      tables.remove('>=', ZXID_NONE);
      tables.put('snapshots', source.zxid, encodeSnapshot(source));
      tables.update({ start: keyOf(source.zxid), whenEmpty: undefined });
      this.logBytesSinceSnapshot = 0;
    });
    source.close();
  }

  saveSnapshot(source: SnapshotSource, done: Done): void {
    this.logBytesSinceSnapshot = 0;
    this.#transact('background', done, (tables) => tables.put('snapshots', source.zxid, encodeSnapshot(source)));
    source.close();
  }

  readLog(...[after, upTo, maxBytes, sink, done, orSnapshot]: Parameters<Storage['readLog']>): void {
    this.#transact('background', done, (tables) => {
      const isKnown = tables.get('log', after) || (orSnapshot && tables.get('snapshots', after));
      if (!isKnown) throw new Error(`${keyOf(after)} is not in the log`);
      let total = 0;
      for (const entry of tables.entriesBetween(after, upTo)) {
        total += entry.bytes.length;
        if (total > maxBytes) throw new Error(`the range has more than ${maxBytes} bytes`);
        if (!sink(entry)) break;
      }
    });
  }

  purge(keep: number, done: Done): void {
    this.#transact('background', done, (tables) => {
      if (keep < 1) throw new Error('at least one snapshot must be kept');
      const oldest = tables.newest('snapshots', keep).at(-1);
      if (!oldest) return;
      tables.remove('<', oldest);
      tables.update({ start: keyOf(oldest) });
    });
  }

  close(done: () => void): void {
    this.#report(done, () => this.#db?.close());
    this.#db = undefined;
    this.#failure = undefined;
    this.#isRecovered = false;
  }

  /** An `early` call can precede the recovery. A `background` call can fail without breaking the store. */
  #transact<T>(kind: 'normal' | 'early' | 'background', done: Callback<T>, work: (tables: Tables) => T): void {
    this.#report(done, () => {
      const db = this.#db;
      if (!db) throw new Error(`${this.directory} is not open`);
      if (this.#failure) throw this.#failure;
      if (!this.#isRecovered && kind !== 'early') throw new Error(`${this.directory} has not been recovered`);
      try {
        db.exec('BEGIN');
        const value = work(tablesOf(db));
        db.run('COMMIT');
        return value;
      } catch (error) {
        if (error instanceof sqlite.SQLite3Error && kind !== 'background') this.#failure = error;
        if (db.inTransaction) db.exec('ROLLBACK');
        throw error;
      }
    });
  }

  /** Does the work now, and reports its outcome at the end of the turn. */
  #report<T>(done: Callback<T>, work: () => T | undefined): void {
    try {
      const value = work();
      this.#clock.defer(() => done(null, value));
    } catch (error) {
      this.#clock.defer(() => done(error as Error));
    }
  }
}
