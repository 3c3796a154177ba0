import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { credentialsOf } from '../../../src/cli/connection/sasl-options.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { startServer, stopServers } from '../operations/admin/http.ts';
import { shell } from './shell-rig.ts';

const directory = temporaryDirectory('login');
const jaas = join(directory, 'jaas.conf');
writeFileSync(
  jaas,
  'Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="alice" password="se:cret"; };',
);

afterAll(async () => {
  await stopServers();
});

test('the shell authenticates with SASL', async () => {
  const { clients } = await startServer({ saslUsers: { alice: 'se:cret' }, enforceAuthSchemes: ['sasl'] });
  const [byFile, wrong] = await Promise.all([
    shell([clients, '--jaas', jaas, '--auth', 'digest:ann:pass', 'whoami']),
    shell([clients, '--auth', 'sasl:alice:WRONG', 'whoami']),
  ]);
  expect(byFile.stdout.split('\n')).toEqual(expect.arrayContaining(['sasl: alice', 'digest: ann']));
  expect(wrong).toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(/AUTH/) });
  expect(wrong.stderr).not.toContain('WRONG');
}, 60_000);

test('credentials are read from the command line, or rejected with the reason', () => {
  expect(credentialsOf(['sasl:alice:se:cret'], undefined)).toEqual(credentialsOf([], jaas));
  expect(() => credentialsOf(['sasl:alice'], undefined)).toThrow('sasl:user:password');
  expect(() => credentialsOf(['sasl:alice:x'], jaas)).toThrow('only one SASL user');
  expect(() => credentialsOf([], join(directory, 'none'))).toThrow(/--jaas .*ENOENT/);
});
