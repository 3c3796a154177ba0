import { connect as dial } from 'node:net';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import {
  type Acl,
  type ConnectOptions,
  connect,
  digestId,
  OPEN_ACL,
  type Session,
  ZabError,
} from '../../../../src/index.ts';
import { adminRoutes, prometheusRoutes } from '../../../../src/nodejs/http/services.ts';
import { resolveAdmin, resolvePrometheus } from '../../../../src/server/options/http.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { type Answer, as, ask, type Server, type ServerOptions, startServer, stopServers } from './http.ts';

/*
 * Every route of the HTTP ports against every kind of identity, on servers that are open and closed.
 * What a route may answer is not written down here: the client port is asked with the same identity.
 */

interface Identity {
  readonly header?: string;
  readonly options: ConnectOptions;
}

const sasl = (username: string, password: string): Identity => ({
  header: `sasl ${username}:${password}`,
  options: { sasl: { username, password } },
});
const digest = (credential: string): Identity => ({
  header: `digest ${credential}`,
  options: { auth: [{ scheme: 'digest', credential }] },
});

const IDENTITIES: Record<string, Identity> = {
  anonymous: { options: {} },
  'made-up digest': digest('any:thing'),
  'wrong password': sasl('alice', 'wrong'),
  'unknown user': sasl('nobody', ''),
  ordinary: sasl('alice', 'secret'),
  super: sasl('root', 'secret'),
};

const USERS = {
  saslUsers: { alice: 'secret', bob: 'secret', root: 'secret' },
  superUsers: [{ scheme: 'sasl', id: 'root' }],
};

const SERVERS: Record<string, ServerOptions> = {
  open: {},
  'SASL required': { enforceAuthSchemes: ['sasl'] },
  'SASL required, some words allowed': { enforceAuthSchemes: ['sasl'], fourLetterWords: ['mntr', 'dump', 'wchp'] },
};

const only = (id: string, perms = 31): Acl => ({ scheme: 'sasl', id, perms });

/** Names in capitals are secrets where an ACL hides them. */
const ZNODES: readonly (readonly [path: string, acl: readonly Acl[]])[] = [
  ['/open', OPEN_ACL],
  ['/open/of-bob', [only('bob')]],
  ['/open/read-only', [only('alice', 1), { scheme: 'digest', id: digestId('carol:pw'), perms: 31 }]],
  ['/open/admin-only', [only('alice', 16)]],
  ['/of-alice', [only('alice')]],
  ['/of-alice/ALICE', OPEN_ACL],
  ['/of-bob', [only('bob')]],
  ['/of-bob/BOB', OPEN_ACL],
  ['/of-bob/BOB/inner', OPEN_ACL],
];
const PATHS = ZNODES.map(([path]) => path);
/** Each is watched too. */
const EPHEMERALS = ['/open/owned', '/of-alice/ALICE/owned', '/of-bob/BOB/owned'];

/** What the client port gives to one identity. */
interface Oracle {
  readonly server: Server;
  readonly metricsPort: number;
  readonly identity: Identity;
  /** Null if the client port does not serve it. */
  readonly session: Session | null;
  readonly isOpen: boolean;
  readonly isSuper: boolean;
  /** The paths that it finds from the root. */
  readonly listed: readonly string[];
}

const get = ({ server, identity }: Oracle, path: string): Promise<Answer> =>
  ask(server.port, path, as(identity.header));

/** Undefined if the ACL denies the call. */
const orDenied = <T>(call: Promise<T>): Promise<T | undefined> =>
  call.catch((error) => {
    if (error.code !== 'NO_AUTH') throw error;
    return undefined;
  });

async function word({ server }: Oracle, name: string): Promise<string | undefined> {
  const socket = dial(Number(server.clients.split(':')[1]), '127.0.0.1').end(name);
  const text = Buffer.concat(await socket.toArray()).toString();
  return text.includes('not in the whitelist') ? undefined : text;
}

async function list(session: Session, path: string): Promise<string[]> {
  const { children = [] } = (await orDenied(session.getChildren(path))) ?? {};
  const below = await Promise.all(children.map((name) => list(session, path === '/' ? `/${name}` : `${path}/${name}`)));
  return [path, ...below.flat()];
}

async function sessionOf({ clients }: Server, { options }: Identity): Promise<Session | null> {
  let session: Session | undefined;
  try {
    session = await connect(clients, options);
    await session.exists('/');
    return session;
  } catch (error) {
    if (!(error instanceof ZabError) || !/AUTH/.test(error.code)) throw error;
    await session?.close().catch(() => {});
    return null;
  }
}

// ---- the rows ----

type Row = (oracle: Oracle, path: string) => Promise<void>;

const expectNoZnode = ({ text }: Answer): void => expect(text).not.toMatch(/ALICE|BOB|data of|of.alice|of.bob/);

/** Open to everybody, so it tells nothing about znodes. */
const harmless: Row = async (oracle, path) => {
  const answer = await get(oracle, path);
  expect(answer.status).toBe(200);
  expectNoZnode(answer);
};

