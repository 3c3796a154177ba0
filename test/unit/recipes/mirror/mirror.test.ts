import { beforeAll, describe, expect, it } from 'vitest';
import { digestId, type EnsembleNode, type Session } from 'zab-ensemble';
import {
  keepSession,
  type MirrorChange,
  type MirrorOptions,
  mirrorTree,
  type SubtreeReader,
  type TreeMirror,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { SimClient } from '../../../../src/testing/client.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { atOldServer, withoutFeeds, withReadLimit } from '../support/old-server.ts';

let sim: Simulator;
let node: EnsembleNode;
let client: SimClient;
let session: Session;
let options: MirrorOptions;
beforeAll(async () => {
  sim = createSimulation({ seed: 4 });
  await sim.start();
  node = sim.node(1);
  client = sim.client('reader');
  session = await sim.openSession(1);
  options = { clock: sim.machine(1).clock };
});

/** All that a reader shows of a subtree. The order of children is not promised. */
function shownBy(reader: SubtreeReader, path: string): unknown[] {
  return [...reader.walk(path)]
    .map(([at, { stat, data }]) => [
      at,
      data,
      { ...stat },
      reader.getChildren(at)?.sort(),
      reader.getAllChildrenNumber(at),
    ])
    .sort(([a], [b]) => (String(a) < String(b) ? -1 : 1));
}

const SOURCES: Record<string, () => Promise<EnsembleNode | Session>> = {
  'a node of this process': async () => node,
  'an in-process session': () => sim.openSession(1),
  'a session over the wire': () => client.connect(),
  'a session at a server without feeds': async () => withoutFeeds(await client.connect()),
};

describe.each(Object.keys(SOURCES))('a mirror from %s', (name) => {
  const base = `/from ${name}`;
  let mirror: TreeMirror;
  const changes: string[] = [];
  const told = (): string[] => changes.splice(0);

  beforeAll(async () => {
    await session.createPath(`${base}/a/b`, 'one');
    await session.create(`${base}/empty`, null);
    mirror = mirrorTree(await SOURCES[name](), base, options);
    mirror.on('change', ({ type, path }: MirrorChange) => void changes.push(`${type} ${path.slice(base.length)}`));
    await sim.run(mirror.ready());
  });

  it('shows the subtree as the node does, and every later change', async () => {
    expect(shownBy(mirror, base)).toEqual(shownBy(node.tree, base));
    expect([mirror.nodeCount, mirror.isCurrent, told()]).toEqual([4, true, []]);
    await session.setData(`${base}/a/b`, 'two');
    const { path, stat } = await session.create(`${base}/a/s-`, 'x', { mode: 'ephemeralSequential' });
    await sim.run(mirror.reached(stat.czxid));
    expect(mirror.getData(path)?.text()).toBe('x');
    expect(mirror.exists(`${base}/a/b`)?.version).toBe(1);
    expect(shownBy(mirror, base)).toEqual(shownBy(node.tree, base));
    await session.deleteTree(`${base}/a`);
    await sim.until(() => mirror.exists(`${base}/a`) === undefined);
    expect(shownBy(mirror, base)).toEqual(shownBy(node.tree, base));
    expect(told()).toEqual([
      'dataChanged /a/b',
      'created /a/s-0000000001',
      ...['deleted /a/s-0000000001', 'deleted /a/b', 'deleted /a'],
    ]);
  });

  it('reaches the zxid of a write outside its subtree', async () => {
    const { stat } = await session.create(`/beside ${name}`);
    await sim.run(mirror.reached(stat.czxid));
    expect(mirror.lastZxid.gte(stat.czxid)).toBe(true);
    const next = mirror.reached(stat.czxid.add(1));
    await sim.advance(500);
    await session.setData(`/beside ${name}`, 'x');
    await sim.run(next);
    await expect(sim.run(mirror.reached(stat.czxid.add(1000), { signal: AbortSignal.abort() }))).rejects.toMatchObject({
      code: 'ABORTED',
    });
  });

  it('rejects paths outside the subtree, and invalid paths', () => {
    const refusal = { code: 'BAD_ARGUMENTS' };
    for (const path of ['/', '/other', `${base}x`, 'x', `${base}/`, 7 as unknown as string]) {
      expect(() => mirror.getData(path), String(path)).toThrow(expect.objectContaining(refusal));
    }
    expect(mirror.getData(`${base}/none`)).toBeUndefined();
  });

  it('keeps its last state after close', async () => {
    await session.setData(`${base}/empty`, 'last');
    await sim.until(() => mirror.getData(`${base}/empty`)?.text() === 'last');
    told();
    await sim.run(mirror.close());
    await session.setData(`${base}/empty`, 'later');
    await sim.advance(100);
    expect([mirror.isCurrent, told()]).toEqual([false, []]);
    await expect(sim.run(mirror.ready())).rejects.toMatchObject({ code: 'ABORTED' });
  });
});

it('shows the whole tree of an ensemble', async () => {
  await using mirror = mirrorTree(await client.connect(), '/', options);
  await sim.run(mirror.ready());
  expect(shownBy(mirror, '/')).toEqual(shownBy(node.tree, '/'));
  expect(mirror.nodeCount).toBe(node.tree.nodeCount);
});

describe.each(['with recursive watches', 'without them'])('at a server %s', (name) => {
  const connect = async (): Promise<Session> => {
    const connected = await client.connect();
    return name === 'without them' ? atOldServer(connected) : connected;
  };

  it('follows a root that is created and deleted, and shows a transaction atomically', async () => {
    const root = `/root ${name}`;
    const mirror = mirrorTree(await connect(), root, { ...options, maxDelay: Number.POSITIVE_INFINITY });
    await sim.run(mirror.ready());
    expect([mirror.getData(root), mirror.getChildren(root), mirror.nodeCount]).toEqual([undefined, undefined, 0]);
    const seen = new Set<number>();
    mirror.on('change', () => seen.add(mirror.nodeCount));
    for (const _ of [1, 2]) {
      await session.multi([root, `${root}/a`, `${root}/a/b`].map((path) => ({ type: 'create', path })));
      await sim.until(() => mirror.nodeCount > 0);
      await session.deleteTree(root);
      await sim.until(() => mirror.nodeCount === 0);
    }
    expect([...seen]).toEqual([3, 0]);
    await sim.run(mirror.close());
  });
});

it('reports znodes that the session may not read', async () => {
  await session.createPath('/guarded/open');
  await session.create('/guarded/secret', 'x', { acl: [{ perms: 31, scheme: 'digest', id: digestId('me:word') }] });
  const unreadable: unknown[] = [];
  const mirror = mirrorTree(await client.connect(), '/guarded', options);
  mirror.on('unreadable', ({ code, path }) => void unreadable.push([code, path]));
  await sim.run(mirror.ready());
  expect(mirror.getChildren('/guarded')).toEqual(['open', 'secret']);
  expect(unreadable).toEqual([['NO_AUTH', '/guarded/secret']]);
  await sim.run(mirror.close());
  await expect(sim.run(mirrorTree(await client.connect(), '/guarded/secret', options).ready())).rejects.toMatchObject({
    code: 'NO_AUTH',
  });
});

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  await (await node.openSession({ resume: { id, password } })).close();
}

