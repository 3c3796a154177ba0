import { readdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { createSimulation, createTestEnsemble, explore, replay } from 'zab-ensemble/testing';
import { freePorts, loopbackServers } from '../../../../examples/support/ports.ts';
import { renewable, string } from '../../../../src/base/validation/rules.ts';
import {
  backup,
  configFromZooCfg,
  connect,
  createEnsembleNode,
  createNode,
  type EnsembleNode,
  fileStorage,
  history,
  Long,
  lineLogger,
  MemoryNetwork,
  memoryStorage,
  nodeSockets,
  openAt,
  restore,
  systemClock,
  systemRandom,
  tcpTransport,
} from '../../../../src/index.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { reconfigureWithRetry } from '../../../../src/server/node/reconfiguration.ts';
import {
  CONNECT_RULES,
  ENSEMBLE_NODE_RULES,
  FILE_STORAGE_RULES,
  NODE_RULES,
  NODE_SOCKETS_RULES,
  SESSION_RULES,
  TCP_TRANSPORT_RULES,
} from '../../../../src/server/options/tables.ts';
import { FLEET_ONLY } from '../../../../src/server/options/ways-to-start.ts';
import { sharedOptionsOf } from '../../../../src/testing/simulation-options.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { within } from '../../../support/waiting.ts';
import { Authority } from '../../io/tls/certificates.ts';

/* Options that are misspelt, of a wrong type, undefined or without effect, at every public function. */

type Options = Record<string, unknown>;

const authority = new Authority('authority');
const tls = { ...authority.sign(), ca: authority.cert };
const login = { username: 'server', password: 'password' };
const SECRET = 'f3a9c1d07be2486591c0de77a4b35e18';
const self = { host: '127.0.0.1', quorumPort: 1, electionPort: 2 };
const server = { id: 1, ...self };
const clock = systemClock();
const random = systemRandom();
const transport = new MemoryNetwork(clock).transport();
/** With it a call checks its options and connects nowhere. */
const signal = AbortSignal.abort();

const unlessAborted = (call: Promise<unknown>): Promise<unknown> =>
  call.catch((error) => (error.code === 'ABORTED' ? undefined : Promise.reject(error)));

/** Each public function, with valid options below those that are given. None of the nodes is started. */
const CALLS = {
  createEnsembleNode: (more: Options) => createEnsembleNode({ id: 1, servers: [server], dataDir: folder, ...more }),
  thread: (more: Options) => createEnsembleNode({ id: 1, servers: [server], dataDir: folder, thread: true, ...more }),
  join: (more: Options) =>
    unlessAborted(createEnsembleNode({ join: '127.0.0.1:3', self, dataDir: folder, signal, ...more })),
  fleet: (more: Options) =>
    unlessAborted(createEnsembleNode({ name: 'shop', discover: '127.0.0.1', dataDir: folder, signal, ...more })),
  createNode: (more: Options) =>
    createNode({ id: 1, servers: [server], transport, storage: memoryStorage(), clock, random, ...more }),
  connect: (more: Options) => unlessAborted(connect('127.0.0.1:3', { signal, ...more })),
  tcpTransport: (more: Options) => tcpTransport(more),
  nodeSockets: (more: Options) => nodeSockets(more),
  fileStorage: (more: Options) => fileStorage({ dataDir: folder, ...more }),
  single: (more: Options) => createEnsembleNode({ dataDir: folder, ...more }),
  openAt: (more: Options) => openAt(folder, { time: 0 }, more),
  history: (more: Options) => history(folder, '/', more),
  backup: (more: Options) => backup(folder, folder, more),
  restore: (more: Options) => restore(folder, folder, more),
  lineLogger: (more: Options) => lineLogger(more),
  cut: (more: Options) => new MemoryNetwork(clock).cut(1, 2, more),
  createTestEnsemble: (more: Options) => createTestEnsemble(more),
  explore: (more: Options) => explore({ seeds: 1, scenario: async () => {}, ...more }),
  replay: (more: Options) => replay(1, { scenario: async () => {}, ...more }),
  crash(more: Options) {
    using sim = createSimulation({ seed: 1 });
    sim.crash(1, more);
  },
  createSimulation: (more: Options) => createSimulation({ seed: 1, ensemble: more }),
};
type Call = keyof typeof CALLS;
const call = async (name: Call, options: Options): Promise<unknown> => CALLS[name](options);

let folder: string;
let warnings: string[];
const nodes: EnsembleNode[] = [];
beforeEach(() => {
  folder = temporaryDirectory('options');
  warnings = [];
  vi.spyOn(console, 'error').mockImplementation((message) => void warnings.push(String(message)));
});
afterEach(async () => {
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

const unknown = (name: string, match: string): object => ({
  code: 'BAD_OPTIONS',
  message: `option ${name} is unknown; the closest match is ${match}`,
});

describe('a misspelt option', () => {
  test.each<[Call, string, string, Options]>([
    ['createEnsembleNode', 'quorumTLS', 'quorumTls', { quorumTLS: tls }],
    ['createEnsembleNode', 'enforceAuthScheme', 'enforceAuthSchemes', { enforceAuthScheme: ['sasl'] }],
    ['createEnsembleNode', 'sasl', 'saslUsers', { sasl: login }],
    ['createEnsembleNode', '"audit\\n"', 'audit', { 'audit\n': true }],
    ['createEnsembleNode', 'servers[0].rol', 'servers[0].role', { servers: [{ ...server, rol: 'observer' }] }],
    [
      'createEnsembleNode',
      'servers[0].client.hosts',
      'servers[0].client.host',
      { servers: [{ ...server, client: { host: 'a', port: 5, hosts: 1 } }] },
    ],
    ['createEnsembleNode', 'admin.hostname', 'admin.host', { admin: { port: 5, hostname: '::1' } }],
    [
      'createEnsembleNode',
      'prometheus.processMetric',
      'prometheus.processMetrics',
      { prometheus: { port: 5, processMetric: false } },
    ],
    ['createEnsembleNode', 'quorumTls.crls', 'quorumTls.crl', { quorumTls: { ...tls, crls: 'x' } }],
    ['createEnsembleNode', 'quorumTls.CRL', 'quorumTls.crl', { quorumTls: () => ({ ...tls, CRL: 'x' }) }],
    ['createEnsembleNode', 'quorumSasl.user', 'quorumSasl.users', { quorumSasl: { ...login, user: {} } }],
    [
      'createEnsembleNode',
      'clientTls.clientauth',
      'clientTls.clientAuth',
      { secureClientPort: 5, clientTls: { ...tls, clientauth: 'want' } },
    ],
    [
      'createEnsembleNode',
      'superUsers[0].ids',
      'superUsers[0].id',
      { superUsers: [{ scheme: 'sasl', id: 'root', ids: [] }] },
    ],
    ['thread', 'thread.modul', 'thread.module', { thread: { modul: '/parts.js' } }],
    ['thread', 'loger', 'logger', { loger: () => {} }],
    ['join', 'self.roles', 'self.role', { self: { ...self, roles: 'observer' } }],
    ['createNode', 'skipACL', 'skipAcl', { skipACL: false }],
    ['connect', 'TLS', 'tls', { TLS: {} }],
    ['connect', 'tls.serverName', 'tls.servername', { tls: { serverName: 'a' } }],
    [
      'connect',
      'auth[0].credentials',
      'auth[0].credential',
      { auth: [{ scheme: 'digest', credential: 'a:b', credentials: 'c:d' }] },
    ],
    ['connect', 'sasl.userName', 'sasl.username', { sasl: { ...login, userName: 'a' } }],
    ['tcpTransport', 'quorumSASL', 'quorumSasl', { quorumSASL: login }],
    ['nodeSockets', 'listenTLS', 'listenTls', { listenTLS: tls }],
    ['fileStorage', 'sync', 'fsync', { sync: true }],
    ['createSimulation', 'enforceQuotas', 'enforceQuota', { enforceQuotas: true }],
    ['fleet', 'backup', 'backups', { backup: { to: '/backups' } }],
    ['fleet', 'ensembleID', 'ensembleId', { ensembleID: '0123456789abcdef' }],
    ['single', 'discovery', 'discover', { discovery: 'shop' }],
    ['single', 'datadir', 'dataDir', { dataDir: undefined, datadir: '/data' }],
    ['openAt', 'datalogDir', 'dataLogDir', { datalogDir: '/log' }],
    ['history', 'recursiv', 'recursive', { recursiv: true }],
    ['backup', 'moments', 'moment', { moments: {} }],
    ['restore', 'filemode', 'fileMode', { filemode: 0o640 }],
    ['lineLogger', 'levels', 'level', { levels: 'warn' }],
    ['cut', 'oneway', 'oneWay', { oneway: true }],
    ['createTestEnsemble', 'fleet.voter', 'fleet.voters', { fleet: { voter: 5 } }],
    ['explore', 'fault', 'faults', { fault: false }],
    ['explore', 'faults.kind', 'faults.kinds', { faults: { kind: ['pause'] } }],
    ['explore', 'faults[].writes', 'faults[].write', { faults: [{ at: 0, kind: 'pause', servers: [1], writes: 2 }] }],
    ['replay', 'fault', 'faults', { fault: false }],
    ['crash', 'powr', 'power', { powr: true }],
  ])('of %s is refused: %s', async (name, option, match, options) => {
    await expect(call(name, options)).rejects.toMatchObject(unknown(option, match));
    expect(await readdir(folder)).toEqual([]);
  });
});

describe('an unknown option', () => {
  test.each(['database', 'retries', 'passports'])('gets no suggestion if none is close: %s', async (name) => {
    await expect(call('createEnsembleNode', { [name]: 1 })).rejects.toThrow(new RegExp(`^option ${name} is unknown$`));
  });

  test('may have the name of a property that every object has', async () => {
    await expect(call('createEnsembleNode', { toString: 1 })).rejects.toThrow('option toString is unknown');
  });

  test('of openSession opens no session', async () => {
    nodes.push(createEnsembleNode({ id: 1, servers: [server], standalone: true, storage: memoryStorage() }));
    await nodes[0].start();
    await expect(nodes[0].openSession({ timeOut: 5000 } as never)).rejects.toMatchObject(unknown('timeOut', 'timeout'));
  });

  test("of TLS is refused, but Node's settings of a secure context reach it", async () => {
    await call('nodeSockets', { listenTls: { ...tls, ecdhCurve: 'X25519', honorCipherOrder: true } });
    await expect(call('nodeSockets', { listenTls: { ...tls, ecdhCurve: 'none' } })).rejects.toThrow(/curve/i);
    await expect(call('nodeSockets', { listenTls: { ...tls, requestCert: true } })).rejects.toThrow(
      'option listenTls.requestCert is unknown',
    );
  });
});

describe('the module of a thread', () => {
  async function startWith(source: string, more: Options = {}): Promise<void> {
    const module = join(folder, 'module.mjs');
    await writeFile(module, source);
    nodes.push(await within('it starts', CALLS.single({ thread: { module }, ...more })));
  }

  test.each([
    ["export const superdigest = 'x';", 'the closest match is thread.module.superDigest'],
    ['export const audit = true;', 'option audit has no effect as an export'],
    ["export const secret = 'x';", 'option secret has no effect as an export'],
    ['export default { procedures: {} };', 'must export each option by its name'],
  ])('is refused for %s', async (source, text) => {
    await expect(startWith(source)).rejects.toMatchObject(refusal(text));
  });

  test.each([
    ["export const clientSecret = 'short';", {}],
    ['export const clientPort = 0;', { clientSecret: 'short' }],
  ])('causes one warning about a weak secret: %s', async (source, more) => {
    await startWith(source, { clientHost: '127.0.0.1', clientPort: 0, ...more });
    expect(warnings.filter((line) => line.includes('option clientSecret has fewer'))).toHaveLength(1);
  });
});

const FLEET = ['discover', ...FLEET_ONLY];
const without = (rules: object, ...names: string[]): string[] =>
  Object.keys(rules).filter((name) => !names.includes(name));

/** The options that each function uses. */
const NAMES: [Call, readonly string[]][] = [
  ['createEnsembleNode', without(ENSEMBLE_NODE_RULES, 'join', 'self', 'signal', ...FLEET)],
  ['thread', without(ENSEMBLE_NODE_RULES, 'join', 'self', 'signal', ...FLEET)],
  ['join', without(ENSEMBLE_NODE_RULES, 'configVersion', ...FLEET)],
  ['fleet', without(ENSEMBLE_NODE_RULES)],
  ['createNode', without(NODE_RULES)],
  ['connect', without(CONNECT_RULES, ...Object.keys(SESSION_RULES))],
  ['tcpTransport', without(TCP_TRANSPORT_RULES)],
  ['nodeSockets', without(NODE_SOCKETS_RULES)],
  ['fileStorage', without(FILE_STORAGE_RULES)],
];

/** Valid nested options: the function, the path to the object, its fields, and the options around it. */
const NESTED: [Call, string, readonly string[], (wrong: Options) => Options][] = [
  [
    'createEnsembleNode',
    'servers[0]',
    ['id', 'quorumPort', 'electionPort', 'role', 'weight', 'group', 'client'],
    (wrong) => ({ servers: [{ ...server, ...wrong }] }),
  ],
  [
    'join',
    'self',
    ['quorumPort', 'electionPort', 'role', 'weight', 'group', 'client'],
    (wrong) => ({ self: { ...self, ...wrong } }),
  ],
  [
    'thread',
    'admin',
    ['port', 'idleTimeout', 'pageChanges', 'restore', 'restoreInterval'],
    (wrong) => ({ admin: { port: 5, ...wrong } }),
  ],
  ['join', 'prometheus', ['port', 'idleTimeout', 'processMetrics'], (wrong) => ({ prometheus: { port: 5, ...wrong } })],
  [
    'tcpTransport',
    'quorumSasl',
    ['users', 'learnerRequireSasl', 'serverRequireSasl'],
    (wrong) => ({ quorumSasl: { ...login, ...wrong } }),
  ],
  [
    'tcpTransport',
    'quorumTls',
    ['clientAuth', 'checkClientIdentity', 'checkServerIdentity', 'rejectUnauthorized'],
    (wrong) => ({ quorumTls: { ...tls, ...wrong } }),
  ],
  [
    'createEnsembleNode',
    'clientTls',
    ['clientAuth', 'minVersion', 'maxVersion'],
    (wrong) => ({ secureClientPort: 5, clientTls: () => ({ ...tls, ...wrong }) }),
  ],
  ['connect', 'tls', ['rejectUnauthorized', 'checkServerIdentity'], (wrong) => ({ tls: wrong })],
  ['connect', 'backoff', ['min', 'max'], (wrong) => ({ backoff: wrong })],
];

const refusal = (name: string): object => ({ code: 'BAD_OPTIONS', message: expect.stringContaining(name) });

/** Options for which any text is of the right type. */
const TEXTS = [
  'dataDir',
  'dataLogDir',
  'listenHost',
  'clientHost',
  'secureClientHost',
  'join',
  'discover',
  'name',
  'zone',
  'secret',
  'clientSecret',
  'host',
];

describe('a value of a wrong type', () => {
  test.each(NAMES)('is refused in every option of %s', async (name, options) => {
    for (const option of options) {
      for (const value of TEXTS.includes(option) ? [5, {}] : ['false', Symbol.iterator]) {
        await expect(call(name, { [option]: value }), option).rejects.toMatchObject(refusal(option));
      }
    }
  });

  test.each(NESTED)('is refused by %s in %s', async (name, _, fields, around) => {
    for (const field of fields)
      await expect(call(name, around({ [field]: 'false' })), field).rejects.toMatchObject(refusal(field));
  });

  test.each<[Call, string, Options]>([
    [
      'createEnsembleNode',
      'option sslQuorum: must be true or false, not a string',
      { standalone: true, sslQuorum: 'false' },
    ],
    [
      'createEnsembleNode',
      'option saslUsers: must be an object, not an instance of Map',
      { saslUsers: new Map([['alice', 'password']]) },
    ],
    [
      'createEnsembleNode',
      'option authProviders.own: matches must be a function',
      { authProviders: { own: { authenticate: () => null, matches: true } } },
    ],
    ['createEnsembleNode', 'option environment: must be a function', { audit: true, environment: [] }],
    [
      'createEnsembleNode',
      'option clientTls.ca: must be certificates',
      { secureClientPort: 5, clientTls: { ...tls, ca: '' } },
    ],
    ['createEnsembleNode', 'option quorumTls.ca: must be certificates', { quorumTls: { ...tls, ca: null } }],
    ['fleet', 'option secret: must be a string or a list of strings, not a number', { secret: 5 }],
    ['fleet', 'option secret[2]: must be a string, not null', { secret: ['new', undefined, null] }],
    ['join', 'option self: must be an object, not undefined', { self: undefined }],
    ['join', 'option standalone: must be false with join', { standalone: true }],
    ['connect', 'option tls: must be an object, not an instance of Promise', { tls: async () => tls }],
    ['fileStorage', 'option fsync: must be true or false, not null', { fsync: null }],
    ['fileStorage', 'option dataDir: must be a string, not undefined', { dataDir: undefined }],
  ])('%s: %s', async (name, message, options) => {
    await expect(call(name, options)).rejects.toMatchObject(refusal(message));
  });

  test.each([undefined, null, 'zoo.cfg'])('is refused in place of all options: %s', (options) => {
    for (const create of [createEnsembleNode, createNode])
      expect(() => create(options as never)).toThrow('option (all): must be an object');
  });

  test.each<[Call, Options]>([
    ...['quorumTls', 'quorumSasl', 'clientTls', 'saslUsers', 'superUsers', 'superDigest', 'authProviders', 'admin'].map(
      (name): [Call, Options] => ['createEnsembleNode', { [name]: '424242' }],
    ),
    ['createEnsembleNode', { quorumTls: { ...tls, passphrase: 424242 } }],
    ['createEnsembleNode', { quorumSasl: { ...login, users: '424242' } }],
    ['fleet', { secret: 424242 }],
    ['fleet', { secret: ['424242', 424242] }],
    ['connect', { auth: 'user:424242' }],
    ['connect', { tls: { key: 424242 } }],
  ])('is not repeated if it may be a secret: %s %#', async (name, options) => {
    const error = await call(name, options).catch((reason) => reason);
    expect(error).toMatchObject({ code: 'BAD_OPTIONS' });
    expect(inspect(error)).not.toContain('424242');
  });

  test('is refused each time that a function returns it, and an unchanged value is checked once', () => {
    const check = vi.fn(string);
    let value: unknown = 'first';
    const checked = renewable(check)(() => value, 'name') as () => unknown;
    expect([checked(), checked(), check.mock.calls.length]).toEqual(['first', 'first', 1]);
    value = 5;
    for (let k = 0; k < 2; k++) expect(checked).toThrow('option name: must be a string, not a number');
  });
});

describe('undefined', () => {
  const REQUIRED: Partial<Record<Call, readonly string[]>> = {
    createEnsembleNode: ['id', 'servers', 'dataDir'],
    thread: ['id', 'servers', 'dataDir'],
    join: ['join', 'self', 'dataDir', 'signal'],
    fleet: ['name', 'discover', 'dataDir', 'signal'],
    createNode: ['id', 'servers', 'transport', 'storage', 'clock', 'random'],
    fileStorage: ['dataDir'],
  };
  const absent = (names: readonly string[]): Options => Object.fromEntries(names.map((name) => [name, undefined]));

  test.each(NAMES)('is absent in every option of %s', async (name, options) => {
    await call(name, absent(['misspelt', ...options.filter((option) => !REQUIRED[name]?.includes(option))]));
    expect(warnings).toEqual([]);
  });

  test.each<Call>(['single', 'createEnsembleNode', 'join'])('as discover is refused by %s', async (name) => {
    await expect(call(name, { discover: undefined })).rejects.toMatchObject(
      refusal('...(env.DISCOVER && { discover: env.DISCOVER, name, secret })'),
    );
    expect(await readdir(folder)).toEqual([]);
  });

  test('as discover rejects the promise that a fleet would have returned', async () => {
    await expect(CALLS.single({ discover: undefined })).rejects.toMatchObject(refusal('option discover'));
  });

  test('as a port allows its secret, because other instances can have the port', async () => {
    for (const port of ['clientPort', 'admin']) await call('fleet', { clientSecret: SECRET, [port]: undefined });
    expect(warnings).toEqual([]);
  });

  test('as join gives a node, not a promise', () => {
    expect(CALLS.createEnsembleNode(absent(['join', 'self', 'signal']))).toMatchObject({ id: 1, role: 'stopped' });
  });

  test('does not replace a default', async () => {
    const [first, { id: _, ...place }] = await loopbackServers(2);
    const [clientPort] = await freePorts(1);
    nodes.push(createEnsembleNode({ id: 1, servers: [first], reconfigEnabled: true, storage: memoryStorage() }));
    await nodes[0].start();
    const own = {
      self: { ...place, client: undefined },
      clientPort,
      clientHost: '127.0.0.1',
      storage: memoryStorage(),
    };
    nodes.push(await createEnsembleNode({ join: `127.0.0.1:${first.electionPort}`, ...own }));
    expect(nodes[1].members.servers[1].client).toEqual({ host: '127.0.0.1', port: clientPort });
  });

  test('as the version of a change of members means the present one', async () => {
    const members = { version: Long.fromInt(7), servers: [server] };
    const reconfigure = vi.fn(async () => members);
    const done = async (): Promise<void> => {};
    const session = { sync: done, close: done, getConfig: async () => members, reconfigure };
    await reconfigureWithRetry(
      { ready: done, openSuperSession: async () => session as never },
      { remove: [2] },
      { version: undefined },
    );
    expect(reconfigure).toHaveBeenCalledWith({ remove: [2] }, { version: members.version });
  });

  test('keeps the digest of a simulation, and turns its client port off as documented', () => {
    expect(sharedOptionsOf({ seed: 1, ensemble: { digest: undefined, clientPort: undefined } })).toStrictEqual({
      digest: true,
    });
  });
});

test.each<[Call, string, Options]>([
  ['createEnsembleNode', 'quorumTls has no effect with the option transport', { transport, quorumTls: tls }],
  ['createEnsembleNode', 'listenHost has no effect with the option transport', { transport, listenHost: '::1' }],
  ['createEnsembleNode', 'quorumSasl has no effect on a standalone', { standalone: true, quorumSasl: login }],
  ['createEnsembleNode', 'leaderTimeout has no effect', { election: 'basic', leaderTimeout: 1000 }],
  ['createEnsembleNode', 'discover: required with secret', { secret: SECRET }],
  ['createEnsembleNode', 'signal has no effect without join', { signal }],
  ['createEnsembleNode', 'self has no effect without join', { self }],
  ['createNode', 'clientSecret has no effect without clientPort', { clientSecret: SECRET }],
  ['single', 'quorumTls has no effect on a standalone', { quorumTls: tls }],
  ['fleet', 'clientSecret has no effect without clientPort', { clientSecret: SECRET }],
  ['fleet', 'reconfigEnabled: must be true', { reconfigEnabled: false }],
  ['fleet', 'not a URL', { backups: { to: `s3://key:${SECRET}@bucket` } }],
  ['join', 'reconfigEnabled: must be true', { reconfigEnabled: false }],
  ['join', 'servers has no effect with join', { servers: [server] }],
  ['join', 'discover: required with backups', { backups: { to: '/backups' } }],
  ['connect', 'tls has no effect', { tls, sockets: nodeSockets() }],
  ['tcpTransport', 'quorumTls has no effect', { quorumTls: tls, sockets: nodeSockets() }],
  ['nodeSockets', 'portUnification has no effect', { portUnification: true }],
  ['fileStorage', 'fileMode has no effect', { fs: nodeFileSystem(), fileMode: 0o640 }],
  ['lineLogger', 'level: must be one of', { level: 'trace' }],
  ['lineLogger', 'format: must be text or json', { format: 'JSON' }],
])('%s refuses an option that can never work: %s', async (name, text, options) => {
  const error = await call(name, options).catch((reason) => reason);
  expect(error).toMatchObject(refusal(text));
  expect(inspect(error)).not.toContain(SECRET);
  expect(await readdir(folder)).toEqual([]);
});

test('an option that is turned off needs no effect', async () => {
  await call('createEnsembleNode', { standalone: true, sslQuorum: false, portUnification: false });
});

test.each([
  ['sslQuorum=true', 'sslQuorum has no effect'],
  ['colour=blue', 'colour is unknown'],
  ['electionAlg=0\nleaderTimeout=1000', 'leaderTimeout has no effect'],
  ['clientSecretFile=FOLDER/secret', 'clientSecretFile: no client can use it'],
  ['java.security.auth.login.config=FOLDER/jaas', 'user "bob" cannot authenticate'],
])('a configuration file with %j only warns', async (lines, text) => {
  const file = join(folder, 'zoo.cfg');
  await writeFile(join(folder, 'secret'), SECRET);
  await writeFile(
    join(folder, 'jaas'),
    'Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_alice="a" user_bob=""; };',
  );
  await writeFile(file, `dataDir=FOLDER\nadmin.enableServer=false\n${lines}`.replaceAll('FOLDER', folder));
  const read = await configFromZooCfg(file);
  createEnsembleNode(read.options);
  expect(read.warnings).toContainEqual(expect.stringContaining(text));
  expect(warnings).toEqual([]);
});
