import { once } from 'node:events';
import { connect as connectTcp, createServer, Socket } from 'node:net';
import { connect as connectTls, TLSSocket } from 'node:tls';
import { queryObjects } from 'node:v8';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  memoryStorage,
  type Session,
  type TlsClientOptions,
} from '../../../../src/index.ts';
import { RunningChild } from '../../../support/children.ts';
import { has } from '../../../support/prerequisites.ts';
import { thorough } from '../../../support/thorough.ts';
import { eventually } from '../../../support/waiting.ts';
import { Authority } from '../../io/tls/certificates.ts';

/* What goes wrong in TLS handshakes has a line in the log and no effect on other clients. */

const authority = new Authority('authority');
const ca = authority.cert;
const good = authority.sign({ subject: '/CN=client' });

const log: string[] = [];
let node: EnsembleNode;
let port: number;
let bystander: Session;

beforeAll(async () => {
  [port] = await freePorts(1);
  node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }],
    standalone: true,
    storage: memoryStorage(),
    secureClientPort: port,
    clientTls: { ...authority.sign({ subject: '/CN=server' }), ca },
    maxClientCnxns: 10,
    logger: (_level, text, fields) => void log.push(`${text} ${fields?.reason ?? ''}`),
  });
  await node.start();
  bystander = await connect(`localhost:${port}`, { tls: { ...good, ca } });
  bystander.on('state', (state) => void log.push(`the bystander is ${state}`));
});
afterAll(async () => {
  await bystander.close();
  await node.stop();
});

/** The existing session still works, and a new client is served. */
async function othersNoticeNothing(): Promise<void> {
  await bystander.create('/a', 'x', { mode: 'ephemeral' });
  await bystander.delete('/a');
  const next = await connect(`localhost:${port}`, { tls: { ...good, ca }, openTimeout: 5000 });
  await next.close();
  expect(log.join('\n')).not.toContain('the bystander is');
}

/** The first bytes of a ClientHello that claims to be 512 bytes long. */
const HALF_A_HELLO = Buffer.from('16030102000100', 'hex');

/** Sends bytes and resolves when the server has ended the connection. */
async function send(bytes: Buffer): Promise<void> {
  const socket = connectTcp(port, '127.0.0.1').on('error', () => {});
  socket.resume().write(bytes);
  await once(socket, 'close');
}

test.each<[what: string, bytes: Buffer, reason: string]>([
  ['a plaintext request', Buffer.from('0000002c00000000', 'hex'), 'it does not use TLS'],
  ['a record that is too long', Buffer.from('160301ffff0100', 'hex'), 'the TLS handshake failed: '],
  ['a record with a nonexistent version', Buffer.from('160901000501000001ff', 'hex'), 'the TLS handshake failed: '],
  ['no ClientHello', Buffer.from('1603010004ffffffff', 'hex'), 'the TLS handshake failed: '],
])('%s', async (_what, bytes, reason) => {
  log.length = 0;
  await send(bytes);
  expect(log).toEqual([expect.stringContaining(`127.0.0.1: ${reason}`)]);
  await othersNoticeNothing();
});

test('a truncated handshake', async () => {
  log.length = 0;
  const socket = connectTcp(port, '127.0.0.1');
  socket.end(HALF_A_HELLO);
  await once(socket.resume(), 'close');
  expect(log).toEqual([expect.stringContaining('it disconnected during the TLS handshake')]);
  await othersNoticeNothing();
});

test.each<[what: string, certificate: TlsClientOptions, reason: string]>([
  ['expired', authority.sign({ days: [-3, -1] }), 'is expired or not yet valid (CERT_HAS_EXPIRED)'],
  ['not yet valid', authority.sign({ days: [1, 3] }), 'is expired or not yet valid (CERT_NOT_YET_VALID)'],
  ['from another CA', new Authority('other').sign(), 'is not issued by a trusted CA'],
  ['for servers only', authority.sign({ use: 'serverAuth' }), 'cannot be used (INVALID_PURPOSE)'],
])('a client’s certificate that is %s', async (_what, certificate, reason) => {
  log.length = 0;
  // Node refuses it without notifying the client, so there is no code of its own.
  await expect(connect(`localhost:${port}`, { tls: { ...certificate, ca }, openTimeout: 500 })).rejects.toMatchObject({
    code: 'CONNECTION_LOSS',
    message: expect.stringContaining('it might have rejected the client certificate'),
  });
  expect(log.join('\n')).toContain(`127.0.0.1: its certificate ${reason}`);
  await othersNoticeNothing();
});

