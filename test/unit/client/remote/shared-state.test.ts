import { expect, onTestFinished, test } from 'vitest';
import { octetsFromText } from '../../../../src/base/util/bytes.ts';
import { CustomScheme } from '../../../../src/client/session/custom-scheme.ts';
import * as library from '../../../../src/index.ts';
import {
  type Acl,
  connect,
  digestId,
  type EnsembleNode,
  type Procedure,
  type Session,
  type SessionOptions,
  type WatchEvent,
  ZnodeData,
} from '../../../../src/index.ts';
import * as wire from '../../../../src/io/wire/index.ts';
import * as recipes from '../../../../src/recipes/index.ts';
import { eventually } from '../../../support/waiting.ts';
import { contents, failureOf } from '../../../system/ensemble/client.ts';
import { making } from '../../../system/ensemble/rig.ts';
import { createEach, scratch, withServer } from '../../operations/archive/server.ts';
import { PortRig } from '../../server/client-port/rig.ts';

/* Whatever a program does to results, or to arguments after the call, nothing else changes. */

/** Changes everything that can be reached from a value and is not frozen. */
function scramble(value: unknown, seen = new Set<unknown>()): void {
  if (typeof value !== 'object' || value === null || seen.has(value)) return;
  seen.add(value);
  if (value instanceof Uint8Array) return void value.fill(0x21);
  if (value instanceof ZnodeData) scramble([value.stat, value.data], seen);
  for (const [key, field] of Object.entries(value)) {
    scramble(field, seen);
    if (typeof field === 'number') Reflect.set(value, key, field + 1);
    else if (typeof field === 'string') Reflect.set(value, key, 'super');
    else if (typeof field === 'function') Reflect.set(value, key, () => {});
  }
  if (Array.isArray(value)) Reflect.set(value, value.length, { perms: 31, scheme: 'world', id: 'anyone' });
}

const shown = (value: unknown): unknown =>
  JSON.parse(
    JSON.stringify(value, (_key, field) =>
      field instanceof ZnodeData ? [field.text(), field.data, field.stat] : field,
    ),
  );

/** Starts a call, and changes its arguments while it is in flight. */
function scrambling<A extends unknown[], R>(call: (...args: A) => R, ...args: A): R {
  const result = call(...args);
  scramble(args);
  return result;
}

const aclOfAlice = (): Acl[] => [{ perms: 31, scheme: 'digest', id: digestId('alice:pw') }];
const bytes = (text: string): Buffer => Buffer.from(text);
const PATHS = ['/', '/open', '/secret', '/secret/child', '/mine'];

const procedures: Record<string, Procedure> = {
  meddle: (tree, _args, caller) => {
    scramble([
      caller,
      [...tree.walk('/')],
      PATHS.map((path) => [tree.getAcl(path), tree.exists(path), tree.getChildren(path)]),
    ]);
    tree.create('/meddled', null, { mode: 'ephemeral' });
  },
};

const authProviders = { badge: { authenticate: (): string => 'guest' } };

let rig: PortRig;

interface Seat {
  readonly name: string;
  readonly threads: boolean;
  readonly open: (node: EnsembleNode, options?: SessionOptions) => Promise<Session>;
}

const SEATS: readonly Seat[] = [
  { name: 'in process', threads: false, open: (node, options) => node.openSession(options) },
  { name: 'beside the thread of its replica', threads: true, open: (node, options) => node.openSession(options) },
  {
    name: 'over the wire',
    threads: false,
    open: (node, options) => connect(`127.0.0.1:${rig.port(node.id)}`, options),
  },
];

async function start({ threads, open }: Seat): Promise<{ node: EnsembleNode; session: Session; other: Session }> {
  making.threads = threads;
  rig = await PortRig.start({
    voters: 3,
    procedures,
    authProviders,
    reconfigEnabled: true,
    superDigest: digestId('super:pw'),
  });
  onTestFinished(async () => {
    making.threads = false;
    await rig.end();
  });
  const { leader: node } = await rig.roles();
  const openAsAlice = async (): Promise<Session> => {
    const session = await open(node, { timeout: 60_000 });
    await scrambling(session.addAuth.bind(session), 'digest', bytes('alice:pw'));
    return session;
  };
  return { node, session: await openAsAlice(), other: await openAsAlice() };
}

