import { copyFileSync, existsSync, mkdirSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { type Backup, backup, createEnsembleNode, formatZxid, restore } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { run } from '../../cli/in-process.ts';

/* A restore that is given a directory. */

/** Backs up a new server after `writes` writes. With `fleet`, it is the only instance of that fleet. */
async function backupOf(target: string, writes: number, fleet?: string): Promise<Backup> {
  const dataDir = temporaryDirectory('data');
  const [port] = await freePortRanges(1, 3);
  const form = fleet === undefined ? {} : { name: fleet, discover: `127.0.0.1:${port}`, voters: 1 };
  await using node = await createEnsembleNode({ dataDir, logger: () => {}, ...form });
  for (let i = 0; i < writes; i++) await node.session.set('/orders', `${i}`);
  return await backup(dataDir, target);
}

test('several backups are listed by time with their fleet, and none is restored', async () => {
  const root = temporaryDirectory('several');
  const [store, target] = [join(root, 'store'), join(root, 'target')];
  const [trial, real] = [await backupOf(store, 20), await backupOf(store, 1)];
  const ofShop = await backupOf(join(root, 'shop'), 1, 'shop');
  writeFileSync(join(store, 'snapshot.7.gz'), gzipSync(readFileSync(ofShop.file)));
  writeFileSync(join(store, 'snapshot.8'), 'text');
  const automatic = 'backup.blog.20300103T000000Z.00000000000000aa.9';
  copyFileSync(real.file, join(store, automatic));
  const days = { [basename(trial.file)]: 1, [basename(real.file)]: 2, 'snapshot.7.gz': 4, 'snapshot.8': 5 };
  for (const [name, day] of Object.entries(days)) utimesSync(join(store, name), 0, new Date(Date.UTC(2030, 0, day)));

  const message = [
    `${store} holds 5 backups. Nothing was changed: specify the file itself`,
    'snapshot.8: unreadable, written 2030-01-05T00:00:00.000Z, zxid 0x8',
    'snapshot.7.gz: fleet shop, written 2030-01-04T00:00:00.000Z, zxid 0x7',
    `${automatic}: fleet blog, written 2030-01-03T00:00:00.000Z, zxid 0x9`,
    `${basename(real.file)}: names no fleet, written 2030-01-02T00:00:00.000Z, zxid ${formatZxid(real.zxid)}`,
    `${basename(trial.file)}: names no fleet, written 2030-01-01T00:00:00.000Z, zxid ${formatZxid(trial.zxid)}`,
  ].join('\n  ');
  const listing = expect.stringContaining(message);
  await expect(restore(store, target)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', message: listing });
  expect(await run('restore', store, target)).toEqual({ code: 1, stdout: '', stderr: listing });
  expect(existsSync(target)).toBe(false);

  await using node = await createEnsembleNode({ dataDir: target, admin: { port: 0, restore: true }, logger: () => {} });
  const url = `http://127.0.0.1:${node.ports.admin}`;
  expect(await run('restore', store, url)).toEqual({ code: 1, stdout: '', stderr: listing });
  expect(node.tree.exists('/orders')).toBeUndefined();
  expect((await run('restore', real.file, url)).code).toBe(0);
  expect(node.tree.getData('/orders')?.text()).toBe('0');
});

test('the list ends after the ten latest', async () => {
  const store = temporaryDirectory('many');
  for (let day = 10; day < 23; day++)
    writeFileSync(join(store, `backup.shop.203001${day}T000000Z.${'a'.repeat(16)}.1`), '');
  const { stderr } = await run('restore', store, join(store, 'target'));
  expect(stderr.match(/(?<=written 2030-01-)\d+/g)?.join()).toBe('22,21,20,19,18,17,16,15,14,13');
  expect(stderr).toMatch(/\n {2}and 3 older\n$/);
});

test('the only backup is restored, whatever else the directory holds', async () => {
  const store = temporaryDirectory('one');
  const { zxid } = await backupOf(store, 1);
  mkdirSync(join(store, 'old'));
  writeFileSync(join(store, `alive.shop.${'a'.repeat(16)}`), '');
  expect(await restore(store, temporaryDirectory('target'))).toMatchObject({ zxid });
});
