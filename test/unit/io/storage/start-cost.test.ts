import { expect, it } from 'vitest';
import { JuteWriter } from '../../../../src/io/wire/jute.ts';
import { appendRecord, LOG_HEADER_BYTES, writeLogHeader } from '../../../../src/io/wire/txnlog.ts';
import type { FileSystem, OpenFile, OpenMode } from '../../../../src/seams/file-system.ts';
import { sampleEntries, sampleEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import type { DiskImage } from '../../../../src/testing/disk/disk.ts';
import { LabDisk } from '../../testing/lab-disk.ts';

/** Counts what is read from it. */
class CountingDisk extends LabDisk {
  bytesRead = 0;

  override open(path: string, mode: OpenMode, done: Parameters<FileSystem['open']>[2]): void {
    super.open(path, mode, (error, file) => done(error, file === undefined ? undefined : this.#counting(file)));
  }

  #counting(file: OpenFile): OpenFile {
    const read: OpenFile['read'] = (into, at, length, position, done) =>
      file.read(into, at, length, position, (error, count) => {
        this.bytesRead += count;
        done(error, count);
      });
    return { ...file, read };
  }
}

/** One run of a server that is killed when it has written an entry; returns the bytes that its start has read. */
async function live(image: DiskImage | undefined, epoch: number): Promise<{ bytes: number; image: DiskImage }> {
  const disk = new CountingDisk(epoch, image);
  const calls = disk.storage({ dataDir: '/d' });
  await calls.open();
  expect((await calls.recover()).entries.length).toBe(epoch - 1);
  const bytes = disk.bytesRead;
  await calls.append(sampleEntry(epoch, 1));
  disk.kill();
  return { bytes, image: disk.image('all') };
}

it('a start after many kills reads what was written, and what one run has preallocated', async () => {
  const read: number[] = [];
  let image: DiskImage | undefined;
  for (let epoch = 1; epoch <= 16; epoch++) {
    const life = await live(image, epoch);
    read.push(life.bytes);
    image = life.image;
  }
  const record = 200;
  expect(read[1]).toBeGreaterThan(record);
  expect(read[1]).toBeLessThan(0x180000);
  expect(read[15] - read[1]).toBeLessThan(15 * record);
});

it('zeros that another program has preallocated are read once', async () => {
  const disk = new CountingDisk();
  const allocated = 0x400000;
  for (let epoch = 1; epoch <= 3; epoch++) {
    const w = new JuteWriter(allocated);
    writeLogHeader(w);
    for (const entry of sampleEntries(epoch, 1, 2)) appendRecord(w, entry.bytes);
    expect(w.pos).toBeGreaterThan(LOG_HEADER_BYTES);
    disk.put(`/d/version-2/log.${epoch}00000001`, Buffer.concat([w.copy(), Buffer.alloc(allocated - w.pos)]));
  }
  const read: number[] = [];
  for (let start = 0; start < 2; start++) {
    const before = disk.bytesRead;
    const calls = disk.storage({ dataDir: '/d' });
    await calls.open();
    expect((await calls.recover()).entries.length).toBe(6);
    await calls.close();
    read.push(disk.bytesRead - before);
  }
  expect(read[0]).toBeGreaterThan(3 * allocated);
  expect(read[1]).toBeLessThan(5000);
});
