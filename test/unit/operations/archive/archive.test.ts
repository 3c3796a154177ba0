import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  backup,
  compareZxid,
  createEnsembleNode,
  type EnsembleNode,
  formatZxid,
  history,
  type Long,
  openAt,
  type PastTree,
  restore,
  type TreeReader,
  type ZnodeChange,
} from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { DIRECTORIES, decodedLogs, unpack, writeFiles } from '../../io/storage/datadirs.ts';

const root = temporaryDirectory('archive');

/** All znodes with their data and Stat, as text. */
const contentOf = (tree: Pick<TreeReader, 'walk'>): string =>
  [...tree.walk('/')]
    .map(
      ([path, znode]) =>
        `${path} ${znode.text()} ${JSON.stringify(znode.stat, (_, value) => (typeof value === 'object' ? value : String(value)))}`,
    )
    .sort()
    .join('\n');

const all = async (changes: AsyncIterable<ZnodeChange>): Promise<string[]> => {
  const lines: string[] = [];
  for await (const { type, path, zxid, data } of changes)
    lines.push(`${formatZxid(zxid)} ${type} ${path}${data ? ` ${Buffer.from(data)}` : ''}`);
  return lines;
};

interface Moment {
  readonly zxid: Long;
  readonly time: number;
  readonly content: string;
}

async function writeHistory(node: EnsembleNode, moments: Moment[], changes: string[]) {
  const session = await node.openSession();
  const remember = (zxid: Long): void => {
    moments.push({ zxid, time: Number(node.tree.getData('/a')!.stat.mtime), content: contentOf(node.tree) });
  };
  const tell = (type: string, data = ''): void => {
    changes.push(`${formatZxid(node.tree.lastZxid)} ${type} /a/x${data}`);
  };
  await session.create('/a', '');
  for (let i = 0; i < 60; i++) {
    const guest = await node.openSession();
    await guest.create('/a/x', `guest ${i}`, { mode: 'ephemeral' });
    tell('created', ` guest ${i}`);
    await session.setData('/a', `${i}`);
    remember(node.tree.lastZxid);
    await session.multi([
      { type: 'create', path: `/a/n${i}`, data: 'n' },
      { type: 'setData', path: '/a/x', data: `set ${i}` },
    ]);
    tell('dataChanged', ` set ${i}`);
    await expect(
      session.multi([
        { type: 'delete', path: '/a/x' },
        { type: 'check', path: '/a', version: 77_777 },
      ]),
    ).rejects.toThrow();
    if (i % 2 === 0) {
      await session.delete('/a/x');
      tell('deleted');
      await guest.close();
    } else {
      await guest.close();
      tell('deleted');
    }
    if (i > 10) await session.delete(`/a/n${i - 5}`);
    remember(node.tree.lastZxid);
  }
}

describe('a directory that a server is writing', () => {
  const dataDir = join(root, 'own');
  const moments: Moment[] = [];
  const changes: string[] = [];
  let node: EnsembleNode;

  beforeAll(async () => {
    const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 }];
    // A snapshot every few transactions, so that most moments have one that was written meanwhile.
    node = createEnsembleNode({
      id: 1,
      servers,
      standalone: true,
      dataDir,
      snapCount: 40,
      snapRetainCount: Number.POSITIVE_INFINITY,
    });
    await node.start();
    await writeHistory(node, moments, changes);
  });
  afterAll(async () => {
    await node.stop();
    // Rejects if the server has failed while its files were being read.
    await node.closed;
  });

  it('shows the tree as it was after each transaction', async () => {
    for (const { zxid, content } of moments) {
      const tree = await openAt(dataDir, { zxid });
      expect(contentOf(tree)).toBe(content);
      expect(tree.lastZxid).toEqual(zxid);
      expect(tree.damage).toBeUndefined();
    }
  });

  it('shows the tree as it was at a time', async () => {
    const { time } = moments[50];
    const last = await openAt(dataDir, { time });
    const before = await openAt(dataDir, { time: new Date(time - 1) });
    expect(compareZxid(last.lastZxid, moments[50].zxid)).toBeGreaterThanOrEqual(0);
    expect(compareZxid(before.lastZxid, moments[50].zxid)).toBeLessThan(0);
    expect(Number(last.getData('/a')!.text())).toBe(25);
  });

  it('reports every change of a znode', async () => {
    expect(await all(history(dataDir, '/a/x'))).toEqual(changes);
    const below = await all(history(dataDir, '/a', { recursive: true }));
    expect(below.filter((line) => line.includes('/a/x'))).toEqual(changes);
    expect(below).toHaveLength(changes.length + 1 + 60 + 60 + 49);
  });

  it('can be read in part, and rejects on an aborted signal', async () => {
    for await (const change of history(dataDir, '/a')) {
      expect(change.type).toBe('created');
      break;
    }
    const signal = AbortSignal.abort();
    await expect(openAt(dataDir, { time: 0 }, { signal })).rejects.toMatchObject({ code: 'ABORTED' });
    await expect(history(dataDir, '/a', { signal }).next()).rejects.toMatchObject({ code: 'ABORTED' });
  });

  it('rejects an invalid signal without an uncaught error', async () => {
    await expect(openAt(dataDir, { time: 0 }, { signal: false })).rejects.toThrow();
    expect((await all(history(dataDir, '/a/x'))).length).toBeGreaterThan(0);
  });

  it.runIf(has('/proc'))('closes its files when the loop exits early', async () => {
    const openFiles = () => readdirSync('/proc/self/fd').length;
    const before = openFiles();
    for (let i = 0; i < 20; i++) for await (const _ of history(dataDir, '/a')) break;
    await eventually(
      'the files are closed',
      passes(() => expect(openFiles()).toBeLessThan(before + 10)),
    );
  });
});

