import { closeSync, fsyncSync, mkdirSync, openSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import sqlite, { type Database } from 'node-sqlite3-wasm';
import { ZabError } from 'zab-ensemble';

/*
 * Opens a database so that it survives `kill -9`. WebAssembly has no file locks, so node-sqlite3-wasm locks with a
 * directory, which outlives a killed process. It also never rolls back the journal that such a process leaves, whereas
 * it does recover a write-ahead log. With a native driver, SETUP is all that you need from this file.
 */

const SETUP = `
  PRAGMA locking_mode = EXCLUSIVE;
  PRAGMA journal_mode = WAL;
  PRAGMA synchronous = FULL;
  BEGIN EXCLUSIVE;
  CREATE TABLE IF NOT EXISTS log (zxid TEXT PRIMARY KEY, bytes BLOB NOT NULL);
  CREATE TABLE IF NOT EXISTS snapshots (zxid TEXT PRIMARY KEY, bytes BLOB NOT NULL);
  CREATE TABLE IF NOT EXISTS state (id INTEGER PRIMARY KEY, json TEXT NOT NULL);
  COMMIT;`;

/** The directories that this process has open. */
const inUse = new Set<string>();

/** Opens the database in `path`, and locks it until it is closed or the process ends. */
export function openDatabase(path: string): Database {
  mkdirSync(path, { recursive: true });
  const directory = realpathSync(path);
  if (inUse.has(directory)) throw new ZabError('DIRECTORY_LOCKED', `${directory} is already open`);
  const db = new sqlite.Database(join(directory, 'zab.db'));
  const close = db.close.bind(db);
  db.close = () => {
    close();
    inUse.delete(directory);
    rmSync(join(directory, `owner.${process.pid}`), { force: true });
  };
  inUse.add(directory);
  try {
    claim(directory);
    db.exec(SETUP);
    // The names of new files must be durable too. Windows cannot sync a directory.
    if (process.platform !== 'win32') for (const parent of [directory, dirname(directory)]) sync(parent);
    return db;
  } catch (error) {
    db.close();
    throw error;
  }
}

/**
 * Removes the lock of a dead process. Each process registers before it looks for others, so two cannot both succeed.
 * This relies on process ids: do not share the directory between running containers, machines or threads.
 */
function claim(directory: string): void {
  writeFileSync(join(directory, `owner.${process.pid}`), '');
  for (const name of readdirSync(directory)) {
    const pid = Number(/^owner\.(\d+)$/.exec(name)?.[1]);
    if (!pid || pid === process.pid) continue;
    if (isRunning(pid)) throw new ZabError('DIRECTORY_LOCKED', `${join(directory, name)}: that process holds the lock`);
    rmSync(join(directory, name), { force: true });
  }
  rmSync(join(directory, 'zab.db.lock'), { recursive: true, force: true });
}

function isRunning(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return (error as NodeJS.ErrnoException).code !== 'ESRCH';
  }
}

function sync(directory: string): void {
  const descriptor = openSync(directory, 'r');
  try {
    fsyncSync(descriptor);
  } finally {
    closeSync(descriptor);
  }
}
