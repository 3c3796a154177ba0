import { expect, test } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { sampleEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

const OPTIONS = { dataDir: '/d' };

test('a large append is written in batches, and is either refused or durable in its entirety', async () => {
  const disk = new LabDisk();
  const calls = disk.storage(OPTIONS);
  await calls.open();
  await calls.recover();
  const entries = Array.from({ length: 7 }, (_, i) => sampleEntry(1, i + 1, '', 1_000_000));
  await expect(calls.append(...entries, sampleEntry(1, 9))).rejects.toThrow('cannot follow');
  await calls.append(...entries);
  // The header of the file, and two batches.
  expect(disk.journal.filter((line) => /^write .*\/log\./.test(line))).toHaveLength(3);
  const after = new LabDisk(1, disk.image()).storage(OPTIONS);
  await after.open();
  expect((await after.recover()).lastZxid).toEqual(makeZxid(1, 7));
});
