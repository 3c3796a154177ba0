import { cpSync } from 'node:fs';
import { join } from 'node:path';
import sqlite, { type Database } from 'node-sqlite3-wasm';
import { systemClock } from 'zab-ensemble';
import type { StorageHarness } from 'zab-ensemble/testing';
import { openDatabase } from './database.ts';
import { keyOf } from './encoding.ts';
import { SqliteStorage } from './sqlite-storage.ts';

/** A harness with every ability, which keeps its files in the empty directory `root`. */
export function sqliteHarness(root: string): Required<StorageHarness> {
  const connections: Database[] = [];
  let crashes = 0;
  let beforeWrite = (): void => {};
  const directory = () => join(root, String(crashes));

  function connect(path: string): Database {
    const db = openDatabase(path);
    connections.push(db);
    const run = db.run.bind(db);
    db.run = (sql, values) => {
      try {
        beforeWrite();
      } catch {
        throw new sqlite.SQLite3Error('disk I/O error');
      }
      return run(sql, values);
    };
    return db;
  }

  const reopen = () => new SqliteStorage(directory(), connect);
  return {
    storage: reopen(),
    clock: systemClock(),
    reopen,
    // A copy of the files is what a killed process would leave, and the old store cannot reach it.
    crash() {
      const old = directory();
      crashes++;
      cpSync(old, directory(), { recursive: true });
    },
    interceptWrites(before) {
      beforeWrite = before;
    },
    damageEntry(zxid) {
      const db = openDatabase(directory());
      db.run('DELETE FROM log WHERE zxid = ?', keyOf(zxid));
      db.close();
    },
    async dispose() {
      for (const db of connections) if (db.isOpen) db.close();
    },
  };
}
