import { describe, expect, it } from 'vitest';
import { type Session, ZabError } from 'zab-ensemble';
import { decimal, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import { counterIndexOf, MapLayout } from '../../../../src/recipes/map/layout.ts';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run } = bed;
const layout = new MapLayout('/map');
const KEYS = numbered(12);
/** Keys whose deletions the readers of the key 0 notice. */
const NEIGHBOURS = numbered(1000).filter((key) => key !== '0' && counterIndexOf(key) === counterIndexOf('0'));

interface Recipes {
  readonly map: SharedMap<number>;
  readonly value: SharedValue<number>;
}
type Write = (recipes: Recipes) => Promise<unknown>;

const open = async (session: Session): Promise<Recipes> => ({
  map: await run(SharedMap.open(session, '/map', { codec: decimal })),
  value: new SharedValue(session, '/value', { codec: decimal, initial: 0 }),
});

/** A session whose multis take long to reach the leader. */
function distant(session: Session): Session {
  let sent = 0;
  const multi: Session['multi'] = async (...request) => {
    if (++sent > 20) throw new Error('the write has starved');
    await new Promise<void>((resolve) => bed.sim.clock.setTimer(20, resolve));
    return session.multi(...request);
  };
  return replaced(session, { multi });
}

/** Puts a ticket into a wait queue, as a session that dies in its turn would. */
const occupy = (queue: string) =>
  run(bed.open().then((session) => session.set(`${queue}/other_1000_0000000001`, null)));

const update: Write = ({ map }) => map.update('0', (n = 0) => n + 1);
const readAll: Write = ({ map }) => map.transaction((tx) => tx.set('sum', KEYS.filter((key) => tx.has(key)).length));
const updateValue: Write = ({ value }) => value.update((n) => n + 1);
const recreate =
  (key: string): Write =>
  ({ map }) =>
    map.delete(key).then(() => map.set(key, 1));

const SOURCES = [
  ['in process', () => bed.sim.openSession(bed.sim.leader)],
  ['over the network', () => bed.sim.connect()],
] as const;

describe.each(SOURCES)('beside writes in a loop %s', (_name, connect) => {
  it.each<[string, Write, Write[]]>([
    ['an update beside sets', update, [({ map }) => map.set('0', 1)]],
    [
      'an update beside sets that share transactions',
      update,
      KEYS.map(
        (key) =>
          ({ map }) =>
            map.set(key, 1),
      ),
    ],
    ['an update beside transactions that only write', update, [({ map }) => map.transaction((tx) => tx.set('0', 1))]],
    ['an update beside deletions of other keys', update, NEIGHBOURS.map(recreate)],
    [
      'a transaction beside sets of its many keys',
      readAll,
      KEYS.map(
        (key) =>
          ({ map }) =>
            map.set(key, 1),
      ),
    ],
    [
      'a transaction beside updates of its many keys',
      readAll,
      KEYS.map(
        (key) =>
          ({ map }) =>
            map.update(key, () => 1),
      ),
    ],
    ['an update of a value beside sets', updateValue, [({ value }) => value.set(1)]],
    [
      'an update of a value beside trySet',
      updateValue,
      [async ({ value }) => value.trySet(1, (await value.get()).version)],
    ],
  ])('%s succeeds from afar, and so do they', async (_what, write, loops) => {
    const [near, far] = [await open(await connect()), await open(distant(await bed.sim.connect()))];
    await run(near.map.set('0', 0));
    let isOver = false;
    const looping = loops.map(async (call) => {
      while (!isOver) await call(near);
    });
    await run(write(far).finally(() => (isOver = true)));
    await run(Promise.all(looping));
  });
});

describe.each(SOURCES)('%s', (_name, connect) => {
  it('only the write of an awaited key waits, and at most for the turn of a dead session', async () => {
    const { map } = await open(await connect());
    await occupy(layout.queueOf('a'));
    const waiting = map.set('a', 1);
    await run(Promise.all([map.set('b', 1), map.delete('c')]).then(() => map.set('d', 1)));
    expect(map.has('a')).toBe(false);
    await run(waiting);
    expect(map.get('a')).toBe(1);
  });

  it.each([0, 40])('a set gives way after many that did not, beside %i keys that expire', async (count) => {
    const { map } = await open(await connect());
    await run(Promise.all(numbered(count).map((key) => map.set(key, 1, { ttl: 60_000 }))));
    await run(map.set('b', 1).then(() => map.delete('b')));
    for (let i = 0; i < 30; i++) await run(map.set('a', i));
    await occupy(layout.queueOf('a'));
    await expect(run(map.set('a', -1, { timeout: 200 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  });

  it('a set that times out while it gives way is not applied, and the next ones keep their order', async () => {
    const { map } = await open(await connect());
    await occupy(layout.queueOf('a'));
    const seen: unknown[] = [];
    map.on('change', ({ value }) => seen.push(value));
    await expect(run(map.set('a', 1, { timeout: 200 }))).rejects.toMatchObject({ outcome: 'not-done' });
    await run(Promise.all([map.set('a', 2), bed.sim.advance(0).then(() => map.set('a', 3))]));
    expect([seen.includes(1), map.get('a')]).toEqual([false, 3]);
  });

  it('a set whose reply is lost is not repeated although a session has begun to wait', async () => {
    const real = await connect();
    let afterReply: (() => Promise<unknown>) | undefined;
    const multi: Session['multi'] = async (...request) => {
      const [results, then] = [await real.multi(...request), afterReply];
      afterReply = undefined;
      if (then === undefined) return results;
      await then();
      throw new ZabError('CONNECTION_LOSS', 'CONNECTION_LOSS', 'unknown');
    };
    const { value } = await open(replaced(real, { multi }));
    afterReply = () => real.set('/value/mark-turns/other_1000_0000000001', null);
    await run(value.set(1));
    expect(await run(value.get())).toMatchObject({ value: 1, version: 1 });
  });

  it('sets that meet no waiting session look for none', async () => {
    const session = await connect();
    const { map, value } = await open(session);
    const writeAll = () => Promise.all([map.set('a', 1), value.set(1).then(() => value.trySet(2, 0))]);
    await run(writeAll());
    const counts = (['multi', 'getChildren', 'exists'] as const).map((call) => countCalls(session, call));
    await run(writeAll());
    expect(counts.map((count) => count())).toEqual([3, 0, 0]);
  });
});
