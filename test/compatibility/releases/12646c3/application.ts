import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Acl,
  CREATOR_ALL_ACL,
  connect,
  createEnsembleNode,
  digestId,
  type EnsembleNode,
  fileStorage,
  type LogLevel,
  MemoryNetwork,
  MultiError,
  memoryStorage,
  type NodeOptions,
  nodeSockets,
  OPEN_ACL,
  Perms,
  READ_ACL,
  type ServerSpec,
  type Session,
  systemClock,
  systemRandom,
  tcpTransport,
  type WatchEvent,
  ZabError,
  type ZnodeData,
  zxidEquals,
} from 'zab-ensemble';

/* An application: every call of a node, of its tree and of sessions, in process and over the wire. */

const folder = mkdtempSync(join(tmpdir(), 'zab-application-'));
const clientPort = await new Promise<number>((resolve) => {
  const probe = createServer().listen(0, '127.0.0.1', () => {
    const { port } = probe.address() as { port: number };
    probe.close(() => resolve(port));
  });
});

const show = (title: string, ...values: unknown[]): void =>
  console.log(title, values.map((value) => JSON.stringify(value)).join(' '));

/** What a rejection says. */
const refusal = (call: Promise<unknown>): Promise<string> =>
  call.then(
    () => 'done',
    (error: unknown) => {
      if (!(error instanceof ZabError && error instanceof Error)) throw error;
      return `${error.name} ${error.code} ${error.number} ${error.outcome}`;
    },
  );

async function writes(session: Session): Promise<void> {
  show(
    'created',
    (await session.create('/app', 'first')).path,
    (await session.create('/app/child', null, { acl: OPEN_ACL })).path,
  );
  show('sequence', (await session.create('/app/n-', 'x', { mode: 'persistentSequential' })).path);
  show('ttl', (await session.create('/app/ttl', 'x', { mode: 'persistentTtl', ttl: 60_000 })).path);
  show('container', (await session.create('/app/container', 'x', { mode: 'container' })).stat.version);
  await session.create('/app/ephemeral', new Uint8Array([1, 2]), { mode: 'ephemeral' });
  await session.create('/app/ephemeral-', '', { mode: 'ephemeralSequential' });
  show('ephemerals', (await session.getEphemerals()).sort(), await session.getEphemerals('/app/ephemeral-'));
  const stat = await session.setData('/app', '{"a":1}', { version: 0 });
  show(
    'set',
    stat.version,
    stat.dataLength,
    stat.numChildren,
    stat.cversion,
    stat.aversion,
    zxidEquals(stat.mzxid, stat.czxid),
  );
  show('refused', await refusal(session.setData('/app', '', { version: 0 })), await refusal(session.create('/app')));
  show('refused', await refusal(session.delete('/app')), await refusal(session.delete('/none')));
  show(
    'refused',
    await refusal(session.create('/app/ephemeral/child')),
    await refusal(session.setData('/app', '', { signal: AbortSignal.abort() })),
  );
  const results = await session.multi([
    { type: 'check', path: '/app', version: 1 },
    { type: 'create', path: '/app/multi', data: 'm' },
    { type: 'setData', path: '/app/multi', data: 'n', version: 0 },
    { type: 'delete', path: '/app/multi', version: 1 },
  ]);
  show(
    'multi',
    results.map(({ type }) => type),
    results[2].type === 'setData' && results[2].stat.version,
  );
  const failed = await session
    .multi([
      { type: 'create', path: '/app/m' },
      { type: 'delete', path: '/none' },
    ])
    .catch((error: unknown) => error);
  if (failed instanceof MultiError)
    show(
      'multi',
      failed.code,
      failed.results.map((part) => part?.code ?? 'OK'),
    );
}

async function reads(session: Session): Promise<void> {
  const app: ZnodeData = await session.getData('/app');
  show('data', app.text(), app.json(), app.data?.length, app.octets?.length, app.stat.version);
  show('exists', (await session.exists('/app'))?.numChildren, await session.exists('/none'));
  const { children, stat } = await session.getChildren('/app');
  show('children', children.sort(), stat.numChildren, await session.getAllChildrenNumber('/app'));
  const found = await session.multiRead([
    { type: 'getData', path: '/app' },
    { type: 'getChildren', path: '/app/child' },
    { type: 'getData', path: '/none' },
  ]);
  for (const part of found) {
    if (part.type === 'getData') show('read', part.value.text());
    else if (part.type === 'getChildren') show('read', part.children);
    else show('read', part.error.code);
  }
  await session.sync();
  await session.sync('/app', { signal: new AbortController().signal });
}

async function access(session: Session): Promise<void> {
  await session.addAuth('digest', 'user:password');
  show(
    'who',
    (await session.whoAmI()).filter(({ scheme }) => scheme === 'digest').map(({ id }) => id.split(':')[0]),
  );
  const acl: Acl[] = [{ scheme: 'digest', id: digestId('user:password'), perms: Perms.ALL }, ...READ_ACL];
  await session.create('/app/closed', 'x', { acl: CREATOR_ALL_ACL });
  show(
    'acl',
    (await session.setAcl('/app/closed', acl, { version: 0 })).aversion,
    (await session.getAcl('/app/closed')).acl,
  );
}