async function readAll(node: EnsembleNode, session: Session, mirror: recipes.TreeMirror): Promise<unknown[]> {
  const ofPath = async (path: string): Promise<unknown[]> => [
    await Promise.all([session.getAcl(path), session.getData(path), session.exists(path), session.getChildren(path)]),
    await session.multiRead([
      { type: 'getData', path },
      { type: 'getChildren', path },
    ]),
    [node.tree, mirror].map((tree) => [
      tree.getData(path),
      tree.exists(path),
      tree.getChildren(path),
      [...tree.walk(path)],
    ]),
    node.tree.getAcl(path),
  ];
  return [
    await Promise.all(PATHS.map(ofPath)),
    await Promise.all([session.whoAmI(), session.getEphemerals(), session.getConfig(), node.sync()]),
    [session.id, session.lastZxid, node.tree.lastZxid, mirror.lastZxid, node.members],
  ];
}

test.each(SEATS)('a session $name shares no mutable state through its results', async (seat) => {
  const { node, session, other } = await start(seat);
  const heard: string[][] = [[], [], []];
  for (const [i, source] of [node, session, other].entries()) {
    const listener = (event: WatchEvent): void => {
      if (event.zxid.lte(node.tree.lastZxid)) heard[i].push(`${event.type} ${event.path}`);
      scramble(event);
    };
    source.watch('/open', listener);
    source.watch('/open', listener);
  }
  const streams = [session.watch('/open'), session.watch('/open')];
  await other.sync();
  scramble([
    await session.create('/open', 'open'),
    await session.create('/secret', 'secret', { acl: aclOfAlice() }),
    await session.multi([
      { type: 'create', path: '/secret/child', acl: aclOfAlice() },
      { type: 'setData', path: '/secret', data: 'new' },
    ]),
    await session.setAcl('/secret/child', aclOfAlice()),
    await session.create('/mine', '', { mode: 'ephemeral' }),
  ]);
  await other.sync();
  expect(heard).toEqual(heard.map(() => ['created /open', 'created /open']));
  scramble(await streams[0].next());
  expect((await streams[1].next()).value).toMatchObject({ type: 'created', path: '/open' });

  await session.call('meddle');
  expect(await session.getEphemerals('/meddled')).toEqual(['/meddled']);
  await rig.converge();
  await using mirror = recipes.mirrorTree(other, '/');
  await mirror.ready();
  const everything = async (): Promise<unknown> =>
    shown([
      await readAll(node, session, mirror),
      await readAll(node, other, mirror),
      [...rig.nodes.values()].map(contents),
    ]);
  const before = await everything();
  scramble([await readAll(node, session, mirror), session.password]);
  expect(await everything()).toEqual(before);
  await rig.verify([]);

  const guest = await seat.open(node);
  expect(await failureOf(guest.getData('/secret'))).toMatchObject({ code: 'NO_AUTH' });
  await guest.addAuth('badge', '');
  scramble(await guest.whoAmI());
  expect(await failureOf(guest.setData('/secret', ''))).toMatchObject({ code: 'NO_AUTH' });
  await Promise.all([session, other, guest].map((one) => one.close()));
});

test.each(SEATS)('a session $name lets a program add to the list from getAcl, for one znode', async (seat) => {
  const { session, other } = await start(seat);
  const reader = { perms: 1, scheme: 'ip', id: '10.0.0.1' };
  for (const [name, acl] of [
    ['open', library.OPEN_ACL],
    ['closed', aclOfAlice()],
  ] as const) {
    await Promise.all([1, 2].map((n) => session.create(`/${name}${n}`, '', { acl })));
    const list = (await session.getAcl(`/${name}1`)).acl as Acl[];
    list.push(reader);
    await session.setAcl(`/${name}1`, list);
    expect((await session.getAcl(`/${name}1`)).acl).toEqual([...acl, reader]);
    expect((await session.getAcl(`/${name}2`)).acl).toEqual(acl);
  }
  await Promise.all([session.close(), other.close()]);
});

