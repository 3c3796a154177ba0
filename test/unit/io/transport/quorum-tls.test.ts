import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { type Logger, type QuorumSecurity, type QuorumTlsOptions, tcpTransport } from '../../../../src/index.ts';
import type { LinkLog, Station } from '../../../../src/testing/conformance/transport/kit.ts';
import { ack, vote } from '../../../../src/testing/conformance/transport/samples.ts';
import { eventually } from '../../../support/waiting.ts';
import { Authority, type CertificateOptions, pkcs12 } from '../tls/certificates.ts';
import { addresses, start } from './rig.ts';

const authority = new Authority('authority');
const identity = (options?: CertificateOptions): QuorumTlsOptions => ({
  ...authority.sign(options),
  ca: authority.cert,
});
const good = identity();

const stations: Station[] = [];
const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const station of stations.splice(0)) {
    await station.close();
    station.referee.check();
  }
});

/** Two servers; the log has the warnings of the one that is dialled. */
async function pair(
  dialler: QuorumSecurity,
  dialled: QuorumSecurity,
): Promise<{ from: Station; to: Station; log: string[]; diallerLog: string[] }> {
  const servers = await addresses([2, 1]);
  const [log, diallerLog]: string[][] = [[], []];
  const warningsTo =
    (lines: string[]): Logger =>
    (level, text, fields) => {
      if (level === 'warn') lines.push(`${text}: ${fields?.reason}`);
    };
  const to = await start(tcpTransport(dialled), servers[1], servers, { logger: warningsTo(log) });
  stations.push(to);
  const from = await start(tcpTransport(dialler), servers[0], servers, { logger: warningsTo(diallerLog) });
  stations.push(from);
  return { from, to, log, diallerLog };
}

/** Dials the quorum port. `from` says first what it is, as every learner does. */
async function reaches({ from, to }: { from: Station; to: Station }): Promise<boolean> {
  const link: LinkLog = from.dial(1);
  link.send(ack(1));
  await eventually('an answer', () => link.ends.length > 0 || to.accepted.some(({ got }) => got.length === 1), {
    timeout: 15_000,
  });
  return to.accepted.some(({ got }) => got.length === 1);
}

const plain: QuorumSecurity = {};
const prepared: QuorumSecurity = { quorumTls: good, sslQuorum: false, portUnification: true };
const changing: QuorumSecurity = { quorumTls: good, portUnification: true };
const secure: QuorumSecurity = { quorumTls: good };
const steps = { plain, prepared, changing, secure };

/** Who can dial whom, while the servers of an ensemble migrate to TLS one by one. */
test.each<[from: keyof typeof steps, to: keyof typeof steps, reached: boolean]>([
  ['plain', 'plain', true],
  ['plain', 'prepared', true],
  ['prepared', 'plain', true],
  ['prepared', 'changing', true],
  ['changing', 'prepared', true],
  ['changing', 'secure', true],
  ['secure', 'changing', true],
  ['secure', 'secure', true],
  ['plain', 'secure', false],
  ['secure', 'plain', false],
])('a server that is %s dials one that is %s: %s', async (from, to, reached) => {
  expect(await reaches(await pair(steps[from], steps[to]))).toBe(reached);
});

test('elections are held over TLS too', async () => {
  const { from, to } = await pair(secure, secure);
  from.sendElection(1, vote(2));
  to.sendElection(2, vote(1));
  await eventually('votes both ways', () => to.from(2).length > 0 && from.from(1).length > 0);
});

const stranger = new Authority('stranger');
const bad: [what: string, certificate: QuorumTlsOptions, reason: RegExp][] = [
  [
    'for another name',
    identity({ names: 'DNS:other.example' }),
    /certificate (was rejected: it matches neither 127.0.0.1|does not match the host name)/,
  ],
  ['that has expired', identity({ days: [-2, -1] }), /certificate is expired or not yet valid/],
  ['from an unknown CA', { ...stranger.sign(), ca: authority.cert }, /certificate is not issued by a trusted CA/],
];

test('a CA in the key store admits no server, in either direction', async () => {
  const own = stranger.sign();
  const quorumTls = {
    pfx: pkcs12({ ...own, cert: own.cert + stranger.cert }, 'secret'),
    passphrase: 'secret',
    ca: authority.cert,
  };
  const ca = [authority.cert, stranger.cert];
  const [trusted, sibling] = [good, stranger.sign()].map((other) => ({ quorumTls: { ...other, ca } }));
  expect(await reaches(await pair(trusted, { quorumTls }))).toBe(true);
  expect(await reaches(await pair(sibling, { quorumTls }))).toBe(false);
  expect(await reaches(await pair({ quorumTls }, sibling))).toBe(false);
});

