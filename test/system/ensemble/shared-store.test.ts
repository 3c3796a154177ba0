import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { backup, createEnsembleNode, memoryStorage, restore } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { thorough } from '../../support/thorough.ts';
import { waitReason } from '../../support/wait-reason.ts';
import { eventually } from '../../support/waiting.ts';
import { run } from '../../unit/cli/server-process.ts';

/* A store of automatic backups that operators use too, on real disks. */

test.concurrent('each fleet restores its own latest backup, whoever took it', async () => {
  const root = temporaryDirectory('store');
  const to = join(root, 'backups');
  mkdirSync(to);
  const [port] = await freePortRanges(1, 3);
  const start = (name: string, directory: string, backups?: object) =>
    createEnsembleNode({
      name,
      dataDir: join(root, directory),
      discover: `127.0.0.1:${port}`,
      voters: 1,
      backups,
      logger: () => {},
    });
  {
    await using _ = await start('production', 'production', { to, every: 1000 });
    await eventually('an automatic backup', () => readdirSync(to).some((name) => name.startsWith('backup.')));
  }
  // Each start is an election, so staging has the highest zxid.
  for (const name of ['production', 'staging', 'staging', 'staging']) {
    await using node = await start(name, name);
    await node.session.set('/orders', name);
  }
  for (const name of ['production', 'staging']) await backup(join(root, name), to);

  for (const name of ['production', 'staging']) {
    await using node = await start(name, `new-${name}`, { to, readOnly: true });
    expect(node.tree.getData('/orders')?.text()).toBe(name);
  }
  await expect(restore(to, join(root, 'by-hand'))).rejects.toThrow(/(?=.*: fleet staging,)(?=.*: fleet production,)/s);
  const other = join(root, 'other');
  for (const directory of ['production', 'new-production']) await backup(join(root, directory), other);
  await expect(restore(other, join(root, 'by-hand')), 'a rehearsal has no label').rejects.toThrow('names no fleet');
  await expect(start('third', 'unused', { to, readOnly: true, restore: false })).rejects.toThrow(
    'requires backups.restore',
  );
});

thorough(test.concurrent)(
  'an empty instance waits and says why, unless its store is there and has no data',
  async () => {
    const root = temporaryDirectory('store');
    const [port] = await freePortRanges(1, 3);
    const start = (name: string, dataDir: string, options: object) =>
      createEnsembleNode({ name, dataDir: join(root, dataDir), discover: `127.0.0.1:${port}`, voters: 1, ...options });
    const to = join(root, 'backups');
    const reason = (name: string, options = {}) =>
      waitReason((own) => start(name, `waits-${name}`, { backups: { to }, ...options, ...own }));

    expect(await reason('shop')).toMatch(/cannot list the backups.*ENOENT/);
    mkdirSync(to);
    {
      await using _ = await start('shop', 'first', { backups: { to, every: 1000 }, storage: memoryStorage() });
      await eventually('an automatic backup', () => readdirSync(to).some((name) => name.startsWith('backup.')));
    }
    expect(await reason('blog')).toContain('has backups of shop, but none of blog');
    expect(await reason('shop', { storage: memoryStorage() }), 'after the watch').toContain('into a custom storage');
  },
);

test.concurrent('a live restore is followed by a backup, without waiting for the interval', async () => {
  const [dataDir, to] = [temporaryDirectory('data'), temporaryDirectory('store')];
  const [port] = await freePortRanges(1, 3);
  const options = {
    name: 'shop',
    dataDir,
    discover: `127.0.0.1:${port}`,
    voters: 1,
    admin: { port: 0, restore: true },
    logger: () => {},
  };
  await using node = await createEnsembleNode({ ...options, backups: { to, every: 2_000_000_000 } });
  await node.session.create('/orders');
  const count = () => readdirSync(to).filter((name) => name.startsWith('backup.')).length;
  await eventually('the first backup', () => count() > 0, { timeout: Infinity });
  expect((await run('restore', to, `http://127.0.0.1:${node.ports.admin}`)).code).toBe(0);
  await eventually('a backup of the restored state', () => count() === 2);
});
