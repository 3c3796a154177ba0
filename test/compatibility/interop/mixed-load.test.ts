import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { apacheServer, modeOf } from './apache.ts';

/* Backpressure, `leaderTimeout` and transparent failover with an Apache server in the ensemble. */

const VALUE = new Uint8Array(200_000);
const cleanup = [];
afterEach(async () => {
  for (const step of cleanup.splice(0).reverse()) await step();
});

/** Servers 2 and 3 start first, so 3 leads. */
async function ensembleWithApacheAs(apacheId: number) {
  const dir = temporaryDirectory('mixed-load');
  const [servers, [clientPort]] = [await loopbackServers(3), await freePorts(1)];
  const apache = apacheServer({ id: apacheId, dir: join(dir, 'apache'), clientPort, servers, heapMb: 1024 });
  const nodes = servers
    .filter(({ id }) => id !== apacheId)
    .map(({ id }) =>
      createEnsembleNode({ id, servers, dataDir: join(dir, `${id}`), leaderTimeout: 1000, autocreate: true }),
    );
  cleanup.push(() => Promise.all([apache, ...nodes].map((server) => server.stop())));
  const start = (id: number) => (id === apacheId ? apache : nodes.find((node) => node.id === id)).start();
  await Promise.all([start(2), start(3)]);
  await start(1);
  await eventually('Apache’s server serves', async () => (await modeOf(apache)) !== undefined);
  return { apache, nodes };
}

/** Several windows of writes. Every tenth one fails, and syncs are between them. */
async function flood(session, path: string, onAnswer = () => {}) {
  await session.create(path);
  const calls = Array.from({ length: 150 }, (_, i) => {
    if (i % 10 === 4) return session.sync();
    if (i % 10 === 9)
      return expect(session.setData(`${path}/missing`, VALUE)).rejects.toMatchObject({ code: 'NO_NODE' });
    return session
      .setData(path, VALUE)
      .then(({ version }) => version)
      .finally(onAnswer);
  });
  const versions = (await Promise.all(calls)).filter((result) => typeof result === 'number');
  expect(versions).toEqual(Array.from({ length: 120 }, (_, i) => i + 1));
}

test('floods of several clients of an Apache follower are answered, and the epoch stays', async () => {
  const { apache, nodes } = await ensembleWithApacheAs(1);
  const clients = await Promise.all(
    [1, 2, 3].map(() => connect(`127.0.0.1:${apache.clientPort}`, { timeout: 30_000 })),
  );
  cleanup.push(() => Promise.all(clients.map((client) => client.close())));
  const inside = await nodes[1].openSession();
  await Promise.all([inside, ...clients].map((session, i) => flood(session, `/flood-${i}`)));
  expect(nodes.map((node) => [node.epoch, node.leaderId])).toEqual([
    [1, 3],
    [1, 3],
  ]);
});

test('an Apache leader dies during a flood, and each write takes effect once', async () => {
  const { apache, nodes } = await ensembleWithApacheAs(3);
  expect(await modeOf(apache)).toBe('leader');
  const session = await nodes[0].openSession({ transparentFailover: true });
  let answered = 0;
  await flood(session, '/flood', () => void (++answered === 60 && apache.stop()));
  await eventually('one of ours leads', () => nodes.every((node) => node.serving && node.leaderId !== 3));
  expect((await session.exists('/flood')).version).toBe(120);
});
