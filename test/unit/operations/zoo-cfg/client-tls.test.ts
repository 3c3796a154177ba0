import { copyFile, utimes, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { configFromZooCfg, type TlsServerOptions, type ZooCfgFile } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

/* Keys for clients that connect over TLS, with the stores that test/compatibility/vectors/stores/make.sh makes. */

const store = (name: string): string => join(import.meta.dirname, `../../../compatibility/vectors/stores/${name}`);

let folder: string;
beforeAll(() => {
  folder = temporaryDirectory('client-tls');
});

async function read(keys: Readonly<Record<string, string>>): Promise<ZooCfgFile> {
  const all = { dataDir: folder, 'autopurge.purgeInterval': '1', ...keys };
  const lines = Object.entries(all).map(([key, value]) => `${key}=${value}\n`);
  const path = join(folder, 'zoo.cfg');
  await writeFile(path, lines.join(''));
  return configFromZooCfg(path);
}

const STORES = {
  'ssl.keyStore.location': store('server.p12'),
  'ssl.keyStore.password': 'secret',
  'ssl.trustStore.location': store('trust.jks'),
  'ssl.trustStore.password': 'secret',
};

test('a separate secure port', async () => {
  const { options, warnings } = await read({
    ...STORES,
    secureClientPort: '2281',
    secureClientPortAddress: '127.0.0.1',
    'ssl.clientAuth': 'want',
    'ssl.enabledProtocols': 'TLSv1.2',
  });
  expect(options).toMatchObject({ secureClientPort: 2281, secureClientHost: '127.0.0.1' });
  expect(options.clientTls).toMatchObject({
    clientAuth: 'want',
    maxVersion: 'TLSv1.2',
    ca: [expect.stringContaining('CERTIFICATE')],
  });
  expect(options.clientPort).toBeUndefined();
  expect(warnings).toEqual([]);
});

test('one port for TLS and plaintext', async () => {
  const keys = {
    'client.portUnification': 'true',
    'ssl.clientAuth': 'none',
    'ssl.keyStore.location': store('server.pem'),
  };
  const { options } = await read({ ...keys, clientPort: '2181' });
  expect(options).toMatchObject({
    clientPort: 2181,
    clientPortUnification: true,
    clientTls: { clientAuth: 'none', ca: undefined },
  });
  const without = await read({ ...keys, secureClientPort: '2281' });
  expect(without.options.clientPortUnification).toBe(false);
  expect(without.warnings).toEqual(['client.portUnification has no effect: clientPort is not set']);
});

test('stores are opened only for a port that needs them', async () => {
  const keys = { ...STORES, 'ssl.keyStore.location': '/none', clientPort: '2181' };
  expect((await read(keys)).options.clientTls).toBeUndefined();
  await expect(read({ ...keys, secureClientPort: '2281' })).rejects.toThrow(
    'ssl.keyStore.location=/none: no such file',
  );
});

test('an address without a port is an error', async () => {
  await expect(read({ clientPort: '2181', secureClientPortAddress: '::1' })).rejects.toThrow(
    'secureClientPortAddress: requires secureClientPort',
  );
});

test('with client.certReload a changed store is read again', async () => {
  const location = join(folder, 'server.pem');
  await copyFile(store('server.pem'), location);
  const keys = {
    ...STORES,
    'ssl.keyStore.location': location,
    'ssl.keyStore.password': '',
    'client.certReload': 'true',
  };
  const clientTls = (await read({ ...keys, secureClientPort: '2281' })).options.clientTls as () => TlsServerOptions;
  const first = clientTls();
  expect(clientTls()).toBe(first);
  await utimes(location, 1, 1);
  expect(clientTls()).not.toBe(first);
});
