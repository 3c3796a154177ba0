import { once } from 'node:events';
import { connect } from 'node:tls';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { nodeSockets, type TlsClientOptions, type TlsOptions, type TlsServerOptions } from '../../../../src/index.ts';
import type { Listener } from '../../../../src/seams/sockets.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { Authority, type Identity, pkcs12, selfSigned } from '../tls/certificates.ts';

/* Whose certificate is trusted, at the sockets that client ports, quorum ports and clients share. */

const listeners: Listener[] = [];
afterEach(async () => {
  vi.useRealTimers();
  await Promise.all(listeners.splice(0).map((listener) => new Promise<void>((resolve) => listener.close(resolve))));
});

interface Server {
  readonly port: number;
  readonly refusals: string[];
  /** For each connection that has sent data: whether it has a trusted certificate. */
  readonly heard: boolean[];
}

/** Answers the first data and ends the connection. */
async function serve(listenTls: TlsServerOptions): Promise<Server> {
  const [port] = await freePorts(1);
  const server: Server = { port, refusals: [], heard: [] };
  await new Promise<void>((resolve, reject) => {
    nodeSockets({ listenTls }).listen(
      '127.0.0.1',
      port,
      (socket) => ({
        opened() {},
        data(chunk) {
          server.heard.push(socket.peerCertificate !== undefined);
          socket.write(chunk);
          socket.end();
        },
        ended: () => socket.end(),
        closed() {},
      }),
      (error, listener) => (error ? reject(error) : resolve(void listeners.push(listener!))),
      (reason) => server.refusals.push(reason),
    );
  });
  return server;
}

/** Sends data before the handshake is done. */
function dial(
  { port }: Server,
  connectTls: TlsClientOptions,
): Promise<{ opened: boolean; reason: string; code?: string }> {
  return new Promise((resolve) => {
    let opened = false;
    const socket = nodeSockets({ connectTls }).connect('127.0.0.1', port, {
      opened: () => void (opened = true),
      data() {},
      ended: () => socket.end(),
      closed: (reason, code) => resolve({ opened, reason, code }),
    });
    socket.write(Uint8Array.of(1));
  });
}

const root = new Authority('root');
const issuing = root.intermediate('issuing');
const sibling = root.intermediate('sibling');
const withChain = ({ key, cert }: Identity, ...issuers: { cert: string }[]): Identity => ({
  key,
  cert: cert + issuers.map((issuer) => issuer.cert).join(''),
});

/** The identity of the side whose trust is tested. */
const company = new Authority('company');
const own = company.sign();
const keyStore = {
  key: undefined,
  cert: undefined,
  pfx: pkcs12(withChain(own, company), 'secret'),
  passphrase: 'secret',
};

const leaf = issuing.sign({ subject: '/CN=leaf' });
const other = issuing.sign({ subject: '/CN=leaf' });
const expired = issuing.sign({ days: [-2, -1] });
const early = issuing.sign({ days: [1, 2] });
const forMail = issuing.sign({ use: 'emailProtection' });
const forDocuments = issuing.sign({ extensions: ['nonRepudiationOnly'] });
const critical = issuing.sign({ extensions: ['unknownCritical'] });
const caAsLeaf = root.sign({ extensions: ['ca'] });
const expiredCa = root.intermediate('expired', { days: [-2, -1] });
const mailCa = root.intermediate('mail', { use: 'emailProtection' });
const constrainedCa = root.intermediate('constrained', { extensions: ['exampleOrgOnly'] });
const twins = [selfSigned('twin'), selfSigned('twin'), selfSigned('twin')];
const twinCas = [new Authority('twin CA'), new Authority('twin CA'), new Authority('twin CA')];
const constrainedTwin = new Authority(selfSigned('twin CA', 'ca', 'exampleOrgOnly'));
const WITHOUT_KEY_ID = { authorityKeyId: false };
const weak = { ...twinCas[1].sign({ ...WITHOUT_KEY_ID, hash: 'sha1' }), ciphers: 'DEFAULT@SECLEVEL=0' };
const twinTrust = { ca: [twins[0].cert, twins[1].cert] };
const twinCaTrust = { ca: [twinCas[0].cert, twinCas[1].cert, constrainedTwin.cert] };
const revocation = { ca: [root.cert, issuing.cert, leaf.cert], crl: root.revoke(caAsLeaf) + issuing.revoke(leaf) };

const UNKNOWN = /not issued by a trusted CA/;
const UNUSABLE = /cannot be used/;
const OUT_OF_DATE = /is expired or not yet valid/;
const ANY = /certificate/;