/**
 * Answered if the client port answers the word. The exceptions are the two that the manual states: a
 * super user, and a server that requires no login. Without the word, the ACLs decide about each path.
 */
const report =
  (name: string, namesPaths = false): Row =>
  async (oracle, path) => {
    const { session, isOpen, isSuper, listed } = oracle;
    const isWord = (await word(oracle, name)) !== undefined;
    const answer = await get(oracle, path);
    expect(answer.status).toBe(isWord || isOpen || isSuper ? 200 : session === null ? 401 : 403);
    const shown = EPHEMERALS.filter((one) => answer.text.includes(one));
    if (!namesPaths || answer.status !== 200) return expect(shown).toEqual([]);
    // A refused credential leaves the rights of an anonymous client.
    expect(shown).toEqual(
      EPHEMERALS.filter((one) => isWord || (session === null ? ['/open/owned'] : listed).includes(one)),
    );
  };

/** For those whom the client port serves. */
const served =
  (check: (oracle: Oracle, session: Session) => Promise<void>): Row =>
  async (oracle, path) => {
    const answer = await get(oracle, `${path}?path=/open&text=o`);
    expect(answer.status).toBe(oracle.session === null ? 401 : 200);
    if (oracle.session !== null) return check(oracle, oracle.session);
    expectNoZnode(answer);
  };

const json = async (oracle: Oracle, path: string) => JSON.parse((await get(oracle, path)).text);
const MOMENTS = ['', `&at=${Date.now() + 3_600_000}`];

const znode = served(async (oracle, session) => {
  for (const path of PATHS) {
    const [data, acl, children] = await Promise.all([
      orDenied(session.getData(path)),
      orDenied(session.getAcl(path)),
      orDenied(session.getChildren(path)),
    ]);
    const stats = await Promise.all(
      (children?.children.sort() ?? []).map((name) => orDenied(session.getAcl(`${path}/${name}`))),
    );
    for (const at of MOMENTS) {
      const shown = await json(oracle, `/api/znode?path=${path}${at}`);
      expect([path, shown.data]).toEqual([path, data && btoa(data.text())]);
      expect([path, shown.acl, shown.stat?.ctime]).toEqual([path, acl?.acl, acl?.stat.ctime]);
      const expected = children?.children.map((name, i) => [name, stats[i]?.stat.dataLength]);
      expect(shown.children?.map(({ name, bytes }) => [name, bytes])).toEqual(expected);
    }
  }
});

const search = served(async (oracle) => {
  for (const at of MOMENTS)
    expect((await json(oracle, `/api/search?text=/${at}`)).found.sort()).toEqual([...oracle.listed].sort());
});

/** test/unit/operations/admin/recipes.long.test.ts has the ACLs of recipes. */
const recipes = served(async (oracle) => expect((await json(oracle, '/api/recipes')).maps.total).toBe(0));

const recipe: Row = async (oracle, route) => {
  for (const path of ['/open', '/of-alice', '/of-bob', '/of-bob/BOB']) {
    const { status } = await get(oracle, `${route}?kind=map&path=${path}`);
    const mayRead = oracle.listed.includes(path) && (await orDenied(oracle.session!.getData(path))) !== undefined;
    expect([path, status]).toEqual([path, oracle.session === null ? 401 : mayRead ? 200 : 403]);
  }
};

const history = served(async (oracle, session) => {
  const seesSessions = (await get(oracle, '/api/sessions')).status === 200;
  for (const path of PATHS) {
    const data = await orDenied(session.getData(path));
    const { changes } = await json(oracle, `/api/history?path=${path}`);
    expect([path, changes.at(-1)?.data]).toEqual([path, data && btoa(data.text())]);
    if (data !== undefined) expect(changes[0].session !== null).toBe(seesSessions);
  }
});

const overview = served(async (oracle) => {
  const { metrics } = await json(oracle, '/api/overview');
  expect(metrics !== null).toBe((await get(oracle, '/commands/monitor')).status === 200);
});

const change: Row = async ({ server, identity, session }, route) => {
  for (const path of ['/open', '/open/read-only', '/of-alice', '/of-bob']) {
    const isDone = session !== null && (await orDenied(session.setData(path, `data of ${path}`))) !== undefined;
    const body = JSON.stringify({ kind: 'setData', path, data: btoa(`data of ${path}`), version: -1 });
    const { status } = await ask(server.port, route, {
      body,
      headers: { ...as(identity.header).headers, 'content-type': 'application/json' },
    });
    expect([path, status]).toEqual([path, isDone ? 200 : session === null ? 401 : 403]);
  }
};

/** The status of a command on the whole tree, for which `call` must succeed on every znode. */
async function onEveryZnode(
  { session, identity }: Oracle,
  call: (session: Session, path: string) => Promise<unknown>,
): Promise<number> {
  if (session === null || identity.header === undefined) return 401;
  const results = await Promise.all(PATHS.map((path) => orDenied(call(session, path))));
  return results.includes(undefined) ? 403 : 200;
}

