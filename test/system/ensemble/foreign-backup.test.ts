import { copyFileSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { backup, createEnsembleNode, type EnsembleNode, type FleetOptions } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { sample, THREAD_FIRST, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { run } from '../../unit/cli/in-process.ts';

/* A live restore from the backup of another fleet. */

const AUTHORIZED = { authorization: 'digest any:one' };

/** Starts the only instance of the fleet `name`, or else a single server. `/owner` says which it is. */
async function start(name: string | undefined, options: Partial<FleetOptions> = {}): Promise<EnsembleNode> {
  const [port] = await freePortRanges(1, 3);
  const node = await createEnsembleNode({
    dataDir: temporaryDirectory('data'),
    admin: { port: 0, restore: true },
    logger: () => {},
    ...(name !== undefined && { name, discover: `127.0.0.1:${port}`, voters: 1 }),
    ...options,
  } as FleetOptions);
  await node.session.set('/owner', name ?? 'single');
  return node;
}

const urlOf = (node: EnsembleNode): string => `http://127.0.0.1:${node.ports.admin}`;

const ownerOf = (node: EnsembleNode): string | undefined => node.tree.getData('/owner')?.text();

const getsDataOf = (node: EnsembleNode, owner: string): Promise<unknown> =>
  eventually(`the data of ${owner}`, () => ownerOf(node) === owner);

async function download(node: EnsembleNode, name = 'saved'): Promise<string> {
  const file = join(temporaryDirectory('download'), name);
  const answer = await fetch(`${urlOf(node)}/commands/snapshot`, { headers: AUTHORIZED });
  writeFileSync(file, new Uint8Array(await answer.arrayBuffer()));
  return file;
}

async function post(node: EnsembleNode, file: string, query = ''): Promise<object> {
  const request = { method: 'POST', headers: AUTHORIZED, body: readFileSync(file) };
  const answer = await fetch(`${urlOf(node)}/commands/restore${query}`, request);
  return { status: answer.status, error: ((await answer.json()) as { error: unknown }).error };
}

const refusal = (source: string, target: string): unknown =>
  expect.stringContaining(`The backup is of the fleet ${source}, but this ensemble is ${target}. Nothing was changed`);

describe.each(THREAD_FIRST)('with thread %s', (thread) => {
  test("a fleet refuses another fleet's backup, and can restore its own right afterwards", async () => {
    const dataDir = temporaryDirectory('blog');
    await using blog = await start('blog', { dataDir, thread });
    await using shop = await start('shop', { thread });
    const own = await download(shop);
    await shop.session.set('/owner', 'changed');
    for (const file of [await download(blog), (await backup(dataDir, temporaryDirectory('by-hand'))).file]) {
      const error = refusal('blog', 'the fleet shop');
      expect(await run('restore', file, urlOf(shop))).toEqual({ code: 1, stdout: '', stderr: error });
      for (const query of ['', '?force=false']) expect(await post(shop, file, query)).toEqual({ status: 422, error });
    }
    await shop.sync();
    expect(ownerOf(shop)).toBe('changed');
    expect(await post(shop, own)).toEqual({ status: 200, error: null });
    await getsDataOf(shop, 'shop');
  });
});

test.each(
  sample(
    [
      ['shop', 'the fleet shop'],
      [undefined, 'not a fleet'],
    ],
    2,
  ),
)('a forced restore into %s takes the data, but not the label', async (name, target) => {
  await using blog = await start('blog');
  await using node = await start(name, { admin: { port: 0, restore: true, restoreInterval: 0 } });
  const file = await download(blog);
  expect(await post(node, file)).toEqual({ status: 422, error: refusal('blog', target) });
  expect(await run('restore', '--force', file, urlOf(node))).toMatchObject({ code: 0 });
  await getsDataOf(node, 'blog');
  expect(await post(node, await download(node))).toMatchObject({ status: 200 });
  expect(await post(node, file, '?force=true')).toMatchObject({ status: 200 });
});

test('an automatic backup shows its fleet under any name', async () => {
  const to = temporaryDirectory('store');
  await using _blog = await start('blog', { backups: { to, every: 1000 } });
  await using shop = await start('shop');
  const newest = (): string | undefined =>
    readdirSync(to)
      .filter((name) => name.startsWith('backup.'))
      .sort()
      .at(-1);
  await eventually('a backup', newest);
  const file = join(temporaryDirectory('renamed'), 'nightly');
  copyFileSync(join(to, newest()!), file);
  expect(await post(shop, file)).toEqual({ status: 422, error: refusal('blog', 'the fleet shop') });
});

test('the name of a file counts only if the file has no label', async () => {
  await using single = await start(undefined);
  await using shop = await start('shop', { admin: { port: 0, restore: true, restoreInterval: 0 } });
  const name = `backup.blog.20300101T000000Z.${'a'.repeat(16)}.1`;
  const unlabelled = await download(single, name);
  expect((await run('restore', unlabelled, urlOf(shop))).stderr).toEqual(refusal('blog', 'the fleet shop'));
  expect(await run('restore', await download(shop, name), urlOf(shop))).toMatchObject({ code: 0 });
  copyFileSync(unlabelled, `${unlabelled}.renamed`);
  expect(await run('restore', `${unlabelled}.renamed`, urlOf(shop))).toMatchObject({ code: 1 });
  copyFileSync(unlabelled, unlabelled.replace('backup.blog', 'backup.shop'));
  expect(await run('restore', unlabelled.replace('backup.blog', 'backup.shop'), urlOf(shop))).toMatchObject({
    code: 0,
  });
  await getsDataOf(shop, 'single');
});

test('a backup that names no fleet must be forced on a fleet, but not on a single server', async () => {
  await using single = await start(undefined);
  await using shop = await start('shop');
  const file = await download(single);
  const error = expect.stringContaining('names no fleet, but this ensemble is the fleet shop. Nothing was changed');
  expect(await post(shop, file)).toEqual({ status: 422, error });
  expect(await run('restore', file, urlOf(shop))).toEqual({ code: 1, stdout: '', stderr: error });
  await shop.sync();
  expect(ownerOf(shop)).toBe('shop');
  expect(await run('restore', file, urlOf(single))).toMatchObject({ code: 0 });
  expect(await run('restore', '--force', file, urlOf(shop))).toMatchObject({ code: 0 });
  await getsDataOf(shop, 'single');
});

thorough(test)("a rehearsal's download does not count as a backup of the real fleet", async () => {
  const backups = { to: temporaryDirectory('store'), readOnly: true };
  await using shop = await start('shop');
  copyFileSync(await download(shop), join(backups.to, 'snapshot.1'));
  await using rehearsal = await start('shop', { backups });
  expect(readFileSync(await download(rehearsal), 'latin1')).not.toContain('# backup.');
});

test('a restore into a directory cannot be forced', async () => {
  const { code, stderr } = await run('restore', '--force', 'unread', temporaryDirectory('target'));
  expect([code, stderr]).toEqual([2, expect.stringContaining('--force has no effect')]);
});
