import { fileURLToPath } from 'node:url';
import { expect, it } from 'vitest';
import { SqliteStorage } from '../../../../examples/sqlite-storage/sqlite-storage.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { StorageCalls } from '../../../../src/testing/conformance/storage/calls.ts';
import { sampleEntries, showEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { bundle } from '../../../support/bundle.ts';
import { RunningChild } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

it('the SQLite example is locked while its process lives, and recovers from kill -9 inside a transaction', async () => {
  const directory = temporaryDirectory('sqlite');
  const program = fileURLToPath(await bundle(new URL('./sqlite-writer.ts', import.meta.url)));
  const writer = new RunningChild(process.execPath, [program, directory]);
  await writer.says(/stopped/);
  const calls = new StorageCalls(new SqliteStorage(directory), systemClock());
  await expect(calls.open()).rejects.toMatchObject({ code: 'DIRECTORY_LOCKED' });
  await writer.stop('SIGKILL');
  await calls.open();
  expect(await calls.recover()).toMatchObject({
    snapshot: 'none',
    entries: sampleEntries(1, 1, 200, '', 2000).map(showEntry),
  });
  await calls.append(...sampleEntries(1, 201, 202));
  await calls.close();
});