it('continues in the next session, and reports what has changed in between', async () => {
  await session.createPath('/kept/old/below');
  const kept = keepSession((signal) => client.connect({ signal }), { clock: client.machine.clock });
  const mirror = mirrorTree(kept, '/kept', options);
  await sim.run(mirror.ready());
  const events: string[] = [];
  mirror.on('change', ({ type, path }) => void events.push(`${type} ${path}`));
  mirror.on('current', (isCurrent) => void events.push(`current: ${isCurrent}`));
  sim.isolate(client.id);
  await session.deleteTree('/kept/old');
  await session.create('/kept/new');
  await sim.until(() => !mirror.isCurrent);
  expect(mirror.getChildren('/kept/old')).toEqual(['below']);
  sim.heal();
  await sim.run(mirror.ready());
  expect(events).toEqual([
    'current: false',
    'deleted /kept/old/below',
    'deleted /kept/old',
    'created /kept/new',
    'current: true',
  ]);
  await sim.run(kept.close());
  await expect(sim.run(mirror.ready())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
});

it('ends with a plain session, and so do its waits', async () => {
  const plain = await client.connect();
  const mirror = mirrorTree(plain, '/kept', options);
  await sim.run(mirror.ready());
  const waiting = expect(sim.run(mirror.reached(node.tree.lastZxid.add(1000)))).rejects.toMatchObject({
    code: 'SESSION_EXPIRED',
  });
  await expire(plain);
  await waiting;
  await expect(sim.run(mirror.ready())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
  expect(mirror.isCurrent).toBe(false);
  expect(() => mirror.getChildren('/kept')).toThrow(expect.objectContaining({ code: 'SESSION_EXPIRED' }));
});

const sometimesPause = () =>
  sim.chance.chance(0.3) ? new Promise<void>((resolve) => sim.clock.setTimer(5, resolve)) : Promise.resolve();

it.each([
  ['with feeds', (given: Session) => given],
  ['without feeds', withoutFeeds],
  ['that limits multiRead', (given: Session) => withReadLimit(given, 1, sometimesPause)],
])('at a server %s, shows whole transactions of a subtree that never stops changing', async (name, at) => {
  const paths = [`/pairs ${name}/a`, `/pairs ${name}/b`];
  for (const path of paths) await session.createPath(path, '0');
  const distant = sim.client(name.replaceAll(' ', '-'));
  const mirror = mirrorTree(at(await distant.connect()), `/pairs ${name}`, options);
  await sim.run(mirror.ready());
  const before = mirror.lastZxid;
  const shown = () => paths.map((path) => Number(mirror.getData(path)?.text()));
  const states: number[][] = [];
  mirror.on('change', () => void states.push(shown()));
  for (const id of sim.servers) sim.network.slow(id, distant.id, { latency: { min: 20, max: 20 } });
  for (let i = 1, end = sim.now + 2500; sim.now < end; i++)
    await session.multi(paths.map((path) => ({ type: 'setData', path, data: `${i}` })));
  expect(states.filter(([a, b]) => a !== b)).toEqual([]);
  expect(states.length).toBeGreaterThan(10);
  expect(mirror.lastZxid.greaterThan(before)).toBe(true);
  await sim.run(mirror.close());
});

it('with maxDelay, shows each znode as it was last read when the subtree never stops changing', async () => {
  await session.createPath('/busy/a', '0');
  const far = sim.client('far');
  const mirror = mirrorTree(withoutFeeds(await far.connect()), '/busy', { ...options, maxDelay: 50 });
  await sim.run(mirror.ready());
  const before = mirror.lastZxid;
  for (const id of sim.servers) sim.network.slow(id, far.id, { latency: { min: 20, max: 20 } });
  let isDone = false;
  const writing = (async () => {
    while (!isDone) await session.setData('/busy/a', String(Number((await session.getData('/busy/a')).text()) + 1));
  })();
  await sim.until(() => Number(mirror.getData('/busy/a')?.text()) > 100);
  expect(mirror.lastZxid.equals(before)).toBe(true);
  isDone = true;
  await sim.run(writing);
  await sim.until(() => mirror.getData('/busy/a')?.text() === node.tree.getData('/busy/a')?.text());
  await sim.run(mirror.reached(before.add(1)));
});

it('rejects invalid arguments with the reason', () => {
  const refused = (make: () => unknown, reason: string) =>
    expect(make).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }));
  refused(() => mirrorTree(undefined as unknown as Session, '/x', options), 'must be a node or a session');
  refused(() => mirrorTree(session, 'x', options), 'does not begin with /');
  refused(() => mirrorTree(session, '/x', { ...options, maxDelay: 0 }), 'a positive number of ms, not 0');
});

