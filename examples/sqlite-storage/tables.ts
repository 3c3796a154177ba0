import type { Database } from 'node-sqlite3-wasm';
import { compareZxid, counterOf, DataError, epochOf, LogEntry, type Long, ZXID_NONE } from 'zab-ensemble';
import { keyOf, zxidOf } from './encoding.ts';

type Table = 'log' | 'snapshots';

interface State {
  acceptedEpoch: number;
  currentEpoch: number;
  /** The key of the earliest zxid that can be recovered. It is empty while the log is complete. */
  start: string;
  serverId?: number;
  config?: string;
  identity?: string;
  whenEmpty?: 'wait' | undefined;
}

export const follows = (last: Long, next: Long): boolean =>
  epochOf(next) === epochOf(last) ? next.equals(last.add(1)) : next.greaterThan(last) && counterOf(next) === 1;

/** The store's queries. */
export function tablesOf(db: Database) {
  const rows = (sql: string, ...values: (string | number)[]) =>
    db.all(sql, values) as { zxid: string; bytes: Uint8Array }[];
  const newest = (table: Table, count: number) =>
    rows(`SELECT zxid FROM ${table} ORDER BY zxid DESC LIMIT ?`, count).map(({ zxid }) => zxidOf(zxid));
  const state = (): State => ({
    acceptedEpoch: 0,
    currentEpoch: 0,
    start: '',
    ...JSON.parse(String(db.get('SELECT json FROM state')?.json ?? '{}')),
  });
  return {
    newest,
    state,
    lastZxid: () => [...newest('log', 1), ...newest('snapshots', 1)].sort(compareZxid).at(-1) ?? ZXID_NONE,
    get: (table: Table, zxid: Long) => rows(`SELECT bytes FROM ${table} WHERE zxid = ?`, keyOf(zxid)).at(0)?.bytes,
    put(table: Table, zxid: Long, bytes: Uint8Array): void {
      db.run(`REPLACE INTO ${table} VALUES (?, ?)`, [keyOf(zxid), bytes]);
    },
    update(changes: Partial<State>): void {
      db.run('REPLACE INTO state VALUES (1, ?)', JSON.stringify({ ...state(), ...changes }));
    },
    remove(comparison: '<' | '>' | '>=', zxid: Long): void {
      for (const table of ['log', 'snapshots']) db.run(`DELETE FROM ${table} WHERE zxid ${comparison} ?`, keyOf(zxid));
    },
    *entriesBetween(last: Long, upTo: Long): Generator<LogEntry> {
      const page = () =>
        rows('SELECT * FROM log WHERE zxid > ? AND zxid <= ? ORDER BY zxid LIMIT 100', keyOf(last), keyOf(upTo));
      for (let found = page(); found.length > 0; found = page()) {
        for (const { zxid, bytes } of found) {
          if (!follows(last, zxidOf(zxid))) throw new DataError('CORRUPT', `the log has a gap before ${zxid}`);
          last = zxidOf(zxid);
          yield new LogEntry(last, bytes);
        }
      }
    },
  };
}

export type Tables = ReturnType<typeof tablesOf>;
