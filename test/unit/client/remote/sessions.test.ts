import { expect, onTestFinished, test } from 'vitest';
import { loopbackServers } from '../../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { PortRig } from '../../server/client-port/rig.ts';
import { type SuiteEnsemble, sessionSuite } from './session-suite.ts';

const rig = () => PortRig.start({ voters: 1, tickTime: 500 });

sessionSuite('in-process sessions', async (): Promise<SuiteEnsemble> => {
  const servers = await rig();
  return { open: (options) => servers.node(1).openSession(options), end: () => servers.end() };
});

sessionSuite('sessions with a replica thread', async (): Promise<SuiteEnsemble> => {
  const dataDir = temporaryDirectory('thread');
  const servers = await loopbackServers(1);
  const node = createEnsembleNode({ id: 1, servers, dataDir, thread: true, tickTime: 500, maxSessionTimeout: 60_000 });
  await node.start();
  const end = async (): Promise<void> => {
    await node.stop();
  };
  return { open: (options) => node.openSession(options), end };
});

sessionSuite('sessions over the wire', async () => {
  const servers = await rig();
  return { open: (options) => connect(`127.0.0.1:${servers.port(1)}`, options), end: () => servers.end() };
});

sessionSuite('sessions over the wire, with a chroot', async () => {
  const servers = await rig();
  const session = await servers.node(1).openSession();
  await session.create('/app');
  await session.create('/app/one');
  return { open: (options) => connect(`127.0.0.1:${servers.port(1)}/app/one`, options), end: () => servers.end() };
});

// Apache ZooKeeper does not tell these modes, so this is no case of the suite.
test('set finds the TTL and the mode that a Stat does not show', async () => {
  const servers = await rig();
  onTestFinished(() => servers.end());
  const local = await servers.node(1).openSession();
  await local.create('/app');
  await using remote = await connect(`127.0.0.1:${servers.port(1)}/app`);
  const ttl = { mode: 'persistentTtl', ttl: 60_000 } as const;
  const all = [ttl, { ...ttl, ttl: 5000 }, { mode: 'container' }, { mode: 'persistent' }] as const;
  for (const session of [local, remote]) {
    for (const [index, own] of all.entries()) {
      expect(await session.set(`/${index}`, 'old', own)).toEqual({ created: true });
      for (const other of all.filter((options) => options !== own))
        await expect(session.set(`/${index}`, 'new', other)).rejects.toMatchObject({ code: 'NODE_EXISTS' });
      expect(await session.set(`/${index}`, 'new', own)).toEqual({ created: false });
    }
  }
});
