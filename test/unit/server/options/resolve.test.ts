import { expect, test } from 'vitest';
import type { ServerSpec } from '../../../../src/api/members.ts';
import type { PortableNodeOptions } from '../../../../src/api/node-options.ts';
import { ZabError } from '../../../../src/base/model/errors.ts';
import { ZXID_NONE } from '../../../../src/base/model/zxid.ts';
import { MemoryAccount } from '../../../../src/base/util/memory-account.ts';
import { digestId } from '../../../../src/nodejs/digest.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import { planPortableNode } from '../../../../src/server/options/plan.ts';
import { resolveOptions } from '../../../../src/server/options/resolve.ts';
import { nodeOptions } from '../node/fake-replica.ts';

const server = (id: number, more: Partial<ServerSpec> = {}): ServerSpec => ({
  id,
  host: `host${id}`,
  quorumPort: 2888,
  electionPort: 3888,
  ...more,
});
const three = [server(3), server(1), server(2)];

test('defaults are filled in', () => {
  const resolved = resolveOptions({ ...nodeOptions({ servers: three }), logger: undefined });
  const { self, servers, transport, storage, clock, random, logger, metrics, processMeter, port, ...rest } = resolved;
  expect(self).toEqual({ ...server(1), role: 'participant', weight: 1, group: undefined });
  expect(servers.map(({ id }) => id)).toEqual([1, 2, 3]);
  expect(
    [transport.open, storage.open, clock.now, random.below, logger, processMeter.start].every(
      (part) => typeof part === 'function',
    ),
  ).toBe(true);
  expect(metrics.commits.value).toBe(0);
  expect(port).toMatchObject({ plain: null, secure: null });
  expect(rest).toEqual({
    applicationLogger: logger,
    form: 'member',
    hasSharedClock: false,
    account: expect.any(MemoryAccount),
    isSet: { maxLearnerBacklog: false, maxOutstanding: false, maxOutstandingBytes: false },
    id: 1,
    configVersion: ZXID_NONE,
    reconfigEnabled: false,
    standalone: false,
    standaloneEnabled: false,
    tickTime: 2000,
    initLimit: 10,
    syncLimit: 5,
    leaderTimeout: 0,
    manageGc: true,
    initTime: 20_000,
    syncTime: 10_000,
    election: 'fast',
    finalizeWait: 200,
    electionPortBindRetry: 3,
    releaseTimeout: 0,
    minSessionTimeout: 4000,
    maxSessionTimeout: 40_000,
    sessionTimeout: 20_000,
    snapCount: 100_000,
    snapSizeLimitInKb: 262_144,
    snapRetainCount: 3,
    commitLogCount: 500,
    maxRequestBytes: 1_048_575,
    maxOutstanding: 100_000,
    maxOutstandingBytes: 536_870_912,
    maxLearnerBacklog: 268_435_456,
    snapshotConcurrency: 2,
    earlyCommit: true,
    selfRepair: false,
    autocreate: 'unanimous',
    fsyncWarningThreshold: 1000,
    auth: {
      superDigest: null,
      digestHash: undefined,
      superUsers: [],
      saslUsers: new Map(),
      allowSaslFailedClients: false,
      clientSecrets: [],
      schemes: new Map(),
      enforceAuthSchemes: [],
    },
    audit: null,
    skipAcl: false,
    extendedTypes: true,
    keepWrittenContainers: true,
    enforceQuota: true,
    insecure: false,
    digest: false,
    containerCheckInterval: 60_000,
    procedures: new Map(),
    procedureReads: 'caller',
    sessionIds: 'all',
    transparentFailover: false,
  });
});

test('timeouts are derived from tickTime', () => {
  const resolved = resolveOptions(nodeOptions({ tickTime: 100, initLimit: 3, syncLimit: 2 }));
  expect(resolved).toMatchObject({ initTime: 300, syncTime: 200, minSessionTimeout: 200, maxSessionTimeout: 2000 });
});

test.each<[Partial<PortableNodeOptions>]>([
  [{ servers: [server(1, { weight: 0, group: 1 }), server(2, { group: 1 })] }],
  [{ servers: [server(1, { group: 1 }), server(2, { group: 2 }), server(3, { role: 'observer' })] }],
  [{ servers: [server(1, { role: 'observer' }), server(2)] }],
  [{ servers: [server(1, { host: 'same' }), server(2, { host: 'same', quorumPort: 2889, electionPort: 3889 })] }],
  [{ superDigest: digestId('root:pw') }],
  [{ minSessionTimeout: 100_000 }],
  [{ snapRetainCount: Number.POSITIVE_INFINITY }],
  [{ standalone: true, servers: [server(1, { client: { host: '::1', port: 2181 } })] }],
])('%j is accepted', (more) => {
  expect(resolveOptions(nodeOptions(more)).id).toBe(1);
});

