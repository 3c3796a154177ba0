import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { NamedHeap } from '../../../../src/io/async/named-heap.ts';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

/** How many recursive watches a session has. */
function countWatches(session: Session): () => number {
  const watch = session.watch.bind(session);
  const stops = new Set<unknown>();
  session.watch = ((path, listener, options) => {
    const stop = watch(path, listener, options);
    if (options?.recursive) stops.add(stop);
    return () => {
      stops.delete(stop);
      stop();
    };
  }) as Session['watch'];
  return () => stops.size;
}

describe('a long queue', () => {
  it('is listed once by all Queue objects of a slow consumer, which sees urgent elements at once', async () => {
    const [session, producer] = [await open(), queueOf(await open())];
    await run(producer.putAll(numbered(300)));
    const lists = countCalls(session, 'getChildren', /entries$/);
    const next = () => run(queueOf(session).run(({ value }) => value));
    for (let i = 0; i < 3; i++) {
      expect(await next()).toBe(`${i}`);
      await bed.sim.advance(1500);
      await run(producer.put('plain'));
      await run(producer.put('urgent', { priority: 10 - i }));
      expect(await next()).toBe('urgent');
    }
    expect(lists()).toBe(1);
  });

  it('is no longer watched when it is short, or when nobody takes from it', async () => {
    const session = await open();
    const watches = countWatches(session);
    const queue = queueOf(session);
    await run(queue.putAll(numbered(110)));
    await run(queue.run(() => {}));
    expect(watches()).toBe(1);
    await bed.sim.advance(10 * 60_000);
    expect(watches()).toBe(0);
    const some = await run(queue.takeAll(70));
    expect(watches()).toBe(1);
    await run(Promise.all(some.map((delivery) => delivery.done())));
    expect([(await run(queue.take())).value, watches()]).toEqual(['71', 0]);
  });

  it('is listed again if the server withholds events', async () => {
    const session = await open();
    session.watch = (() => () => {}) as never;
    const queue = queueOf(session);
    await run(queue.putAll(numbered(200)));
    await run(queue.run(() => {}));
    await run(queue.put('urgent', { priority: 1 }));
    expect((await run(queue.take())).value).toBe('urgent');
  });

  it('of delayed elements is listed once by an idle consumer', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.putAll(numbered(300), { delay: 86_400_000 }));
    const lists = countCalls(session, 'getChildren', /delayed$/);
    const waiting = queue.take();
    await bed.sim.advance(10_000);
    await run(queue.put('soon', { delay: 2000 }));
    expect([(await run(waiting)).value, lists()]).toEqual(['soon', 1]);
  });

  it.each([0, 60_000])('over the reply limit gives one error, with a delay of %d', async (delay) => {
    await run(queueOf(await open()).putAll(numbered(300), { delay }));
    const session = await run(bed.sim.connect({ maxReplyBytes: 4000 }));
    const queue = queueOf(session);
    const lists = countCalls(session, 'getChildren', /(entries|delayed)$/);
    const error = {
      code: 'MARSHALLING_ERROR',
      message: expect.stringMatching(/too many elements in \/queue\/.*maxReplyBytes/),
    };
    await expect(run(queue.take())).rejects.toMatchObject(error);
    await bed.sim.advance(5000);
    await expect(run(queue.work(() => {}))).rejects.toMatchObject(error);
    expect([lists(), session.state]).toEqual([1, 'connected']);
  });
});

it('an aborted take sends no further requests', async () => {
  const session = await open();
  const queue = queueOf(session);
  await run(queue.putAll(numbered(3)));
  const stop = new AbortController();
  const { exists } = session;
  session.exists = (...args) => {
    stop.abort();
    return exists.apply(session, args);
  };
  const calls = [countCalls(session, 'getChildren'), countCalls(session, 'multi')];
  await expect(run(queue.take({ signal: stop.signal }))).rejects.toMatchObject({ code: 'ABORTED' });
  await bed.sim.advance(2000);
  expect(calls.map((count) => count())).toEqual([0, 0]);
});

describe('concurrent puts', () => {
  it.each([1000, Number.POSITIVE_INFINITY])(
    'share transactions and keep their order with a limit of %d',
    async (limit) => {
      const session = await open();
      const queue = queueOf(session, { limit });
      const transactions = countCalls(session, 'multi');
      await run(Promise.all(numbered(100).map((value) => queue.put(value))));
      expect(transactions()).toBeLessThan(10);
      expect((await run(queue.takeAll(100))).map(({ value }) => value)).toEqual(numbered(100));
    },
  );

  it('keep their order in a full queue, and an aborted one does not block the rest', async () => {
    const session = await open();
    const queue = queueOf(session, { limit: 3 });
    await run(queue.putAll(['a', 'b']));
    const large = queue.putAll(['x', 'y'], { timeout: 500 });
    const puts = Promise.all(numbered(20).map((value) => queue.put(value)));
    await expect(run(large)).rejects.toMatchObject({
      outcome: 'not-done',
      message: expect.stringMatching(/\/queue: .* full at its limit of 3/),
    });
    await bed.sim.until(() => namesIn('entries').length === 3);
    const transactions = countCalls(session, 'multi');
    const [consumer, values] = [queueOf(await open()), [] as string[]];
    while (values.length < 22) values.push(await run(consumer.run(({ value }) => value)));
    await run(puts);
    expect(values).toEqual(['a', 'b', ...numbered(20)]);
    expect(transactions()).toBeLessThan(25);
  });

  it('fail independently of each other', async () => {
    const session = await open();
    await run(session.createPath(`${PATH}/delayed`, '', { acl: [{ perms: 1, scheme: 'world', id: 'anyone' }] }));
    const queue = queueOf(session);
    const results = await run(Promise.allSettled([queue.put('a'), queue.put('b', { delay: 10 }), queue.put('c')]));
    expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { code: 'NO_AUTH' } }, { status: 'fulfilled' }]);
    expect(namesIn('entries')).toHaveLength(2);
  });
});

it('the heap agrees with a sorted list', () => {
  const heap = new NamedHeap<{ name: string; key: number }>((a, b) => a.key - b.key);
  const model = new Map<string, number>();
  const { chance } = bed.sim;
  for (let i = 0; i < 2000; i++) {
    const [name, key] = [`${chance.between(0, 100)}`, chance.between(0, 1000)];
    if (chance.chance(0.4)) {
      heap.remove(name);
      model.delete(name);
    } else {
      heap.add({ name, key });
      model.set(name, key);
    }
    expect(heap.first(5).map((item) => item.key)).toEqual([...model.values()].sort((a, b) => a - b).slice(0, 5));
  }
});
