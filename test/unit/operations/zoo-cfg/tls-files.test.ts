import { copyFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { configFromZooCfg, type QuorumTlsOptions, type ZooCfgOptions } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

/* Keys for TLS in a configuration file, with the stores that test/compatibility/vectors/stores/make.sh makes. */

const store = (name: string): string => join(import.meta.dirname, `../../../compatibility/vectors/stores/${name}`);

let folder: string;
beforeEach(async () => {
  folder = temporaryDirectory('tls');
  await writeFile(join(folder, 'myid'), '1');
});

async function optionsOf(keys: Readonly<Record<string, string>>): Promise<ZooCfgOptions> {
  const all = {
    dataDir: folder,
    'server.1': 'a:1:2',
    'server.2': 'b:1:2',
    'server.3': 'c:1:2',
    sslQuorum: 'true',
    ...keys,
  };
  const path = join(folder, 'zoo.cfg');
  await writeFile(
    path,
    Object.entries(all)
      .map(([key, value]) => `${key}=${value}\n`)
      .join(''),
  );
  return (await configFromZooCfg(path)).options;
}

const STORES = {
  'ssl.quorum.keyStore.location': store('server.jks'),
  'ssl.quorum.keyStore.password': 'secret',
  'ssl.quorum.trustStore.location': store('trust.p12'),
  'ssl.quorum.trustStore.password': 'secret',
};

test('the quorum key store and trust store', async () => {
  const { quorumTls, sslQuorum, portUnification } = await optionsOf({
    ...STORES,
    'ssl.quorum.enabledProtocols': 'TLSv1.2',
    'ssl.quorum.ciphersuites': 'TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256,TLS_ECDHE_RSA_WITH_AES_256_CBC_SHA384',
  });
  expect([sslQuorum, portUnification]).toEqual([true, undefined]);
  expect(quorumTls).toMatchObject({
    key: expect.stringContaining('PRIVATE KEY'),
    cert: expect.stringContaining('CERTIFICATE'),
    ca: [expect.stringContaining('CERTIFICATE')],
    minVersion: 'TLSv1.2',
    maxVersion: 'TLSv1.2',
    ciphers: 'ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-AES256-SHA384',
  });
  expect(quorumTls).not.toHaveProperty('checkServerIdentity');
});

test.each([
  ['TLS', 'TLSv1.2', 'TLSv1.3'],
  ['tlsv1.3', 'TLSv1.3', 'TLSv1.3'],
])('the protocol %s', async (protocol, minVersion, maxVersion) => {
  const keys = { ...STORES, 'ssl.quorum.protocol': protocol };
  expect((await optionsOf(keys)).quorumTls).toMatchObject({ minVersion, maxVersion });
  expect((await optionsOf({ ...keys, 'ssl.quorum.enabledProtocols': 'TLSv1.2' })).quorumTls).toMatchObject({
    maxVersion: 'TLSv1.2',
  });
});

test('servers without host name verification need a trust store, even if they request no certificates', async () => {
  const keys = { 'ssl.quorum.keyStore.location': store('server.pem'), 'ssl.quorum.clientAuth': 'none' };
  await expect(optionsOf(keys)).resolves.toHaveProperty('quorumTls');
  await expect(optionsOf({ ...keys, 'ssl.quorum.hostnameVerification': 'false' })).rejects.toThrow(
    'trustStore.location: must be set',
  );
});

test('a password file takes precedence, without its trailing line break', async () => {
  const passwordPath = join(folder, 'password');
  await writeFile(passwordPath, 'secret\n');
  const keys = { ...STORES, 'ssl.quorum.keyStore.password': 'wrong', 'ssl.quorum.keyStore.passwordPath': passwordPath };
  await expect(optionsOf(keys)).resolves.toHaveProperty('quorumTls');
});

test('host name verification can be disabled', async () => {
  const { quorumTls } = await optionsOf({ ...STORES, 'ssl.quorum.hostnameVerification': 'false' });
  const { checkServerIdentity, checkClientIdentity } = quorumTls as QuorumTlsOptions;
  const certificate = { raw: new Uint8Array(), subjectaltname: 'DNS:other' };
  expect([checkServerIdentity?.('a', certificate), checkClientIdentity?.('::1', certificate)]).toEqual([
    undefined,
    undefined,
  ]);
  expect([checkServerIdentity, checkClientIdentity]).not.toContain(undefined);
});

test('stores that nothing uses are not opened', async () => {
  const keys = { ...STORES, 'ssl.quorum.keyStore.location': '/none', sslQuorum: 'false' };
  await expect(optionsOf(keys)).resolves.toMatchObject({ sslQuorum: false, quorumTls: undefined });
});

test('one error lists every problem with its key, file and reason', async () => {
  const cfg = join(folder, 'zoo.cfg');
  await expect(optionsOf({})).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: `${cfg}: ssl.quorum.keyStore.location: must be set\n${cfg}: ssl.quorum.trustStore.location: must be set`,
  });
  await expect(
    optionsOf({ ...STORES, 'ssl.quorum.keyStore.password': 'wrong', 'ssl.quorum.trustStore.location': '/none' }),
  ).rejects.toThrow(
    `${cfg}: ssl.quorum.keyStore.location=${store('server.jks')}: the password is wrong, or the file is corrupt\n` +
      `${cfg}: ssl.quorum.trustStore.location=/none: no such file`,
  );
  await expect(optionsOf({ ...STORES, 'ssl.quorum.trustStore.passwordPath': '/none' })).rejects.toThrow(
    `${cfg}: ssl.quorum.trustStore.passwordPath=/none: no such file`,
  );
});

test('with sslQuorumReloadCertFiles a changed file is reloaded once it is complete', async () => {
  const location = join(folder, 'server.pem');
  const put = async (name: string, time: number): Promise<void> => {
    await copyFile(store(name), location);
    await utimes(location, time, time);
  };
  await put('server.pem', 1);
  const keys = { ...STORES, 'ssl.quorum.keyStore.location': location, sslQuorumReloadCertFiles: 'true' };
  const quorumTls = (await optionsOf(keys)).quorumTls as () => QuorumTlsOptions;
  const first = quorumTls();
  expect(quorumTls()).toBe(first);
  await put('ca.pem', 2);
  const failure = (): unknown => {
    try {
      return quorumTls();
    } catch (error) {
      return error;
    }
  };
  vi.setSystemTime(0);
  const error = failure();
  expect(error).toMatchObject({ message: expect.stringContaining('it has no private key') });
  // The same file is not read for every connection, but again after a while.
  expect(failure()).toBe(error);
  vi.setSystemTime(60_000);
  expect(failure()).not.toBe(error);
  vi.useRealTimers();
  await put('server-encrypted.pem', 3);
  const second = quorumTls();
  expect(second.key).not.toBe(first.key);
  expect(quorumTls()).toBe(second);
});

test('a relative store is read again from the same place after process.chdir', async () => {
  const home = process.cwd();
  await copyFile(store('server.pem'), join(folder, 'server.pem'));
  process.chdir(folder);
  const keys = { ...STORES, 'ssl.quorum.keyStore.location': 'server.pem', sslQuorumReloadCertFiles: 'true' };
  const quorumTls = (await optionsOf(keys).finally(() => process.chdir(home))).quorumTls as () => QuorumTlsOptions;
  const first = quorumTls();
  await copyFile(store('server-encrypted.pem'), join(folder, 'server.pem'));
  expect(quorumTls().key).not.toBe(first.key);
});