test.runIf(has('openssl')).each(['-tls1_2', '-tls1_3'])(
  'a busy server tells a client why it is refused, %s',
  async (version) => {
    // The client's answer is there before the event loop has finished the turn of the server's own.
    const work = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 20), 1);
    try {
      const client = new RunningChild('openssl', ['s_client', '-connect', `127.0.0.1:${port}`, '-quiet', version]);
      expect((await client.closed).stderr).toMatch(/alert (certificate required|handshake failure)/);
    } finally {
      clearInterval(work);
    }
  },
);

test('renegotiation is refused', async () => {
  const socket = connectTls({ port, host: '127.0.0.1', ca, ...good, maxVersion: 'TLSv1.2' });
  await once(socket, 'secureConnect');
  // OpenSSL's client ends the connection when the server does not want to.
  const refused = once(socket, 'error');
  socket.renegotiate({}, () => {});
  expect((await refused)[0]).toMatchObject({ code: 'ERR_SSL_NO_RENEGOTIATION' });
  await othersNoticeNothing();
});

test('many concurrent handshakes do not starve the event loop', async () => {
  const [decoy] = await freePorts(1);
  const listener = createServer().listen(decoy, '127.0.0.1');
  const dialled = once(listener, 'connection');
  const client = connectTls({ port: decoy, host: '127.0.0.1' }).on('error', () => {});
  const [hello] = await once((await dialled)[0], 'data');
  client.destroy();
  listener.close();

  const connecting = Array.from({ length: 100 }, () => connectTcp(port, '127.0.0.1'));
  await Promise.all(connecting.map((socket) => once(socket, 'connect')));
  let turns = 0;
  const count = (): void => {
    turns++;
    counting = setImmediate(count);
  };
  let counting = setImmediate(count);
  // Node may accept only one connection in each turn.
  await eventually('enough turns', () => turns > 300);
  turns = 0;
  const answers = connecting.map((socket) => once(socket, 'data'));
  for (const socket of connecting) socket.write(hello);
  await Promise.all(answers);
  clearImmediate(counting);
  expect(turns).toBeGreaterThanOrEqual(100);
  for (const socket of connecting) socket.destroy();
});

thorough(test)(
  '1,000 connections that never finish a handshake are closed without a leak',
  async () => {
    const objects = (): number => queryObjects(Socket, { format: 'count' }) as number;
    const handshakes = (): number => queryObjects(TLSSocket, { format: 'count' }) as number;
    await othersNoticeNothing();
    const before = { objects: objects(), handshakes: handshakes() };
    // Two in three have started a handshake; the others send nothing.
    const ends = await Promise.all(
      Array.from({ length: 1000 }, async (_, i) => {
        const socket = connectTcp(port, '127.0.0.1').on('error', () => {});
        await once(socket, 'connect');
        if (i % 3 !== 0) socket.write(HALF_A_HELLO);
        return { gone: once(socket.resume(), 'close') };
      }),
    );
    await othersNoticeNothing();
    expect(handshakes()).toBeGreaterThan(before.handshakes + 500);
    await Promise.all(ends.map(({ gone }) => gone));
    expect(log.join('\n')).toContain('the TLS handshake took longer than 10000 ms');
    ends.length = 0;
    await eventually('the memory is released', () => objects() <= before.objects && handshakes() <= before.handshakes, {
      timeout: 20_000,
      interval: 50,
    });
    await othersNoticeNothing();
  },
  60_000,
);
