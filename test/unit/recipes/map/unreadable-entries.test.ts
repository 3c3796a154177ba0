import { expect, it, onTestFinished } from 'vitest';
import { CREATOR_ALL_ACL } from 'zab-ensemble';
import { json, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';

const known = json((reason) => {
  if (reason !== 'spam' && reason !== 'abuse') throw new TypeError('unknown reason');
  return reason;
});

/** The maps of an old and a new version of an application, and the old one's changes. */
async function deployment(kind: string) {
  const sim = createSimulation({ seed: 1, servers: 1 });
  onTestFinished(() => sim.close());
  await sim.start();
  const session = await sim.openSession(1);
  const old = await sim.run(
    SharedMap.open(kind === 'node' ? sim.node(1) : await sim.openSession(1), '/bans', { codec: known }),
  );
  const next = await sim.run(SharedMap.open(session, '/bans', { codec: json() }));
  const changes: unknown[] = [];
  old.on('unreadable', () => {}).on('change', ({ key, previous, value }) => changes.push([key, previous, value]));
  const written = (write: Promise<unknown>) => sim.run(write.then(() => old.sync()));
  await written(Promise.all([next.set('ada', 'spam'), next.set('bob', 'spam')]));
  changes.length = 0;
  return { sim, session, old, next, changes, written };
}

function expectUnreadable(map: SharedMap<string>, code: string): void {
  expect([map.has('ada'), [...map.keys()].sort(), map.size, map.get('bob')]).toEqual([true, ['ada', 'bob'], 2, 'spam']);
  for (const read of [() => map.get('ada'), () => [...map], () => [...map.values()], () => map.forEach(() => {})])
    expect(read).toThrow(expect.objectContaining({ code, path: '/bans/ada' }));
}

it.each(['node', 'session'])('an entry that cannot be decoded exists, and is no deletion, on a %s', async (kind) => {
  const { old, next, changes, written } = await deployment(kind);
  for (const reason of ['fraud', 'theft']) await written(next.set('ada', reason));
  expectUnreadable(old, 'MARSHALLING_ERROR');
  expect(changes).toEqual([]);
  await written(old.set('ada', 'abuse'));
  await written(next.set('ada', 'fraud'));
  await written(next.delete('ada'));
  expect(changes).toEqual([
    ['ada', 'spam', 'abuse'],
    ['ada', 'abuse', undefined],
  ]);
  expect([old.has('ada'), old.get('ada'), old.size]).toEqual([false, undefined, 1]);
});

it('an unreadable entry expires', async () => {
  const { sim, old, next, written } = await deployment('node');
  await written(next.set('ada', 'fraud', { ttl: 5000 }));
  expect(old.ttlOf('ada')).toBeGreaterThan(4000);
  // No map is left to delete it.
  await sim.run(Promise.all([old.close(), next.close()]));
  await sim.advance(20_000);
  expect([old.has('ada'), old.get('ada'), old.size, [...old]]).toEqual([false, undefined, 1, [['bob', 'spam']]]);
});

it('an entry that the session may not read exists until it is deleted', async () => {
  const { sim, session, old, changes, written } = await deployment('session');
  await session.addAuth('digest', 'owner:4f7a1c');
  await written(
    session.multi([
      { type: 'delete', path: '/bans/ada' },
      { type: 'create', path: '/bans/ada', data: '"spam"', acl: CREATOR_ALL_ACL },
    ]),
  );
  const late = await sim.run(SharedMap.open(await sim.openSession(1), '/bans', { codec: known }));
  for (const map of [old, late]) expectUnreadable(map, 'NO_AUTH');
  await expect(sim.run(late.update('ada', () => 'abuse'))).rejects.toMatchObject({ code: 'NO_AUTH' });
  expect(changes).toEqual([]);
  await written(session.delete('/bans/ada'));
  await sim.run(late.sync());
  for (const map of [old, late]) expect([map.has('ada'), map.size, map.unreadable.size]).toEqual([false, 1, 0]);
  expect(changes).toEqual([['ada', 'spam', undefined]]);
});

it('the snapshot of the unreadable entries is copied only after a change', async () => {
  const { old, next, written } = await deployment('node');
  const none = old.unreadable;
  await written(next.set('ada', 'fraud'));
  const one = old.unreadable;
  await written(next.set('bob', 'abuse'));
  expect(old.unreadable).toBe(one);
  await written(next.delete('ada'));
  expect([none.size, [...one.keys()], old.unreadable.size]).toEqual([0, ['ada'], 0]);
});
