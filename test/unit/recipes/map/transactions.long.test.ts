import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { ZabError } from 'zab-ensemble';
import {
  Barrier,
  CountdownLatch,
  Counter,
  decimal,
  Election,
  int,
  Lock,
  MultiLock,
  Partitioner,
  Queue,
  Schedule,
  Semaphore,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { latestTree } from '../../../support/latest-tree.ts';
import { replaced } from '../support/old-server.ts';

let sim: Simulator;
beforeEach(async () => {
  sim = createSimulation({ seed: 3 });
  await sim.start();
});
afterEach(() => sim.close());

const open = (source, path = '/map') => sim.run(SharedMap.open(source, path, { codec: int }));
const rejection = (call: Promise<unknown>) => expect(sim.run(call)).rejects;
const tree = () => latestTree(sim);
const jobs = (path = '/mails') =>
  (tree().getChildren(`${path}/entries`) ?? []).sort().map((name) => tree().getData(`${path}/entries/${name}`)!.text());

it('a transaction is not repeated because its queue is new', async () => {
  const node = sim.node(1);
  const map = await open(node);
  await sim.run(map.set('a', 1));
  let runs = 0;
  await sim.run(map.transaction((tx) => tx.put(new Queue(node.session, `/reply-${runs++}`, { codec: text }), 'a')));
  expect([runs, jobs('/reply-0')]).toEqual([1, ['a']]);
});

async function shopAt(sourceAt, id = 1, options = {}) {
  const source = await sim.run(sourceAt(id));
  const mails = new Queue('tree' in source ? source.session : source, '/mails', { codec: text, ...options });
  const [stock, orders] = [await open(source, '/stock'), await open(source, '/orders')];
  const place = (order: string, put = {}) =>
    orders.transaction((tx) => {
      tx.in(stock).set('tea', (tx.in(stock).get('tea') ?? 100) - 1);
      tx.set(order, 0);
      tx.put(mails, order, put);
      if (order === 'broken') throw new RangeError('broken');
    });
  return { stock, orders, mails, place };
}

describe.each([
  ['a node', async (id: number) => sim.node(id)],
  ['a network session', (id: number) => sim.client(`client ${id}`).connect()],
])('a transaction on %s', (_, sourceAt) => {
  const shop = (id?: number, options?: object) => shopAt(sourceAt, id, options);

  it('makes one job for each commit, however often it is repeated', async () => {
    const shops = [await shop(1), await shop(2), await shop(3)];
    for (const round of 'abc') await sim.run(Promise.all(shops.map(({ place }, i) => place(`${round}${i}`))));
    await sim.run(shops[0].stock.sync().then(() => shops[0].orders.sync()));
    expect([shops[0].stock.get('tea'), jobs().sort()]).toEqual([91, [...shops[0].orders.keys()].sort()]);
  });

  it('writes nothing if it throws, and its neighbours commit in order', async () => {
    const { stock, orders, place } = await shop();
    const results = await sim.run(Promise.allSettled(['z', 'broken', 'a'].map((order) => place(order))));
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled']);
    expect([stock.get('tea'), orders.size, jobs()]).toEqual([98, 2, ['z', 'a']]);
  });

  it('is refused whole by a full queue', async () => {
    const { stock, place } = await shop(1, { limit: 2 });
    const results = await sim.run(Promise.allSettled([...'abc'].map((order) => place(order))));
    expect(results[2]).toMatchObject({ reason: { code: 'QUOTA_EXCEEDED', outcome: 'not-done' } });
    expect([stock.get('tea'), jobs()]).toEqual([98, ['a', 'b']]);
  });

  it('puts with ids, priorities and delays', async () => {
    const { mails, place } = await shop();
    await sim.run(Promise.all([place('a', { id: 'x' }), place('b', { id: 'x' }), place('late', { delay: 5000 })]));
    await sim.run(place('c', { id: 'x' }).then(() => place('urgent', { priority: 1 })));
    expect((await sim.run(mails.takeAll(9))).map(({ value }) => value)).toEqual(['urgent', 'a']);
    expect((await sim.run(mails.take())).value).toBe('late');
  });

  it('completes a delivery once, and passes it on', async () => {
    const { orders, mails, place } = await shop();
    await sim.run(place('a'));
    const mail = await sim.run(mails.take());
    const confirm = () =>
      orders.transaction((tx) => {
        tx.set('a', tx.get('a')! + 1);
        tx.put(mails, 'receipt');
        tx.done(mail);
      });
    const results = await sim.run(Promise.allSettled([confirm(), confirm()]));
    expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'ENDED_HOLD', outcome: 'not-done' } }]);
    expect([orders.get('a'), jobs()]).toEqual([1, ['receipt']]);
  });

  it('writes nothing for a delivery that another consumer has got', async () => {
    const { orders, mails, place } = await shop();
    await sim.run(place('a'));
    const mail = await sim.run(mails.take());
    await sim.run(sim.node(2).session.delete(`/mails/taken/${mail.id}`));
    await sim.run(new Queue(sim.node(2).session, '/mails', { codec: text }).take());
    await rejection(orders.transaction((tx) => [tx.set('a', 1), tx.done(mail)])).toMatchObject({ outcome: 'not-done' });
    await sim.run(orders.sync());
    expect([orders.get('a'), jobs()]).toEqual([0, ['a']]);
  });

  it('reads several maps at one point in time', async () => {
    const [reader, writer] = [await shop(1), await shop(2)];
    let isWriting = true;
    void (async () => {
      for (let i = 0; i < 30; i++) await writer.place(`${i}`);
      isWriting = false;
    })();
    while (isWriting) {
      const read = reader.stock.transaction((tx) => {
        const sold = 100 - (tx.get('tea') ?? 100);
        return [sold === 0 || tx.in(reader.orders).has(`${sold - 1}`), tx.in(reader.orders).has(`${sold}`)];
      });
      expect(await sim.run(read)).toEqual([true, false]);
    }
  });

  it('refuses the recipes of another session', async () => {
    const [own, other] = [await shop(1), await shop(2)];
    await rejection(own.orders.transaction((tx) => tx.in(other.stock))).toThrow('the same node or session');
    await rejection(own.orders.transaction((tx) => tx.put(other.mails, 'a'))).toThrow('the same node or session');
    await rejection(own.orders.transaction((tx) => tx.put(own.stock as never, 'a'))).toThrow('expected a Queue');
  });
});

