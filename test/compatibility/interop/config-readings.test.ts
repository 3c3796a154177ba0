import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { Op } from '../../../src/base/model/codes.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { ServerProcess } from '../../unit/cli/server-process.ts';
import { apacheServer, ask, modeOf } from './apache.ts';
import { RawClient } from './raw.ts';

/* What ZooKeeper 3.8.0 makes of a line of its configuration file, and that the command makes the same of it. */

let dir: string;
beforeEach(() => {
  dir = temporaryDirectory('readings');
});

/** Runs Apache's server on a file and then the command on the same one, and returns what `look` saw of each. */
async function both<T>(
  config: Record<string, string>,
  look: (port: number) => Promise<T>,
): Promise<[apache: T, ours: T]> {
  const [clientPort, quorumPort, electionPort] = await freePorts(3);
  const servers = 'standaloneEnabled' in config ? [{ id: 1, host: '127.0.0.1', quorumPort, electionPort }] : undefined;
  const apache = apacheServer({ dir, clientPort, servers, config });
  try {
    await apache.start();
    const first = await look(clientPort);
    await apache.stop('SIGTERM');
    await using ours = new ServerProcess(join(dir, 'zoo.cfg'));
    await ours.says(/serving/);
    return [first, await look(clientPort)];
  } finally {
    await apache.stop();
  }
}

/** The error of reading a znode whose ACL lets nobody read. */
async function readForbidden(port: number): Promise<number> {
  const client = await RawClient.connect(port);
  const acl = [{ perms: 4, scheme: 'world', id: 'anyone' }];
  await client.call({ op: Op.create, path: '/closed', data: null, acl, flags: 0, ttl: 0 });
  const { err } = await client.call({ op: Op.getData, path: '/closed', watch: false });
  await client.drop();
  return err;
}

test.each<[Record<string, string>, number]>([
  [{ skipACL: 'yes' }, 0],
  [{ skipACL: 'true' }, -102],
  [{ 'zookeeper.skipACL': 'yes' }, -102],
])('%j', async (config, expected) => {
  expect(await both(config, readForbidden)).toEqual([expected, expected]);
});

test('a lone server with standaloneEnabled=false leads', async () => {
  const look = async (port: number): Promise<string | undefined> => {
    await eventually('it serves', async () => (await modeOf({ fourLetter: (word) => ask(port, word) })) !== undefined, {
      timeout: 30_000,
    });
    return modeOf({ fourLetter: (word) => ask(port, word) });
  };
  expect(await both({ standaloneEnabled: 'false' }, look)).toEqual(['leader', 'leader']);
});

test('servers 0, 1001 and 1257 are one ensemble, whichever implementation runs them', async () => {
  const ports = await freePorts(9);
  const servers = [0, 1001, 1257].map((id, k) => ({
    id,
    host: '127.0.0.1',
    quorumPort: ports[k],
    electionPort: ports[k + 3],
  }));
  const [zero, last] = [0, 2].map((k) =>
    apacheServer({ id: servers[k].id, dir: join(dir, `${k}`), clientPort: ports[k + 6], servers }),
  );
  const own = join(dir, 'own');
  mkdirSync(own);
  writeFileSync(join(own, 'myid'), '1001\n');
  const lines = servers.map((s) => `server.${s.id}=${s.host}:${s.quorumPort}:${s.electionPort}`);
  writeFileSync(
    join(own, 'zoo.cfg'),
    [`dataDir=${own}`, 'tickTime=2000', `clientPort=${ports[7]}`, ...lines, ''].join('\n'),
  );
  await using ours = new ServerProcess(join(own, 'zoo.cfg'));
  try {
    await Promise.all([zero.start(), last.start(), ours.says(/serving/)]);
    await eventually(
      'all serve',
      async () => (await modeOf(zero)) === 'follower' && (await modeOf(last)) !== undefined,
    );
    const clients = await Promise.all(ports.slice(6).map((port) => RawClient.connect(port)));
    expect(new Set(clients.map(({ sessionId }) => sessionId.toString())).size).toBe(3);
    for (const client of clients) expect((await client.call({ op: Op.sync, path: '/' })).err).toBe(0);
    await Promise.all(clients.map((client) => client.drop()));

    // Of the two that are left the replica has the greater id.
    await last.stop();
    await eventually('the replica leads', async () => /Mode: leader/.test(await ask(ports[7], 'srvr').catch(() => '')));
    await eventually('server 0 follows it', async () => (await modeOf(zero)) === 'follower');
  } finally {
    await Promise.all([zero.stop(), last.stop()]);
  }
});