async function watches(session: Session): Promise<void> {
  const seen: string[] = [];
  let last = (): void => {};
  const all = new Promise<void>((resolve) => {
    last = resolve;
  });
  const tell =
    (which: string) =>
    (event: WatchEvent): void => {
      seen.push(`${which} ${event.type} ${event.path}`);
      if (event.path === '/app/watched/end') last();
    };
  await session.exists('/app/watched', { watch: tell('once') });
  const end = session.watch('/app/watched', tell('always'), { recursive: true });
  await session.create('/app/watched');
  await session.getChildren('/app/watched', { watch: tell('children') });
  await session.setData('/app/watched', 'x');
  await session.create('/app/watched/end');
  await all;
  end();
  show('watched', seen.sort());
  const controller = new AbortController();
  const events = session.watch('/app/watched', { signal: controller.signal, capacity: 10 });
  const first = events.next();
  await session.sync();
  await session.setData('/app/watched', 'y');
  show('iterated', (await first).value?.type);
  controller.abort();
  show('ended', (await events.next()).done);
  await session.getData('/app/watched', { watch: () => {} });
  await session.removeWatches('/app/watched', 'data');
  show('no watch', await refusal(session.removeWatches('/app/watched', 'any')));
}

async function everything(session: Session): Promise<void> {
  const states: string[] = [];
  session.on('state', (state) => states.push(state));
  show('session', session.state, session.readOnly, session.timeout, session.password.length, session.id.isZero());
  for (const part of [writes, reads, access, watches]) await part(session);
  for (const name of (await session.getChildren('/app/watched')).children)
    await session.delete(`/app/watched/${name}`, { version: -1 });
  for (const name of (await session.getChildren('/app')).children) await session.delete(`/app/${name}`);
  await session.delete('/app');
  await session.close();
  show('states', states, session.state);
}

async function tree(node: EnsembleNode, session: Session): Promise<void> {
  const { stat } = await session.create('/tree', 'x');
  await session.create('/tree/child', 'y');
  await node.tree.reached(stat.czxid, { signal: new AbortController().signal });
  show(
    'tree',
    node.tree.getData('/tree')?.text(),
    node.tree.exists('/tree')?.version,
    node.tree.exists('/none'),
    node.tree.getChildren('/tree'),
  );
  show(
    'tree',
    node.tree.getAcl('/tree')?.acl,
    node.tree.getAllChildrenNumber('/tree'),
    [...node.tree.walk('/tree')].map(([path]) => path),
  );
  show('tree', node.tree.nodeCount, zxidEquals(node.tree.lastZxid, await node.sync()));
}

const lines: LogLevel[] = [];
const servers: ServerSpec[] = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
const options: NodeOptions = {
  id: 1,
  servers,
  standalone: true,
  dataDir: join(folder, 'data'),
  tickTime: 500,
  clientPort,
  clientHost: '127.0.0.1',
  fourLetterWords: ['ruok', 'srvr'],
  superDigest: digestId('super:secret'),
  logger: (level) => lines.push(level),
};
const node = createEnsembleNode(options);
const told: unknown[] = [];
node.on('role', (role) => told.push(role));
node.on('serving', (serving) => told.push(serving));
node.on('leader', (leader, epoch) => told.push(leader, epoch));
await node.start();
show('node', node.id, node.role, node.leaderId, node.epoch, node.serving, told, lines.length > 0);

await everything(await node.openSession({ timeout: 5000 }));
const remote = { timeout: 5000, openTimeout: 20_000, connectTimeout: 10_000, backoff: { min: 10, max: 100 } };
await everything(
  await connect(`127.0.0.1:${clientPort}`, {
    ...remote,
    sockets: nodeSockets(),
    clock: systemClock(),
    random: systemRandom(),
  }),
);

const changes: string[] = [];
const stopWatching = node.watch('/tree', (event) => changes.push(`${event.type} ${event.path}`), { recursive: true });
const session = await node.openSession();
await tree(node, session);
stopWatching();
show('changes', changes);

const below = await connect(`127.0.0.1:${clientPort}/tree`, {
  auth: [{ scheme: 'digest', credential: 'super:secret' }],
});
show('below', (await below.getData('/child')).text());
const again = await connect(`127.0.0.1:${clientPort}/tree`, { resume: { id: below.id, password: below.password } });
show('resumed', again.id.equals(below.id));
await again.close();
await below.close();
const resumed = await node.openSession({ resume: session });
show('resumed', resumed.id.equals(session.id), Object.keys(node.metrics()).length > 10);
await resumed.close();
await node.stop();
await node.closed;
show('stopped', node.role, node.serving, await refusal(node.openSession()));

const clock = systemClock();
const network = new MemoryNetwork(clock);
const members = [1, 2, 3].map((id) => ({ id, host: 'memory', quorumPort: 2000 + id, electionPort: 3000 + id }));
const nodes = members.map(({ id }) =>
  createEnsembleNode({
    id,
    servers: members,
    tickTime: 100,
    clock,
    transport: network.transport(),
    storage: memoryStorage(),
  }),
);
await Promise.all(nodes.map((one) => one.start()));
network.setDelay(1);
const [leader] = nodes.filter((one) => one.role === 'leading');
const [follower] = nodes.filter((one) => one.role === 'following');
network.isolate(leader.id);
await new Promise<void>((resolve) => follower.once('serving', () => resolve()));
network.heal();
network.cut(1, 2, { stall: true });
network.partition([1], [2], { oneWay: true });
network.heal();
await Promise.all(nodes.map((one) => one.stop()));

// The data directory outlives its node, and the parts of a node can be given one by one.
await using next = createEnsembleNode({
  ...options,
  clientPort: undefined,
  transport: tcpTransport(),
  storage: fileStorage({ dataDir: join(folder, 'data') }),
});
await next.start();
show('kept', next.tree.getData('/tree')?.text(), next.tree.getChildren('/tree'));
await next.stop();
rmSync(folder, { recursive: true });
