import { cpSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Session } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { type Expected, serverWith, treeOf } from './release.ts';

const WORLD = { scheme: 'world', id: 'anyone' };

/** Packs a data directory that this version writes into `file`, for the versions after it. */
export async function makeRelease(file: string): Promise<void> {
  const folder = temporaryDirectory('release');
  const dataDir = join(folder, 'live');
  // Several lives, log files and snapshots.
  for (let life = 1; life <= 2; life++) {
    const node = serverWith({ dataDir, snapCount: 200 });
    await node.start();
    const session = await node.openSession();
    await fill(session, `/life-${life}`);
    await session.close();
    await node.stop();
  }
  const node = serverWith({ dataDir });
  await node.start();
  const session = await node.openSession({ timeout: 40_000 });
  await session.create('/open', 'x', { mode: 'ephemeral' });
  const expected: Expected = {
    lastZxid: String(node.tree.lastZxid),
    session: String(session.id),
    tree: treeOf(node),
  };
  writeFileSync(join(folder, 'expected.json'), JSON.stringify(expected));
  // As a kill at this moment would leave it.
  cpSync(dataDir, join(folder, 'data'), { recursive: true, filter: (path) => !path.includes('.lock') });
  await node.stop();
  runChildSync('tar', ['czSf', resolve(file), '-C', folder, 'data', 'expected.json']);
}

/** Znodes of every kind, and each kind of change. */
async function fill(session: Session, top: string): Promise<void> {
  await session.create(top, 'ü');
  await session.create(`${top}/none`, null);
  await session.create(`${top}/sealed`, 'x', {
    acl: [
      { perms: 1, ...WORLD },
      { perms: 31, scheme: 'ip', id: '10.0.0.0/8' },
    ],
  });
  await session.create(`${top}/ttl`, 'x', { mode: 'persistentTtl', ttl: 2 ** 39 });
  await session.create(`${top}/container`, null, { mode: 'container' });
  await session.create(`${top}/container/child`, Uint8Array.of(0, 255));
  await session.create(`${top}/gone`, 'x', { mode: 'ephemeral' });
  for (let i = 0; i < 150; i++) await session.create(`${top}/n-`, String(i), { mode: 'persistentSequential' });
  for (let i = 0; i < 150; i++) await session.setData(top, String(i));
  await session.setAcl(`${top}/none`, [{ perms: 3, ...WORLD }]);
  await session.delete(`${top}/n-0000000005`);
}
