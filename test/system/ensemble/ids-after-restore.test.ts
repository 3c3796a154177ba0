import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { backup, connect, createEnsembleNode, restore, systemClock } from '../../../src/index.ts';
import { IdAllocator, int } from '../../../src/recipes/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { THREAD_FIRST } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

/* An `IdAllocator` issues no id twice, although a backup lacks the latest ones. */

const draw = (source, path: string, options = {}) => new IdAllocator(source, path, { block: 10, ...options }).next();

async function start(dataDir: string, options = {}) {
  const node = await createEnsembleNode({ dataDir, logger() {}, ...options });
  onTestFinished(() => node.stop());
  return node;
}

/** Backs up a server after `before`, and returns a function that starts a new one from that backup. */
async function backedUp(before: (session) => Promise<unknown>) {
  const root = temporaryDirectory('ids');
  const node = await start(join(root, 'first'));
  await before(node.session);
  const { file } = await backup(join(root, 'first'), join(root, 'backups'));
  let count = 0;
  const restored = async (options = {}) => {
    const dataDir = join(root, `${count++}`);
    await restore(file, dataDir);
    return start(dataDir, options);
  };
  return { node, restored };
}

test.each(THREAD_FIRST)('ids increase through two restores of one backup (thread: %s)', async (thread) => {
  const { node, restored } = await backedUp((session) => draw(session, '/ids/old'));
  const both = ({ session }) => Promise.all([draw(session, '/ids/old'), draw(session, '/ids/newer-than-the-backup')]);
  let last = await both(node);
  expect(last).toEqual([11, 1]);
  for (let i = 0; i < 2; i++) {
    const server = await restored({ thread });
    const first = await both(server);
    for (const [at, id] of first.entries()) expect(id).toBeGreaterThan(last[at]);
    last = await both(server);
    expect(last, 'only the first reservation jumps').toEqual(first.map((id) => id + 10));
  }
});

test('allocators whose clocks differ can jump at the same time', async () => {
  const { restored } = await backedUp((session) => draw(session, '/ids'));
  const node = await restored();
  const sessions = await Promise.all([0, 1, 2].map(() => node.openSession()));
  const clockAt = (ahead: number) => ({ ...systemClock(), wall: () => Date.now() + ahead });
  const ids = await Promise.all(sessions.map((session, i) => draw(session, '/ids', { clock: clockAt(60_000 * i) })));
  expect(new Set(ids).size).toBe(3);
});

test('a network session with a chroot sees the restore too', async () => {
  const { node, restored } = await backedUp((session) => draw(session, '/app/ids'));
  const issued = await draw(node.session, '/app/ids');
  await using client = await connect(`127.0.0.1:${(await restored({ clientPort: 0 })).ports.client}/app`);
  expect(await draw(client, '/ids')).toBeGreaterThan(issued);
});

test.each([
  ['a 32-bit codec', { codec: int }, 0, int.encode(5000), 5001],
  ['ids beyond the time', {}, 8e15, `${9e15}`, 9e15 + 1],
])('with %s it refuses until the znode is set', async (_, options, from, data, next) => {
  const { restored } = await backedUp(async (session) => {
    if (from > 0) await session.set('/ids', `${from}`);
    await draw(session, '/ids', options);
  });
  const { session } = await restored();
  await expect(draw(session, '/ids', options)).rejects.toMatchObject({
    code: 'DATA_INCONSISTENCY',
    message: expect.stringMatching(/was restored.*Set it above every id in use/),
  });
  await session.set('/ids', data);
  expect(await draw(session, '/ids', options)).toBe(next);
});

test('running allocators continue through a live restore', async () => {
  const node = await start(temporaryDirectory('ids'), { admin: { port: 0, restore: true } });
  const [commands, headers] = [`http://127.0.0.1:${node.ports.admin}/commands`, { Authorization: 'digest a:b' }];
  const body = await (await fetch(`${commands}/snapshot`, { headers })).arrayBuffer();
  const allocators = [1, 2].map(() => new IdAllocator(node.session, '/ids', { block: 4 }));
  const ids: number[] = [];
  const drawMany = async () => {
    for (let i = 0; i < 20; i++) for (const allocator of allocators) ids.push(await allocator.next());
  };
  await drawMany();
  expect((await fetch(`${commands}/restore`, { method: 'POST', headers, body })).status).toBe(200);
  await eventually('the restored state', () => node.serving);
  await drawMany();
  expect(new Set(ids).size).toBe(80);
});