describe('a ZooKeeper data directory', () => {
  it.each(DIRECTORIES)('shows %s at every point in time', async (name) => {
    const dataDir = join(root, name);
    writeFiles(dataDir, unpack(name));
    const zxids = decodedLogs(name).flatMap(([, { records }]) => records.map(({ decoded }) => decoded.hdr.zxid));
    zxids.sort((a, b) => Number(a) - Number(b));
    const latest = await openAt(dataDir, { time: Date.now() });
    expect(formatZxid(latest.lastZxid)).toBe(zxids.at(-1));
    const known: PastTree[] = [];
    for (const zxid of zxids) {
      try {
        known.push(await openAt(dataDir, { zxid: zxid }));
      } catch (error) {
        // Only the first ones can be older than all files.
        expect(known).toEqual([]);
        expect(error).toMatchObject({ code: 'BAD_ARGUMENTS' });
      }
    }
    expect(contentOf(known.at(-1)!)).toBe(contentOf(latest));
  });
});

describe('corrupt and foreign files', () => {
  it('shows the history before the corruption', async () => {
    const dataDir = join(root, 'damaged');
    writeFiles(dataDir, unpack('standalone-default'));
    const [name, { records }] = decodedLogs('standalone-default').at(-1)!;
    const file = join(dataDir, 'version-2', name);
    const bytes = readFileSync(file);
    const at = records.length >> 1;
    bytes[records[at].offset + 20] ^= 1;
    writeFileSync(file, bytes);
    const tree = await openAt(dataDir, { time: Date.now() });
    expect(tree.damage).toMatch(/corrupt at offset/);
    expect(formatZxid(tree.lastZxid)).toBe(records[at - 1].decoded.hdr.zxid);
    const changes = history(dataDir, '/', { recursive: true });
    let last: ZnodeChange | undefined;
    await expect(
      (async () => {
        for await (last of changes);
      })(),
    ).rejects.toThrow('corrupt at offset');
    expect(last).toBeDefined();
  });

  it('rejects a missing data directory, an invalid time and an invalid path', async () => {
    await expect(openAt(join(root, 'nowhere'), { time: 0 })).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
    await expect(history(join(root, 'nowhere'), '/a').next()).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
    await expect(openAt(root, { time: new Date('never') })).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
    await expect(history(root, 'a').next()).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });

  it.each([undefined, '', 7, 'a\0b'])('rejects %j as a path or a moment', async (value) => {
    const bad = value as never;
    const calls = [
      () => backup(root, bad),
      () => backup(bad, join(root, 'target')),
      () => restore(root, bad),
      () => restore(bad, join(root, 'target')),
      () => openAt(bad, { time: 0 }),
      () => openAt(root, bad),
      () => history(bad, '/a').next(),
    ];
    for (const call of calls) await expect(call()).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });

  it('rejects a file as a data directory', async () => {
    const file = join(root, 'file');
    writeFileSync(file, '');
    await expect(openAt(file, { time: 0 })).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
    await expect(backup(file, join(root, 'target'))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });
});
