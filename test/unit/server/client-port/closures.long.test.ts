import Long from 'long';
import { afterEach, expect, it, vi } from 'vitest';
import { Op } from '../../../../src/base/model/codes.ts';
import { formatZxid } from '../../../../src/base/model/zxid.ts';
import { ClosureLog } from '../../../../src/server/client-port/closure-log.ts';
import { type AnyRequest, bodyOf, frameOf, type RawClient, requestOf } from '../../../compatibility/interop/raw.ts';
import { eventually } from '../../../support/waiting.ts';
import type { RigOptions } from '../../../system/ensemble/rig.ts';
import { FakeClock } from '../../client/remote/fake-servers.ts';
import { ok, PortRig } from './rig.ts';

/* Whenever a server ends a connection, its log says why at the default level. */

const NOTHING = new Uint8Array(0);
const WRITE = { op: Op.setData, path: '/', data: null, version: -1 } as const;
const READ = { op: Op.getData, path: '/large', watch: false } as const;

let rig: PortRig | undefined;
afterEach(async () => {
  await rig?.end();
  rig = undefined;
});

interface Path {
  /** The words that the log must contain. */
  readonly reason: string;
  readonly options?: Partial<RigOptions>;
  /** What the line names, if not the session of `client`. */
  readonly names?: string;
  /** `client` has a session at server 1. */
  cause(servers: PortRig, client: RawClient): Promise<unknown>;
}

const ADDRESS = '127.0.0.1';
const THREE = { voters: 3 };
const resuming = ({ sessionId, password }: RawClient) => ({ sessionId, password });
const hello = async (servers: PortRig, wanted: Parameters<RawClient['hello']>[0] = {}) =>
  (await servers.dial()).hello(wanted);

async function loseQuorum(servers: PortRig, client: RawClient): Promise<void> {
  await Promise.all([servers.kill(2), servers.kill(3)]);
  await client.closed;
}

async function becomeReadOnly(servers: PortRig, client: RawClient): Promise<void> {
  await loseQuorum(servers, client);
  await eventually('read-only mode', () => servers.log.join().includes('the client port is read-only'));
}

/** Sends requests whose write waits for the disk until the returned function is called. */
async function stall(servers: PortRig, client: RawClient, requests: readonly AnyRequest[]): Promise<() => void> {
  const storage = servers.storages.get(1)!;
  const append = vi.spyOn(storage, 'append').mockImplementation(() => {});
  for (const request of requests) client.write(frameOf(requestOf(client.nextXid(), request.op, bodyOf(request))));
  await eventually('pending requests', () => servers.node(1).metrics().clientRequestsUnderWay === requests.length);
  return () => {
    const held = [...append.mock.calls];
    append.mockRestore();
    for (const call of held) storage.append(...call);
  };
}

