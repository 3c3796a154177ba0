import { createServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import {
  type ConnectOptions,
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  memoryStorage,
  nodeSockets,
  type ShownCertificate,
  type TlsClientOptions,
  type TlsServerOptions,
} from '../../../../src/index.ts';
import { Authority } from '../../io/tls/certificates.ts';

const authority = new Authority('authority');
const other = new Authority('other');
const ca = authority.cert;
const own = authority.sign({ subject: '/CN=client' });
const good = authority.sign({ subject: '/CN=server' });

const nodes: EnsembleNode[] = [];
const log: string[] = [];

function make(options: Partial<EnsembleNodeOptions>): EnsembleNode {
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    storage: memoryStorage(),
    logger: (_level, text, fields) => void log.push(`${text} ${fields?.reason ?? ''}`),
    ...options,
  });
  nodes.push(node);
  return node;
}

/** A server with this TLS. Returns its port. */
async function serve(clientTls: TlsServerOptions): Promise<number> {
  const [secureClientPort] = await freePorts(1);
  await make({ clientTls, secureClientPort }).start();
  return secureClientPort;
}

async function write(port: number, options: ConnectOptions, host = 'localhost'): Promise<void> {
  const session = await connect(`${host}:${port}`, options);
  await session.create('/a', 'x', { mode: 'ephemeral' });
  expect((await session.getData('/a')).text()).toBe('x');
  await session.close();
}

afterAll(() => Promise.all(nodes.map((node) => node.stop())));

describe('a server with a good certificate', () => {
  let port: number;
  beforeAll(async () => {
    port = await serve({ ...good, ca });
  });

  it.each<[string, string, TlsClientOptions]>([
    ['with a certificate', 'localhost', {}],
    ['by address', '127.0.0.1', {}],
    ['by another name', '127.0.0.1', { servername: 'localhost' }],
    ['over TLS 1.2', 'localhost', { maxVersion: 'TLSv1.2' }],
  ])('serves a client %s', async (_name, host, options) => {
    await write(port, { tls: { ...own, ca, ...options } }, host);
  });

  it.each<[string, string, TlsClientOptions]>([
    ['TLS_UNKNOWN_AUTHORITY', 'another authority', { ...own, ca: other.cert }],
    ['TLS_UNKNOWN_AUTHORITY', 'the public authorities', own],
    ['TLS_WRONG_NAME', 'another name', { ...own, ca, servername: 'zk.example.org' }],
    ['TLS_CERTIFICATE_REQUIRED', 'no certificate', { ca }],
    ['TLS_FAILED', 'no protocol in common', { ...own, ca, minVersion: 'TLSv1.3', ciphers: 'TLS_AES_128_CCM_8_SHA256' }],
  ])('is refused at once with %s by a client that has %s', async (code, _name, tls) => {
    await expect(write(port, { tls, openTimeout: Number.POSITIVE_INFINITY })).rejects.toMatchObject({
      name: 'ZabError',
      code: 'CONNECTION_LOSS',
      fault: code,
    });
  });
});

it.each([
  ['expired', [-3, -1]],
  ['not yet valid', [1, 3]],
] as const)('a certificate that is %s has its own code', async (_name, days) => {
  const port = await serve({ ...authority.sign({ days }), clientAuth: 'none' });
  await expect(write(port, { tls: { ca } })).rejects.toMatchObject({ fault: 'TLS_CERTIFICATE_EXPIRED' });
});

it('a port without TLS has its own error code after the timeout', async () => {
  const [clientPort] = await freePorts(1);
  await make({ clientPort }).start();
  await expect(write(clientPort, { tls: { ca }, openTimeout: 300 })).rejects.toMatchObject({ fault: 'TLS_PLAIN_PORT' });
});

it('a certificate that was revoked is refused', async () => {
  const crl = authority.revoke(good);
  const port = await serve({ ...good, clientAuth: 'none' });
  await expect(write(port, { tls: { ca, crl } })).rejects.toMatchObject({
    fault: 'TLS_FAILED',
    message: expect.stringContaining('revoked'),
  });
  await write(await serve({ ...authority.sign(), clientAuth: 'none' }), { tls: { ca, crl } });
});

it('a server may compare a client’s certificate with its address', async () => {
  const seen: unknown[] = [];
  const checkClientIdentity = (address: string, { subjectaltname }: ShownCertificate): Error | undefined => {
    seen.push([address, subjectaltname]);
    return seen.length === 1 ? undefined : new Error('not today');
  };
  const port = await serve({ ...good, ca, checkClientIdentity });
  await write(port, { tls: { ...own, ca } }, '127.0.0.1');
  await expect(write(port, { tls: { ...own, ca }, openTimeout: 300 }, '127.0.0.1')).rejects.toMatchObject({
    code: 'CONNECTION_LOSS',
  });
  expect(seen[0]).toEqual(['127.0.0.1', 'DNS:localhost, IP Address:127.0.0.1']);
  expect(log.join('\n')).toContain('127.0.0.1: its certificate was rejected: not today');
});

it('one port serves clients with TLS and without', async () => {
  const [clientPort] = await freePorts(1);
  await make({ clientPort, clientPortUnification: true, clientTls: { ...good, clientAuth: 'none' } }).start();
  await write(clientPort, { tls: { ca } });
  await write(clientPort, {});
  const session = await connect(`localhost:${clientPort}`);
  await session.create('/mine', 'x', { mode: 'ephemeral' });
  await session.detach();
  await using next = await connect(`localhost:${clientPort}`, { tls: { ca }, resume: session });
  expect(await next.getEphemerals()).toEqual(['/mine']);
});

it('a session survives a certificate rotation, and later connections get the new one', async () => {
  let tls: TlsServerOptions = { ...good, clientAuth: 'none' };
  const [secureClientPort] = await freePorts(1);
  await make({ secureClientPort, clientTls: () => tls }).start();
  const session = await connect(`localhost:${secureClientPort}`, { tls: { ca } });
  tls = { ...other.sign(), clientAuth: 'none' };
  await write(secureClientPort, { tls: { ca: other.cert } });
  await session.sync();
  tls = { cert: 'half a', key: 'file', clientAuth: 'none' };
  await write(secureClientPort, { tls: { ca: other.cert } });
  expect(log.join('\n')).toContain(
    'the new certificates cannot be used, so the previous ones remain in use: TLS options: cert cannot be used',
  );
  await session.close();
});

it('nothing is sent to a server that is not trusted', async () => {
  const heard: unknown[] = [];
  const server = createServer(
    other.sign(),
    (socket) => void socket.on('data', (chunk) => heard.push(chunk)).on('error', () => {}),
  );
  const gone = new Promise((resolve) => void server.on('tlsClientError', resolve));
  const [port] = await freePorts(1);
  await new Promise<void>((resolve) => void server.listen(port, '127.0.0.1', resolve));
  await new Promise<void>((resolve) => {
    const none = { opened: () => void heard.push('opened'), data() {}, ended() {} };
    const socket = nodeSockets({ connectTls: { ca } }).connect('127.0.0.1', port, { ...none, closed: () => resolve() });
    socket.write(new Uint8Array(1000));
    socket.end();
  });
  await gone;
  expect(heard).toEqual([]);
  server.close();
});
