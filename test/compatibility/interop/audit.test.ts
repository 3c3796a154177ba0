import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { apacheServer } from './apache.ts';

const dir = temporaryDirectory('audit');

async function play(port: number): Promise<void> {
  const at = `127.0.0.1:${port}`;
  const auth = [{ scheme: 'digest', credential: 'alice:secret' }];
  const alice = await connect(at, { auth });
  const failed = (call: Promise<unknown>): Promise<void> => expect(call).rejects.toThrow();
  await alice.create('/a', 'x');
  await failed(alice.create('/a', 'x'));
  await alice.create('/a/s-', 'x', { mode: 'persistentSequential' });
  await alice.create('/a/e', 'x', { mode: 'ephemeral' });
  await alice.create('/a/es-', 'x', { mode: 'ephemeralSequential' });
  await alice.create('/a/c', 'x', { mode: 'container' });
  await alice.create('/a/t', 'x', { mode: 'persistentTtl', ttl: 100_000 });
  await alice.setData('/a', 'y');
  await failed(alice.setData('/a', 'y', { version: 7 }));
  await alice.setAcl('/a/c', [
    { perms: 31, scheme: 'digest', id: 'bob:hash=' },
    { perms: 1, scheme: 'world', id: 'anyone' },
  ]);
  await alice.setAcl('/a/t', [{ perms: 3, scheme: 'auth', id: '' }]);
  await failed(alice.setAcl('/none', [{ perms: 31, scheme: 'world', id: 'anyone' }]));
  await failed(alice.setAcl('/a', []));
  await failed(alice.delete('/a'));
  await failed(alice.delete('/none'));
  await alice.multi([
    { type: 'create', path: '/m', data: 'x' },
    { type: 'create', path: '/m/s-', data: 'x', mode: 'persistentSequential' },
    { type: 'setData', path: '/m', data: 'y' },
    { type: 'check', path: '/m' },
    { type: 'create', path: '/m/e', data: 'x', mode: 'ephemeral' },
    { type: 'delete', path: '/m/e' },
  ]);
  await failed(
    alice.multi([
      { type: 'create', path: '/n', data: 'x' },
      { type: 'delete', path: '/none' },
    ]),
  );
  await alice.getData('/a');
  await alice.sync('/a');
  await alice.close();
  const stranger = await connect(at);
  await stranger.create('/b', 'x');
  await failed(stranger.setData('/a/c', 'x'));
  await stranger.delete('/b');
  await stranger.close();
}

/**
 * Lines without what differs from run to run: session ids are numbered, identities and deletions at the end of a
 * session sorted.
 */
function comparable(lines: readonly string[]): string[] {
  const sessions: string[] = [];
  const plain = lines.map((line) =>
    line
      .replace(
        /^session=(\w+)/,
        (_, id: string) => `session=${(sessions.includes(id) ? 0 : sessions.push(id)) && ''}${sessions.indexOf(id)}`,
      )
      .replace(/user=([^\t]*)/, (_, users: string) => `user=${users.split(',').sort().join()}`),
  );
  const isEnd = (line: string): boolean => line.includes('OnSessionClose');
  const ends = plain.filter(isEnd).sort();
  return plain.map((line) => (isEnd(line) ? ends.shift()! : line));
}

/** What we audit and Apache ZooKeeper does not, or the other way round. */
const asApache = (lines: readonly string[]): string[] =>
  lines
    // It leaves out znodes with a TTL, and the type of a sequential znode in a multi.
    .filter((line) => !line.includes('operation=create\tznode=/a/t\t'))
    .map((line) => (line.includes('znode=/m/s-') ? line.replace('\tznode_type=persistent_sequential', '') : line));
/** It writes the digests in ACLs. */
const withoutDigest = (line: string): string => line.replace('digest:bob:hash=:', 'digest:bob:x:');

test('both implementations write the same audit entries for the same changes', async () => {
  const ports = await freePorts(2);
  const apache = apacheServer({
    dir,
    clientPort: ports[0],
    config: { 'audit.enable': 'true' },
    properties: { 'zookeeper.extendedTypesEnabled': 'true' },
  });
  await apache.start();
  await play(ports[0]);
  await apache.stop('SIGTERM');
  const theirs = apache.log().match(/(?<=Slf4jAuditLogger@\d+\] - ).*/g) ?? [];

  const ours: string[] = [];
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    dataDir: join(dir, 'ours'),
    clientPort: ports[1],
    clientHost: '127.0.0.1',
    audit: (line) => ours.push(line),
  });
  await node.start();
  await play(ports[1]);
  await node.stop();
  expect(ours).toHaveLength(28);
  expect(comparable(asApache(ours))).toEqual(comparable(theirs.map(withoutDigest)));
}, 60_000);
