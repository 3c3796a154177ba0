import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { afterEach, expect, test } from 'vitest';
import { type QuorumSaslOptions, type QuorumSecurity, tcpTransport } from '../../../../src/index.ts';
import { noSaslRequest, noSaslResponse } from '../../../../src/io/transport/quorum-handshake.ts';
import { addressedAuth } from '../../../../src/operations/fleet/sockets.ts';
import type { Station } from '../../../../src/testing/conformance/transport/kit.ts';
import { ack, vote } from '../../../../src/testing/conformance/transport/samples.ts';
import { eventually } from '../../../support/waiting.ts';
import { Authority } from '../tls/certificates.ts';
import { frames } from '../wire/vectors.ts';
import { addresses, start } from './rig.ts';

const stations: Station[] = [];
const sockets: Socket[] = [];
afterEach(async () => {
  for (const socket of sockets.splice(0)) socket.destroy();
  for (const station of stations.splice(0)) {
    await station.close();
    station.referee.check();
  }
});

interface Pair {
  readonly one: Station;
  readonly two: Station;
  /** What both have logged. */
  readonly log: string[];
}

async function pair(one: QuorumSecurity, two: QuorumSecurity, connectTimeout = 10_000): Promise<Pair> {
  const servers = await addresses([1, 2]);
  const log: string[] = [];
  const logger = (level: string, text: string, fields?: object): void =>
    void log.push(`${text}: ${JSON.stringify(fields)} (${level})`);
  const opened: Station[] = [];
  for (const [i, security] of [one, two].entries()) {
    opened.push(await start(tcpTransport(security), servers[i], servers, { logger, connectTimeout }));
    stations.push(opened[i]);
  }
  return { one: opened[0], two: opened[1], log };
}

async function reaches(from: Station, to: Station): Promise<boolean> {
  const link = from.dial(to.self.id);
  link.send(ack(1));
  await eventually('an answer', () => link.ends.length > 0 || to.accepted.some(({ got }) => got.length === 1));
  return to.accepted.some(({ got }) => got.length === 1);
}

const peer = { username: 'peer', password: 'between' };
const sasl = (options: Partial<QuorumSaslOptions> = {}): QuorumSecurity => ({ quorumSasl: { ...peer, ...options } });
const steps = {
  'without SASL': {},
  enabled: sasl({ learnerRequireSasl: false }),
  'logging in': sasl({ serverRequireSasl: false }),
  requiring: sasl(),
};

/** The steps of a running ensemble that enables SASL, and those that it must not skip. */
test.each<[one: keyof typeof steps, two: keyof typeof steps, oneToTwo: boolean, twoToOne: boolean]>([
  ['without SASL', 'enabled', true, true],
  ['enabled', 'enabled', true, true],
  ['enabled', 'logging in', true, true],
  ['logging in', 'logging in', true, true],
  ['logging in', 'requiring', true, true],
  ['requiring', 'requiring', true, true],
  ['enabled', 'requiring', false, true],
  ['without SASL', 'logging in', true, false],
])('servers %s and %s', async (a, b, oneToTwo, twoToOne) => {
  const { one, two } = await pair(steps[a], steps[b]);
  expect([await reaches(one, two), await reaches(two, one)]).toEqual([oneToTwo, twoToOne]);
  if (!oneToTwo || !twoToOne) return;
  one.sendElection(2, vote(1));
  two.sendElection(1, vote(2));
  await eventually('votes both ways', () => one.from(2).length > 0 && two.from(1).length > 0);
});

test.each<[what: string, one: keyof typeof steps, two: keyof typeof steps, here: RegExp, there: RegExp]>([
  [
    'a server that authenticates to one without SASL',
    'without SASL',
    'requiring',
    /attempted SASL authentication, which is disabled on this server/,
    /is SASL enabled on the other/,
  ],
  [
    'a server without SASL at one that requires it',
    'requiring',
    'without SASL',
    /did not authenticate, and serverRequireSasl is enabled/,
    /./,
  ],
])('%s: the log says what is wrong', async (_, a, b, here, there) => {
  const { two, log } = await pair(steps[a], steps[b]);
  two.sendElection(1, vote(2));
  await eventually('both lines', () => log.some((line) => here.test(line)) && log.some((line) => there.test(line)));
});

test('a server with a smaller id authenticates before it is called back', async () => {
  const { one, two } = await pair(steps.requiring, steps.requiring);
  one.sendElection(2, vote(1));
  await eventually('a vote', () => two.from(1).length > 0);
});

