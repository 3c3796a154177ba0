import { expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { CREATOR_ALL_ACL, connect, createEnsembleNode, digestId } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { apacheServer } from './apache.ts';

const dir = temporaryDirectory('digest');

test('an ACL that Apache has stored under another digestAlg admits the same user here', async () => {
  const digestAlg = 'SHA3-256';
  const [clientPort] = await freePorts(1);
  const logIn = (credential: string) =>
    connect(`127.0.0.1:${clientPort}`, { auth: [{ scheme: 'digest', credential }] });
  const apache = apacheServer({
    dir,
    clientPort,
    properties: { 'zookeeper.DigestAuthenticationProvider.digestAlg': digestAlg },
  });
  await apache.start();
  try {
    await using alice = await logIn('alice:secret');
    await alice.create('/a', 'x', { acl: CREATOR_ALL_ACL });
    expect((await alice.getAcl('/a')).acl[0].id).toBe(digestId('alice:secret', digestAlg));
  } finally {
    await apache.stop('SIGTERM');
  }

  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  await using node = createEnsembleNode({
    id: 1,
    servers,
    standalone: true,
    dataDir: apache.dataDir,
    clientPort,
    clientHost: '127.0.0.1',
    digestAlg,
  });
  await node.start();
  await using alice = await logIn('alice:secret');
  await using stranger = await logIn('alice:wrong');
  expect((await alice.getData('/a')).text()).toBe('x');
  await expect(stranger.getData('/a')).rejects.toMatchObject({ code: 'NO_AUTH' });
}, 60_000);
