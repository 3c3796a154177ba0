import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { configFromZooCfg, createEnsembleNode, type ZooCfgFile } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

const dir = temporaryDirectory('auth');

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const PROVIDER = 'org.apache.zookeeper.server.auth';

/** Reads a file with these lines, and a JAAS file beside it if there is text for one. */
function read(lines: readonly string[], jaas?: string): Promise<ZooCfgFile> {
  const [file, users] = [join(dir, 'zoo.cfg'), join(dir, 'jaas.conf')];
  if (jaas !== undefined) writeFileSync(users, jaas);
  const login = jaas === undefined ? [] : [`java.security.auth.login.config=${users}`];
  writeFileSync(file, ['dataDir=/d', 'clientPort=2181', 'autopurge.purgeInterval=1', ...login, ...lines].join('\n'));
  return configFromZooCfg(file);
}

test('users, super users and mandatory authentication', async () => {
  const { options, warnings } = await read(
    [
      `authProvider.1=${PROVIDER}.SASLAuthenticationProvider`,
      `authProvider.x509=${PROVIDER}.X509AuthenticationProvider`,
      'superUser=root',
      'superUser.1=admin',
      'X509AuthenticationProvider.superUser=CN=admin,O=x',
      'SASLAuthenticationProvider.superPassword=better',
      'allowSaslFailedClients=true',
      'enforce.auth.enabled=true',
      'enforce.auth.schemes=sasl, x509',
    ],
    `Server { ${MODULE} user_alice="secret" user_super="weak"; };`,
  );
  expect(warnings).toEqual([]);
  expect(options).toMatchObject({
    saslUsers: { alice: 'secret', super: 'better' },
    superUsers: [
      { scheme: 'sasl', id: 'root' },
      { scheme: 'sasl', id: 'admin' },
      { scheme: 'x509', id: 'CN=admin,O=x' },
    ],
    allowSaslFailedClients: true,
    enforceAuthSchemes: ['sasl', 'x509'],
  });
  createEnsembleNode(options);
});

test('sessionRequireClientSASLAuth takes precedence over enforce.auth.*, and sasl.serverconfig names the section', async () => {
  const lines = [
    'sessionRequireClientSASLAuth=true',
    'enforce.auth.enabled=true',
    'enforce.auth.schemes=digest',
    'sasl.serverconfig=Clients',
  ];
  const { options } = await read(lines, `Clients { ${MODULE} user_alice="secret"; };`);
  expect(options).toMatchObject({ saslUsers: { alice: 'secret' }, enforceAuthSchemes: ['sasl'] });
});

test('a JAAS file without the section causes a warning, because no client can authenticate', async () => {
  const { options, warnings } = await read([], `Client { ${MODULE} username="a" password="b"; };`);
  expect(options.saslUsers).toBeUndefined();
  expect(warnings).toEqual([
    'java.security.auth.login.config: section Server is missing, so clients cannot authenticate with SASL',
  ]);
});

test('a custom scheme is a module', async () => {
  writeFileSync(join(dir, 'token.mjs'), 'export default { authenticate: (credential) => String(credential) };');
  const { options } = await read([`authProvider.token=${join(dir, 'token.mjs')}`]);
  expect(options.authProviders?.token.authenticate(new Uint8Array([97]), { address: '' })).toBe('97');
  const { options: none } = await read([]);
  // With `thread`, even an empty object would be refused.
  expect(none.authProviders).toBeUndefined();
});

test.each<[what: string, lines: readonly string[], jaas: string | undefined, message: string]>([
  [
    'Kerberos',
    [],
    'Server { com.sun.security.auth.module.Krb5LoginModule required keyTab="/x"; };',
    'Kerberos is not supported',
  ],
  ['required Kerberos', ['requireKerberosConfig=true'], undefined, 'Kerberos is not supported'],
  ['no schemes', ['enforce.auth.enabled=true'], undefined, 'enforce.auth.enabled=true: requires enforce.auth.schemes'],
  [
    'required logins without users',
    ['sessionRequireClientSASLAuth=true'],
    undefined,
    'requires java.security.auth.login.config=FILE',
  ],
  [
    'required logins without a section',
    ['sessionRequireClientSASLAuth=true'],
    'Other { };',
    'section Server is missing',
  ],
  ['a missing module', ['authProvider.token=/none.js'], undefined, 'authProvider.token=/none.js: '],
])('%s is rejected', async (_, lines, jaas, message) => {
  await expect(read(lines, jaas)).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringContaining(message),
  });
});

test('an unknown scheme cannot be enforced', async () => {
  const { options } = await read(['enforce.auth.enabled=true', 'enforce.auth.schemes=kerberos']);
  expect(() => createEnsembleNode(options)).toThrow('enforceAuthSchemes');
});
