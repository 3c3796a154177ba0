import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { beforeAll, describe, expect, it } from 'vitest';
import { temporaryDirectory } from '../../support/directories.ts';
import { decodedLogs, decodedSnapshots, unpack, writeFiles } from '../io/storage/datadirs.ts';
import { snappyStream } from '../io/storage/snappy.ts';
import { run } from './in-process.ts';
import { run as runProcess } from './server-process.ts';

/* `history` and `show` on directories that Apache ZooKeeper has left behind. */

const folder = temporaryDirectory('files');
const NAME = 'standalone-default';
const dataDir = join(folder, NAME);
beforeAll(() => writeFiles(dataDir, unpack(NAME)));

const fileOf = (name: string): string => join(dataDir, 'version-2', name);
const linesOf = (text: string): string[] => text.split('\n').slice(0, -1);
const objectsOf = (text: string): Record<string, unknown>[] => linesOf(text).map((line) => JSON.parse(line));

/** A copy of a file with one byte changed, or truncated. */
function damaged(name: string, at: number, how: 'flip' | 'cut'): string {
  const bytes = readFileSync(fileOf(name));
  bytes[at] ^= 0x55;
  const path = join(folder, name);
  writeFileSync(path, how === 'cut' ? bytes.subarray(0, at) : bytes);
  return path;
}

describe('history', () => {
  it('prints what happened to a znode, and when', async () => {
    const { code, stdout } = await run('history', dataDir, '/app');
    expect(code).toBe(0);
    const lines = linesOf(stdout);
    expect(lines[0]).toMatch(/^2026-11-22T\S+Z 0x2 0x\w+ created "root of app"$/);
    expect(lines.at(-1)).toMatch(/ dataChanged "version 4"$/);
  });

  it('prints a range as JSON', async () => {
    const { code, stdout } = await run('history', '--json', '-r', '--from', '0x3', '--to', '0xb', dataDir, '/app');
    expect(code).toBe(0);
    const changes = objectsOf(stdout);
    expect(changes.map(({ zxid }) => Number(zxid))).toEqual([3, 4, 5, 6, 7, 8, 9, 10, 11]);
    expect(changes.at(-1)).toMatchObject({ type: 'created', path: '/app/container/child', data: 'c' });
    const time = String(changes[4].time);
    const later = objectsOf(
      (await run('history', '--json', '-r', '--from', time, '--to', time, dataDir, '/app')).stdout,
    );
    expect(later).toContainEqual(changes[4]);
    expect(new Set(later.map((change) => change.time))).toEqual(new Set([time]));
  });

  it('accepts an otherwise invalid configuration file with a separate log directory', async () => {
    const [home, log] = [join(folder, 'home'), join(folder, 'log')];
    for (const [path, bytes] of unpack(NAME)) writeFiles(path.includes('/log.') ? log : home, new Map([[path, bytes]]));
    const file = join(folder, 'zoo.cfg');
    writeFileSync(file, `dataDir=${home}\ndataLogDir=${log}\nserver.1=nowhere\n`);
    expect(await run('history', file, '/app')).toEqual(await run('history', dataDir, '/app'));
    writeFileSync(file, 'clientPort=2181\n');
    expect(await run('history', file, '/app')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('dataDir is not set'),
    });
  });

  it('prints all changes before a corruption', async () => {
    const broken = join(folder, 'broken');
    writeFiles(broken, unpack(NAME));
    const [name, { records }] = decodedLogs(NAME).at(-1)!;
    const bytes = readFileSync(fileOf(name));
    bytes[records[2].offset + 20] ^= 1;
    writeFileSync(join(broken, 'version-2', name), bytes);
    const whole = linesOf((await run('history', '-r', dataDir, '/')).stdout);
    const { code, stdout, stderr } = await run('history', '-r', broken, '/');
    const lines = linesOf(stdout);
    expect(lines.length).toBeGreaterThan(10);
    expect(lines.length).toBeLessThan(whole.length);
    expect(lines).toEqual(whole.slice(0, lines.length));
    expect([code, stderr]).toEqual([1, expect.stringContaining(`corrupt at offset ${records[2].offset}`)]);
  });

  it('reports errors in the command line and the files', async () => {
    expect(await run('history', dataDir)).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('expected 2 arguments, got 1\n\nUsage:'),
    });
    expect(await run('history', '--from', 'noon', dataDir, '/')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('not noon'),
    });
    const { code, stderr } = await run('history', join(folder, 'nowhere'), '/');
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(/^zab-ensemble: \S+nowhere is not a ZooKeeper data directory: .*\n$/),
    ]);
  });
});

