import { writeSync } from 'node:fs';
import { openDatabase } from '../../../../examples/sqlite-storage/database.ts';
import { SqliteStorage } from '../../../../examples/sqlite-storage/sqlite-storage.ts';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { SampleSource, sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';

/* This program appends 200 entries, and then stops in the middle of a transaction that has deleted them. */

const db = openDatabase(process.argv[2]);
// These settings make the unfinished transaction overwrite pages, and spill them to the disk.
db.exec('PRAGMA cache_size = 1; PRAGMA secure_delete = ON');
const calls = new StorageCalls(new SqliteStorage(process.argv[2], () => db), systemClock());
await calls.open();
await calls.recover();
await calls.append(...sampleEntries(1, 1, 200, '', 2000));
await calls.installSnapshot(
  new SampleSource(makeZxid(2, 1), 10, 30, () => {
    writeSync(1, 'stopped\n');
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
  }),
);
