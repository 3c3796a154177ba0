import { beforeAll, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { json, keepSession, Queue, type QueueOptions, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let clock: ReturnType<Simulator['machine']>['clock'];
beforeAll(async () => {
  sim = createSimulation({ seed: 12 });
  await sim.start();
  clock = sim.machine(1).clock;
});

const open = (): Promise<Session> => sim.openSession(1);
const namesIn = (path: string): string[] => sim.node(1).tree.getChildren(path) ?? [];
const queueOf = (session: Session, path: string, options: Partial<QueueOptions<string>> = {}) =>
  new Queue(session, path, { codec: text, clock, ...options });

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

/** Takes and finishes elements until there are none. */
async function drain<T>(queue: Queue<T>): Promise<T[]> {
  const values: T[] = [];
  for (let next = await queue.tryTake(); next !== undefined; next = await queue.tryTake()) {
    values.push(next.value);
    await next.done();
  }
  return values;
}

describe('a queue', () => {
  it('delivers elements by priority, then in FIFO order', async () => {
    const queue = queueOf(await open(), '/queues/order');
    await sim.run(queue.putAll(['c', 'd']));
    await sim.run(queue.put('e'));
    await sim.run(queue.put('f', { priority: 999 }));
    await sim.run(queue.putAll(['a', 'b'], { priority: 5 }));
    expect(await sim.run(queue.counts())).toEqual({ entries: 6, taken: 0, delayed: 0, setAside: 0 });
    expect(await sim.run(drain(queue))).toEqual(['a', 'b', 'c', 'd', 'e', 'f']);
    expect(await sim.run(queue.tryTake())).toBeUndefined();
  });

  it('delivers an element to one consumer at a time, and to the next when the first one dies', async () => {
    const [a, b] = [await open(), await open()];
    const [first, second] = [queueOf(a, '/queues/dying', { label: 'first' }), queueOf(b, '/queues/dying')];
    await sim.run(first.putAll(['one', 'two']));
    const lost = await sim.run(first.take());
    const other = await sim.run(second.take());
    expect([lost.value, other.value, await sim.run(second.tryTake())]).toEqual(['one', 'two', undefined]);
    expect(sim.node(1).tree.getData(`/queues/dying/taken/${lost.id}`)?.text()).toBe('first');
    await sim.run(other.done());
    const waiting = second.take();
    await sim.run(expire(a));
    const again = await sim.run(waiting);
    expect([again.value, again.id, again.token.greaterThan(lost.token)]).toEqual(['one', lost.id, true]);
    await sim.until(() => lost.lost.aborted);
    await expect(sim.run(lost.done())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    await sim.run(again.done());
    expect(await sim.run(second.counts())).toEqual({ entries: 0, taken: 0, delayed: 0, setAside: 0 });
  });

  it('removes an element atomically with its effect', async () => {
    const session = await open();
    const queue = queueOf(session, '/queues/effect');
    await sim.run(queue.put('pay'));
    const delivery = await sim.run(queue.take());
    const paid = { type: 'create', path: '/paid', data: delivery.value } as const;
    await expect(sim.run(delivery.done([paid, { type: 'check', path: '/nowhere' }]))).rejects.toMatchObject({
      code: 'NO_NODE',
      path: '/nowhere',
      results: [null, { code: 'NO_NODE' }],
    });
    expect([sim.node(1).tree.exists('/paid'), delivery.lost.aborted]).toEqual([undefined, false]);
    await sim.run(delivery.done([paid]));
    expect([sim.node(1).tree.getData('/paid')?.text(), namesIn('/queues/effect/entries')]).toEqual(['pay', []]);
    await expect(sim.run(delivery.done())).rejects.toMatchObject({ code: 'NO_NODE' });
    await sim.run(delivery.release());
  });

  it('is consumed by run, which releases an element when the handler fails', async () => {
    const queue = queueOf(await open(), '/queues/run');
    await sim.run(queue.putAll(['a', 'b']));
    await expect(sim.run(queue.run(() => Promise.reject(new Error('broken'))))).rejects.toThrow('broken');
    expect(await sim.run(queue.run(({ value }) => value))).toBe('a');
    expect(await sim.run(queue.run(({ value }) => value))).toBe('b');
    expect(namesIn('/queues/run/entries')).toEqual([]);
  });
});

describe('consumers', () => {
  it('take several elements at once, and leave nothing behind when a wait is aborted', async () => {
    const [a, b] = [await open(), await open()];
    const [queue, other] = [queueOf(a, '/queues/many'), queueOf(b, '/queues/many')];
    await expect(sim.run(queue.take({ timeout: 100 }))).rejects.toMatchObject({
      code: 'OPERATION_TIMEOUT',
      outcome: 'not-done',
    });
    await sim.until(() => namesIn('/queues/many/consumers').length === 0);
    await sim.run(queue.putAll(['a', 'b', 'c', 'd', 'e']));
    const three = await sim.run(queue.takeAll(3));
    const rest = await sim.run(other.takeAll(1000));
    expect([three, rest].map((all) => all.map(({ value }) => value))).toEqual([
      ['a', 'b', 'c'],
      ['d', 'e'],
    ]);
    await sim.run(Promise.all([...three, ...rest].map((delivery) => delivery.release())));
    const all = await sim.run(Promise.all([1, 2, 3, 4, 5].map((n) => (n % 2 === 0 ? queue : other).take())));
    expect(all.map(({ value }) => value).sort()).toEqual(['a', 'b', 'c', 'd', 'e']);
  });

  it('get an empty result only when no element is available', async () => {
    // The leader's client is faster, and takes the first two of the five that the other one wants.
    const follower = sim.servers.find((id) => id !== sim.leader)!;
    const [fast, slow] = await Promise.all(
      [sim.leader!, follower].map(async (id) => queueOf(await sim.openSession(id), '/queues/try')),
    );
    await sim.run(fast.putAll(['a', 'b', 'c', 'd', 'e', 'f', 'g']));
    await sim.until(() => sim.node(follower).tree.getChildren('/queues/try/entries')?.length === 7);
    const calls = [fast, fast, slow, slow, slow, slow, slow].map((queue) => queue.tryTake());
    const found = await sim.run(Promise.all(calls));
    expect(found.map((delivery) => delivery?.value).sort()).toEqual(['a', 'b', 'c', 'd', 'e', 'f', 'g']);
    expect(await sim.run(fast.tryTake())).toBeUndefined();
  });

  it('keep waiting in the next session when one has ended', async () => {
    const kept = keepSession((signal) => sim.node(1).openSession({ signal }), { clock });
    const queue = new Queue(kept, '/queues/kept', { codec: text, clock });
    const waiting = queue.take();
    await sim.until(() => namesIn('/queues/kept/consumers').length === 1);
    await sim.run(expire(kept.current!));
    await sim.until(() => namesIn('/queues/kept/consumers').length === 1);
    await sim.run(queue.put('late'));
    expect((await sim.run(waiting)).value).toBe('late');
    await sim.run(kept.close());
  });
});

/** Counts the calls of a session that read the children of a folder. */
function countReads(session: Session, folder: string): () => number {
  const { getChildren } = session;
  let count = 0;
  session.getChildren = (path, options) => {
    if (path === folder) count++;
    return getChildren.call(session, path, options);
  };
  return () => count;
}

describe('many', () => {
  it('elements are not listed for each take', async () => {
    const [session, other] = [await open(), await open()];
    const [queue, second] = [queueOf(session, '/queues/long'), queueOf(other, '/queues/long')];
    const values = Array.from({ length: 1200 }, (_, n) => `${n}`);
    await sim.run(queue.putAll(values));
    const reads = countReads(session, '/queues/long/entries');
    const taken: string[] = [];
    for (let i = 0; i < 20; i++) {
      for (const one of [queue, second]) {
        const delivery = await sim.run(one.take());
        taken.push(delivery.value);
        await sim.run(delivery.done());
      }
    }
    expect(taken).toEqual(values.slice(0, 40));
    expect(reads()).toBe(1);
    // Another client leaves a gap.
    const gap = await sim.run(second.takeAll(100));
    await sim.run(Promise.all(gap.map((delivery) => delivery.done())));
    expect((await sim.run(queue.take())).value).toBe('140');
  });

  it('consumers wait, and one element wakes two of them', async () => {
    const sessions = await Promise.all(Array.from({ length: 20 }, open));
    const waits = sessions.map((session) => queueOf(session, '/queues/herd').take());
    await sim.until(() => namesIn('/queues/herd/consumers').length === 20);
    await sim.advance(10);
    const reads = sessions.map((session) => countReads(session, '/queues/herd/entries'));
    await sim.run(queueOf(await open(), '/queues/herd').put('one'));
    expect((await sim.run(Promise.race(waits))).value).toBe('one');
    await sim.advance(100);
    expect(reads.filter((count) => count() > 0)).toHaveLength(2);
  });

  it('consumers make progress when the first waiter stalls', async () => {
    const idle = sim.client('idle');
    const stuck = new Queue(await idle.connect({ timeout: 40_000 }), '/queues/stuck', {
      codec: text,
      clock: sim.machine(idle.id).clock,
    });
    stuck.take().catch(() => {});
    await sim.until(() => namesIn('/queues/stuck/consumers').length === 1);
    const queue = queueOf(await open(), '/queues/stuck');
    const waiting = queue.take();
    await sim.until(() => namesIn('/queues/stuck/consumers').length === 2);
    sim.pause(idle.id, 20_000);
    await sim.run(queue.put('urgent'));
    const began = sim.now;
    expect((await sim.run(waiting)).value).toBe('urgent');
    expect(sim.now - began).toBeLessThan(5000);
  });
});

describe('a delayed element', () => {
  it('is delivered when it is due, and then by priority', async () => {
    const [a, b] = [await open(), await open()];
    const [producer, consumer] = [queueOf(a, '/queues/delayed'), queueOf(b, '/queues/delayed')];
    const waiting = consumer.take();
    await sim.run(producer.put('later', { delay: 5000 }));
    const began = sim.now;
    await sim.run(producer.put('soon', { delay: 1000 }));
    expect((await sim.run(waiting)).value).toBe('soon');
    expect(sim.now - began).toBeGreaterThanOrEqual(999);
    expect(await sim.run(consumer.tryTake())).toBeUndefined();
    expect((await sim.run(consumer.take())).value).toBe('later');
    expect(sim.now - began).toBeLessThan(5100);
    await sim.run(producer.put('urgent', { delay: 10, priority: 1 }));
    await sim.run(producer.put('plain'));
    await sim.advance(20);
    expect((await sim.run(consumer.take())).value).toBe('urgent');
  });

  it('can be one that a consumer releases with a delay', async () => {
    const queue = queueOf(await open(), '/queues/retry');
    await sim.run(queue.putAll(['fails', 'works']));
    const failed = await sim.run(queue.take());
    await sim.run(failed.release({ delay: 2000 }));
    expect(await sim.run(drain(queue))).toEqual(['works']);
    expect(await sim.run(queue.counts())).toMatchObject({ entries: 0, delayed: 1 });
    expect((await sim.run(queue.take())).value).toBe('fails');
  });
});

describe('a queue with a limit', () => {
  it('refuses an element or lets its producer wait, and counts delayed elements', async () => {
    const [a, b] = [await open(), await open()];
    const [queue, other] = [queueOf(a, '/queues/full', { limit: 3 }), queueOf(b, '/queues/full', { limit: 3 })];
    await sim.run(queue.putAll(['a', 'b']));
    await sim.run(queue.put('c', { delay: 60_000 }));
    expect(await sim.run(queue.tryPut('d'))).toBe(false);
    await expect(sim.run(queue.put('d', { timeout: 100 }))).rejects.toMatchObject({
      code: 'OPERATION_TIMEOUT',
      outcome: 'not-done',
    });
    await sim.until(() => namesIn('/queues/full/producers').length === 0);
    const waits = [queue.put('e')];
    await sim.until(() => namesIn('/queues/full/producers').length === 1);
    waits.push(other.put('f'));
    await sim.until(() => namesIn('/queues/full/producers').length === 2);
    expect(await sim.run(queue.run(({ value }) => value))).toBe('a');
    await sim.run(waits[0]);
    await sim.advance(100);
    expect(await sim.run(queue.counts())).toMatchObject({ entries: 2, delayed: 1 });
    expect(await sim.run(queue.run(({ value }) => value))).toBe('b');
    await sim.run(waits[1]);
    expect(await sim.run(drain(queue))).toEqual(['e', 'f']);
    await expect(queue.putAll(['1', '2', '3', '4'])).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });

  it('never exceeds it, however many producers there are', async () => {
    const queues = (await Promise.all(Array.from({ length: 5 }, open))).map((session) =>
      queueOf(session, '/queues/race', { limit: 4 }),
    );
    const results = await sim.run(Promise.all(queues.flatMap((queue) => [queue.tryPut('a'), queue.tryPut('b')])));
    expect(results.filter((hasPut) => hasPut)).toHaveLength(4);
    expect(namesIn('/queues/race/entries')).toHaveLength(4);
  });

  it('counts an element that is moved while a producer counts', async () => {
    const [a, b] = [await open(), await open()];
    const [producer, consumer] = [queueOf(a, '/queues/moved', { limit: 1 }), queueOf(b, '/queues/moved')];
    await sim.run(producer.put('a'));
    const delivery = await sim.run(consumer.take());
    const { exists } = a;
    let counts = 0;
    a.exists = async (path, options) => {
      // The producer has seen no delayed element, and counts the others next.
      if (path === '/queues/moved/entries' && ++counts === 2) await delivery.release({ delay: 60_000 });
      return exists.call(a, path, options);
    };
    expect(await sim.run(producer.tryPut('b'))).toBe(false);
    expect(await sim.run(consumer.counts())).toMatchObject({ entries: 0, delayed: 1 });
  });
});

describe('a put that waits for room', () => {
  it('delays no tryPut, and keeps its place', async () => {
    const path = '/queues/behind';
    const queue = queueOf(await open(), path, { limit: 2 });
    await sim.run(Promise.all([queue.put('a', { id: 'a' }), queue.put('b')]));
    const waiting = queue.putAll(['c', 'd']);
    const tries = () =>
      Promise.all([queue.tryPut('x'), queue.tryPut('x', { id: 'a' }), queue.tryPut('x', { id: 'x' })]);
    expect(await sim.run(tries())).toEqual([false, true, false]);
    await sim.until(() => namesIn(`${path}/producers`).length === 1);
    const tickets = namesIn(`${path}/producers`);
    await sim.run(queue.run(() => {}));
    expect(await sim.run(tries())).toEqual([false, false, false]);
    expect(namesIn(`${path}/producers`)).toEqual(tickets);
    await sim.run(Promise.all([queue.run(() => {}), waiting]));
    expect(await sim.run(drain(queue))).toEqual(['c', 'd']);
  });

  it('and for a stalled producer precedes a tryPut, if both fit', async () => {
    const path = '/queues/stalled';
    const session = await open();
    const queue = queueOf(session, path, { limit: 2 });
    await sim.run(queue.putAll(['a', 'b']));
    await sim.run(session.createPath(`${path}/producers`));
    await sim.run(session.create(`${path}/producers/stalled-next-`, '', { mode: 'ephemeralSequential' }));
    const waiting = queue.put('c');
    await sim.until(() => namesIn(`${path}/producers`).length === 2);
    await sim.run(drain(queue));
    expect(await sim.run(Promise.all([queue.tryPut('d', { timeout: 1000 }), waiting]))).toEqual([true, undefined]);
    expect(await sim.run(drain(queue))).toEqual(['c', 'd']);
  });
});

describe('an element that cannot be used', () => {
  it('is dead-lettered and reported, and blocks no other', async () => {
    const session = await open();
    const queue = new Queue(session, '/queues/odd', { codec: json<number>(), clock });
    const told: unknown[] = [];
    queue.on('unreadable', ({ code, path }) => told.push([code, path]));
    await sim.run(queueOf(session, '/queues/odd').putAll(['1', '{', '2']));
    expect(await sim.run(drain(queue))).toEqual([1, 2]);
    await sim.until(() => told.length === 1);
    expect(told).toEqual([['MARSHALLING_ERROR', expect.stringMatching(/^\/queues\/odd\/entries\/entry-100-\d+$/)]]);
    expect(await sim.run(queue.counts())).toEqual({ entries: 0, taken: 0, delayed: 0, setAside: 1 });
    expect(await sim.run(queue.restore())).toBe(1);
    const raw = await sim.run(queueOf(session, '/queues/odd').take());
    expect(raw.value).toBe('{');
    await sim.run(raw.setAside());
    expect(await sim.run(queue.counts())).toEqual({ entries: 0, taken: 0, delayed: 0, setAside: 1 });
  });

  it('is refused when it is put, with the reason', async () => {
    const session = await open();
    const refused = (make: () => unknown, reason: string) =>
      expect(make).toThrow(
        expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }),
      );
    refused(() => new Queue(session, '/refused', undefined as never), 'option codec');
    refused(() => new Queue(session, '/refused', { codec: 'json' as never }), 'not "json"');
    refused(() => queueOf(session, '/refused', { limit: 0 }), 'a positive integer, not 0');
    refused(() => queueOf(undefined as never, '/refused'), 'must be a session');
    const queue = queueOf(session, '/refused');
    const calls: [Promise<unknown>, string][] = [
      [queue.put(7 as never), '7 is not a string'],
      [queue.put('a', { priority: 1000 }), 'from 0 to 999, not 1000'],
      [queue.put('a', { delay: -1 }), 'non-negative number of ms, not -1'],
      [queue.putAll('abc' as never), 'an array of elements'],
      [queue.takeAll(0), '1 to 1000 elements, not 0'],
      [queue.run('work' as never), 'must be a function'],
    ];
    for (const [call, reason] of calls) {
      await expect(call).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) });
    }
    expect(sim.node(1).tree.exists('/refused')).toBeUndefined();
    await sim.run(session.createPath('/queues/foreign/lock-0000000001'));
    await expect(sim.run(queueOf(session, '/queues/foreign').put('a'))).rejects.toMatchObject({
      code: 'BAD_ARGUMENTS',
    });
    expect(namesIn('/queues/foreign')).toHaveLength(1);
  });
});