it('show distinguishes a truncated Snappy snapshot from a corrupt one', async () => {
  const path = join(folder, 'invalid.snappy');
  const bytes = snappyStream(readFileSync(fileOf('snapshot.33')), 1000);
  writeFileSync(path, bytes.subarray(0, -1));
  expect(await run('show', path)).toMatchObject({ code: 3, stderr: expect.stringContaining('end of file') });
  writeFileSync(path, bytes.fill(0xff, 16, 20));
  expect(await run('show', path)).toMatchObject({ code: 1, stderr: expect.stringContaining('a block length') });
});

describe('show', () => {
  it('prints every transaction of a log', async () => {
    for (const [name, { records }] of decodedLogs(NAME)) {
      const { code, stdout, stderr } = await run('show', '--json', fileOf(name));
      expect([code, stderr]).toEqual([0, '']);
      expect(objectsOf(stdout).map(({ zxid }) => zxid)).toEqual(records.map(({ decoded }) => decoded.hdr.zxid));
    }
  });

  it('prints every znode of a snapshot, compressed or not', async () => {
    const packed = join(folder, 'snapshot.33.gz');
    writeFileSync(packed, gzipSync(readFileSync(fileOf('snapshot.33'))));
    const snappy = join(folder, 'snapshot.33.snappy');
    writeFileSync(snappy, snappyStream(readFileSync(fileOf('snapshot.33')), 1000));
    for (const [path, found] of [
      [snappy, decodedSnapshots(NAME).at(-1)![1]],
      [fileOf(decodedSnapshots(NAME).at(-1)![0]), decodedSnapshots(NAME).at(-1)![1]],
      [packed, decodedSnapshots(NAME).at(-1)![1]],
    ] as const) {
      const { code, stdout } = await run('show', path);
      expect(code).toBe(0);
      const znodes = linesOf(stdout).filter((line) => line.startsWith('znode '));
      expect(znodes.map((line) => line.split(' ')[1])).toEqual(found.nodes.map((node) => node.path || '/'));
    }
  });

  it('prints a corrupt log up to the corruption, and reports it', async () => {
    const [name, { records }] = decodedLogs(NAME)[0];
    const at = records.length >> 1;
    const { code, stdout, stderr } = await run('show', damaged(name, records[at].offset + 20, 'flip'));
    expect(linesOf(stdout)).toHaveLength(at);
    expect([code, stderr]).toEqual([
      1,
      expect.stringContaining(`corrupt at offset ${records[at].offset}: a checksum mismatch`),
    ]);
    const cut = await run('show', '--json', damaged(name, records[at].offset + 20, 'cut'));
    expect(linesOf(cut.stdout)).toHaveLength(at);
    expect([cut.code, JSON.parse(cut.stderr)]).toEqual([
      3,
      { error: 'UNFINISHED', message: expect.stringContaining(`offset ${records[at].offset}`) },
    ]);
  });

  it('prints a corrupt snapshot up to the corruption, and reports it', async () => {
    const [name, { nodes }] = decodedSnapshots(NAME).at(-1)!;
    const bytes = readFileSync(fileOf(name));
    // The first byte of a length.
    const at = bytes.indexOf(nodes[20].path) - 4;
    const { code, stdout, stderr } = await run('show', damaged(name, at, 'flip'));
    expect(linesOf(stdout).filter((line) => line.startsWith('znode '))).toHaveLength(20);
    expect([code, stderr]).toEqual([1, expect.stringMatching(/invalid znode near offset \d+/)]);
    expect(await run('show', damaged(name, at, 'cut'))).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('the file ends inside the znodes'),
    });
  });

  it('sets the exit code of the process', async () => {
    const [name, { records }] = decodedLogs(NAME)[0];
    expect(await runProcess('show', damaged(name, records[3].offset + 20, 'flip'))).toMatchObject({
      code: 1,
      signal: null,
    });
    expect(await runProcess('history', '--help')).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Usage: zab-ensemble history /),
    });
  });

  it('rejects other files', async () => {
    const { code, stderr } = await run('show', join(dataDir, 'version-2', '..', '..', 'no'));
    expect([code, stderr]).toEqual([1, expect.stringContaining('no such file')]);
    writeFileSync(join(folder, 'text'), 'hello');
    expect(await run('show', join(folder, 'text'))).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('neither a transaction log nor a snapshot'),
    });
  });
});
