import { expect, it } from 'vitest';
import { makeZxid, ZXID_NONE, type Zxid } from '../../../../src/base/model/zxid.ts';
import { epochFiles, Past, type PastFile } from '../../../simulation/scenarios/past.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

/** Reads at most `count` entries of such a directory, and resolves with their counters. */
async function opened(files: readonly PastFile[]) {
  const disk = new LabDisk();
  for (const [name, content] of [...files, ...epochFiles(2, 2)]) disk.put(`/data/${name}`, content);
  const calls = disk.storage({ dataDir: '/data' });
  await calls.open();
  const sink = { begin: () => {}, nodes: () => {}, end: () => {}, entry: () => {} };
  await disk.kernel.keepRunning(new Promise<unknown>((resolve) => calls.storage.recover(sink, resolve)));
  const read = (after: Zxid, count: number) =>
    disk.kernel.keepRunning(
      new Promise<number[]>((resolve, reject) => {
        const counters: number[] = [];
        const done = (error: Error | null) => (error === null ? resolve(counters) : reject(error));
        calls.storage.readLog(after, makeZxid(9, 9), 1e9, ({ zxid }) => counters.push(zxid.low) < count, done, true);
      }),
    );
  return { disk, read };
}

it('a read starts at a snapshot only if the log continues it', async () => {
  const past = new Past();
  const empty = past.snapshot();
  const received = past.create(1, 1, '/a').create(1, 2, '/b').snapshot();
  past.create(2, 1, '/c').create(2, 2, '/d');
  const { read } = await opened([empty, received, past.log(2, 4)]);
  expect(await read(makeZxid(1, 2), 5)).toEqual([1, 2]);
  await expect(read(ZXID_NONE, 5)).rejects.toThrow(/transactions are missing/);
});

it('a read continues where an earlier one has ended, without reading the start of the file', async () => {
  const past = new Past();
  const empty = past.snapshot();
  for (let i = 1; i <= 9; i++) past.create(1, i, `/${i}`);
  const [name, content] = past.log(0, 9);
  const { disk, read } = await opened([empty, [name, content]]);
  expect(await read(ZXID_NONE, 4)).toEqual([1, 2, 3, 4]);
  disk.put(`/data/${name}`, (content as Uint8Array).with(30, 0xff));
  expect(await read(makeZxid(1, 4), 2)).toEqual([5, 6]);
  await expect(read(makeZxid(1, 2), 2)).rejects.toThrow(/corrupt at offset 16/);
});

it('a read passes a torn write that the next file continues, as a recovery does', async () => {
  const past = new Past();
  const empty = past.snapshot();
  for (let i = 1; i <= 4; i++) past.create(1, i, `/${i}`);
  const [name, content] = past.log(0, 3);
  const { read } = await opened([empty, [name, (content as Uint8Array).slice(0, -5)], past.log(2, 4)]);
  expect(await read(ZXID_NONE, 9)).toEqual([1, 2, 3, 4]);
});