test.each(SEATS)('a session $name keeps no reference to its arguments', async (seat) => {
  const { node, session, other } = await start(seat);
  const events: string[] = [];
  await Promise.all([
    scrambling(session.create.bind(session), '/a', bytes('a'), { acl: aclOfAlice() }),
    scrambling(session.create.bind(session), '/b'),
    scrambling(session.setData.bind(session), '/b', bytes('b'), { version: 0 }),
    scrambling(session.setAcl.bind(session), '/b', aclOfAlice(), { version: 0 }),
    scrambling(session.multi.bind(session), [{ type: 'create', path: '/c', data: bytes('c'), acl: aclOfAlice() }]),
    scrambling(session.createPath.bind(session), '/p/q/d', bytes('d'), { acl: aclOfAlice(), mode: 'persistent' }),
    scrambling(session.getData.bind(session), '/a', { watch: ({ type }) => void events.push(type) }),
  ]);
  const protecting = await scrambling(seat.open.bind(null, node), { defaultAcl: aclOfAlice() });
  await protecting.create('/e', 'e');
  await rig.converge();
  for (const { tree } of rig.nodes.values()) {
    for (const path of ['/a', '/b', '/c', '/p/q/d', '/e']) {
      expect([tree.getData(path)?.text(), tree.getAcl(path)?.acl]).toEqual([path.at(-1), aclOfAlice()]);
    }
  }
  await session.delete('/a');
  expect(events).toEqual(['deleted']);

  node.on('config', (...told) => scramble(told));
  await session.addAuth('digest', 'super:pw');
  const { servers } = node.members;
  const [first, second] = servers.filter(({ id }) => id !== node.id);
  const withClient = (server: library.ServerSpec): library.ServerSpec => ({
    ...server,
    client: { host: '127.0.0.1', port: rig.port(server.id) },
  });
  await scrambling(session.reconfigure.bind(session), { add: [withClient(first)] });
  const { version } = await scrambling(node.reconfigure.bind(node), { add: [withClient(second)] });
  await eventually('the node knows the members', () => node.members.version.equals(version));
  expect(node.members.servers).toEqual(servers.map((server) => (server.id === node.id ? server : withClient(server))));

  const saved = shown({ id: other.id, password: other.password }) as library.SavedSession;
  await other.detach();
  const resumed = await scrambling(seat.open.bind(null, node), { resume: saved });
  expect(resumed.id).toEqual(other.id);
  await Promise.all([session, protecting, resumed].map((one) => one.close()));
});

test('a client continues its session after the program has wiped the password', async () => {
  const servers = await PortRig.start({ voters: 1 });
  const session = await connect(`127.0.0.1:${servers.port(1)}`, { timeout: 60_000 });
  session.password.fill(0);
  await servers.stop(1);
  await eventually('the connection is lost', () => session.state !== 'connected');
  await servers.start(1);
  await session.ready();
  expect(session.state).toBe('connected');
  await session.close();
  await servers.end();
});

test('the exported constants cannot be changed', () => {
  const constants = Object.entries({ ...library, ...recipes, ...wire }).filter(
    ([, value]) => typeof value === 'object',
  );
  const isFrozen = (value: unknown): boolean =>
    Object.isFrozen(value) && (!Array.isArray(value) || value.every(Object.isFrozen));
  expect(constants.map(([name]) => name)).toEqual(expect.arrayContaining(['OPEN_ACL', 'ZXID_NONE', 'Op', 'text']));
  expect(constants.filter(([, value]) => !isFrozen(value)).map(([name]) => name)).toEqual([]);
  // It belongs to every user of the package `long`.
  expect(Object.isFrozen(library.Long.UZERO)).toBe(false);
});