test('servers can trust an intermediate CA or single certificates, and names are still verified', async () => {
  const issuing = stranger.intermediate('issuing');
  const misnamed = stranger.sign({ names: 'DNS:other.example' });
  const identities = [issuing.sign(), stranger.sign(), misnamed];
  const ca = [issuing.cert, identities[1].cert, misnamed.cert];
  const [issued, pinned, other] = identities.map((own) => ({ quorumTls: { ...own, ca } }));
  expect([await reaches(await pair(issued, pinned)), await reaches(await pair(pinned, issued))]).toEqual([true, true]);
  expect([await reaches(await pair(other, pinned)), await reaches(await pair(pinned, other))]).toEqual([false, false]);
});

test('a server can connect with a certificate for the host of any member', async () => {
  expect(await reaches(await pair({ quorumTls: identity({ names: 'IP:127.0.0.1' }) }, secure))).toBe(true);
});

test.each([...bad, ['for servers only', identity({ use: 'serverAuth' }), /certificate cannot be used/] as const])(
  'a server that dials with a certificate %s is refused, and the other reports why',
  async (_, quorumTls, reason) => {
    const servers = await pair({ quorumTls }, secure);
    expect(await reaches(servers)).toBe(false);
    await eventually(`${reason}`, () => servers.log.some((line) => reason.test(line)));
  },
);

test.each(bad)(
  'a server that is dialled and has a certificate %s is disconnected, with the reason',
  async (_, quorumTls, reason) => {
    const { from, to, diallerLog } = await pair(secure, { quorumTls });
    const link = from.dial(1);
    await eventually('the end', () => link.ends.length > 0);
    expect(link.ends[0]).toMatch(reason);
    expect(to.accepted).toEqual([]);
    from.sendElection(1, vote(2));
    await eventually('a warning', () => diallerLog.some((line) => /channel to 1 /.test(line) && reason.test(line)));
  },
);

test('a server that disconnects during its handshake causes no warning', async () => {
  const servers = await pair(secure, secure);
  const socket = connect(servers.to.self.electionPort, '127.0.0.1');
  sockets.push(socket);
  await once(socket.end(Buffer.from('160301', 'hex')).resume(), 'close');
  expect(servers.log).toEqual([]);
});

test.each<[string, QuorumSecurity]>([
  ['TLS', secure],
  ['both', changing],
])('stalled handshakes do not delay other connections on ports with %s', async (_, dialled) => {
  const servers = await pair(secure, dialled);
  const { quorumPort, electionPort } = servers.to.self;
  // Nothing, and the beginning of a ClientHello.
  for (const port of [quorumPort, electionPort]) {
    for (const bytes of ['', '160301']) {
      const socket = connect(port, '127.0.0.1');
      sockets.push(socket);
      await once(socket, 'connect');
      socket.write(Buffer.from(bytes, 'hex'));
    }
  }
  expect(await reaches(servers)).toBe(true);
  servers.from.sendElection(1, vote(2));
  await eventually('a vote', () => servers.to.from(2).length > 0);
  expect(sockets.map((socket) => socket.closed)).toEqual([false, false, false, false]);
});

test('host name verification can be disabled', async () => {
  const unchecked = {
    ...identity({ names: 'DNS:other.example' }),
    checkServerIdentity: () => undefined,
    checkClientIdentity: () => undefined,
  };
  expect(await reaches(await pair({ quorumTls: unchecked }, { quorumTls: unchecked }))).toBe(true);
});

test('new certificates apply to new connections', async () => {
  let current = good;
  const servers = await pair({ quorumTls: () => current }, secure);
  expect(await reaches(servers)).toBe(true);
  current = identity({ days: [-2, -1] });
  const refused = servers.from.dial(1);
  await eventually('the refusal', () => refused.ends.length === 1);
  expect(servers.to.accepted).toHaveLength(1);
  expect(servers.to.accepted[0].ends).toEqual([]);
});

test.each([
  ['sslQuorum without quorumTls', { sslQuorum: true }],
  ['portUnification without quorumTls', { portUnification: true }],
  ['an empty quorumTls', { quorumTls: {} }],
  ['sslQuorum as text', { quorumTls: good, sslQuorum: 'yes' as never }],
])('rejected options: %s', (_name, options) => {
  expect(() => tcpTransport(options)).toThrow(expect.objectContaining({ code: 'BAD_OPTIONS' }));
});
