import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  backup,
  createEnsembleNode,
  formatZxid,
  history,
  type Long,
  MemoryNetwork,
  openAt,
  restore,
  systemClock,
  type ZnodeChange,
} from '../../../../src/index.ts';
import { history as historyIn } from '../../../../src/operations/archive/history.ts';
import { createSimulation } from '../../../../src/testing/index.ts';
import { eventually } from '../../../support/waiting.ts';
import { run } from '../../cli/in-process.ts';
import { unpack, writeFiles } from '../../io/storage/datadirs.ts';
import { askJson } from '../admin/http.ts';
import { createEach, logsOf, scratch, withServer } from './server.ts';

/* No reader presents a transaction as a fact unless the files show that it was committed. */

const LATEST = { time: Number.MAX_SAFE_INTEGER };

async function all(changes: AsyncIterable<ZnodeChange>): Promise<ZnodeChange[]> {
  const list: ZnodeChange[] = [];
  for await (const change of changes) list.push(change);
  return list;
}

/** The paths in the history, with `?` after those that are unconfirmed. */
const marked = async (dataDir: string): Promise<string[]> =>
  (await all(history(dataDir, '/', { recursive: true })))
    .filter(({ type }) => type === 'created')
    .map(({ path, unconfirmed }) => (unconfirmed ? `${path}?` : path));

const removeWatermark = (dataDir: string): void => rmSync(join(dataDir, 'version-2/zab-ensemble.watermark'));

it('marks the write that an isolated leader has logged, until that server rejoins', async () => {
  const at = scratch();
  const network = new MemoryNetwork(systemClock());
  const servers = [1, 2, 3].map((id) => ({ id, host: '127.0.0.1', quorumPort: 2880 + id, electionPort: 3880 + id }));
  const nodes = servers.map(({ id }) =>
    createEnsembleNode({
      id,
      servers,
      dataDir: at(`${id}`),
      transport: network.transport(),
      tickTime: 400,
      admin: { port: 0 },
    }),
  );
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  await Promise.all(nodes.map((node) => node.start()));
  const leader = nodes.find(({ role }) => role === 'leading')!;
  const survivor = nodes.find((node) => node !== leader)!;
  const dataDir = at(`${leader.id}`);
  const session = await leader.openSession();
  const { stat } = await session.create('/balance', '100');
  const last = formatZxid(stat.czxid);
  const page = (query: string) => askJson(leader.ports.admin!, `/api/${query}&path=/balance`);
  network.isolate(leader.id, { stall: true });
  await expect(session.setData('/balance', '999')).rejects.toMatchObject({ outcome: 'unknown' });
  await survivor.session.create('/later');
  await eventually('the commit point is stored', async () => !(await openAt(dataDir, { zxid: last })).unconfirmed);

  expect((await all(history(dataDir, '/balance'))).map(({ unconfirmed }) => unconfirmed)).toEqual([undefined, true]);
  const past = await openAt(dataDir, LATEST);
  expect([past.getData('/balance')?.text(), past.unconfirmed]).toEqual(['999', true]);
  expect(formatZxid(past.unconfirmedAfter as Long)).toBe(last);
  expect((await page('history?')).changes).toMatchObject([{ unconfirmed: true }, {}]);
  expect(await page(`znode?at=${Date.now()}`)).toMatchObject({ data: btoa('999'), unconfirmedAfter: last });

  expect(await run('history', dataDir, '/balance')).toMatchObject({
    stdout: expect.stringMatching(/created "100"\n.* dataChanged "999" \(unconfirmed\)\n$/),
    stderr: expect.stringContaining('the changes marked unconfirmed (1)'),
  });
  expect((await run('history', '--json', dataDir, '/balance')).stdout).toMatch(/"999","unconfirmed":true}\n$/);
  expect((await run('backup', dataDir, at('all'))).stdout).toContain(`sessions, unconfirmed after ${last}\n`);
  expect((await run('backup', '--to', last, dataDir, at('facts'))).stdout).not.toContain('unconfirmed');
  expect((await run('restore', dataDir, at('restored'))).stderr).toContain(`A backup with --to ${last} omits them`);
  expect((await run('export', dataDir, '/balance')).stderr).toContain(`--at ${last} omits them`);
  expect((await run('export', '--at', last, dataDir, '/balance')).stderr).not.toContain('warning');

  network.heal();
  await eventually('the former leader follows', () => leader.tree.exists('/later') !== undefined);
  await leader.stop();
  expect((await all(history(dataDir, '/balance'))).map(({ unconfirmed }) => unconfirmed)).toEqual([undefined]);
});

