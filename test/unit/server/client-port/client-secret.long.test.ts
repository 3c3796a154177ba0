import { createServer, connect as dial } from 'node:net';
import { inspect } from 'node:util';
import Long from 'long';
import { afterEach, describe, expect, test, vi } from 'vitest';
import { Err, Op } from '../../../../src/base/model/codes.ts';
import { LogThrottle } from '../../../../src/base/util/log-throttle.ts';
import { LongMap } from '../../../../src/base/util/long-map.ts';
import { sessionPassword } from '../../../../src/client/session/session-id.ts';
import {
  type ConnectOptions,
  connect,
  digestId,
  nodeSockets,
  type Session,
  systemRandom,
  TlsError,
} from '../../../../src/index.ts';
import { CLIENT_SERVICE } from '../../../../src/io/auth/digest-md5.ts';
import { SaslClient } from '../../../../src/io/auth/sasl-client.ts';
import { JuteReader } from '../../../../src/io/wire/jute.ts';
import { withSecrets } from '../../../../src/seams/secret-sockets.ts';
import type { Sockets } from '../../../../src/seams/sockets.ts';
import type { RawClient, RawReply } from '../../../compatibility/interop/raw.ts';
import { eventually } from '../../../support/waiting.ts';
import type { RigOptions } from '../../../system/ensemble/rig.ts';
import { Authority } from '../../io/tls/certificates.ts';
import { startServer, stopServers } from '../../operations/admin/http.ts';
import { ask } from './ask.ts';
import { ok, PortRig } from './rig.ts';

const [secret, older, wrong] = ['7c1f09be52a4d8e6613b', 'e90a44d17bc2f5386d0e', '35d8b6f0c94e127a8f5c'];
const sasl = { username: 'alice', password: 'wonder' };
const saslUsers = { alice: 'wonder' };
const NEEDS_SECRET = { code: 'AUTH_FAILED', message: expect.stringContaining('requires the option secret') };
const READ = { op: Op.getData, path: '/', watch: false } as const;

let rig: PortRig | undefined;
const sessions: Session[] = [];
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(sessions.splice(0).map((session) => session.close()));
  await Promise.all([rig?.end(), stopServers()]);
  rig = undefined;
});

async function start(options: Partial<RigOptions> = {}): Promise<PortRig> {
  rig = await PortRig.start({ voters: 1, clientSecret: secret, ...options });
  return rig;
}

/** Without a time limit, so only a refusal rejects. */
async function open(where: PortRig | string, options: ConnectOptions = {}): Promise<Session> {
  const address = typeof where === 'string' ? where : `127.0.0.1:${where.port(1)}`;
  const session = await connect(address, { openTimeout: Infinity, timeout: 60_000, ...options });
  sessions.push(session);
  return session;
}

const digest = (credential: string): ConnectOptions => ({ auth: [{ scheme: 'digest', credential }] });

async function logIn(client: RawClient): Promise<RawReply> {
  const login = new SaslClient(CLIENT_SERVICE, sasl, systemRandom());
  const challenge = new JuteReader((await client.call({ op: Op.sasl, token: SaslClient.first })).body).bytes();
  return client.call({ op: Op.sasl, token: login.answer(challenge!) });
}

/** The response to a four-letter word. */
const askOver = (sockets: Sockets, port: number, word: string): Promise<string> =>
  new Promise((resolve) => {
    let text = '';
    const socket = sockets.connect('127.0.0.1', port, {
      opened: () => void socket.write(Buffer.from(word)),
      data: (chunk) => void (text += Buffer.from(chunk)),
      ended: () => socket.destroy(),
      closed: () => resolve(text),
    });
  });