test('a silent server is accepted if authentication is optional', async () => {
  const { one } = await pair(steps.enabled, steps.enabled);
  const [header] = frames('sasl/peers-good-election.jsonl').map(({ frame }) => Buffer.from(frame, 'hex'));
  const socket = connect(one.self.electionPort, '127.0.0.1');
  sockets.push(socket);
  socket.write(header);
  await eventually('the link', () => one.isUp(2));
  one.sendElection(2, vote(1));
  await once(socket, 'data');
});

test('SASL works over TLS', async () => {
  const authority = new Authority('authority');
  const both = { quorumTls: { ...authority.sign(), ca: authority.cert }, ...sasl() };
  const { one, two } = await pair(both, both);
  expect(await reaches(one, two)).toBe(true);
  two.sendElection(1, vote(2));
  await eventually('a vote', () => one.from(2).length > 0);
});

test.each<[what: string, dialler: Partial<QuorumSaslOptions>, reason: RegExp]>([
  ['password', { password: 'wrong', users: { peer: 'between' } }, /wrong password for user ..peer/],
  ['user', { username: 'other', users: { peer: 'between' } }, /unknown user ..other/],
])('a wrong %s is rejected on both ports, and both sides log the reason', async (_, options, reason) => {
  const { one, two, log } = await pair(sasl(), sasl(options));
  const link = two.dial(1);
  await eventually('the end', () => link.ends.length > 0);
  expect(link.ends).toEqual([
    'authentication failed: the other server rejected the authentication: wrong user or password, or SASL is disabled there',
  ]);
  two.sendElection(1, vote(2));
  await eventually('a line at the dialler', () =>
    log.some((line) => /^Cannot open channel to 1 .*rejected the authentication.*\(warn\)$/.test(line)),
  );
  await eventually('a line at the other', () =>
    log.some((line) => /^election connection refused.*\(warn\)$/.test(line) && reason.test(line)),
  );
  expect(log.join()).not.toContain('between');
  expect(one.from(2)).toEqual([]);
});

test('a server that does not know the password itself is not trusted', async () => {
  const { two } = await pair(sasl({ users: { peer: 'guessed' } }), sasl());
  const link = two.dial(1);
  await eventually('the end', () => link.ends.length > 0);
  expect(link.ends[0]).toMatch(/^authentication failed: /);
});

test('a stalled SASL exchange times out without delaying other servers', async () => {
  const { one, two, log } = await pair(sasl(), sasl(), 1000);
  const [header, first] = frames('sasl/peers-good-election.jsonl').map(({ frame }) => Buffer.from(frame, 'hex'));
  const stalled = async (port: number, bytes: Buffer): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1');
    sockets.push(socket);
    socket.write(bytes);
    await once(socket, 'data');
    return socket;
  };
  await stalled(one.self.quorumPort, first);
  const voter = await stalled(one.self.electionPort, Buffer.concat([header, first]));
  expect(await reaches(two, one)).toBe(true);
  two.sendElection(1, vote(2));
  await eventually('a vote', () => one.from(2).length > 0);
  if (!voter.closed) await once(voter, 'close');
  expect(log.some((line) => line.includes('timed out waiting for the header'))).toBe(true);
});

test.each<[what: string, options: object, message: string]>([
  ['no password', { password: undefined }, 'quorumSasl.password: must be a non-empty string'],
  ['an empty name', { username: '' }, 'quorumSasl.username: must be a non-empty string'],
  ['a user without a password', { users: { peer: 1 } }, 'quorumSasl.users: must map user names to passwords'],
  [
    'only the server’s side',
    { learnerRequireSasl: false, serverRequireSasl: true },
    'quorumSasl.serverRequireSasl: requires learnerRequireSasl',
  ],
  ['a string for a flag', { learnerRequireSasl: 'yes' }, 'quorumSasl.learnerRequireSasl: must be true or false'],
])('options with %s are rejected', (_, options, message) => {
  const open = () => tcpTransport(sasl(options));
  expect(open).toThrow(expect.objectContaining({ code: 'BAD_OPTIONS' }));
  expect(open).toThrow(message);
});

test('an unfinished exchange in a fleet is not blamed on SASL settings', () => {
  const auth = addressedAuth(1, { name: 'fleet', secrets: ['secret'] }, Math);
  for (const reason of [noSaslRequest(auth), noSaslResponse(auth)]) expect(reason).not.toMatch(/sasl/i);
});
