import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from '../../../src/index.ts';
import { RunningChild, runChild } from '../../support/children.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { PemFolder } from '../../unit/io/tls/pem-folder.ts';
import { apacheClassPath } from './apache.ts';
import { ProcessDriver } from './matrix/driver.ts';
import { JAVA_FLAGS, javaDriver, kazooDriver } from './matrix/tools.ts';

/* Clients of other kinds at our port for TLS. */

const folder = new PemFolder();
const authority = new Authority('authority');
const ca = folder.certificate('ca', authority.cert);
const files = {
  good: folder.identity('good', authority.sign({ subject: '/CN=client' })),
  old: folder.identity('old', authority.sign({ subject: '/CN=client', days: [-3, -1] })),
  foreign: folder.identity('foreign', new Authority('other').sign()),
};

let waiting: { text: string; found: () => void } | undefined;
let node: EnsembleNode;
let port: number;

/** Resolves when a line with this text is logged from now on. */
const logged = (text: string): Promise<void> =>
  new Promise((found) => {
    waiting = { text, found };
  });

beforeAll(async () => {
  javaDriver.build(folder.path);
  kazooDriver.build('');
  [port] = await freePorts(1);
  node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    storage: memoryStorage(),
    secureClientPort: port,
    clientTls: { ...authority.sign({ subject: '/CN=server' }), ca: authority.cert },
    fourLetterWords: ['*'],
    logger(_level, text, fields) {
      const line = `${text} ${fields?.reason ?? ''}`;
      if (waiting !== undefined && line.includes(waiting.text)) waiting.found();
    },
  });
  await node.start();
});
afterAll(async () => {
  await node.stop();
});

/** The Java client, which takes its TLS from system properties. */
function java(keyStore: string): ProcessDriver {
  const properties = {
    'zookeeper.client.secure': 'true',
    'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
    'zookeeper.ssl.keyStore.location': keyStore,
    'zookeeper.ssl.trustStore.location': ca,
  };
  const flags = Object.entries(properties).map(([name, value]) => `-D${name}=${value}`);
  return new ProcessDriver('java', 'java', [
    ...JAVA_FLAGS,
    ...flags,
    '-cp',
    `${folder.path}:${apacheClassPath}`,
    'Driver',
  ]);
}

test('the Java client', async () => {
  const client = java(files.good);
  try {
    expect(await client.call('connect', 'a', `localhost:${port}`, '10000')).toHaveProperty('session');
    expect(await client.call('create', 'a', '/java', '01', '31:world:anyone', '0', '0')).toEqual({ path: '/java' });
    expect(await client.call('getData', 'a', '/java', '')).toMatchObject({ data: '01' });
    await client.call('close', 'a');
  } finally {
    await client.end();
  }
});

test.each([
  ['old', 'is expired or not yet valid'],
  // It presents no certificate from a CA that the server does not list.
  ['foreign', 'it presented no certificate'],
] as const)(
  'the Java client with the %s certificate is refused, and the log reports why',
  async (certificate, reason) => {
    const client = java(files[certificate]);
    const told = logged(reason);
    // The client retries forever and reports nothing.
    const never = client.call('connect', 'a', `localhost:${port}`, '10000').catch(() => undefined);
    await told;
    await client.end();
    expect(await never).toBeUndefined();
  },
);

const python = (...args: string[]) =>
  runChild('/usr/bin/python3', [join(import.meta.dirname, 'tls_client.py'), String(port), ca, ...args]);

test('kazoo', async () => {
  expect((await python(files.good)).stdout).toBe('over TLS\n');
  await expect(python()).rejects.toThrow('KazooTimeoutError');
});

/** Asks for a four-letter word over TLS. */
async function openssl(...args: string[]): Promise<string> {
  const client = new RunningChild('openssl', [
    's_client',
    '-connect',
    `127.0.0.1:${port}`,
    '-CAfile',
    ca,
    '-verify_return_error',
    ...args,
  ]);
  // A refused client that has written may lose the alert with its connection.
  if (args.includes('-cert')) client.process.stdin!.write('ruok');
  await client.closed;
  return client.output;
}

test.each(['-tls1_2', '-tls1_3'])('openssl s_client %s', async (version) => {
  expect(await openssl(version, '-quiet', '-cert', files.good, '-key', files.good)).toContain('imok');
  expect(await openssl(version, '-quiet')).toMatch(/alert (certificate required|handshake failure)/);
  expect(await openssl(version, '-quiet', '-cert', files.old, '-key', files.old)).not.toContain('imok');
});

test('openssl s_client with an old protocol', async () => {
  expect(await openssl('-tls1_1', '-cipher', 'DEFAULT@SECLEVEL=0')).toMatch(/alert protocol version/);
});