const WRITES = {
  'map.set': async (session, fence) => (await SharedMap.open(session, '/a', { codec: decimal })).set('x', 1, { fence }),
  'map.update': async (session, fence) =>
    (await SharedMap.open(session, '/a', { codec: decimal })).update('x', () => 1, { fence }),
  'map.transaction': async (session, fence) =>
    (await SharedMap.open(session, '/a', { codec: decimal })).transaction((tx) => tx.set('x', 1), { fence }),
  'value.set': (session, fence) => new SharedValue(session, '/a/x', { codec: decimal, initial: 0 }).set(1, { fence }),
  'counter.add': (session, fence) => new Counter(session, '/a/x').add(1, { fence }),
  'queue.put': (session, fence) => new Queue(session, '/a', { codec: decimal }).put(1, { fence }),
  'barrier.set': (session, fence) => new Barrier(session, '/a/x').set({ fence }),
  'latch.countDown': (session, fence) => new CountdownLatch(session, '/a', 1).countDown({ fence, name: 'x' }),
};
const isWritten = (name: string): boolean => {
  if (name === 'queue.put') return jobs('/a').length > 0;
  if (name === 'latch.countDown')
    return (
      tree()
        .getChildren('/a')
        ?.some((child) => child.endsWith('x')) === true
    );
  return name === 'barrier.set' ? tree().exists('/a/x') !== undefined : tree().getData('/a/x')?.text() === '1';
};

