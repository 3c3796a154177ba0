import { readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { backupName } from '../../../../src/operations/archive/store/backup-names.ts';
import { directoryStore } from '../../../../src/operations/archive/store/directory-store.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';

const of = (fleet: string, ensemble: string, hour: number) =>
  backupName(fleet, ensemble.repeat(16), makeZxid(1, 1), hour * 3_600_000);

test('a write removes only the temporary files that its own fleet has left', async () => {
  const directory = temporaryDirectory('store');
  const kept = [
    `tmp.${of('staging', 'b', 1)}`,
    `tmp.1.${of('shop.eu', 'b', 1)}`,
    `tmp.1.${of('shop', 'c', 99)}`,
    'tmp.1f',
  ];
  const left = [`tmp.${of('shop', 'a', 99)}`, `tmp.1.${of('shop', 'c', 1)}`, `tmp.1.alive.shop.${'a'.repeat(16)}`];
  for (const name of [...kept, ...left]) writeFileSync(join(directory, name), '');
  await directoryStore(directory, nodeFileSystem(), systemClock()).write(of('shop', 'a', 100), [new Uint8Array(1)]);
  expect(readdirSync(directory).sort()).toEqual([of('shop', 'a', 100), ...kept].sort());
});

test('a hung mount occupies two threads at most, and works again when it returns', async () => {
  const hung = [];
  const fs = { readdir: (_path, done) => void hung.push(done) };
  const store = directoryStore('/backups', fs, systemClock());
  const calls = Array.from({ length: 6 }, () => store.list());
  await expect(store.list()).rejects.toThrow('/backups has not completed earlier calls');
  await eventually('two calls in flight', () => hung.length === 2);
  fs.readdir = (_path, done) => void setImmediate(done, null, ['entry']);
  for (const done of hung) done(null, []);
  await Promise.all(calls);
  expect([hung.length, await store.list()]).toEqual([2, ['entry']]);
});
