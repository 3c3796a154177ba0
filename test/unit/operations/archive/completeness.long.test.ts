import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { checkData } from '../../../../src/cli/inspect.ts';
import { backup, createEnsembleNode, MemoryNetwork, openAt, restore, systemClock } from '../../../../src/index.ts';
import { sample } from '../../../support/thorough.ts';
import { run } from '../../cli/in-process.ts';
import { unpack, writeFiles } from '../../io/storage/datadirs.ts';
import { createEach, logsOf, scratch, withServer } from './server.ts';

/* No reader takes a part of a history for the whole. */

const check = (dataDir: string, dataLogDir?: string): Promise<void> =>
  checkData({ id: 1, servers: [], standalone: true, dataDir, dataLogDir }, () => {});

async function expectRefused(dataDir: string, reason: RegExp): Promise<void> {
  const refusal = { code: 1, stderr: expect.stringMatching(reason) };
  expect(await run('backup', dataDir, `${dataDir}-backups`)).toMatchObject(refusal);
  expect(readdirSync(`${dataDir}-backups`)).toEqual([]);
  expect(await run('history', dataDir, '/a')).toMatchObject(refusal);
  expect(await run('restore', dataDir, `${dataDir}-restored`)).toMatchObject(refusal);
  await expect(check(dataDir)).rejects.toThrow(reason);
}

it.each<[string, (logs: string[]) => unknown]>(
  sample(
    [
      ['every log file is deleted', (logs) => logs.map((log) => rmSync(log))],
      ['the first log file is deleted', (logs) => rmSync(logs[0])],
      ['the log of an epoch in the middle is deleted', (logs) => rmSync(logs[1])],
      ['the last log file is deleted', (logs) => rmSync(logs[2])],
      ['the last log file is truncated', (logs) => truncateSync(logs[2], 100)],
    ],
    2,
  ),
)('refuses a directory where %s', async (_, damage) => {
  const dataDir = scratch()('data');
  await createEach({ dataDir }, '/a', '/b', '/c');
  damage(logsOf(dataDir));
  await expectRefused(dataDir, /were durable and are missing/);
  expect((await openAt(dataDir, { time: Date.now() })).damage).toMatch(/missing/);
});

it('refuses a ZooKeeper directory whose log is elsewhere, and saves its snapshot on request', async () => {
  const at = scratch();
  await createEach({ dataDir: at('data'), dataLogDir: at('log') }, '/a');
  for (const name of ['log-dir', 'watermark']) rmSync(at(`data/version-2/zab-ensemble.${name}`));
  await expectRefused(at('data'), /no transaction log continues the snapshot 0x0/);
  expect(await backup(at('data'), at('all'), { dataLogDir: at('log') })).toMatchObject({ znodes: 5 });
  expect(await backup(at('data'), at('part'), { moment: { zxid: '0x0' } })).toMatchObject({ znodes: 4 });
});

it('finds a log that is not in a new dataLogDir yet, and refuses that of another server', async () => {
  const at = scratch();
  await createEach({ dataDir: at('data'), dataLogDir: at('log') }, '/a');
  mkdirSync(at('new/version-2'), { recursive: true });
  expect(await backup(at('data'), at('backups'), { dataLogDir: at('new') })).toMatchObject({ znodes: 5 });
  await check(at('data'), at('new'));
  await createEach({ dataDir: at('other'), dataLogDir: at('new') }, '/b');
  await expect(backup(at('data'), at('backups'), { dataLogDir: at('new') })).rejects.toThrow('does not belong to');
});

it('does not combine a copied directory with the log that its original has continued', async () => {
  const at = scratch();
  const live = { dataDir: at('data'), dataLogDir: at('log') };
  const copy = { dataDir: at('data-copy'), dataLogDir: at('log-copy') };
  await createEach(live, '/a');
  cpSync(live.dataDir, copy.dataDir, { recursive: true });
  cpSync(live.dataLogDir, copy.dataLogDir, { recursive: true });
  await createEach(live, '/later');
  await expectRefused(copy.dataDir, /data-copy is a copy of \S+data, which has written to \S+log since/);
  const refusal = { name: 'ZabError', code: 'FOREIGN', message: expect.stringContaining('is a copy of') };
  await expect(backup(copy.dataDir, at('none'))).rejects.toMatchObject(refusal);
  await expect(createEach({ dataDir: copy.dataDir }, '/b')).rejects.toMatchObject(refusal);
  const names = (options) => withServer(options, (node) => node.tree.getChildren('/').sort());
  expect(await names(copy)).toEqual(['a', 'zookeeper']);
  // The original is not a copy, under whatever name, and a stale copy of its log is completed.
  symlinkSync(live.dataDir, at('link'));
  expect(await backup(at('link'), at('backups'))).toMatchObject({ znodes: 6 });
  cpSync(live.dataLogDir, at('moved'), { recursive: true });
  await createEach(live, '/last');
  expect(await names({ dataDir: at('link'), dataLogDir: at('moved') })).toEqual(['a', 'last', 'later', 'zookeeper']);
});

it('backs up a directory with Snappy snapshots, also without the start of its log', async () => {
  const at = scratch();
  writeFiles(at('data'), unpack('standalone-snappy'));
  const { znodes } = await backup(at('data'), at('whole'));
  expect(znodes).toBeGreaterThan(50);
  rmSync(logsOf(at('data'))[0]);
  expect(await backup(at('data'), at('purged'))).toMatchObject({ znodes });
});

it('refuses a log that ends before an unreadable snapshot', async () => {
  const dataDir = scratch()('data');
  await createEach({ dataDir }, '/a');
  writeFileSync(join(dataDir, 'version-2', 'snapshot.500000007.snappy'), 'compressed');
  await expectRefused(dataDir, /snapshot\.500000007\.snappy/);
});

it('does not back up a history that is being replaced, which a start would complete', async () => {
  const at = scratch();
  await createEach({ dataDir: at('data') }, '/a');
  const { file, zxid } = await backup(at('data'), at('backups'));
  const pending = at(`data/version-2/install.${zxid.toString(16)}`);
  renameSync(file, pending);
  await expect(backup(at('data'), at('backups'))).rejects.toThrow('has not finished replacing its history');
  await check(at('data'));
  expect(existsSync(pending)).toBe(true);
});

it('does not back up a member that waits for its first synchronisation', async () => {
  const at = scratch();
  const servers = [1, 2].map((id) => ({ id, host: `server${id}`, quorumPort: 1, electionPort: 2 }));
  const options = { id: 1, servers, dataDir: at('data') };
  // The second start writes a watermark.
  for (let start = 0; start < 2; start++) {
    await using node = createEnsembleNode({ ...options, transport: new MemoryNetwork(systemClock()).transport() });
    await Promise.race([node.start(), new Promise((resolve) => node.once('role', resolve))]);
  }
  await expect(backup(at('data'), at('backups'))).rejects.toThrow('has not synchronised yet');
  await checkData(options, () => {});
});

it('accepts directories that legitimately have no log', async () => {
  const at = scratch();
  await withServer({ dataDir: at('unused') }, () => {});
  await restore((await backup(at('unused'), at('backups'))).file, at('restored'));
  for (const dataDir of [at('unused'), at('restored')]) {
    await check(dataDir);
    expect(await backup(dataDir, at('again'))).toMatchObject({ znodes: 4 });
    expect(await run('history', dataDir, '/')).toMatchObject({ code: 0 });
  }
});
