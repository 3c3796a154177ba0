import { expect, it, onTestFinished, vi } from 'vitest';
import { CREATOR_ALL_ACL } from 'zab-ensemble';
import { int, keepSession, Lock, MultiLock, Semaphore, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

async function started() {
  const sim = createSimulation({ seed: 3 });
  onTestFinished(() => sim.close());
  await sim.start();
  return sim;
}

const SOURCES = {
  'node.session': async (sim, id) => sim.node(id).session,
  'an in-process session': (sim, id) => sim.openSession(id),
  'a network session': (sim, id) => sim.client(`client-${id}`).connect(),
  'a kept network session': async (sim, id) => {
    const client = sim.client(`client-${id}`);
    return keepSession(() => client.connect(), { clock: sim.clock });
  },
};

const LOCKS = [
  (session) => new Lock(session, '/lock'),
  (session) => new MultiLock(session, ['/lock', '/other']),
  (session) => new Semaphore(session, '/lock', 1),
];

it.each(Object.entries(SOURCES))('no deposit under a lock is lost in a busy map on %s', async (_, sourceOf) => {
  for (const lockOf of LOCKS) {
    const sim = await started();
    const sources = await Promise.all(sim.servers.map((id) => sourceOf(sim, id)));
    const maps = await sim.run(
      Promise.all(sources.map((source) => SharedMap.open(source, '/accounts', { codec: int }))),
    );
    let deposits = 0;
    const others = maps.map(async (map, n) => {
      for (let i = 0; deposits < 30; i++) await map.set(`customer-${n}-${i % 5}`, i);
    });
    const holders = maps.map(async (map, n) => {
      for (; deposits < 30; deposits++)
        await lockOf(sources[n]).run((fence) => map.set('ada', (map.get('ada') ?? 0) + 1, { fence }));
    });
    await sim.run(Promise.all([...others, ...holders]).then(() => maps[0].sync()));
    expect(maps[0].get('ada')).toBe(deposits);
  }
});

it('a map on node.session reads the tree of the node', async () => {
  const sim = await started();
  const owner = await sim.openSession(1);
  await owner.addAuth('digest', 'owner:4f7a1c');
  await owner.createPath('/accounts/ada', Uint8Array.of(0, 0, 0, 7), { acl: CREATOR_ALL_ACL });
  expect((await sim.run(SharedMap.open(sim.node(1).session, '/accounts', { codec: int }))).get('ada')).toBe(7);
});

it('a grant sends no request for a map that is current or closed', async () => {
  const sim = await started();
  const session = await sim.client('client').connect();
  const [open, closed] = await sim.run(
    Promise.all(['/a', '/b'].map((path) => SharedMap.open(session, path, { codec: int }))),
  );
  await sim.run(Promise.all([open.set('ada', 1), closed.close()]));
  await sim.advance(1000);
  const [sync, exists] = [vi.spyOn(session, 'sync'), vi.spyOn(session, 'exists')];
  await sim.run(new Lock(session, '/lock').run(() => {}));
  expect(sync).not.toHaveBeenCalled();
  expect(exists.mock.calls.filter(([path]) => !path.startsWith('/lock') && path !== '/.map')).toEqual([]);
});

it('a lock whose wait for a map times out is released', async () => {
  const sim = await started();
  const [session, writer] = [await sim.openSession(1), await sim.openSession(2)];
  await sim.run(SharedMap.open(session, '/accounts', { codec: int }));
  for (const read of ['getData', 'multiRead'] as const) {
    const original = session[read];
    const isOfMap = (target: unknown) => JSON.stringify(target).includes('/accounts');
    vi.spyOn(session, read).mockImplementation((...args) =>
      isOfMap(args[0]) ? new Promise(() => {}) : original(...args),
    );
  }
  await writer.set('/accounts/ada', Uint8Array.of(0, 0, 0, 7));
  await expect(sim.run(new Lock(session, '/lock').acquire({ timeout: 1000 }))).rejects.toMatchObject({
    code: 'OPERATION_TIMEOUT',
  });
  await sim.run(new Lock(writer, '/lock').acquire({ timeout: 1000 }));
});