const CASES: [what: string, trust: TlsOptions, peer: Identity, refusal?: RegExp][] = [
  ['a peer of the trusted CA, beside a key store', { ...keyStore, ca: root.cert }, withChain(leaf, issuing)],
  ['a peer of the CA in the key store', { ...keyStore, ca: root.cert }, company.sign(), UNKNOWN],
  ['a peer of the CA in the own chain', { ...withChain(own, company), ca: root.cert }, company.sign(), UNKNOWN],
  ['a peer of a trusted intermediate CA', { ca: issuing.cert }, leaf],
  ['the same with its whole chain', { ca: issuing.cert }, withChain(leaf, issuing, root)],
  ['a peer of another intermediate CA', { ca: issuing.cert }, withChain(sibling.sign(), sibling, root), UNKNOWN],
  ['a peer of the root above it', { ca: issuing.cert }, withChain(root.sign(), root), UNKNOWN],
  ['an expired peer of an intermediate CA', { ca: issuing.cert }, expired, OUT_OF_DATE],
  ['a peer of an intermediate CA for another purpose', { ca: issuing.cert }, forMail, UNUSABLE],
  ['a peer of an expired intermediate CA', { ca: expiredCa.cert }, expiredCa.sign(), ANY],
  ['a peer of an intermediate CA that is for mail', { ca: mailCa.cert }, mailCa.sign(), ANY],
  ['a peer outside the name constraints', { ca: constrainedCa.cert }, constrainedCa.sign(), UNUSABLE],
  ['a pinned peer', { ca: leaf.cert }, leaf],
  ['a pinned peer with its chain', { ca: leaf.cert }, withChain(leaf, issuing, root)],
  ['a pinned peer that is a CA too', { ca: caAsLeaf.cert }, caAsLeaf],
  ['a peer with the subject and issuer of a pinned one', { ca: leaf.cert }, withChain(other, issuing, root), UNKNOWN],
  ['a peer that sends a pinned certificate after its own', { ca: leaf.cert }, withChain(other, leaf), UNKNOWN],
  ['a peer that a pinned one has signed', { ca: leaf.cert }, withChain(new Authority(leaf).sign(), leaf), ANY],
  ['a peer that a self-signed one has signed', twinTrust, new Authority(twins[1]).sign(WITHOUT_KEY_ID), ANY],
  ['an expired pinned peer', { ca: expired.cert }, expired, OUT_OF_DATE],
  ['a pinned peer that is not yet valid', { ca: early.cert }, early, OUT_OF_DATE],
  ['a pinned peer for another purpose', { ca: forMail.cert }, forMail, UNUSABLE],
  ['a pinned peer with another key usage', { ca: forDocuments.cert }, forDocuments, /cannot be used|handshake failure/],
  ['a pinned peer with an unknown critical extension', { ca: critical.cert }, critical, UNUSABLE],
  ['the first self-signed peer of one subject', twinTrust, twins[0]],
  ['the second', twinTrust, twins[1]],
  ['a third that is not in the store', twinTrust, twins[2], UNKNOWN],
  ['a peer of the first root of one subject', twinCaTrust, twinCas[0].sign(WITHOUT_KEY_ID)],
  ['a peer of the second', twinCaTrust, twinCas[1].sign(WITHOUT_KEY_ID)],
  ['a peer of a third that is not in the store', twinCaTrust, twinCas[2].sign(WITHOUT_KEY_ID), UNUSABLE],
  [
    'a peer of the second for another purpose',
    twinCaTrust,
    twinCas[1].sign({ ...WITHOUT_KEY_ID, use: 'emailProtection' }),
    UNUSABLE,
  ],
  ['a peer of the second with a weak signature', twinCaTrust, weak, ANY],
  ['a peer of one with name constraints', twinCaTrust, constrainedTwin.sign(WITHOUT_KEY_ID), ANY],
  ['a peer that is not revoked', revocation, other],
  ['a revoked peer, even if it is pinned', revocation, leaf, /revoked/i],
  ['a revoked peer that is pinned without its issuer', { ...revocation, ca: [company.cert, leaf.cert] }, leaf, ANY],
  [
    'a peer of a CA with a byte-order mark',
    { ca: Buffer.from(`\ufeff${issuing.cert}`) },
    { key: `\ufeff${leaf.key}`, cert: ` ${leaf.cert}` },
  ],
];

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('over %s', (maxVersion) => {
  test.each(CASES)('a server and %s', async (_, trust, peer, refusal) => {
    const server = await serve({ ...own, ...trust, maxVersion });
    await dial(server, { ...peer, ca: company.cert });
    expect(server.heard).toEqual(refusal ? [] : [true]);
    if (refusal)
      await eventually(
        'the refusal',
        passes(() => expect(server.refusals.join()).toMatch(refusal)),
      );
  });

  test.each(CASES)('a client and %s', async (_, trust, peer, refusal) => {
    const server = await serve({ ...peer, clientAuth: 'none', maxVersion });
    const { opened, reason } = await dial(server, trust);
    expect([opened, server.heard.length]).toEqual(refusal ? [false, 0] : [true, 1]);
    expect(reason).toMatch(refusal ?? /^$/);
  });

  test('a resumed session keeps its pinned identity', async () => {
    const server = await serve({ ...own, ca: leaf.cert, maxVersion });
    let session: Buffer | undefined;
    const reused: boolean[] = [];
    for (let round = 0; round < 2; round++) {
      const socket = connect({ host: '127.0.0.1', port: server.port, ...leaf, ca: company.cert, session });
      socket
        .on('session', (next) => void (session = next))
        .on('secureConnect', () => reused.push(socket.isSessionReused()));
      await once(socket.end('x').resume(), 'close');
    }
    expect([reused, server.heard]).toEqual([
      [false, true],
      [true, true],
    ]);
  });
});