const snapshot: Row = async (oracle, path) => {
  const answer = await get(oracle, path);
  expect(answer.status).toBe(await onEveryZnode(oracle, (session, one) => session.getData(one)));
  expect(answer.text.includes('data of /of-bob')).toBe(answer.status === 200);
};

/** The body is no snapshot: 500 shows that it was read. */
const restore: Row = async (oracle, path) => {
  const allowed = await onEveryZnode(oracle, (session, one) => session.setData(one, `data of ${one}`));
  const { status } = await ask(oracle.server.port, path, { ...as(oracle.identity.header), body: 'no snapshot' });
  expect(status).toBe(allowed === 200 ? 500 : allowed);
};

const metrics: Row = async (oracle, path) => {
  const { status, text } = await ask(oracle.metricsPort, path, as(oracle.identity.header));
  const mayList = oracle.isOpen || oracle.session !== null || (await word(oracle, 'mntr')) !== undefined;
  expect([status, text.includes('znode_count'), text.includes('of-bob')]).toEqual([200, true, mayList]);
};

const ROWS: Record<string, Row> = {
  '/': harmless,
  '/app.js': harmless,
  '/style.css': harmless,
  '/livez': harmless,
  '/readyz': harmless,
  '/commands': harmless,
  '/commands/ruok': harmless,
  '/commands/configuration': report('conf'),
  '/commands/initial_configuration': report('conf'),
  '/commands/voting_view': report('conf'),
  '/commands/dirs': report('dirs'),
  '/commands/environment': report('envi'),
  '/commands/hash': report('hash'),
  '/commands/is_read_only': report('srvr'),
  '/commands/server_stats': report('srvr'),
  '/commands/stats': report('stat'),
  '/commands/monitor': report('mntr'),
  '/commands/last_snapshot': report('mntr'),
  '/commands/leader': report('mntr'),
  '/commands/observers': report('mntr'),
  '/commands/zabstate': report('mntr'),
  '/commands/watch_summary': report('wchs'),
  '/commands/connections': report('cons'),
  '/commands/connection_stat_reset': report('crst'),
  '/commands/observer_connection_stat_reset': report('crst'),
  '/commands/stat_reset': report('srst'),
  '/commands/dump': report('dump', true),
  '/commands/watches': report('wchc', true),
  '/commands/watches_by_path': report('wchp', true),
  '/commands/snapshot': snapshot,
  '/commands/restore': restore,
  '/api/status': served(async () => {}),
  '/api/overview': overview,
  '/api/sessions': report('dump', true),
  '/api/watches': report('wchp', true),
  '/api/znode': znode,
  '/api/search': search,
  '/api/recipes': recipes,
  '/api/recipe': recipe,
  '/api/history': history,
  '/api/beginning': served(async () => {}),
  '/api/change': change,
  '/metrics': metrics,
};

const ROUTES = [
  ...new Set([
    ...adminRoutes(resolveAdmin({ port: 1 }), undefined),
    ...prometheusRoutes(resolvePrometheus({ port: 1 })),
  ]),
];

it('has a row for every route', () => {
  expect(Object.keys(ROWS).sort()).toEqual(ROUTES.map(({ paths }) => paths[0]).sort());
});

describe.each(Object.entries(SERVERS))('%s', (_, options) => {
  let directory: string;
  let server: Server;
  let metricsPort: number;
  let owner: Session;

  beforeAll(async () => {
    directory = temporaryDirectory('access');
    [metricsPort] = await freePorts(1);
    const admin = { restore: true, pageChanges: true };
    server = await startServer({ ...USERS, ...options, dataDir: directory, admin, prometheus: { port: metricsPort } });
    owner = await connect(server.clients, IDENTITIES.super.options);
    for (const [path, acl] of ZNODES) await owner.create(path, `data of ${path}`, { acl });
    for (const path of EPHEMERALS) {
      await owner.create(path, '', { mode: 'ephemeral' });
      await owner.getData(path, { watch: () => {} });
    }
  });

  afterAll(async () => {
    await owner?.close();
    await stopServers();
  });

  describe.each(Object.entries(IDENTITIES))('%s', (_, identity) => {
    let oracle: Oracle;

    beforeAll(async () => {
      const session = await sessionOf(server, identity);
      const isSuper = session !== null && (await session.whoAmI()).some(({ scheme }) => scheme === 'super');
      const listed = session === null ? [] : await list(session, '/');
      oracle = {
        server,
        metricsPort,
        identity,
        session,
        isSuper,
        listed,
        isOpen: options.enforceAuthSchemes === undefined,
      };
    });

    afterAll(() => oracle?.session?.close());

    it.each(ROUTES.map(({ paths }) => [paths[0], paths] as const))('%s', async (name, paths) => {
      for (const path of paths) await ROWS[name](oracle, path);
    });
  });
});
