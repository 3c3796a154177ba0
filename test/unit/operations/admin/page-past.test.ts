import Long from 'long';
import { afterAll, describe, expect, it, vi } from 'vitest';
import { formatZxid, openAt } from '../../../../src/index.ts';
import { pageArchive } from '../../../../src/nodejs/archive.ts';
import { type PageArchive, PastTrees } from '../../../../src/operations/admin/page-archive.ts';
import type { Moment, PastTree } from '../../../../src/operations/archive/past-tree.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { as, ask, askJson, startServer, stopServers } from './http.ts';

const directory = temporaryDirectory('page-past');

afterAll(async () => {
  await stopServers();
});

describe('PastTrees', () => {
  const position = (lastZxid: number, epoch = 1) => ({ epoch, lastZxid: Long.fromNumber(lastZxid, true) });
  const { signal } = new AbortController();

  function treesOf(open: PageArchive['openAt']): PastTrees {
    return new PastTrees({ openAt: open, beginning: async () => 0 } as unknown as PageArchive);
  }

  it('builds one tree at a time, cancels the running build and skips abandoned ones', async () => {
    const builds: { moment: Moment; signal: AbortSignal; end: (error: Error) => void }[] = [];
    const trees = treesOf((moment, signal) => new Promise((_, end) => builds.push({ moment, signal, end })));
    const requests = [1, 2, 3].map((time) => {
      const controller = new AbortController();
      return { controller, result: trees.at({ time }, position(9), controller.signal).catch((error) => error.code) };
    });
    await eventually('the first build', () => builds.length > 0);
    requests[0].controller.abort();
    requests[1].controller.abort();
    expect(builds.map(({ signal }) => signal.aborted)).toEqual([true]);
    builds[0].end(new Error('cancelled'));
    expect(await requests[1].result).toBe('ABORTED');
    await eventually('the next build', () => builds.length > 1);
    expect(builds.map(({ moment }) => moment)).toEqual([{ time: 1 }, { time: 3 }]);
  });

  it('reuses only the last tree, and only while the log and the epoch cannot have changed it', async () => {
    const open = vi.fn(async () => ({ lastZxid: position(5).lastZxid }) as PastTree);
    const trees = treesOf(open);
    const isBuilt = async (time: number, lastZxid: number, epoch?: number) => {
      open.mockClear();
      await trees.at({ time }, position(lastZxid, epoch), signal);
      return open.mock.calls.length === 1;
    };
    expect([await isBuilt(1, 5), await isBuilt(1, 5)]).toEqual([true, false]);
    expect([await isBuilt(1, 6), await isBuilt(1, 7)]).toEqual([true, false]);
    expect([await isBuilt(2, 7), await isBuilt(1, 7), await isBuilt(1, 7, 2)]).toEqual([true, true, true]);
  });

  it('builds a tree again once the replica serves, which can confirm it', async () => {
    const { lastZxid } = position(5);
    const open = vi.fn<PageArchive['openAt']>(async () => ({ lastZxid }) as PastTree);
    const trees = treesOf(open);
    for (const applied of [undefined, lastZxid, lastZxid])
      await trees.at({ time: 1 }, { ...position(5), applied }, signal);
    expect(open.mock.calls.map(([, , applied]) => applied)).toEqual([undefined, lastZxid]);
  });
});

it('shows the tree after a zxid, and no time before a live restore', async () => {
  const { node, port } = await startServer({ dataDir: directory, admin: { restore: true } });
  const admin = as('digest any:thing');
  const dataAt = async (at: unknown) => askJson(port, `/api/znode?path=/a&at=${at}`);
  const session = await node.openSession();
  await session.create('/a', 'saved');
  const saved = formatZxid(session.lastZxid);
  const { bytes: body } = await ask(port, '/commands/snapshot', admin);
  await session.setData('/a', 'lost');
  const before = Date.now();
  expect(await dataAt(saved)).toMatchObject({ data: btoa('saved') });
  expect(await dataAt(before)).toMatchObject({ data: btoa('lost') });
  expect(await dataAt('0xg')).toEqual({ error: expect.stringContaining('point in time') });
  const abandoned = pageArchive(directory, undefined).openAt({ time: before }, AbortSignal.abort());
  await expect(abandoned).rejects.toMatchObject({ code: 'ABORTED' });
  await eventually('the next millisecond', () => Date.now() > before);

  expect(await ask(port, '/commands/restore', { ...admin, body })).toMatchObject({ status: 200 });
  expect(await dataAt(before)).toEqual({ error: expect.stringContaining('no past state is known') });
  await node.openSession();
  expect(await dataAt(before)).toEqual({ error: expect.stringContaining('do not go back to that time') });
  await expect(openAt(directory, { time: before })).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  expect(await dataAt((await askJson(port, '/api/beginning')).time)).toMatchObject({ data: btoa('saved') });
});
