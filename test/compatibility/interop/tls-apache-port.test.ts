import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import type { TlsClientOptions } from '../../../src/index.ts';
import { connect } from '../../../src/index.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { PemFolder } from '../../unit/io/tls/pem-folder.ts';
import { type ApacheServer, apacheServer } from './apache.ts';

/* Our client at Apache's port for TLS, with good certificates and with wrong ones. */

const folder = new PemFolder();
const authority = new Authority('authority');
const other = new Authority('other');
const server = authority.sign({ subject: '/CN=server' });
const good = authority.sign({ subject: '/CN=client' });
const old = authority.sign({ subject: '/CN=client', days: [-3, -1] });

const servers: ApacheServer[] = [];
let ports: number[];

beforeAll(async () => {
  ports = await freePorts(4);
  const certificates = [server, authority.sign({ days: [-3, -1] })];
  for (const [i, certificate] of certificates.entries()) {
    const config = {
      secureClientPort: ports[2 + i],
      secureClientPortAddress: '127.0.0.1',
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      'ssl.keyStore.location': folder.identity(`server${i}`, certificate),
      'ssl.trustStore.location': folder.certificate('ca', authority.cert),
    };
    servers.push(apacheServer({ dir: join(folder.path, `apache${i}`), clientPort: ports[i], config }));
  }
  await Promise.all(servers.map((apache) => apache.start()));
});
afterAll(async () => {
  await Promise.all(servers.map((apache) => apache.stop()));
});

const trusted = { ca: authority.cert };

test('writes and reads', async () => {
  await using session = await connect(`localhost:${ports[2]}`, { tls: { ...good, ...trusted } });
  await session.create('/ours', 'over TLS');
  expect((await session.getData('/ours')).text()).toBe('over TLS');
});

test.each<[string, string, TlsClientOptions, number]>([
  ['TLS_CERTIFICATE_REQUIRED', 'without a certificate', trusted, 2],
  ['TLS_CERTIFICATE_REFUSED', 'with one that is out of date', { ...old, ...trusted }, 2],
  ['TLS_CERTIFICATE_REFUSED', 'with one of another authority', { ...other.sign(), ...trusted }, 2],
  ['TLS_UNKNOWN_AUTHORITY', 'that trusts another authority', { ...good, ca: other.cert }, 2],
  ['TLS_WRONG_NAME', 'that wants another name', { ...good, ...trusted, servername: 'zk.example.org' }, 2],
  ['TLS_CERTIFICATE_EXPIRED', 'at a server that is out of date', { ...good, ...trusted }, 3],
  ['TLS_FAILED', 'without TLS 1.2', { ...good, ...trusted, minVersion: 'TLSv1.3' }, 2],
  ['TLS_PLAIN_PORT', 'at the port without TLS', { ...good, ...trusted }, 0],
])('gets %s %s', async (code, _how, tls, at) => {
  // A port without TLS may be that of a server which starts, so it is retried until the timeout.
  const openTimeout = code === 'TLS_PLAIN_PORT' ? 1000 : Number.POSITIVE_INFINITY;
  await expect(connect(`localhost:${ports[at]}`, { tls, openTimeout })).rejects.toMatchObject({
    name: 'ZabError',
    fault: code,
  });
});