test.each<[string, Partial<Record<keyof PortableNodeOptions, unknown>>]>([
  ['id: must be the id of one of the servers (1, 2, 3), not 4', { id: 4, servers: three }],
  ['id: must be an integer from 0 to 4294967295, not -1', { id: -1 }],
  ['id: must be an integer from 0 to 4294967295, not "1"', { id: '1' }],
  ['servers: must be a list', { servers: [] }],
  ['servers[1].id: must differ', { servers: [server(1), server(1)] }],
  [
    'servers[1].quorumPort: must differ from servers[0].quorumPort',
    { servers: [server(1, { host: 'A' }), server(2, { host: 'a' })] },
  ],
  ['servers[0].electionPort: must differ from servers[0].quorumPort', { servers: [server(1, { electionPort: 2888 })] }],
  [
    'servers[0].quorumPort: must be an integer from 1 to 65535, not 65536',
    { servers: [server(1, { quorumPort: 65_536 })] },
  ],
  ['servers[0].electionPort: must be an integer from 1 to 65535, not 0', { servers: [server(1, { electionPort: 0 })] }],
  ['servers[0].host: must be a host name', { servers: [server(1, { host: '' })] }],
  ['servers[0].role: must be', { servers: [server(1, { role: 'leader' as never })] }],
  ['servers: must have at most 31 participants', { servers: Array.from({ length: 32 }, (_, k) => server(k + 1)) }],
  ['servers: must have at least one participant', { servers: [server(1, { role: 'observer' })] }],
  [
    'servers: either every participant has a group or none has; server 2 has no group',
    { servers: [server(1, { group: 1 }), server(2)] },
  ],
  ['servers[0].weight: is allowed only for servers with a group', { servers: [server(1, { weight: 2 })] }],
  ['servers: at least one participant must have a weight above 0', { servers: [server(1, { weight: 0, group: 1 })] }],
  [
    'servers[0].client.port: must be an integer from 1 to 65535, not 0',
    { servers: [server(1, { client: { host: 'a', port: 0 } })] },
  ],
  ['servers[0].client.host: must be a host name', { servers: [server(1, { client: { host: '', port: 1 } })] }],
  ['standalone: must be false with 3 servers, not true', { standalone: true, servers: three }],
  ['transport: must be an object with open, not undefined', { transport: undefined }],
  ['storage: must be an object', { storage: {} }],
  ['clock: must be an object', { clock: { now: Date.now } }],
  ['random: must be an object', { random: Math.random }],
  ['logger: must be a function', { logger: { info() {} } }],
  ['tickTime: must be an integer from 1', { tickTime: 0 }],
  ['tickTime: must be an integer from 1', { tickTime: 1.5 }],
  ['initLimit: must be an integer from 1', { initLimit: -1 }],
  ['syncLimit: must be an integer from 1', { syncLimit: Number.NaN }],
  ['maxSessionTimeout: must not be below minSessionTimeout (4000)', { maxSessionTimeout: 3000 }],
  ['sessionTimeout: must not be below tickTime (2000)', { sessionTimeout: 1000 }],
  ['sessionTimeout: must be an integer from 1', { sessionTimeout: Number.POSITIVE_INFINITY }],
  ['snapRetainCount: must be an integer from 3', { snapRetainCount: 2 }],
  ['snapCount: must be an integer from 2', { snapCount: 1 }],
  ['election: must be', { election: 'slow' }],
  ['superDigest: must be user:base64', { superDigest: 'root:pw' }],
  ['digest: must be true or false, not "yes"', { digest: 'yes' }],
  ['configVersion: must be a Long, a bigint, decimal text, or the JSON form of a Long, not 7', { configVersion: 7 }],
  ['clientPort: must be an integer from 0 to 65535, not 65536', { clientPort: 65_536 }],
  ['clientHost: must be a host name', { clientHost: '' }],
  ['sockets: must be an object with connect, listen, lookup, not undefined', { clientPort: 1 }],
  ['maxClientCnxns: must be an integer from 0', { maxClientCnxns: -1 }],
  ['maxCnxns: must be an integer from 0', { maxCnxns: -1 }],
  ['globalOutstandingLimit: must be an integer from 1', { globalOutstandingLimit: 0 }],
  ['fourLetterWords: must be a list of four-letter words', { fourLetterWords: ['ruok', 'no'] }],
  ['fourLetterWords: must be a list of four-letter words', { fourLetterWords: '*' }],
  ['environment: must be a function, not a list', { environment: [] }],
  ['readOnlyMode: must be true or false', { readOnlyMode: 1 }],
  ['procedures: must be an object, not a list', { procedures: [] }],
  ['procedures: names must have 1 to 100 letters, digits, _, - or ., not "a b"', { procedures: { 'a b': () => {} } }],
  ['procedures.take: must be a function, not "take"', { procedures: { take: 'take' } }],
])('%s', (message, more) => {
  const error = (() => {
    try {
      planPortableNode(nodeOptions(more as Partial<PortableNodeOptions>));
    } catch (e) {
      return e;
    }
  })();
  expect(error).toBeInstanceOf(ZabError);
  expect(error).toMatchObject({ code: 'BAD_OPTIONS', outcome: 'not-done' });
  expect((error as Error).message).toContain(`option ${message}`);
});

test('the client port has defaults', () => {
  const sockets = nodeSockets();
  const { port } = resolveOptions(nodeOptions({ clientPort: 2181, sockets }));
  expect(port).toEqual({
    plain: { host: '::', port: 2181, sockets },
    needsLoopback: true,
    secure: null,
    maxClientCnxns: 60,
    maxCnxns: Number.POSITIVE_INFINITY,
    globalOutstandingLimit: 10_000,
    fourLetterWords: new Set(['srvr']),
    environment: expect.any(Function),
    readOnlyMode: false,
  });
  expect(resolveOptions(nodeOptions({ clientPort: 2181, sockets, maxClientCnxns: 0 })).port.maxClientCnxns).toBe(
    Number.POSITIVE_INFINITY,
  );
});

test('a bad superDigest is not repeated in the message', () => {
  expect(() => resolveOptions(nodeOptions({ superDigest: 'root:secret' }))).toThrow(/^(?!.*secret).*superDigest/);
});