it('ends with one clear error when a list of children is over the reply limit', async () => {
  await session.createPath('/wide');
  await session.multi(Array.from({ length: 200 }, (_, i) => ({ type: 'create', path: `/wide/child-${i}` })));
  const mirror = mirrorTree(await client.connect({ maxReplyBytes: 1024 }), '/wide', options);
  const errors: unknown[] = [];
  mirror.on('unreadable', (error) => errors.push(error));
  await sim.advance(5000);
  await expect(mirror.ready()).rejects.toMatchObject({ code: 'MARSHALLING_ERROR', path: '/wide' });
  expect([errors.length, mirror.isCurrent]).toEqual([1, false]);
  expect(() => mirror.exists('/wide')).toThrow(expect.objectContaining({ code: 'MARSHALLING_ERROR' }));
});

it('on an in-process session, does not wait behind the writes of that session', async () => {
  const [id] = sim.servers.filter((server) => server !== sim.leader);
  const [busy, writer] = [await sim.openSession(id), await sim.openSession(sim.leader!)];
  await using mirror = mirrorTree(busy, '/followed');
  await sim.run(mirror.ready());
  sim.network.slow(id, sim.leader!, { latency: { min: 200, max: 200 } });
  const pending = busy.create('/slow');
  await sim.run(writer.create('/followed'));
  await sim.advance(50);
  expect([mirror.exists('/followed') !== undefined, sim.treeOf(id).has('/slow')]).toEqual([true, false]);
  await sim.run(pending);
  sim.heal();
});
