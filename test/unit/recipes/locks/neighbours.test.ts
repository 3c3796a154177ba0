import { describe, expect, it, onTestFinished } from 'vitest';
import { OPEN_ACL, Perms, type Session } from 'zab-ensemble';
import {
  DoubleBarrier,
  Election,
  type KeptSession,
  keepSession,
  Lock,
  MultiLock,
  ReadWriteLock,
  Semaphore,
  SharedMap,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation, type Simulation } from 'zab-ensemble/testing';

const CHECK_INTERVAL = 1000;

async function started(keepWrittenContainers?: boolean): Promise<Simulation> {
  const ensemble = { containerCheckInterval: CHECK_INTERVAL, keepWrittenContainers };
  const sim = createSimulation({ seed: 1, servers: 1, ensemble });
  onTestFinished(() => sim.close());
  await sim.start();
  return sim;
}

type Source = Session | KeptSession;
const nothing = (): void => {};

const USES: ((source: Source, path: string) => Promise<unknown>)[] = (['curator', 'kazoo'] as const).flatMap(
  (layout) => [
    (source, path) => new Lock(source, path, { layout }).run(nothing),
    (source, path) => new ReadWriteLock(source, path, { layout }).read.run(nothing),
    (source, path) => new MultiLock(source, ['/a/first', path], { layout }).run(nothing),
    (source, path) => new Semaphore(source, path, 2, { layout }).run(nothing),
    (source, path) => new Election(source, path, { layout }).lead(nothing),
  ],
);

const SOURCES: Record<string, (sim: Simulation) => Source | Promise<Source>> = {
  'node.session': (sim) => sim.node(1).session,
  'an in-process session': (sim) => sim.openSession(1),
  'a network session': (sim) => sim.connect(),
  'a kept network session': (sim) => {
    const client = sim.client('client');
    return keepSession((signal) => client.connect({ signal }), { clock: client.machine.clock });
  },
};

const REFUSAL = { code: 'BAD_ARGUMENTS', outcome: 'not-done', message: expect.stringContaining('map /accounts,') };

describe.each(Object.keys(SOURCES))('with %s', (name) => {
  it('a wait queue is refused inside a map that has been written, and leaves nothing there', async () => {
    const sim = await started();
    const map = await sim.run(SharedMap.open(await sim.openSession(1), '/accounts', { codec: text }));
    await sim.run(map.set('815', ''));
    const source = await SOURCES[name](sim);
    for (const use of USES)
      for (const path of ['/accounts/4711', '/accounts/815', '/accounts/815/lock', '/accounts']) {
        const results = await sim.run(Promise.allSettled([0, 1, 2].map(() => use(source, path))));
        expect(results, `${use} ${path}`).toMatchObject(Array(3).fill({ reason: REFUSAL }));
      }
    await sim.advance(100);
    expect([...map]).toEqual([['815', '']]);
    expect(await sim.run(map.delete('815'))).toBe(true);
  });

  it('a wait queue is refused inside an open map before its first write', async () => {
    const sim = await started();
    const source = await SOURCES[name](sim);
    const map = await sim.run(SharedMap.open(source, '/accounts', { codec: text }));
    for (const use of USES) await expect(sim.run(use(source, '/accounts/4711'))).rejects.toMatchObject(REFUSAL);
    expect(sim.node(1).tree.exists('/accounts')).toBeUndefined();
    await sim.run(map.close().then(() => USES[0](source, '/accounts/4711')));
  });

  it('a wait queue is accepted where it is no entry', async () => {
    const sim = await started();
    const source = await SOURCES[name](sim);
    const map = await sim.run(SharedMap.open(source, '/shop/accounts', { codec: text }));
    await sim.run(map.set('815', 'ada'));
    for (const use of USES)
      for (const path of ['/shop', '/shop/accounts-lock', '/shop/accounts/.locks/815', '/locks/shop/accounts/815'])
        await sim.run(use(source, path));
    expect([...map]).toEqual([['815', 'ada']]);
  });
});

it('a network session notices a new map at its next new path', async () => {
  const sim = await started();
  const session = await sim.connect();
  await sim.run(USES[0](session, '/accounts/1'));
  const map = await sim.run(SharedMap.open(sim.node(1), '/accounts', { codec: text }));
  await sim.run(map.set('815', 'ada'));
  await expect(sim.run(USES[0](session, '/accounts/2'))).rejects.toMatchObject(REFUSAL);
});

it("an entry that is stored in an earlier lock's container stays, even if it is empty", async () => {
  const sim = await started();
  const { session } = sim.node(1);
  const hold = await sim.run(new Lock(session, '/accounts/4711').acquire());
  const map = await sim.run(SharedMap.open(session, '/accounts', { codec: text }));
  await sim.run(map.set('4711', '').then(() => hold.release()));
  await sim.advance(10 * CHECK_INTERVAL);
  expect([...map]).toEqual([['4711', '']]);
});

it.each([
  [undefined, ['acl', 'data', 'parent']],
  [false, undefined],
])('with keepWrittenContainers: %s, the parents of locks that remain are %j', async (option, remaining) => {
  const sim = await started(option);
  const { session, tree } = sim.node(1);
  const script = await sim.connect();
  const names = ['acl', 'data', 'parent/lock', 'null', 'unwritten/lock'];
  await sim.run(
    new MultiLock(
      script,
      names.map((name) => `/locks/${name}`),
    ).acquire(),
  );
  await sim.run(session.setAcl('/locks/acl', [{ ...OPEN_ACL[0], perms: Perms.ALL & ~Perms.WRITE }]));
  await sim.run(Promise.all(['/locks/data', '/locks/parent'].map((path) => session.setData(path, 'gold'))));
  await sim.run(session.setData('/locks/null', null).then(() => script.close()));
  await sim.advance(10 * CHECK_INTERVAL);
  expect(tree.getChildren('/locks')?.sort()).toEqual(remaining);
  // The cleaner does not try to delete them either.
  const { lastZxid } = tree;
  await sim.advance(10 * CHECK_INTERVAL);
  expect(tree.lastZxid).toEqual(lastZxid);
});

it('the container of a double barrier, which each round writes to, is deleted', async () => {
  const sim = await started();
  const barriers = [await sim.connect(), await sim.openSession(1)].map((one) => new DoubleBarrier(one, '/rounds/1', 2));
  await sim.run(Promise.all(barriers.map((barrier) => barrier.run(nothing))));
  await sim.until(() => sim.node(1).tree.exists('/rounds') === undefined);
});
