import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { within } from '../../support/waiting.ts';

test.each([false, true])(
  'pipelined writes are applied once and in order while the leader stops (thread: %s)',
  async (thread) => {
    const directory = temporaryDirectory('failover');
    const servers = await loopbackServers(3);
    const nodes = servers.map(({ id }) =>
      createEnsembleNode({ id, servers, dataDir: join(directory, `${id}`), thread, tickTime: 2000 }),
    );
    onTestFinished(async () => {
      await Promise.all(nodes.map((node) => node.stop()));
    });
    await within('all serve', Promise.all(nodes.map((node) => node.start())));
    const leader = nodes.find(({ role }) => role === 'leading')!;
    const session = await nodes.find((node) => node !== leader)!.openSession({ transparentFailover: true });
    const states: string[] = [];
    session.on('state', (state) => states.push(state));
    await session.create('/counter');
    let made = 0;
    const write = async (): Promise<void> => {
      while (!states.includes('connected')) {
        const version = ++made;
        if (version === 100) void leader.stop();
        const [stat, read] = await Promise.all([
          session.setData('/counter', String(version)),
          session.getData('/counter'),
        ]);
        expect([stat.version, read.text()]).toEqual([version, String(version)]);
      }
    };
    await within('the writes end', Promise.all(Array.from({ length: 20 }, write)));
    await session.sync();
    expect([(await session.exists('/counter'))?.version, states[0]]).toEqual([made, 'suspended']);
  },
);

test("a write over the leader's maxRequestBytes ends, and the leader logs why", async () => {
  const directory = temporaryDirectory('failover');
  const servers = await loopbackServers(3);
  const warnings: string[] = [];
  const logger = (level: string, message: string) => void (level === 'warn' && warnings.push(message));
  const nodes = servers.map(({ id }) =>
    createEnsembleNode({
      id,
      servers,
      dataDir: join(directory, `${id}`),
      logger,
      maxRequestBytes: id === 1 ? 8 << 20 : undefined,
    }),
  );
  onTestFinished(async () => {
    await Promise.all(nodes.map((node) => node.stop()));
  });
  // Server 1 has the lowest id, so it wins no election among equal histories.
  await within('all serve', Promise.all(nodes.map((node) => node.start())));
  const session = await nodes[0].openSession({ transparentFailover: true });
  const [large, small] = [session.create('/large', new Uint8Array(3 << 20)), session.create('/small')];
  await expect(large).rejects.toMatchObject({ code: 'CONNECTION_LOSS', outcome: 'not-done' });
  await small;
  expect(await session.exists('/large')).toBeNull();
  expect(warnings.filter((line) => line.startsWith('closed the quorum link'))).toEqual([
    expect.stringContaining('maxRequestBytes'),
  ]);
}, 60_000);

test('connect refuses the option', async () => {
  const [{ quorumPort }] = await loopbackServers(1);
  await expect(connect(`127.0.0.1:${quorumPort}`, { transparentFailover: true })).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringContaining('transparentFailover'),
  });
});
