import { describe, expect, it, onTestFinished } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  Election,
  Group,
  int,
  type KeptSession,
  keepSession,
  mirrorTree,
  ServiceDiscovery,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation, type Simulation } from 'zab-ensemble/testing';

type Source = Session | KeptSession;

async function started(): Promise<Simulation> {
  const sim = createSimulation({ seed: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const map = await sim.run(SharedMap.open(sim.node(2), '/access', { codec: text }));
  await sim.run(map.set('ada', 'allowed').then(() => map.close()));
  return sim;
}

/** Opens a view of each kind. Each of `reads` is a synchronous read of one. */
async function viewsOf(sim: Simulation, source: Source) {
  const map = await sim.run(SharedMap.open(source, '/access', { codec: text, ordered: true }));
  const mirror = mirrorTree(source, '/access');
  const value = await sim.run(new SharedValue(source, '/value', { codec: text, initial: '' }).follow());
  const group = new Group(source, '/group');
  const service = new ServiceDiscovery(source, '/services').instancesOf('shop');
  await sim.run(Promise.all([mirror.ready(), group.ready(), service.ready()]));
  const reads: (() => unknown)[] = [
    () => map.get('ada'),
    () => map.get('nobody'),
    () => map.has('ada'),
    () => map.size,
    () => [...map.keys()],
    () => [...map.values()],
    () => [...map],
    () => map.list(),
    () => map.ttlOf('ada'),
    () => map.versionOf('ada'),
    () => mirror.getData('/access/ada'),
    () => mirror.exists('/access/nobody'),
    () => mirror.getChildren('/access'),
    () => mirror.getAllChildrenNumber('/access'),
    () => mirror.walk('/access'),
    () => value.current,
    () => group.members,
    () => service.instances,
    () => service.choose(),
  ];
  return { map, mirror, value, reads, all: [map, mirror, value, group, service] };
}

type Views = Awaited<ReturnType<typeof viewsOf>>;

function expectLost({ reads, all, map, mirror }: Views, code: string, why: string): void {
  for (const read of reads)
    expect(read, String(read)).toThrow(
      expect.objectContaining({ code, outcome: 'not-done', message: expect.stringContaining(why) }),
    );
  expect(all.filter(({ isCurrent }) => isCurrent)).toEqual([]);
  expect(() => [map.staleness, map.unreadable, mirror.staleness, mirror.lastZxid]).not.toThrow();
}

function expectLastState({ reads, map }: Views): void {
  for (const read of reads) expect(read, String(read)).not.toThrow();
  expect(map.get('ada')).toBe('allowed');
}

/** Resolves to another handle of the session. */
const takeOver = (sim: Simulation, { id, password }: Session): Promise<Session> =>
  sim.run(sim.node(2).openSession({ resume: { id, password } }));

/** Resolves when the replica of server 1 has failed and stopped. */
async function fillDisk(sim: Simulation): Promise<void> {
  const closed = sim.node(1).closed.catch(() => {});
  sim.disk(1).full = true;
  sim
    .node(2)
    .session.create('/more')
    .catch(() => {});
  await sim.run(closed);
}

const PLAIN: Record<string, (sim: Simulation) => Promise<Session>> = {
  'an in-process session': (sim) => sim.openSession(1),
  'a network session': (sim) => sim.connect(),
};

const LOCAL: Record<string, (sim: Simulation) => Source | Promise<Source>> = {
  'node.session': (sim) => sim.node(1).session,
  'an in-process session': (sim) => sim.openSession(1),
  'a kept in-process session': (sim) => {
    const node = sim.node(1);
    const kept = keepSession((signal) => node.openSession({ signal }), { clock: sim.machine(1).clock });
    onTestFinished(() => void kept.close());
    return kept;
  },
};

describe.each(Object.keys(PLAIN))('the views of %s', (name) => {
  it('throw when it has expired, also after they are closed', async () => {
    const sim = await started();
    const session = await PLAIN[name](sim);
    const views = await viewsOf(sim, session);
    const last: unknown[] = [];
    views.map.on('current', () => last.push(views.map.get('ada')));
    views.value.on('end', () => last.push(views.value.current.value));
    await sim.run((await takeOver(sim, session)).close());
    await sim.until(() => session.state === 'expired' || session.state === 'closed');
    await sim.advance(1);
    expectLost(views, 'SESSION_EXPIRED', 'keepSession');
    expect(last.toSorted()).toEqual(['', 'allowed']);
    await sim.run(Promise.all(views.all.map((view) => view.close())));
    expectLost(views, 'SESSION_EXPIRED', 'can never be current again');
  });

  it.each(['close', 'detach'] as const)('keep their last state after its %s', async (end) => {
    const sim = await started();
    const session = await PLAIN[name](sim);
    const views = await viewsOf(sim, session);
    await sim.run(session[end]());
    await sim.advance(60_000);
    expectLastState(views);
  });

  it('keep their last state if they were closed before it expired', async () => {
    const sim = await started();
    const session = await PLAIN[name](sim);
    const views = await viewsOf(sim, session);
    await sim.run(Promise.all(views.all.map((view) => view.close())));
    await sim.run((await takeOver(sim, session)).close());
    await sim.advance(60_000);
    expectLastState(views);
  });
});

it('the views of a session that another handle has taken over throw', async () => {
  const sim = await started();
  const session = await sim.openSession(2);
  const views = await viewsOf(sim, session);
  await takeOver(sim, session);
  await sim.advance(1);
  expectLost(views, 'SESSION_MOVED', 'another handle');
});

it('the views of a kept session serve through its expiry and after its close', async () => {
  const sim = await started();
  const client = sim.client('gateway');
  const kept = keepSession((signal) => client.connect({ signal }), { clock: client.machine.clock });
  const views = await viewsOf(sim, kept);
  const first = kept.current!;
  sim.isolate(client.id);
  await sim.until(() => first.state === 'expired');
  await sim.advance(1000);
  expectLastState(views);
  sim.heal();
  await sim.until(() => views.all.every(({ isCurrent }) => isCurrent));
  await sim.run(kept.close());
  await sim.advance(1000);
  expectLastState(views);
});

it('the views of a kept session that has given up name its error', async () => {
  const sim = await started();
  const client = sim.client('gateway');
  const kept = keepSession(() => client.connect({ sessionTimeout: 4000 } as never), { clock: client.machine.clock });
  kept.on('failed', () => {});
  const [mirror, group] = [mirrorTree(kept, '/access'), new Group(kept, '/group')];
  await sim.advance(1000);
  for (const read of [() => mirror.exists('/access'), () => group.members])
    expect(read).toThrow(expect.objectContaining({ code: 'BAD_OPTIONS' }));
});

describe.each(Object.keys(LOCAL))('the views of %s', (name) => {
  it('throw when the replica has failed', async () => {
    const sim = await started();
    const source = await LOCAL[name](sim);
    const views = await viewsOf(sim, source);
    const states = new Election(source, '/election').observe();
    await sim.run(states.next());
    const observed = Array.fromAsync(states).catch(({ code }) => code);
    await fillDisk(sim);
    expectLost(views, 'NODE_STOPPED', 'ENOSPC');
    expect(await sim.run(observed)).toBe('NODE_STOPPED');
  });

  it.each(['shutdown', 'stop'] as const)("keep their last state after the node's %s", async (end) => {
    const sim = await started();
    const node = sim.node(1);
    const views = await viewsOf(sim, await LOCAL[name](sim));
    await sim.run(node[end]());
    await sim.advance(1000);
    expectLastState(views);
    expect(node.tree.getData('/access/ada')?.text()).toBe('allowed');
  });

  it('keep their last state without a quorum', async () => {
    const sim = await started();
    const views = await viewsOf(sim, await LOCAL[name](sim));
    sim.isolate(1);
    await sim.advance(120_000);
    expectLastState(views);
  });
});

it('the tree of a failed replica can be read by the listeners of its last events, and then throws', async () => {
  const sim = await started();
  const node = sim.node(1);
  const { tree } = node;
  const mirror = mirrorTree(node, '/access');
  const seen = new Map<string, unknown>();
  const read = (event: string) => (): unknown => seen.set(event, mirror.getData('/access/ada')?.text());
  await sim.run(node.sync());
  node.on('fatal', read('fatal')).on('role', read('role')).on('serving', read('serving'));
  await fillDisk(sim);
  expect(Object.fromEntries(seen)).toEqual({ fatal: 'allowed', role: 'allowed', serving: 'allowed' });
  const cause = expect.objectContaining({ message: expect.stringContaining('ENOSPC') });
  for (const name of ['getData', 'exists', 'getChildren', 'getAcl', 'getAllChildrenNumber', 'walk'] as const)
    expect(() => tree[name]('/access'), name).toThrow(expect.objectContaining({ code: 'NODE_STOPPED', cause }));
  expect(() => mirror.exists('/access')).toThrow(expect.objectContaining({ code: 'NODE_STOPPED' }));
  expect(() => [tree.lastZxid, tree.nodeCount, node.metrics(), JSON.stringify(node)]).not.toThrow();
});

it('a followed value is not current while it cannot be decoded', async () => {
  const sim = await started();
  const session = await sim.openSession(1);
  const counter = new SharedValue(session, '/counter', { codec: int, initial: 0 });
  await sim.run(counter.set(1));
  const live = await sim.run(counter.follow());
  const seen: unknown[] = [];
  const note = (): unknown => seen.push([live.current.value, live.isCurrent]);
  live.on('unreadable', note).on('change', note);
  await sim.run(session.setData('/counter', 'not a number'));
  await sim.until(() => seen.length === 1);
  await sim.run(counter.set(2));
  await sim.until(() => seen.length === 2);
  expect(seen).toEqual([
    [1, false],
    [2, true],
  ]);
});