/** A hold on a follower that is cut off, and so does not learn that its znode is gone. */
async function endedUnnoticed() {
  const follower = sim.servers.find((id) => id !== sim.leader)!;
  const hold = await sim.run(new Lock(sim.node(follower).session, '/lock').acquire());
  sim.isolate(follower);
  await sim.run(sim.node(sim.leader!).session.delete(`/lock/${tree().getChildren('/lock')![0]}`));
  return hold;
}

describe('a transaction with a queue', () => {
  const queueOf = (limit: number) => new Queue(sim.node(1).session, '/mails', { codec: text, limit });

  it.each([undefined, 500])('replaces a job by one with its id in a full queue, with keepId %s', async (keepId) => {
    const [map, mails] = [await open(sim.node(1)), queueOf(1)];
    await sim.run(mails.put('first', { id: 'x', keepId }));
    await sim.advance(600);
    const mail = await sim.run(mails.take());
    await sim.run(map.transaction((tx) => [tx.done(mail), tx.put(mails, 'next', { id: 'x' })], { fence: mail }));
    const next = await sim.run(mails.take());
    expect([jobs(), next.callerId]).toEqual([['next'], 'x']);
  });

  it('can use two objects for it', async () => {
    const map = await open(sim.node(1));
    await sim.run(map.transaction((tx) => [...'ab'].map((mail) => tx.put(queueOf(9), mail)), { timeout: 1000 }));
    expect(jobs()).toEqual(['a', 'b']);
  });

  it('refuses a fence on one of its writes', async () => {
    const map = await open(sim.node(1));
    const options: object = { fence: await sim.run(new Lock(sim.node(1).session, '/lock').acquire()) };
    await rejection(map.transaction((tx) => tx.set('k', 1, options))).toThrow('pass it to transaction()');
    await rejection(map.transaction((tx) => tx.put(queueOf(9), 'a', options))).toThrow('pass it to transaction()');
  });
});

describe('a fence', () => {
  it.each(Object.keys(WRITES))('lets the leader refuse %s after the hold, but not during one', async (name) => {
    const { session } = sim.node(sim.leader!);
    const ended = await endedUnnoticed();
    await rejection(WRITES[name](session, ended)).toMatchObject({ code: 'ENDED_HOLD', outcome: 'not-done' });
    expect([ended.lost.aborted, isWritten(name)]).toEqual([false, false]);
    await sim.run(new Lock(session, '/lock').run((hold) => WRITES[name](session, hold)));
    expect(isWritten(name)).toBe(true);
  });

  it('fails only its own call of those that are made together', async () => {
    const { session } = sim.node(sim.leader!);
    const [map, fence] = [await open(session), await endedUnnoticed()];
    const [counter, queue] = [new Counter(session, '/counter'), new Queue(session, '/mails', { codec: text })];
    const calls = [{}, { fence }, {}].flatMap((options, i) => [
      map.set(`${i}`, i, options),
      counter.add(1, options),
      queue.put(`${i}`, options),
    ]);
    const failed = (await sim.run(Promise.allSettled(calls))).flatMap(({ status }, i) =>
      status === 'rejected' ? i : [],
    );
    expect([failed, map.size, await sim.run(counter.get()), jobs()]).toEqual([[3, 4, 5], 2, 2, ['0', '2']]);
  });

  const HOLDS = Object.entries({
    semaphore: (session, work) => new Semaphore(session, '/held', 2).run(work),
    'multi-lock': (session, work) => new MultiLock(session, ['/held/a', '/held/b']).run(work),
    term: (session, work) => new Election(session, '/held').lead(work),
    share: (session, work, signal) => new Partitioner(session, '/held', ['a']).run((_, term) => work(term), { signal }),
    run: (session, work, signal) => new Schedule(session, '/held', { every: 1000 }).run(work, { signal }),
    delivery: async (session, work) => {
      const queue = new Queue(session, '/held', { codec: int });
      await queue.put(1);
      await queue.run(work);
    },
  });

  it.each(HOLDS)('can be a %s', async (_, hold) => {
    const { session } = sim.node(1);
    const [map, stop] = [await open(session), new AbortController()];
    let former: never;
    const work = async (fence: never) => {
      former = fence;
      await map.set('x', 1, { fence });
      stop.abort();
    };
    await sim.run(hold(session, work, stop.signal).catch(() => {}));
    await sim.advance(100);
    await rejection(map.set('x', 2, { fence: former! })).toMatchObject({ code: 'ENDED_HOLD' });
    expect(map.get('x')).toBe(1);
  });

  it.each(HOLDS)('of a %s ends the wait of a put for capacity, and only that wait', async (_, hold) => {
    const { session } = sim.node(1);
    const [mails, stop] = [new Queue(session, '/mails', { codec: text, limit: 1 }), new AbortController()];
    await sim.run(mails.put('first'));
    let fenced!: Promise<unknown>;
    let unfenced!: Promise<unknown>;
    const work = async (fence: never) => {
      fenced = mails.put('fenced', { fence, timeout: 60_000 }).catch((error) => error);
      unfenced = mails.put('unfenced');
      await mails.put('late', { timeout: 200 }).catch(() => {});
      stop.abort();
    };
    await sim.run(hold(session, work, stop.signal).catch(() => {}));
    expect(await sim.run(fenced)).toMatchObject({ code: 'ENDED_HOLD', outcome: 'not-done' });
    await sim.run(Promise.all([mails.run(() => {}), unfenced]));
    expect(jobs()).toEqual(['unfenced']);
  });

  it.each([null, 7, {}, { token: '7' }])('cannot be %j', async (fence) => {
    await rejection((await open(sim.node(1))).set('x', 1, { fence } as never)).toThrow('a fence must be a hold');
  });
});