test('historical reads of a data directory share no mutable state', async () => {
  const at = scratch();
  const dataDir = at('data');
  const zxid = await withServer({ dataDir }, async (node) => {
    const session = await node.openSession();
    await session.multi(['/a', '/b'].map((path) => ({ type: 'create', path, data: 'data', acl: aclOfAlice() })));
    return session.lastZxid;
  });
  await createEach({ dataDir }, '/later');
  const moment = (): library.Moment => shown({ zxid }) as library.Moment;
  const past = await scrambling(library.openAt, dataDir, moment());
  const read = (): unknown[] => [
    past.lastZxid,
    past.getAcl('/a'),
    past.getAcl('/b'),
    past.exists('/a'),
    [...past.walk('/')],
  ];
  const before = shown(read());
  scramble(read());
  expect([shown(read()), past.lastZxid]).toEqual([before, zxid]);
  expect((await scrambling(library.backup, dataDir, at('backup'), { moment: moment() })).zxid).toEqual(zxid);

  const changes: unknown[] = [];
  for await (const change of library.history(dataDir, '/', { recursive: true })) {
    if (change.path === '/a' || change.path === '/b') changes.push(shown({ ...change, path: '' }));
    scramble(change);
  }
  expect(changes).toEqual([changes[0], changes[0]]);
});

test('an auth provider gets a client of its own', () => {
  const client = { address: '10.0.0.1', peerCertificate: new Uint8Array([1, 2]) };
  const authenticate = (...given: unknown[]): string => {
    scramble(given);
    return 'id';
  };
  expect(new CustomScheme('own', { authenticate }, () => {}).authenticate(octetsFromText('x'), client)).toBe('id');
  expect(client).toEqual({ address: '10.0.0.1', peerCertificate: new Uint8Array([1, 2]) });
});

test('recipes store what they were given at the call', async () => {
  await withServer({ dataDir: scratch()('data') }, async (node) => {
    const session = await node.openSession();
    const textAt = (path: string): string | undefined => node.tree.getData(path)?.text();
    const textsIn = (folder: string): unknown =>
      node.tree.getChildren(folder)?.map((name) => textAt(`${folder}/${name}`));

    const queue = new recipes.Queue(session, '/queue', { codec: recipes.bytes });
    await scrambling(queue.put.bind(queue), bytes('element'));
    const first = await queue.take();
    scramble(first.value);
    await first.setAside();
    expect(textsIn('/queue/set-aside')).toEqual(['element']);
    await queue.restore();
    const second = await queue.take();
    await scrambling(second.done.bind(second), [{ type: 'create', path: '/done', data: bytes('done') }]);
    expect(textAt('/done')).toBe('done');

    await scrambling((options) => new recipes.Lock(session, '/lock', options), { label: bytes('label') }).acquire();
    await scrambling((options) => new recipes.Semaphore(session, '/pool', 1, options), {
      label: bytes('label'),
    }).acquire();
    await scrambling((options) => new recipes.DoubleBarrier(session, '/round', 1, options), {
      label: bytes('label'),
    }).enter();
    expect([textsIn('/lock'), textsIn('/pool/leases'), textsIn('/round')]).toEqual([
      ['label'],
      ['label'],
      ['label', expect.stringMatching(/^member-/)],
    ]);

    const list = scrambling(
      (initial) => new recipes.SharedValue(session, '/list', { codec: recipes.json<number[]>(), initial }),
      [1],
    );
    scramble(await list.get());
    expect(await list.update((numbers) => [...numbers, 2])).toEqual([1, 2]);

    const service = { name: 'mail', id: 'one', payload: { zone: 'a' } };
    await using registration = scrambling(
      (given) => new recipes.ServiceRegistration(session, '/services', given),
      service,
    );
    scramble(registration.instance);
    await registration.update({ port: 25 });
    expect(node.tree.getData('/services/mail/one')?.json()).toMatchObject({
      name: 'mail',
      port: 25,
      payload: { zone: 'a' },
    });
  });
});