/** Forwards connections to `port`, and records the bytes of both directions. */
async function relayTo(port: number): Promise<{ address: string; seen(): string } & Disposable> {
  let seen = '';
  const server = createServer((near) => {
    const far = dial({ host: '127.0.0.1', port });
    for (const side of [near, far])
      side.on('data', (chunk) => (seen += chunk.toString('latin1'))).on('error', () => {});
    near.pipe(far).pipe(near);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = `127.0.0.1:${(server.address() as { port: number }).port}`;
  return { address, seen: () => seen, [Symbol.dispose]: () => void server.close() };
}

describe('a client with a secret', () => {
  test('connects with encryption, and gets no identity from the secret', async () => {
    using relay = await relayTo((await start()).port(1));
    const session = await open(relay.address, { secret: ` ${secret}\n` });
    await session.create('/some-path', 'some value');
    expect((await session.getData('/some-path')).text()).toBe('some value');
    expect(await session.whoAmI()).toEqual([{ scheme: 'ip', id: '127.0.0.1' }]);
    expect(relay.seen()).toContain('zab-secret');
    expect(relay.seen()).not.toMatch(new RegExp(`some-path|some value|${secret}`));
  });

  test('keeps its session when its server stops', async () => {
    const servers = await start({ voters: 3 });
    const session = await open([1, 2, 3].map((id) => `127.0.0.1:${servers.port(id)}`).join(), { secret });
    await session.create('/mine', '', { mode: 'ephemeral' });
    const states: string[] = [];
    session.on('state', (state) => states.push(state));
    const [id] = Long.fromValue(session.id).toBytesBE();
    await servers.stop(id);
    await eventually('it has moved', () => states.at(-1) === 'connected');
    await eventually('its znode', () => session.exists('/mine').then(Boolean, () => false));
  });

  test('is refused at once if the secret is wrong', async () => {
    const error = await open(await start(), { secret: wrong }).catch((reason) => reason);
    expect(error).toMatchObject({ fault: 'TLS_WRONG_SECRET', outcome: 'not-done' });
    expect(error.message).toContain('has a different secret');
    expect(error).toBeInstanceOf(TlsError);
    expect(inspect(error)).not.toContain(wrong);
  });

  test('never talks to a port without secrets', async () => {
    const servers = await start({ clientSecret: undefined });
    const before = servers.node(1).tree.lastZxid;
    // A round must have ended before the timeout.
    await eventually('the fault', () =>
      open(servers, { secret, openTimeout: 500 }).then(
        () => expect.unreachable(),
        (error) => error.fault === 'TLS_PLAIN_PORT',
      ),
    );
    expect(servers.node(1).tree.lastZxid).toEqual(before);
  });

  test.each<[string, ConnectOptions]>([
    ['cannot be combined with tls', { secret, tls: {} }],
    ['cannot be combined with tls', { secret, tls: {}, sockets: nodeSockets() }],
    ['cannot be combined with tls', { secret, sockets: nodeSockets({ connectTls: {} }) }],
    ['must not be empty', { secret: '' }],
  ])('has invalid options: %s %#', async (rule, options) => {
    await expect(connect('127.0.0.1:3', { ...options, signal: AbortSignal.abort() })).rejects.toMatchObject({
      code: 'BAD_OPTIONS',
      message: expect.stringContaining(`option secret: ${rule}`),
    });
  });

  test('can use any of a list, and the server logs a later one while it is in use', async () => {
    const servers = await start({ clientSecret: [secret, older, undefined] });
    const lines = (): string[] => servers.log.filter((line) => line.includes('of clientSecret'));
    await open(servers, { secret });
    expect(lines()).toEqual([]);
    await Promise.all([open(servers, { secret: older }), open(servers, { secret: older })]);
    expect(lines()).toEqual([expect.stringContaining('client 127.0.0.1 uses secret 2 of clientSecret, not the first')]);
    expect(servers.log.join()).not.toContain(older);
    // As if the minute had passed.
    vi.spyOn(LogThrottle.prototype, 'admits').mockReturnValue(true);
    await eventually('the line is repeated', () => lines().length > 1);
  });
});

describe('a client without a secret', () => {
  test.each<[string, ConnectOptions]>([
    ['nothing', {}],
    ['an invented digest', digest('mallory:x')],
    ['the secret as a digest', digest(secret)],
    ['its address', { auth: [{ scheme: 'ip', credential: '127.0.0.1' }] }],
    ['a wrong SASL password', { sasl: { ...sasl, password: 'x' } }],
  ])('is refused by connect with %s, and leaves no transaction', async (_, options) => {
    const servers = await start({ saslUsers, allowSaslFailedClients: true, superDigest: digestId('root:pass') });
    await open(servers, { secret });
    const before = servers.node(1).tree.lastZxid;
    await expect(open(servers, options)).rejects.toMatchObject(NEEDS_SECRET);
    await open(servers, { secret });
    expect(servers.node(1).tree.lastZxid).toEqual(before.add(1));
  });

  test.each<[string, ConnectOptions]>([
    ['SASL', { sasl }],
    ['the digest of the super user', digest('root:pass')],
    ['a custom scheme after a digest', { auth: [...digest('a:b').auth!, { scheme: 'token', credential: 'good' }] }],
  ])('is admitted with %s, and resumes its session', async (_, options) => {
    const token = { authenticate: (bytes: Uint8Array) => (Buffer.from(bytes).toString() === 'good' ? 'ann' : null) };
    const servers = await start({ saslUsers, superDigest: digestId('root:pass'), authProviders: { token } });
    const session = await open(servers, options);
    await session.create('/mine', '', { mode: 'ephemeral' });
    const back = new Promise<void>((resolve) => session.on('state', (state) => state === 'connected' && resolve()));
    await servers.stop(1);
    await servers.start(1);
    await back;
    expect((await session.setData('/mine', 'again')).ephemeralOwner).toEqual(session.id);
  });

  test('is limited to enforceAuthSchemes, which a secret satisfies too', async () => {
    const servers = await start({ saslUsers, superDigest: digestId('root:pass'), enforceAuthSchemes: ['sasl'] });
    await expect(open(servers, digest('root:pass'))).rejects.toMatchObject(NEEDS_SECRET);
    for (const options of [{ sasl }, { secret }]) await (await open(servers, options)).getData('/');
  });

  test("gets ZooKeeper's error for any request, also after a failed login that is tolerated", async () => {
    const servers = await start({ saslUsers, allowSaslFailedClients: true });
    const client = await servers.client();
    ok(await client.call({ op: Op.sasl, token: SaslClient.first }));
    ok(await client.call({ op: Op.sasl, token: Buffer.from('nonsense') }));
    expect(await client.call(READ)).toMatchObject({ err: Err.sessionClosedRequireSaslAuth, body: { length: 0 } });
    await client.closed;
    expect(servers.log.join()).toContain('has not authenticated as clientSecret requires');
  });
});

describe('an unauthenticated client', () => {
  test('cannot keep its connection open with useless credentials', async () => {
    const client = await (await start({ minSessionTimeout: 100 })).client(1, { timeout: 1000 });
    const auth = { op: Op.auth, type: 0, scheme: 'digest', auth: Buffer.from('a:b') } as const;
    await eventually('it is closed', () => client.call(auth).then(() => false, Boolean));
  });

  test('cannot disturb or close a session whose id it knows, until it logs in', async () => {
    const servers = await start({ saslUsers });
    const owner = await servers.client();
    ok(await logIn(owner));
    const same = { sessionId: owner.sessionId, password: owner.password };
    const stranger = await servers.client(1, same);
    expect((await stranger.call({ op: Op.closeSession })).err).toBe(Err.sessionClosedRequireSaslAuth);
    const heir = await servers.client(1, same);
    ok(await owner.call(READ));
    ok(await logIn(heir));
    await owner.closed;
    ok(await heir.call(READ));
  });

  test('learns that its session has ended, even if that happens before it logs in', async () => {
    const servers = await start({ saslUsers });
    const owner = await servers.client();
    ok(await logIn(owner));
    const same = { sessionId: owner.sessionId, password: owner.password };
    const late = await servers.client(1, same);
    ok(await owner.call({ op: Op.closeSession }));
    await expect(logIn(late)).rejects.toThrow('no answer');
    expect(await (await servers.dial()).hello(same)).toMatchObject({ timeout: 0 });
  });

  test('resumes its session at a server that has not applied it yet', async () => {
    const servers = await start({ voters: 3, saslUsers });
    const { leader, others } = await servers.roles();
    const [owner, mover] = [await servers.client(leader.id), await servers.dial(others[0].id)];
    ok(await logIn(owner));
    // The first lookup finds nothing, as on a follower that lags.
    const has = LongMap.prototype.has;
    let isHidden = true;
    vi.spyOn(LongMap.prototype, 'has').mockImplementation(function (this: LongMap<unknown>, id) {
      if (!isHidden || !new Error().stack?.includes('ClientSessions.connect')) return has.call(this, id);
      isHidden = false;
      return false;
    });
    expect(await mover.hello({ sessionId: owner.sessionId, password: owner.password })).toMatchObject({
      timeout: owner.timeout,
    });
    expect(isHidden).toBe(false);
    ok(await logIn(mover));
    ok(await mover.call(READ));
  });

  test('is refused in read-only mode too', async () => {
    const servers = await start({ voters: 3, tickTime: 100, syncLimit: 5, readOnlyMode: true, saslUsers });
    await Promise.all([servers.kill(2), servers.kill(3)]);
    await eventually('read-only mode', async () => (await ask(servers.port(1), 'isro')) === 'ro');
    await expect(open(servers, { readOnly: true })).rejects.toMatchObject(NEEDS_SECRET);
    for (const options of [{ sasl }, { secret }])
      await (await open(servers, { ...options, readOnly: true })).getData('/');
    const sessionId = Long.fromInt(5, true);
    const unknown = { sessionId, password: sessionPassword(sessionId), readOnly: true };
    expect(await (await servers.dial()).hello(unknown)).toMatchObject({ timeout: 0, readOnly: true });
  });
});

test('only the four-letter words of probes need no secret', async () => {
  const port = (await start({ fourLetterWords: ['*'] })).port(1);
  const sockets = withSecrets(nodeSockets(), { scope: 'client', secrets: [secret] });
  expect([await ask(port, 'ruok'), await ask(port, 'isro')]).toEqual(['imok', 'rw']);
  expect(await ask(port, 'srvr')).toContain('Mode: leader');
  for (const word of 'stat mntr conf cons crst srst dump envi wchs wchc wchp dirs hash'.split(' ')) {
    expect(await ask(port, word)).toMatch(/^\w+ is not executed because this server requires a secret[^\n]*\n$/);
    expect(await askOver(sockets, port, word)).not.toContain('is not executed');
  }
  expect(await askOver(sockets, port, 'dump')).toContain('SessionTracker dump');
});

describe('with certificates', () => {
  const authority = new Authority('authority');
  const [server, client] = [0, 1].map(() => ({ ...authority.sign(), ca: authority.cert }));
  const anonymous = { ca: authority.cert };

  test.each(['need', 'want', 'none'] as const)('clientAuth %s admits only a verified client', async (clientAuth) => {
    const { node } = await startServer({
      clientSecret: secret,
      saslUsers,
      fourLetterWords: ['dump'],
      clientTls: { ...server, clientAuth },
      clientPort: 0,
      clientHost: '127.0.0.1',
      clientPortUnification: true,
    });
    await (await open(`127.0.0.1:${node.ports.client}`, { secret })).getData('/');
    await expect(open(`127.0.0.1:${node.ports.client}`)).rejects.toMatchObject(NEEDS_SECRET);
    for (const port of [node.ports.client!, node.ports.secureClient!]) {
      const address = `127.0.0.1:${port}`;
      const dump = await askOver(nodeSockets({ connectTls: client }), port, 'dump');
      expect(dump).toContain(clientAuth === 'none' ? 'is not executed' : 'SessionTracker');
      if (clientAuth === 'none') await expect(open(address, { tls: client })).rejects.toMatchObject(NEEDS_SECRET);
      else await (await open(address, { tls: client })).getData('/');
      if (clientAuth === 'need') continue;
      await expect(open(address, { tls: anonymous })).rejects.toMatchObject(NEEDS_SECRET);
      await (await open(address, { tls: anonymous, sasl })).getData('/');
    }
  });
});