it('fails because of a write that it starts, whose promise needs no handler', async () => {
  const session = await sim.run(sim.connect());
  const [map, mails] = [await open(session), new Queue(session, '/mails', { codec: text })];
  await rejection(map.transaction(() => void mails.put('wrong'))).toThrow('/map: put was called inside');
  await sim.run(map.transaction((tx) => tx.put(mails, 'right')).then(() => mails.put('right')));
  expect(jobs()).toEqual(['right', 'right']);
});

describe('a deadline', () => {
  it('hides its key from every read of an instance that is cut off', async () => {
    const follower = sim.servers.find((id) => id !== sim.leader)!;
    const map = await open(sim.node(follower));
    await sim.run(Promise.all([map.set('brief', 1, { ttl: 2000 }), map.set('lasting', 2)]));
    sim.isolate(follower);
    await sim.advance(1800);
    expect([map.get('brief'), map.size, map.ttlOf('brief')! <= 200]).toEqual([1, 2, true]);
    await sim.advance(200);
    const reads = [map.get('brief'), map.has('brief'), map.versionOf('brief'), map.ttlOf('brief')];
    expect(reads).toEqual([undefined, false, undefined, undefined]);
    expect([map.size, [...map], [...map.keys()], [...map.values()]]).toEqual([1, [['lasting', 2]], ['lasting'], [2]]);
    expect(map.ttlOf('lasting')).toBe(Number.POSITIVE_INFINITY);
  });

  it.each([
    ['NODE_STOPPED', 0],
    ['NO_AUTH', 1],
  ] as const)('whose sweep ends with %s causes %i failed events', async (code, expected) => {
    let [sweeps, failures] = [0, 0];
    const setData = () => ++sweeps && Promise.reject(new ZabError(code, code, 'not-done'));
    const map = await open(replaced(await sim.openSession(1), { setData }));
    map.on('failed', () => failures++);
    await sim.run(map.set('k', 1, { ttl: 100 }));
    await sim.advance(2000);
    expect([sweeps, failures]).toEqual([1, expected]);
  });

  const window = { ttl: 1000, keepTtl: true };
  it.each(
    Object.entries({
      set: (map) => map.set('k', (map.get('k') ?? 0) + 1, window),
      trySet: (map) => map.trySet('k', (map.get('k') ?? 0) + 1, map.versionOf('k'), window),
      update: (map) => map.update('k', (n = 0) => n + 1, window),
      transaction: (map) => map.transaction((tx) => tx.set('k', (tx.get('k') ?? 0) + 1, window)),
    }),
  )('makes a fixed window with %s', async (_, hit) => {
    const map = await open(sim.node(1));
    const counts = [];
    for (let i = 0; i < 7; i++, await sim.advance(360)) counts.push(await sim.run(hit(map).then(() => map.get('k'))));
    expect(counts).toEqual([1, 2, 3, 1, 2, 3, 1]);
    await sim.until(() => !tree().exists('/map/k'));
  });

  it.each(
    Object.entries({
      set: (map) => map.set('k', 1, window),
      trySet: (map) => map.trySet('k', 1, map.versionOf('k'), window),
      update: (map) => map.update('k', (n) => n + 1, window),
      increment: (map) => map.increment('k', 1, window),
      'increment in the round of an update': (map) =>
        Promise.all([map.update('k', (n) => n), map.increment('k', 1, window)]),
      transaction: (map) => map.transaction((tx) => tx.set('k', 1, window)),
    }),
  )('starts a window for a key without a deadline with %s', async (_, hit) => {
    const map = await open(sim.node(1));
    await sim.run(map.set('k', 0));
    await sim.run(Promise.all([map.update('k', (n) => n), map.set('k', 0, { keepTtl: true }), map.increment('k', 0)]));
    expect(map.ttlOf('k')).toBe(Infinity);
    await sim.run(hit(map));
    expect(map.ttlOf('k')).toBeLessThanOrEqual(1000);
    await sim.until(() => !tree().exists('/map/k'));
  });

  it('can be renewed and removed, but not after it has passed', async () => {
    const map = await open(sim.node(1));
    await sim.run(Promise.all([...'abc'].map((key) => map.set(key, 1, { ttl: 1000 }))));
    await sim.advance(500);
    await sim.run(Promise.all([map.expire('a', 2000), map.expire('b', Number.POSITIVE_INFINITY)]));
    await sim.advance(510);
    expect([await sim.run(map.expire('c', 9000)), [...map.keys()].sort()]).toEqual([false, ['a', 'b']]);
    await sim.advance(1500);
    expect([...map]).toEqual([['b', 1]]);
    await rejection(map.expire('b', undefined as never)).toMatchObject({ code: 'BAD_ARGUMENTS' });
  });
});

describe('concurrent writes of a map', () => {
  it('share transactions, and each gets its own result or error in call order', async () => {
    const own = await sim.openSession(1);
    let sent = 0;
    const map = await open(replaced(own, { multi: (...args) => ++sent && own.multi(...args) }));
    const calls = Array.from({ length: 300 }, (_, i) =>
      map.update(`${i % 3}`, (n = 0) => (i === 150 ? JSON.parse('') : n + 1)).catch(({ name }) => name),
    );
    const results = await sim.run(Promise.all(calls));
    expect(results.filter((_, i) => i % 3 === 0).slice(49, 52)).toEqual([50, 'SyntaxError', 51]);
    expect([Object.fromEntries(map), sent]).toEqual([{ 0: 99, 1: 100, 2: 100 }, 1]);
  });

  it('are not refused with one that is too large', async () => {
    const map = await sim.run(SharedMap.open(sim.node(1), '/map', { codec: text }));
    const results = await sim.run(
      Promise.allSettled(['a', 'x'.repeat(2 ** 21), 'b'].map((s, i) => map.update(`${i}`, () => s))),
    );
    expect(results).toMatchObject([{ value: 'a' }, { reason: { code: 'BAD_ARGUMENTS' } }, { value: 'b' }]);
  });
});