const PATHS: readonly Path[] = [
  { reason: 'the server has lost its quorum', options: THREE, names: '1 client connection', cause: loseQuorum },
  { reason: 'the server is stopping', names: '1 client connection', cause: (servers) => servers.stop(1) },
  {
    reason: 'the quorum is restored',
    options: { ...THREE, readOnlyMode: true },
    names: '1 client connection',
    async cause(servers, client) {
      await becomeReadOnly(servers, client);
      await servers.client(1, { readOnly: true });
      await servers.start(2);
    },
  },
  {
    reason: 'ZooKeeperServer not running',
    options: THREE,
    names: ADDRESS,
    cause: (servers, client) => loseQuorum(servers, client).then(() => hello(servers)),
  },
  {
    reason: 'Refusing session request for not-read-only client',
    options: { ...THREE, readOnlyMode: true },
    names: ADDRESS,
    cause: (servers, client) => becomeReadOnly(servers, client).then(() => hello(servers)),
  },
  {
    reason: 'the client has seen zxid',
    names: ADDRESS,
    cause: (servers) => hello(servers, { lastZxidSeen: Long.fromBits(0, 1000, true) }),
  },
  {
    reason: 'the client disconnected with requests pending',
    async cause(servers, client) {
      const release = await stall(servers, client, [WRITE]);
      await client.drop();
      await eventually('the end of the connection', () => servers.node(1).metrics().clientConnections === 0);
      release();
    },
  },
  {
    reason: 'no data received for',
    // Its session would expire first if this server had a quorum.
    options: { ...THREE, readOnlyMode: true },
    names: ADDRESS,
    async cause(servers, client) {
      await becomeReadOnly(servers, client);
      await servers.client(1, { readOnly: true, timeout: 200 });
    },
  },
  { reason: 'its client has reconnected', cause: (servers, client) => servers.client(1, resuming(client)) },
  {
    reason: 'the session was resumed in process on this server',
    cause: (servers, { sessionId, password }) => servers.node(1).openSession({ resume: { id: sessionId, password } }),
  },
  {
    reason: 'the session has moved',
    options: THREE,
    async cause(servers, client) {
      await servers.client(2, resuming(client));
      await client.send(Op.setData, bodyOf(WRITE));
    },
  },
  {
    reason: 'the session has expired or was closed',
    options: THREE,
    cause: async (servers, client) => (await servers.client(2, resuming(client))).send(Op.closeSession, NOTHING),
  },
  { reason: 'Invalid session', cause: (servers, { sessionId }) => hello(servers, { sessionId }) },
  {
    reason: 'the client is not reading its replies and events',
    async cause(servers, client) {
      const { session } = servers.node(1);
      const { path } = await session.create(`/${'n'.repeat(500_000)}`);
      await client.call({ op: Op.addWatch, path, mode: 0 });
      client.pause();
      for (let i = 0; i < 200; i++) await session.setData(path, '');
      await eventually('its output is released', () => servers.node(1).metrics().clientBytesToSend === 0);
    },
  },
  { reason: 'Len error', cause: async (_, client) => client.write(frameOf(NOTHING, -1)) },
  {
    reason: 'not a ZooKeeper client',
    names: ADDRESS,
    cause: async (servers) => (await servers.dial()).write(Buffer.from('GET / HTTP/1.1\r\n\r\n')),
  },
  { reason: 'bad input', cause: async (_, client) => client.write(frameOf(new Uint8Array(2))) },
  { reason: 'unknown operation', cause: (_, client) => client.send(9999, NOTHING) },
  {
    reason: 'authentication failed',
    cause: (_, client) => client.send(Op.auth, bodyOf({ op: Op.auth, type: 0, scheme: 'unknown', auth: NOTHING })),
  },
  {
    reason: 'SASL authentication failed',
    options: { saslUsers: { alice: 'password' } },
    names: ADDRESS,
    async cause(_, client) {
      ok(await client.call({ op: Op.sasl, token: NOTHING }));
      await client.call({ op: Op.sasl, token: Buffer.from('nonsense') });
    },
  },
  {
    reason: 'has not authenticated as',
    options: { enforceAuthSchemes: ['digest'] },
    names: ADDRESS,
    cause: (_, client) => client.call(READ),
  },
  { reason: 'Too many connections from', options: { maxClientCnxns: 1 }, names: ADDRESS, cause: (all) => all.dial() },
  { reason: 'Too many connections - max is', options: { maxCnxns: 1 }, names: ADDRESS, cause: (all) => all.dial() },
];

it.each(PATHS)('logs "$reason"', async ({ reason, options, names, cause }) => {
  const servers = await PortRig.start({ voters: 1, ...options });
  rig = servers;
  const client = await servers.client();
  await servers.converge();
  await cause(servers, client);
  const subject = names ?? formatZxid(client.sessionId);
  const lines = () =>
    servers.log.filter((line) => /^\d+ 1 (info|warn) /.test(line) && line.includes(reason) && line.includes(subject));
  await eventually('the line', () => lines().length > 0);
  expect(lines()).toHaveLength(1);
});

it('logs one line for all clients of a server that loses its quorum', async () => {
  const servers = await PortRig.start(THREE);
  rig = servers;
  const clients = await Promise.all([1, 2, 3].map(() => servers.client()));
  await loseQuorum(servers, clients[0]);
  const levels = servers.log.filter((line) => line.includes('the server has lost its quorum'));
  expect(levels.map((line) => line.split(' ')[2])).toEqual(['info', 'debug', 'debug', 'debug']);
});

it('logs a reason once a minute for each session, or for each address without a session', async () => {
  const clock = new FakeClock();
  let last = '';
  const log = new ClosureLog(clock, (level) => {
    last = level;
  });
  const levelOf = (remote: string, session: number, reason: string): string => {
    log.closed({ remote, sessionId: Long.fromNumber(session, true) }, reason);
    return last;
  };
  expect(levelOf('10.0.0.1:1', 0, 'no data received for 11000 ms')).toBe('info');
  expect(levelOf('10.0.0.1:2', 0, 'no data received for 12000 ms')).toBe('debug');
  expect(levelOf('10.0.0.1:3', 0, 'bad input: a')).toBe('info');
  expect(levelOf('10.0.0.2:1', 0, 'bad input: a')).toBe('info');
  expect(levelOf('10.0.0.1:4', 7, 'bad input: a')).toBe('info');
  expect(levelOf('10.0.0.2:2', 7, 'bad input: b')).toBe('debug');
  await clock.advance(60_000);
  expect(levelOf('10.0.0.2:3', 7, 'bad input: b')).toBe('info');
});
