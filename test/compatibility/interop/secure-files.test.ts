import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { connect, type TlsClientOptions, ZabError } from '../../../src/index.ts';
import { some } from '../../support/thorough.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { apacheClassPath } from './apache.ts';
import { ProcessDriver } from './matrix/driver.ts';
import { JAVA_FLAGS, javaDriver } from './matrix/tools.ts';
import type { ServerKind } from './move/seat.ts';
import { BETWEEN, QUORUM_SASL, quorumSections } from './quorum-sasl.ts';
import { Seats } from './seats.ts';

/* The same files start either kind of server, and the same clients get in. */

const store = (name: string): string => join(import.meta.dirname, `../vectors/stores/${name}`);
const read = (name: string): string => readFileSync(store(name), 'utf8');
const PASSWORD = 'secret';

/** The lines of `zoo.cfg` for both kinds of connections, with the stores of one format. */
function storeLines(key: string, trust: string): Record<string, string> {
  const lines = ['ssl', 'ssl.quorum'].flatMap((prefix) => [
    [`${prefix}.keyStore.location`, store(key)],
    [`${prefix}.trustStore.location`, store(trust)],
    // ZooKeeper takes no password for a PEM file without one.
    ...(key.endsWith('.pem') ? [] : ['keyStore', 'trustStore'].map((name) => [`${prefix}.${name}.password`, PASSWORD])),
  ]);
  return Object.fromEntries(lines);
}

const ca = read('ca.pem');
const known = { ca, cert: read('server.pem'), key: read('server.pem') };
const foreign = { ca, ...new Authority('other').sign() };

/** Whether a client of ours is served. */
async function isServed(port: number, tls?: TlsClientOptions): Promise<boolean> {
  try {
    const session = await connect(`localhost:${port}`, { tls, openTimeout: 5000 });
    await session.getChildren('/');
    await session.close();
    return true;
  } catch (error) {
    if (error instanceof ZabError) return false;
    throw error;
  }
}

/** The identities of the Java client, with a certificate and a user's password. */
async function javaAt(port: number, folder: string, password: string): Promise<unknown> {
  const properties = {
    'zookeeper.client.secure': 'true',
    'zookeeper.clientCnxnSocket': 'org.apache.zookeeper.ClientCnxnSocketNetty',
    'zookeeper.ssl.keyStore.location': store('server.pem'),
    'zookeeper.ssl.trustStore.location': store('ca.pem'),
    'java.security.auth.login.config': join(folder, 'jaas.conf'),
    'zookeeper.sasl.clientconfig': password,
  };
  const flags = Object.entries(properties).map(([name, value]) => `-D${name}=${value}`);
  const client = new ProcessDriver('java', 'java', [
    ...JAVA_FLAGS,
    ...flags,
    '-cp',
    `${folder}:${apacheClassPath}`,
    'Driver',
  ]);
  try {
    await client.call('connect', 'a', `localhost:${port}`, '10000');
    if (password === 'Wrong') return await client.call('await', 'a', 'AuthFailed');
    return (await client.call('whoAmI', 'a')).ids?.sort();
  } finally {
    await client.end();
  }
}

const MODULE = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
const SECTIONS = `${quorumSections(BETWEEN)}
Server { ${MODULE} user_alice="secret"; };
Right { ${MODULE} username="alice" password="secret"; };
Wrong { ${MODULE} username="alice" password="other"; };
`;

let ensemble: Seats | undefined;
afterEach(async () => {
  await ensemble?.end();
  ensemble = undefined;
});

const PKCS12 = ['PKCS12', 'server.p12', 'trust.p12'];
const OTHERS = [
  ['PEM', 'server.pem', 'ca.pem'],
  ['JKS', 'server.jks', 'trust.jks'],
];

test.each(some([PKCS12], OTHERS))('with stores in %s', async (_, key, trust) => {
  ensemble = await Seats.make(SECTIONS);
  const { seats, folder, securePort } = ensemble;
  javaDriver.build(folder);
  for (const { id } of seats)
    ensemble.configure(id, {
      ...{ ...storeLines(key, trust), ...QUORUM_SASL, sslQuorum: true, secureClientPort: securePort(id) },
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'authProvider.1': 'org.apache.zookeeper.server.auth.SASLAuthenticationProvider',
      'authProvider.2': 'org.apache.zookeeper.server.auth.X509AuthenticationProvider',
    });
  const orders: readonly (readonly ServerKind[])[] = [
    ['apache', 'ours', 'ours'],
    ['ours', 'apache', 'apache'],
  ];
  for (const kinds of orders) {
    await ensemble.start(kinds);
    for (const id of [1, 2]) {
      const port = securePort(id);
      const seen = [
        await isServed(port, known),
        await isServed(port, { ca }),
        await isServed(port, foreign),
        await isServed(port),
      ];
      expect(seen, kinds[id - 1]).toEqual([true, false, false, false]);
      const identities = ['ip:127.0.0.1', 'sasl:alice', 'x509:CN=server,O=Example Org'];
      expect(await javaAt(port, folder, 'Right'), kinds[id - 1]).toEqual(identities);
      expect(await javaAt(port, folder, 'Wrong'), kinds[id - 1]).toEqual({ state: 'AuthFailed' });
    }
    await ensemble.stop();
  }
});
