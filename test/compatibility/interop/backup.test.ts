import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { backup, compareZxid, connect, epochOf, restore, type Stat } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { apacheServer, requirePackages } from './apache.ts';
import { checkSubtreeCopy } from './subtrees.ts';

/* A backup of a running server of ZooKeeper, with which an ensemble of ZooKeeper's servers begins. */

vi.setConfig({ testTimeout: 300_000 });
requirePackages('/usr/bin/java', 'zookeeper.jar');

const folder = temporaryDirectory('backup');

test('ZooKeeper is backed up under load, exchanges a subtree, and restarts from the backup as an ensemble', async () => {
  const [port, ...ports] = await freePorts(4);
  const old = apacheServer({ dir: join(folder, 'old'), clientPort: port });
  const acknowledged: { path: string; stat: Stat }[] = [];
  await old.start();
  try {
    const session = await connect(`127.0.0.1:${port}`);
    let isStopped = false;
    const writing = (async () => {
      while (!isStopped) acknowledged.push(await session.create('/n-', 'data', { mode: 'persistentSequential' }));
    })();
    await eventually(
      'enough acknowledged writes',
      passes(() => expect(acknowledged.length).toBeGreaterThan(200)),
    );
    await backup(old.dataDir, join(folder, 'kept'));
    isStopped = true;
    await writing;
    await session.close();
    await checkSubtreeCopy(`127.0.0.1:${port}`, old.dataDir);
  } finally {
    await old.stop();
  }

  const servers = await loopbackServers(3);
  const next = servers.map(({ id }, i) =>
    apacheServer({ id, dir: join(folder, `next${id}`), clientPort: ports[i], servers }),
  );
  try {
    const made = await Promise.all(next.map(({ dataDir }) => restore(join(folder, 'kept'), dataDir)));
    await Promise.all(next.map((server) => server.start()));
    const session = await connect(ports.map((one) => `127.0.0.1:${one}`).join(), { openTimeout: 120_000 });
    const { children } = await session.getChildren('/');
    const kept = acknowledged
      .filter(({ stat }) => compareZxid(stat.czxid, made[0].zxid) <= 0)
      .map(({ path }) => path.slice(1));
    expect(kept.length).toBeGreaterThan(100);
    expect(children).toEqual(expect.arrayContaining(kept));
    const { stat } = await session.create('/after', '');
    await session.close();
    expect(epochOf(stat.czxid)).toBeGreaterThan(0x10000);
  } finally {
    await Promise.all(next.map((server) => server.stop()));
  }
});
