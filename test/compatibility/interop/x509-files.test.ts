import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import type { Session, ZabError } from '../../../src/index.ts';
import { connect } from '../../../src/index.ts';
import { ServerProcess } from '../../unit/cli/server-process.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { PemFolder } from '../../unit/io/tls/pem-folder.ts';
import { apacheServer } from './apache.ts';

/* One zoo.cfg starts Apache's server and ours, and both know the same clients by their certificates. */

const folder = new PemFolder();
const authority = new Authority('authority');
const certificates = {
  alice: authority.sign({ subject: '/CN=alice/O=Smith, Jones + Co' }),
  bob: authority.sign({ subject: '/CN=bob' }),
  admin: authority.sign({ subject: '/CN=admin/O=Example Org' }),
};

/** What a call returns, or the code of its error. */
const outcome = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'done',
    ({ code }: ZabError) => code,
  );

async function play([plain, secure]: readonly number[]): Promise<unknown[]> {
  const at = (name: keyof typeof certificates): Promise<Session> =>
    connect(`127.0.0.1:${secure}`, { tls: { ...certificates[name], ca: authority.cert } });
  const answers: unknown[] = [];
  await using alice = await at('alice');
  await alice.create('/alice', 'x', { acl: [{ perms: 31, scheme: 'auth', id: '' }] });
  const { acl } = await alice.getAcl('/alice');
  answers.push(
    acl,
    await outcome(alice.create('/no-name', 'x', { acl: [{ perms: 31, scheme: 'x509', id: 'alice' }] })),
  );
  for (const name of ['bob', 'admin'] as const) {
    await using other = await at(name);
    const ids = (await other.whoAmI()).map(({ scheme, id }) => `${scheme}:${id}`).sort();
    answers.push(ids, await outcome(other.getData('/alice')));
  }
  const stranger = await connect(`127.0.0.1:${plain}`);
  answers.push(await outcome(stranger.getData('/')));
  return answers;
}

test('subjects in ACLs, a super user by certificate, and unauthenticated clients rejected', async () => {
  const dir = join(folder.path, 'server');
  const ports = await freePorts(2);
  const config = {
    secureClientPort: ports[1],
    secureClientPortAddress: '127.0.0.1',
    serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
    'ssl.keyStore.location': folder.identity('server', authority.sign({ subject: '/CN=server' })),
    'ssl.trustStore.location': folder.certificate('ca', authority.cert),
    'authProvider.x509': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
    'X509AuthenticationProvider.superUser': 'O=Example Org,CN=admin',
    'enforce.auth.enabled': 'true',
    'enforce.auth.schemes': 'x509',
  };
  const apache = apacheServer({ dir, clientPort: ports[0], config });
  await apache.start();
  const theirs = await play(ports);
  await apache.stop();
  rmSync(join(dir, 'data'), { recursive: true });
  await using ours = new ServerProcess(join(dir, 'zoo.cfg'));
  await ours.says(/serving/);
  expect(theirs.slice(1)).toEqual([
    'INVALID_ACL',
    ['ip:127.0.0.1', 'x509:CN=bob'],
    'NO_AUTH',
    ['ip:127.0.0.1', 'super:', 'x509:O=Example Org,CN=admin'],
    'done',
    'AUTH_FAILED',
  ]);
  expect(await play(ports)).toEqual(theirs);
}, 120_000);
