import { gzipSync } from 'node:zlib';
import { describe, expect, it, vi } from 'vitest';
import { DataError } from '../../../../src/base/model/errors.ts';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { LOG_HEADER_BYTES, RECORD_OVERHEAD } from '../../../../src/io/wire/txnlog.ts';
import { nodeGunzip } from '../../../../src/nodejs/disk/gunzip.ts';
import { SampleSource, sampleEntries, sampleEntry } from '../../../../src/testing/conformance/storage/samples.ts';
import { LabDisk } from '../../testing/lab-disk.ts';
import { CONFIG, filled, flip, opened, V2 } from './filled.ts';

const z = makeZxid;
const NEWEST = `${V2}/log.300000001`;
const WATERMARK = `${V2}/zab-ensemble.watermark`;
const CONFIG_PATH = '/d/zab-ensemble.config';
const endOfRecord = (count: number): number =>
  LOG_HEADER_BYTES + count * (sampleEntry(1, 1).bytes.length + RECORD_OVERHEAD);
const cut = (disk: LabDisk, path: string, size: number): void => disk.put(path, disk.get(path)!.slice(0, size));
const contentOf = (disk: LabDisk): string[] =>
  disk.list().map((path) => `${path} ${Buffer.from(disk.get(path)!).toString('hex')}`);

const DAMAGES: Record<string, (disk: LabDisk) => void> = {
  'a flipped bit in the last record': (disk) => flip(disk, NEWEST, endOfRecord(4) - 9),
  'a log cut inside its last record': (disk) => cut(disk, NEWEST, endOfRecord(4) - 9),
  'a log cut at a record boundary': (disk) => cut(disk, NEWEST, endOfRecord(3)),
  'the log of an earlier epoch cut at a record boundary': (disk) => cut(disk, `${V2}/log.200000001`, endOfRecord(3)),
  'a deleted newest log': (disk) => disk.remove(NEWEST),
  'a deleted log of a whole epoch': (disk) => disk.remove(`${V2}/log.200000001`),
  'a flipped bit in the snapshot': (disk) => flip(disk, `${V2}/snapshot.100000002`, 200),
  'a lower digit in acceptedEpoch': (disk) => flip(disk, `${V2}/acceptedEpoch`, 0),
  'a higher digit in currentEpoch': (disk) => flip(disk, `${V2}/currentEpoch`, 0),
  'a deleted acceptedEpoch': (disk) => disk.remove(`${V2}/acceptedEpoch`),
  'a deleted currentEpoch': (disk) => disk.remove(`${V2}/currentEpoch`),
  'a flipped bit in the identity': (disk) => flip(disk, `${V2}/zab-ensemble.identity`, 1),
  'a deleted identity': (disk) => disk.remove(`${V2}/zab-ensemble.identity`),
  'another port in the configuration': (disk) => flip(disk, CONFIG_PATH, 13),
  'a higher version in the configuration': (disk) => flip(disk, CONFIG_PATH, -1),
  'a deleted configuration': (disk) => disk.remove(CONFIG_PATH),
};

describe.each(['stop', 'kill', 'power loss'])('after a %s', (ending) => {
  it.each(Object.keys(DAMAGES))('%s is CORRUPT, changes nothing, and can be quarantined', async (name) => {
    const before = await filled();
    if (ending === 'stop') await before.calls.close();
    if (ending === 'power loss') await before.disk.kernel.sleep(1100);
    const disk = new LabDisk(1, before.disk.image(ending === 'kill' ? 'all' : 'nothing'));
    DAMAGES[name](disk);
    const content = contentOf(disk);
    const calls = await opened(disk);
    await expect(calls.recover()).rejects.toMatchObject({ name: 'ZabError', code: 'CORRUPT' });
    expect(contentOf(disk)).toEqual(content);
    await calls.quarantine('corrupt');
    await calls.close();
    await calls.open();
    const identity = name.includes('identity') ? undefined : 'ours';
    expect(await calls.recover()).toMatchObject({
      lastZxid: z(0, 0),
      acceptedEpoch: 7,
      currentEpoch: 0,
      whenEmpty: 'wait',
      identity,
    });
    expect(calls.config).toBe(name.includes('configuration') ? undefined : CONFIG);
  });
});

