import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { type ConnectionOptions, connect as connectTls, createServer as createTlsServer } from 'node:tls';
import { describe, expect, it, onTestFinished } from 'vitest';
import { keyOf } from '../../../../src/io/tls/secret-key.ts';
import { type NodeSocketsOptions, nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import { type SecretSockets, secretIndexOf, withSecrets } from '../../../../src/seams/secret-sockets.ts';
import type { ByteSocket, Listener, Sockets } from '../../../../src/seams/sockets.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { Authority } from './certificates.ts';
import { impostorOf } from './impostor.ts';

const HOST = '127.0.0.1';
const SCOPE = 'fleet shop';
const [REQUEST, REPLY] = ['request', 'reply'];

const sockets = (secrets: readonly string[], options: NodeSocketsOptions = {}, scope = SCOPE): SecretSockets =>
  withSecrets(nodeSockets(options), { scope, secrets });

/** A port that sends a reply to every connection that it accepts. */
async function listen(near: Sockets, reply = Buffer.from(REPLY)) {
  const seen = { accepted: [] as object[], received: '', refusals: [] as string[] };
  const accept = (socket: ByteSocket) => {
    const [isSecure, hasCertificate] = [socket.isSecure, socket.peerCertificate !== undefined];
    seen.accepted.push({ isSecure, hasCertificate, index: secretIndexOf(socket) });
    socket.write(reply);
    const data = (chunk: Uint8Array): void => void (seen.received += Buffer.from(chunk));
    return { opened() {}, data, ended: () => socket.end(), closed() {} };
  };
  const listener = await new Promise<Listener>((resolve, reject) => {
    const done = (error: Error | null, open?: Listener): void => (open ? resolve(open) : reject(error));
    near.listen(HOST, 0, accept, done, (reason) => seen.refusals.push(reason));
  });
  onTestFinished(() => new Promise<void>((resolve) => listener.close(resolve)));
  return { port: listener.port!, seen };
}

/** Queues a request before the connection opens, and resolves with what has happened when it is closed. */
const dial = (far: Sockets, port: number) =>
  new Promise((resolve) => {
    const seen = { isOpened: false, received: '' };
    const socket = far.connect(HOST, port, {
      opened: () => void (seen.isOpened = true),
      data: (chunk) => void (seen.received += Buffer.from(chunk)),
      ended() {},
      closed: (_reason, code) => resolve({ ...seen, code }),
    });
    socket.write(Buffer.from(REQUEST));
    socket.end();
  });

/** Sends a request with Node.js's own TLS, and resolves with all that it receives. */
const dialTls = (port: number, options: ConnectionOptions): Promise<string> =>
  new Promise((resolve) => {
    let received = '';
    const socket = connectTls({ host: HOST, port, ...options }, () => socket.end(REQUEST));
    socket.on('data', (chunk) => (received += chunk)).on('error', () => {});
    socket.on('close', () => resolve(received));
  });

async function portOf(server: Server): Promise<number> {
  await once(server.listen(0, HOST), 'listening');
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

/** A port with Node.js's own TLS. `received` resolves when its first connection is closed. */
async function listenTls(options: ConnectionOptions) {
  let text = '';
  const server = createTlsServer({ ...options, requestCert: true }, (socket) => {
    socket.on('data', (chunk) => (text += chunk)).on('error', () => {});
    socket.end(REPLY);
  });
  const received = new Promise((resolve) => server.on('connection', (raw) => raw.on('close', () => resolve(text))));
  return { port: await portOf(server), received };
}

function holderOf(secret: string) {
  const { key, cert, name } = keyOf(SCOPE, secret);
  return { key, cert, servername: name, rejectUnauthorized: false };
}

const SERVED = { isOpened: true, received: REPLY, code: undefined };
const refusedWith = (code: string) => ({ isOpened: false, received: '', code });
const bySecret = (index: number) => ({ isSecure: true, hasCertificate: false, index });
const PLAINTEXT = { isSecure: false, hasCertificate: false, index: undefined };

async function expectRefusal(seen: object, reason: RegExp): Promise<void> {
  await eventually(
    'an acceptance or a refusal',
    passes(() => expect(seen).not.toMatchObject({ accepted: [], refusals: [] })),
  );
  expect(seen).toEqual({ accepted: [], received: '', refusals: [expect.stringMatching(reason)] });
}

describe('the key of a secret', () => {
  it('never changes, because instances of different releases must derive the same one', () => {
    expect(sockets(['correct horse battery staple']).fingerprints).toEqual(['fa4e6df19be2b034']);
    expect(createHash('sha256').update(keyOf(SCOPE, 'correct horse battery staple').signed).digest('hex')).toBe(
      '5255d99f2994bbdd4e480896a54339a67d8abc7abe490744295f928ca919a441',
    );
  });

  it('depends on the secret and the scope, but not on white space around the secret', () => {
    const [a, padded, b] = sockets(['a', ' a\r\n', 'b']).fingerprints;
    expect(padded).toBe(a);
    expect(new Set([a, b, ...sockets(['a'], {}, 'fleet blog').fingerprints]).size).toBe(3);
  });
});

describe('sockets with a secret', () => {
  it('accept every secret of the list, report which it was, and connect with the first', async () => {
    const { port, seen } = await listen(sockets(['a', 'b']));
    for (const secrets of [['a'], ['b', 'a'], ['a', 'c']]) expect(await dial(sockets(secrets), port)).toEqual(SERVED);
    expect(seen).toEqual({ accepted: [0, 1, 0].map(bySecret), received: REQUEST.repeat(3), refusals: [] });
  });

  it.for([
    ['another secret', ['c'], SCOPE],
    ['another first secret', ['c', 'a'], SCOPE],
    ['another scope', ['a'], 'fleet blog'],
  ] as const)('refuse %s on both sides', async ([, secrets, scope]) => {
    const { port, seen } = await listen(sockets(['a', 'b']));
    expect(await dial(sockets(secrets, {}, scope), port)).toEqual(refusedWith('TLS_WRONG_SECRET'));
    await expectRefusal(seen, /^127\.0\.0\.1: it (?:has a different secret|disconnected during the TLS handshake)$/);
  });

  it('do not show the key to a client that asks for another', async () => {
    const { port } = await listen(sockets(['a']));
    const socket = connectTls({ host: HOST, port, ...holderOf('b') }).on('error', () => {});
    await once(socket, 'secureConnect');
    expect(socket.getPeerCertificate().raw.includes(keyOf(SCOPE, 'a').fingerprint)).toBe(false);
    socket.destroy();
  });

  it('accept plaintext as insecure, and send none', async () => {
    const { port, seen } = await listen(sockets(['a']));
    expect(await dial(nodeSockets(), port)).toEqual(SERVED);
    expect(seen.accepted).toEqual([PLAINTEXT]);
    const plain = await listen(nodeSockets());
    expect(await dial(sockets(['a']), plain.port)).toEqual(refusedWith('TLS_PLAIN_PORT'));
    expect(plain.seen.received).not.toContain(REQUEST);
  });

  it('deliver a long stream to a reader that pauses and shares its buffer, also at the second address', async () => {
    const sent = randomBytes(3_000_000);
    const { port } = await listen(sockets(['secret']), sent);
    const addresses = ['127.0.0.2', HOST].map((address) => ({ address, family: 4 }));
    const plain = nodeSockets({ lookup: (_host, _options, done) => done(null, addresses) }, { reusesChunks: true });
    const [chunks, memories] = [[], new Set()];
    await new Promise((closed) => {
      const socket = withSecrets(plain, { scope: SCOPE, secrets: ['secret'] }).connect('far.test', port, {
        opened: () => socket.end(),
        data(chunk) {
          memories.add(chunk.buffer);
          if (chunks.push(Buffer.from(chunk)) % 20 > 0) return;
          socket.pause();
          setImmediate(() => socket.resume());
        },
        ended() {},
        closed,
      });
    });
    expect(Buffer.concat(chunks).equals(sent)).toBe(true);
    expect(memories.size).toBeLessThan(chunks.length / 2);
  });

  it('accept a ClientHello that arrives byte by byte', async () => {
    const { port, seen } = await listen(sockets(['a', 'b']));
    const trickle = async (near: Socket): Promise<void> => {
      const far = connect({ host: HOST, port, noDelay: true, allowHalfOpen: true });
      await Promise.all([once(near, 'readable'), once(far, 'connect')]);
      for (const byte of near.read() as Buffer) {
        far.write(Buffer.of(byte));
        await nextTurn();
      }
      near.pipe(far).pipe(near);
    };
    const relay = await portOf(createServer({ allowHalfOpen: true }, trickle));
    expect(await dial(sockets(['b']), relay)).toEqual(SERVED);
    expect(seen.accepted).toEqual([bySecret(1)]);
  });
});

describe('a port with a secret', () => {
  it("serves Node.js's own TLS with the key", async () => {
    expect(await dialTls((await listen(sockets(['a']))).port, holderOf('a'))).toBe(REPLY);
  });

  it.for<[string, () => ConnectionOptions, RegExp]>([
    [
      'the certificate but not its private key',
      () => impostorOf(SCOPE, 'a'),
      /handshake failed: (bad signature|provider signature failure)/,
    ],
    ['no certificate', () => ({ ...holderOf('a'), key: undefined, cert: undefined }), /different secret/],
    [
      'the name of one key and another key',
      () => ({ ...holderOf('b'), servername: holderOf('a').servername }),
      /different secret/,
    ],
    ['an unknown key', () => holderOf('c'), /different secret/],
    ['TLS 1.2', () => ({ ...holderOf('a'), maxVersion: 'TLSv1.2' }), /handshake failed: unsupported protocol/],
    ['no server name', () => ({ ...holderOf('a'), servername: undefined }), /this port has none/],
  ])('refuses a client with %s', async ([, options, reason]) => {
    const { port, seen } = await listen(sockets(['a', 'b']));
    expect(await dialTls(port, options())).toBe('');
    await expectRefusal(seen, reason);
  });
});

describe('a client with a secret', () => {
  it("is served by Node.js's own TLS with the key", async () => {
    const { port, received } = await listenTls(holderOf('a'));
    expect(await dial(sockets(['a']), port)).toEqual(SERVED);
    expect(await received).toBe(REQUEST);
  });

  it.for<[string, () => ConnectionOptions, string]>([
    ['the certificate but not its private key', () => impostorOf(SCOPE, 'a'), 'TLS_FAILED'],
    ['the key of its second secret', () => holderOf('b'), 'TLS_WRONG_SECRET'],
    ['TLS 1.2', () => ({ ...holderOf('a'), maxVersion: 'TLSv1.2' }), 'TLS_FAILED'],
  ])('sends nothing to a port with %s', async ([, options, code]) => {
    const { port, received } = await listenTls(options());
    expect(await dial(sockets(['a', 'b']), port)).toEqual(refusedWith(code));
    expect(await received).toBe('');
  });
});

describe('a secret next to certificates', () => {
  const authority = new Authority('authority');
  const tls = { ...authority.sign({ subject: '/CN=copy' }), ca: authority.cert };
  const BY_CERTIFICATE = { isSecure: true, hasCertificate: true, index: undefined };

  it('does not replace them on a port that requires them', async () => {
    const { port, seen } = await listen(sockets(['a'], { listenTls: tls }));
    expect(await dial(sockets(['a']), port)).toEqual(refusedWith('TLS_FAILED'));
    await expectRefusal(seen, /./);
    expect(await dial(sockets(['c'], { connectTls: tls }), port)).toEqual(SERVED);
    expect(seen.accepted).toEqual([BY_CERTIFICATE]);
  });

  it('is accepted with portUnification, like certificates and plaintext', async () => {
    const { port, seen } = await listen(sockets(['a'], { listenTls: tls, portUnification: true }));
    for (const far of [sockets(['a']), sockets(['a'], { connectTls: tls }), nodeSockets()])
      expect(await dial(far, port)).toEqual(SERVED);
    expect(await dial(sockets(['c']), port)).toEqual(refusedWith('TLS_WRONG_SECRET'));
    expect(seen.accepted).toEqual([bySecret(0), BY_CERTIFICATE, PLAINTEXT]);
  });
});