test('a client without `ca` does not trust the CA in its key store', async () => {
  expect(await dial(await serve({ ...own, clientAuth: 'none' }), keyStore)).toMatchObject({
    code: 'TLS_UNKNOWN_AUTHORITY',
  });
});

test('a pinned server must have the right name', async () => {
  const server = await serve({ ...leaf, clientAuth: 'none' });
  expect(await dial(server, { ca: leaf.cert, servername: 'other.example' })).toMatchObject({
    opened: false,
    code: 'TLS_WRONG_NAME',
  });
  expect(server.heard).toEqual([]);
});

test('a server with pinned clients alerts a client without a certificate that it needs one', async () => {
  const server = await serve({ ...own, ca: leaf.cert });
  expect(await dial(server, { ca: company.cert })).toMatchObject({ code: 'TLS_CERTIFICATE_REQUIRED' });
});

test("with 'want' a pinned client has an identity, and an unknown one is refused", async () => {
  const server = await serve({ ...own, ca: leaf.cert, clientAuth: 'want' });
  for (const peer of [leaf, {}, other]) await dial(server, { ...peer, ca: company.cert });
  expect(server.heard).toEqual([true, false]);
});

test('an intermediate CA that is restricted to servers is not trusted for clients', async () => {
  const forServers = root.intermediate('servers', { use: 'serverAuth' });
  const identity = { ...forServers.sign(), ca: forServers.cert };
  const server = await serve({ ...identity, clientAuth: 'want' });
  for (const peer of [{ ca: forServers.cert }, identity]) await dial(server, peer);
  expect(server.heard).toEqual([false]);
});

test('an intermediate CA that expires while the server runs is no longer trusted', async () => {
  const brief = root.intermediate('brief', { days: [-1, 1] });
  const client = { ...brief.sign(), ca: company.cert };
  const server = await serve({ ...own, ca: brief.cert });
  await dial(server, client);
  vi.setSystemTime(Date.now() + 2 * 86_400_000);
  await dial(server, client);
  expect(server.heard).toEqual([true]);
});

test.each<[what: string, options: TlsOptions, reason: string]>([
  ['no ca', keyStore, 'ca is required'],
  ['an empty ca, which Node takes for the public CAs', { ca: '' }, 'listenTls.ca: must be certificates'],
  ['a ca of null', { ca: null as never }, 'listenTls.ca: must be certificates'],
  ['a file name as ca', { ca: '/etc/ca.pem' }, 'ca contains no PEM certificate'],
  ['a corrupt ca', { ca: root.cert.replace('MII', 'AAA') }, 'ca has a corrupt certificate'],
  ['crl without a root', { ca: issuing.cert, crl: revocation.crl }, 'crl needs the root CA'],
  [
    'a wrong passphrase',
    { ...keyStore, passphrase: 'wrong', ca: root.cert },
    'pfx cannot be used: the password is wrong',
  ],
])('a server with %s is rejected', (_, options, reason) => {
  expect(() => nodeSockets({ listenTls: { ...own, ...options } })).toThrow(
    expect.objectContaining({ code: 'BAD_OPTIONS', message: expect.stringContaining(reason) }),
  );
});