it('shows an acknowledged write at once, and as confirmed on the page of a serving node and after a stop', async () => {
  const dataDir = scratch()('data');
  // The commit point is not stored before the stop.
  await withServer({ dataDir, tickTime: 600_000, admin: { port: 0 } }, async (node) => {
    await node.session.create('/a');
    expect(await marked(dataDir)).toEqual(['/a?']);
    const page = (query: string) => askJson(node.ports.admin!, `/api/${query}&path=/a`);
    expect(JSON.stringify([await page('history?'), await page(`znode?at=${Date.now()}`)])).not.toContain('unconfirmed');
  });
  expect(await marked(dataDir)).toEqual(['/a']);
  expect(await openAt(dataDir, LATEST)).toMatchObject({ unconfirmed: false, unconfirmedAfter: undefined });
});

it('treats a restored directory as confirmed', async () => {
  const at = scratch();
  await createEach({ dataDir: at('data') }, '/a');
  expect(await backup(at('data'), at('backups'))).not.toHaveProperty('unconfirmedAfter');
  await restore(at('backups'), at('restored'));
  expect((await openAt(at('restored'), LATEST)).unconfirmed).toBe(false);
});

describe('without a watermark', () => {
  it('confirms the epochs before the last', async () => {
    const dataDir = scratch()('data');
    await createEach({ dataDir }, '/a', '/b', '/c');
    removeWatermark(dataDir);
    expect(await marked(dataDir)).toEqual(['/a', '/b', '/c?']);
    const { unconfirmedAfter } = await openAt(dataDir, LATEST);
    const facts = await openAt(dataDir, { zxid: unconfirmedAfter as Long });
    expect([facts.getChildren('/')?.sort(), facts.unconfirmed]).toEqual([['a', 'b', 'zookeeper'], false]);
  });

  it('finds an epoch that begins within a file', async () => {
    const dataDir = scratch()('data');
    await createEach({ dataDir }, '/a', '/b');
    removeWatermark(dataDir);
    const [first, second] = logsOf(dataDir);
    writeFileSync(first, Buffer.concat([readFileSync(first), readFileSync(second).subarray(16)]));
    rmSync(second);
    expect(await marked(dataDir)).toEqual(['/a', '/b?']);
  });

  it('does not confirm an epoch that was left by a snapshot, also after this release has used the directory', async () => {
    const dataDir = scratch()('data');
    await createEach({ dataDir }, '/a', '/b', '/c');
    removeWatermark(dataDir);
    // What Apache ZooKeeper leaves if the leader of epoch 3 sends it a snapshot: its log of epoch 2 stays as it was.
    const { file } = await backup(dataDir, `${dataDir}-backups`, { moment: { zxid: '0x300000000' } });
    cpSync(file, join(dataDir, 'version-2/snapshot.300000000'));
    expect(await marked(dataDir)).toEqual(['/a', '/b?', '/c?']);
    expect(formatZxid((await openAt(dataDir, { zxid: '0x200000002' })).unconfirmedAfter as Long)).toBe('0x200000000');
    await createEach({ dataDir }, '/d');
    expect(await marked(dataDir)).toEqual(['/a', '/b?', '/c', '/d']);
  });

  it.each([
    ['standalone-default', false],
    ['quorum-follower', true],
  ])("reads Apache ZooKeeper's %s as unconfirmed: %s", async (name, unconfirmed) => {
    const folder = scratch()('apache');
    writeFiles(folder, unpack(name));
    const inner = readdirSync(folder, { recursive: true, encoding: 'utf8' }).find((path) => path.endsWith('version-2'));
    expect((await openAt(join(folder, `${inner}/..`), LATEST)).unconfirmed).toBe(unconfirmed);
  });
});

it('never confirms a change that the ensemble drops, after partitions, crashes and power losses', async () => {
  let dropped = 0;
  for (let seed = 1; seed <= 12; seed++) {
    const sim = createSimulation({ seed });
    onTestFinished(() => sim.close());
    await sim.start();
    const seen: ZnodeChange[] = [];
    const read = (id: number): Promise<ZnodeChange[]> =>
      sim.run(all(historyIn('/data', '/', { recursive: true, fs: sim.disk(id), clock: sim.clock })));
    for (let round = 0; round < 3; round++) {
      const leader = sim.leader as number;
      const session = await sim.openSession(leader);
      for (let i = 0; i < 8; i++) {
        if (i === 4) sim.isolate(leader);
        session.create(`/${round}-${i}`).catch(() => {});
        await sim.advance(sim.chance.below(600));
      }
      for (const id of sim.servers) seen.push(...(await read(id)));
      sim.crash(leader, { power: seed % 2 === 0 });
      await sim.until(() => sim.leader !== undefined);
      sim.heal();
      sim.restart(leader);
      await sim.settled();
    }
    const lost = seen.filter(({ path }) => sim.node(1).tree.exists(path) === undefined);
    expect(lost.filter(({ unconfirmed }) => !unconfirmed)).toEqual([]);
    expect(seen.some(({ unconfirmed }) => !unconfirmed)).toBe(true);
    dropped += lost.length;
  }
  expect(dropped).toBeGreaterThan(0);
});
