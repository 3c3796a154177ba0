import { inspect } from 'node:util';
import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Group, mirrorTree, ServiceDiscovery, SharedMap, type TreeMirror, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const readsOf = (mirror: TreeMirror): (() => unknown)[] => [
  () => mirror.getData('/a'),
  () => mirror.exists('/a'),
  () => mirror.getChildren('/a'),
  () => mirror.getAllChildrenNumber('/a'),
  () => mirror.walk('/a'),
  () => mirror.nodeCount,
];

function expectNotLoaded(view: object, reads: (() => unknown)[]): void {
  const message = expect.stringMatching(/(`await mirror\.|await its `)ready\(\)` first/);
  for (const read of reads)
    expect(read).toThrow(expect.objectContaining({ code: 'NOT_LOADED', outcome: 'not-done', message }));
  expect(inspect(view, { getters: true })).not.toContain('NOT_LOADED');
}

describe.each(['in process', 'over the wire'])('%s', (place) => {
  async function begin() {
    const sim = createSimulation({ seed: 1, servers: 1 });
    await sim.start();
    const session: Session = await (place === 'in process' ? sim.openSession(1) : sim.connect());
    await sim.run(session.createPath('/a/b', ''));
    return { sim, session };
  }

  it('a mirror refuses reads until its first load, and keeps its last state afterwards', async () => {
    const { sim, session } = await begin();
    const [mirror, empty, closed] = ['/a', '/missing', '/a'].map((path) => mirrorTree(session, path));
    expectNotLoaded(mirror, readsOf(mirror));
    expect([mirror.isCurrent, mirror.staleness]).toEqual([false, Number.POSITIVE_INFINITY]);
    await sim.run(Promise.all([closed.close(), mirror.ready(), empty.ready()]));
    expectNotLoaded(closed, readsOf(closed));
    await sim.run(session.close());
    expect([mirror.getChildren('/a'), mirror.nodeCount]).toEqual([['b'], 2]);
    expect([empty.exists('/missing'), empty.nodeCount]).toEqual([undefined, 0]);
  });

  it('a group and a service refuse reads until their first load, and keep their last state afterwards', async () => {
    const { sim, session } = await begin();
    const group = new Group(session, '/a');
    const mail = new ServiceDiscovery(session, '/services').instancesOf('mail');
    expectNotLoaded(group, [() => group.members]);
    expectNotLoaded(mail, [() => mail.instances, () => mail.choose()]);
    await sim.run(Promise.all([group.ready(), mail.ready()]));
    await sim.run(session.close());
    expect([group.members.map(({ id }) => id), mail.instances, mail.choose()]).toEqual([['b'], [], undefined]);
  });

  it('a group that may not be listed does not read as empty', async () => {
    const { sim, session } = await begin();
    await sim.run(session.setAcl('/a', [{ perms: 2, scheme: 'world', id: 'anyone' }]));
    const group = new Group(session, '/a').on('failed', () => {});
    await expect(sim.run(group.ready())).rejects.toMatchObject({ code: 'NO_AUTH' });
    expectNotLoaded(group, [() => group.members]);
  });
});

it.each([
  ['one thread', undefined],
  ['a replica thread', [0.01, 5] as const],
])('with %s, a mirror of a node refuses reads until that has served', async (_, threadLatency) => {
  const sim = createSimulation({ seed: 1, threadLatency });
  await sim.start();
  const [id, other] = sim.servers.filter((id) => id !== sim.leader);
  const written = await sim.run(SharedMap.open(sim.node(other), '/a', { codec: text }));
  sim.crash(id);
  await sim.run(written.set('b', 'one'));
  sim.restart(id);
  const node = sim.node(id);
  const mirror = mirrorTree(node, '/a');
  const errors: unknown[] = [];
  node.on('listenerError', (error) => errors.push(error));
  mirror.on('change', ({ path }) => mirror.getData(path));
  const opening = SharedMap.open(node, '/a', { codec: text });
  expectNotLoaded(mirror, readsOf(mirror));
  expect((await sim.run(opening)).get('b')).toBe('one');
  expect([mirror.getData('/a/b')?.text(), errors]).toEqual(['one', []]);

  sim.isolate(id);
  await sim.until(() => !node.serving);
  expect(mirrorTree(node, '/a').getData('/a/b')?.text()).toBe('one');
});