describe('the watermark', () => {
  it('accepts a truncation by ZooKeeper or an earlier release, and then applies again', async () => {
    const { disk, calls } = await filled();
    await calls.close();
    cut(disk, NEWEST, endOfRecord(2));
    disk.put(`${V2}/currentEpoch`, Buffer.from('4'));
    await calls.open();
    expect((await calls.recover()).lastZxid).toEqual(z(3, 2));
    expect((await (await opened(new LabDisk(1, disk.image()))).recover()).lastZxid).toEqual(z(3, 2));
    await calls.close();
    cut(disk, NEWEST, endOfRecord(1));
    await expect((await opened(disk)).recover()).rejects.toThrow('after 0x300000001 up to 0x300000002');
  });

  it('does not stop a start when it is corrupt itself, and is renewed', async () => {
    const { disk, calls } = await filled();
    await calls.close();
    for (const offset of [20, 532]) flip(disk, WATERMARK, offset);
    const logger = vi.fn();
    await calls.open(1, logger);
    expect((await calls.recover()).lastZxid).toEqual(z(3, 4));
    expect(logger).toHaveBeenCalledWith('warn', expect.stringContaining('watermark'), expect.anything());
    await calls.close();
    disk.remove(NEWEST);
    await expect((await opened(disk)).recover()).rejects.toThrow(DataError);
  });

  it('keeps a gap in a log before the snapshot from reaching a learner', async () => {
    const { disk, calls } = await filled();
    await calls.saveSnapshot(new SampleSource(z(3, 2)));
    await calls.close();
    disk.remove(`${V2}/log.200000001`);
    await calls.open();
    await calls.recover();
    await expect(calls.readLog(z(1, 3), z(3, 4))).rejects.toThrow('missing before 0x300000001');
  });

  it('may lag behind reconfigurations that lead back to the same members', async () => {
    const { disk, calls } = await filled();
    await disk.kernel.sleep(1100);
    const again = CONFIG.replace(/2$/, '6');
    await Promise.all([calls.keepConfig('server.1=b:1:2\nversion=100000003'), calls.keepConfig(again)]);
    expect((await opened(new LabDisk(1, disk.image()))).config).toBe(again);
  });

  it('adds no sync to appends and epochs', async () => {
    const { disk, calls } = await filled();
    const from = disk.journal.length;
    await calls.setAcceptedEpoch(8);
    await calls.setCurrentEpoch(8);
    await calls.append(sampleEntry(8, 1));
    expect(new Set(disk.journal.slice(from).filter((line) => line.includes(WATERMARK)))).toEqual(
      new Set([`write ${WATERMARK}`]),
    );
  });
});

it('a truncation after the newest snapshot does not read it', async () => {
  const { disk, calls } = await filled();
  const open = vi.spyOn(disk, 'open');
  await calls.truncate(z(3, 3));
  const paths = open.mock.calls.map(([path]) => path);
  expect(paths).toContain(NEWEST);
  expect(paths.filter((path) => path.includes('/snapshot.'))).toEqual([]);
});

it('every truncation is logged with its zxids', async () => {
  const logger = vi.fn();
  const { disk, calls } = await filled('/d', logger);
  await calls.truncate(z(3, 3));
  expect(logger).toHaveBeenCalledWith('info', 'truncating the log', {
    lastKept: '0x300000003',
    lastDropped: '0x300000004',
  });
  await calls.append(...sampleEntries(4, 1, 3, '', 1500));
  const torn = new LabDisk(1, disk.image());
  torn.put(`${V2}/log.400000001`, torn.get(`${V2}/log.400000001`)!.fill(0, 512, 1024));
  await (await opened(torn, '/d', logger)).recover();
  const zxids = { lastKept: '0x300000003', firstDropped: '0x400000001', lastDropped: '0x400000003' };
  expect(logger).toHaveBeenCalledWith('warn', expect.stringContaining('torn write'), expect.objectContaining(zxids));
});

it('an unsupported format and an I/O error are not corruption', async () => {
  const { disk, calls } = await filled();
  await calls.close();
  const failing = new LabDisk(1, disk.image());
  failing.failOn(/^write .*log\./, 'EIO');
  await expect((await opened(failing)).recover()).rejects.toMatchObject({ code: 'EIO' });
  disk.remove(`${V2}/snapshot.100000002`);
  disk.put(`${V2}/snapshot.100000002.gz`, gzipSync('packed'));
  await expect((await opened(disk)).recover()).rejects.toMatchObject({
    code: 'STORAGE_FAILED',
    message: expect.stringContaining('gzip'),
  });
});

it('an invalid Snappy snapshot is corruption', async () => {
  const { disk, calls } = await filled();
  await calls.close();
  disk.remove(`${V2}/snapshot.100000002`);
  disk.put(`${V2}/snapshot.100000002.snappy`, Buffer.from('packed'));
  await expect((await opened(disk)).recover()).rejects.toMatchObject({
    code: 'CORRUPT',
    message: expect.stringContaining('invalid Snappy data'),
  });
});

it('a start deletes only its own temporary files', async () => {
  const disk = new LabDisk();
  const others = ['/d/tmp.1f', '/d/tmp.cache/a', '/d/tmp.db', `${V2}/tmp.notes`, '/l/tmp.db'];
  for (const path of [...others, '/d/myid.tmp', `${V2}/tmp.1f`, '/l/version-2/tmp.log.1f'])
    disk.put(path, Buffer.from('x'));
  await opened(disk, '/l');
  expect(disk.list().filter((path) => path.includes('tmp'))).toEqual(others);
});

it('gzip data with padding is fully decompressed', async () => {
  const chunks: Uint8Array[] = [];
  const gunzip = nodeGunzip((chunk) => chunks.push(chunk));
  for (const chunk of [Buffer.concat([gzipSync('data'), Buffer.alloc(100)]), Buffer.alloc(100), Buffer.alloc(100)]) {
    expect(await new Promise((done) => gunzip.push(chunk, done))).toBeNull();
  }
  expect(await new Promise((done) => gunzip.end(done))).toBeNull();
  gunzip.close();
  expect(Buffer.concat(chunks).toString()).toBe('data');
});
