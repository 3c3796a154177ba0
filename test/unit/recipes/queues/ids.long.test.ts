import { assert, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { json, type Queue } from 'zab-ensemble/recipes';
import { replaced } from '../support/old-server.ts';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

const links = (): number[] => [namesIn('marks/ids').length, namesIn('marks/tags').length];
const valuesIn = async (queue: Queue<string>): Promise<string[]> =>
  (await run(queue.takeAll(1000))).map(({ value }) => value);

/** Completes every element as kazoo does. */
const consumeWithoutIds = (session: Session): Promise<unknown> =>
  run(session.multi(namesIn('entries').map((name) => ({ type: 'delete', path: `${PATH}/entries/${name}` }))));

it('puts and removals of an id take effect in call order', async () => {
  const queue = queueOf(await open());
  const put = (value: string) => queue.put(value, { id: 'a' });
  const results = Promise.all([put('1'), put('2'), queue.remove('a'), put('3'), queue.remove('a'), put('4'), put('5')]);
  expect(await run(results)).toEqual([true, false, true, true, true, true, false]);
  expect(await valuesIn(queue)).toEqual(['4']);
});

describe('a repeated put', () => {
  it('is ignored in every state of the element, until it is completed', async () => {
    const [queue, other] = [queueOf(await open()), queueOf(await open())];
    const again = (): Promise<boolean> => run(other.put('again', { id: 'a', priority: 1 }));
    expect(await run(queue.put('first', { id: 'a', delay: 100 }))).toBe(true);
    expect(await again()).toBe(false);
    const delivery = await run(queue.take());
    expect([delivery.callerId, await again()]).toEqual(['a', false]);
    await run(delivery.release({ delay: 100 }));
    expect(await again()).toBe(false);
    await run((await run(queue.take())).setAside());
    expect(await again()).toBe(false);
    await run(queue.restore());
    expect(await again()).toBe(false);
    expect(await run(queue.run(({ value, callerId }) => [value, callerId]))).toEqual(['first', 'a']);
    expect([links(), await again()]).toEqual([[0, 0], true]);
  });

  it("is ignored through a worker's retries and as a dead letter, until that is discarded", async () => {
    const queue = queueOf(await open());
    const [stop, seen] = [new AbortController(), [] as unknown[]];
    queue.on('failed', (_error, { callerId, attempt }) => seen.push([callerId, attempt]));
    queue.on('deadLetter', ({ callerId }) => stop.abort(seen.push(callerId)));
    await run(queue.put('x', { id: 'a' }));
    await run(queue.work(() => Promise.reject(new Error('no')), { attempts: 2, signal: stop.signal }));
    expect(seen).toEqual([['a', 1], ['a', 2], 'a']);
    expect(await run(queue.put('x', { id: 'a' }))).toBe(false);
    const { value: letter } = await run(queue.deadLetters().next());
    expect(letter).toMatchObject({ callerId: 'a', attempts: 2 });
    await run(queue.discard(letter.id));
    expect([links(), await run(queue.put('x', { id: 'a' }))]).toEqual([[0, 0], true]);
  });

  it("is ignored for `keepId` ms after the first, by the leader's clock", async () => {
    const { clock } = bed.sim.machine(1);
    const queue = queueOf(await open());
    const ahead = queueOf(await open(), { clock: replaced(clock, { wall: () => clock.wall() + 86_400_000 }) });
    await run(queue.put('x', { id: 'a', keepId: 10_000, delay: 4000 }));
    await run(queue.run(() => {}));
    await bed.sim.advance(4000);
    expect([await run(ahead.put('x', { id: 'a' })), await run(queue.remove('a'))]).toEqual([false, false]);
    await bed.sim.advance(2000);
    expect([await run(ahead.put('x', { id: 'a' })), links()]).toEqual([true, [1, 1]]);
  });

  it('does not wait for capacity, even behind other puts', async () => {
    const queue = queueOf(await open(), { limit: 1 });
    expect(await run(Promise.all([queue.put('x', { id: 'a' }), queue.put('y', { id: 'a' })]))).toEqual([true, false]);
    const waiting = queue.put('z', { id: 'b' });
    await bed.sim.until(() => namesIn('producers').length === 1);
    expect(await run(queue.put('y', { id: 'a' }))).toBe(false);
    expect(await run(Promise.all(['a', 'c'].map((id) => queue.tryPut('y', { id }))))).toEqual([true, false]);
    await run(queue.remove('a'));
    expect([await run(waiting), await valuesIn(queue)]).toEqual([true, ['z']]);
  });

  it.each([1, Number.POSITIVE_INFINITY])('from many sessions at once stores one element (limit %d)', async (limit) => {
    const queues = [await open(), await open(), await open()].map((session) => queueOf(session, { limit }));
    const results = await run(Promise.all([...queues, ...queues].map((queue) => queue.put('x', { id: 'a' }))));
    expect([results.filter(Boolean).length, namesIn('entries').length]).toEqual([1, 1]);
  });

  it('with tryPut is not refused because the first one has filled the queue', async () => {
    const queues = [await open(), await open()].map((session) => queueOf(session, { limit: 1 }));
    expect(await run(Promise.all(queues.map((queue) => queue.tryPut('x', { id: 'a' }))))).toEqual([true, true]);
  });
});

it('any string is an id, and no two are the same', async () => {
  const queue = queueOf(await open());
  const ids = ['', '.', '..', '/', 'a/b', '%2f;', '\0', '\ud800', '\ufffd', '😀', 'é', 'e\u0301', 'x'.repeat(50_000)];
  const putAll = (): Promise<boolean[]> => run(Promise.all(ids.map((id) => queue.put('x', { id }))));
  expect([await putAll(), await putAll()]).toEqual([ids.map(() => true), ids.map(() => false)]);
  expect((await run(queue.takeAll(100))).map(({ callerId }) => callerId)).toEqual(ids);
});

it.each([1000, Number.POSITIVE_INFINITY])(
  'concurrent puts with and without ids share transactions and keep their order (limit %d)',
  async (limit) => {
    const session = await open();
    const queue = queueOf(session, { limit });
    const transactions = countCalls(session, 'multi');
    await run(Promise.all(numbered(100).map((value, i) => queue.put(value, { id: i % 2 ? value : undefined }))));
    expect(transactions()).toBeLessThan(15);
    await run(queue.put('last'));
    await run(queue.put('urgent', { id: 'u', priority: 1 }));
    expect(await valuesIn(queue)).toEqual(['urgent', ...numbered(100), 'last']);
  },
);

it('remove takes out a waiting, delayed or dead element, but not a claimed one', async () => {
  const queue = queueOf(await open());
  const ids = ['dead', 'claimed', 'waiting', 'delayed'];
  for (const id of ids) await run(queue.put(id, { id, keepId: 60_000, delay: id === 'delayed' ? 60_000 : 0 }));
  await run((await run(queue.take())).setAside());
  const claimed = await run(queue.take());
  const results = await run(Promise.all([...ids, 'unknown'].map((id) => queue.remove(id))));
  expect(results).toEqual([true, false, true, true, false]);
  expect(await run(queue.counts())).toEqual({ entries: 1, taken: 1, delayed: 0, setAside: 0 });
  await run(claimed.release());
  expect([await run(queue.remove('claimed')), links()]).toEqual([true, [0, 0]]);
});

it('remove works before any element was claimed', async () => {
  const queue = queueOf(await open());
  await run(queue.put('x', { id: 'a' }));
  expect([await run(queue.remove('a')), namesIn('entries')]).toEqual([true, []]);
});

describe('the records of ids', () => {
  it('stay bounded when consumers do not know them, even with short-lived producers', async () => {
    const consumer = await open();
    for (let round = 0; round < 12; round++) {
      const session = await open();
      await run(Promise.all(numbered(40).map((id) => queueOf(session).put('x', { id: `${round}-${id}` }))));
      await run(session.close());
      await consumeWithoutIds(consumer);
      expect(Math.max(...links())).toBeLessThanOrEqual(64 + 40);
    }
    expect(await run(queueOf(consumer).put('x', { id: '11-0' }))).toBe(true);
  });

  it('are swept only when they are no longer kept', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(Promise.all(numbered(80).map((id, i) => queue.put('x', { id, keepId: i < 10 ? 60_000 : 1000 }))));
    await consumeWithoutIds(session);
    await bed.sim.advance(2000);
    await run(queue.put('x', { id: 'new' }));
    expect([links(), await run(queue.put('x', { id: '0' }))]).toEqual([[11, 11], false]);
  });

  it('do not pass to later elements of the same name', async () => {
    const session = await open();
    const queue = queueOf(session);
    const recreate = async (): Promise<void> => {
      await consumeWithoutIds(session);
      await run(session.delete(`${PATH}/entries`));
    };
    await run(queue.put('old', { id: 'a' }));
    await recreate();
    expect(await run(queue.put('new', { id: 'b' }))).toBe(true);
    await recreate();
    await run(queue.putAll(numbered(5)));
    expect((await run(queue.takeAll(5))).map(({ callerId }) => callerId)).toEqual(Array(5).fill(undefined));
    expect([await run(queue.remove('b')), await run(queue.put('x', { id: 'b' }))]).toEqual([false, true]);
  });

  it.each(['ids', 'tags'])('can lose their %s without blocking an element', async (directory) => {
    const session = await open();
    const queue = queueOf(session);
    for (const id of ['a', 'b']) await run(queue.put(id, { id }));
    const [first, second] = await run(queue.takeAll(2));
    const parent = `${PATH}/marks/${directory}`;
    for (const name of namesIn(`marks/${directory}`)) await run(session.delete(`${parent}/${name}`));
    await run(session.delete(parent));
    await run(Promise.all([first.done(), second.release({ delay: 10 })]));
    expect(await run(queue.run(({ value }) => value))).toBe('b');
    expect(await run(queue.put('x', { id: 'a' }))).toBe(true);
  });
});

it('a failing operation of done is reported alone, and the id stays in use', async () => {
  const queue = queueOf(await open());
  await run(queue.put('x', { id: 'a' }));
  const delivery = await run(queue.take());
  const done = delivery.done([{ type: 'delete', path: '/missing' }]);
  await expect(run(done)).rejects.toMatchObject({ path: '/missing', results: [{ code: 'NO_NODE' }] });
  expect(await run(queue.put('x', { id: 'a' }))).toBe(false);
});

it.each<[string, (queue: Queue<string>) => Promise<unknown>]>([
  ['the id must be a string', (queue) => queue.put('x', { id: 5 as never })],
  ['the id must be a string', (queue) => queue.remove(undefined as never)],
  ['keepId requires an id', (queue) => queue.put('x', { keepId: 5 })],
  ['keepId must be', (queue) => queue.put('x', { id: 'a', keepId: -1 })],
  ['cannot be stored', (queue) => queue.put(5 as never, { id: 'a' })],
  ['cannot be stored', (queue) => queue.putAll(['x', 5 as never])],
])('"%s" is reported before anything is written', async (message, call) => {
  await expect(run(call(queueOf(await open())))).rejects.toMatchObject({
    code: 'BAD_ARGUMENTS',
    message: expect.stringContaining(message),
  });
  expect(bed.sim.node(1).tree.exists(PATH)).toBeUndefined();
});

it('a value that the check of the codec rejects is not written, and does not use its id', async () => {
  const check = (value: unknown): string => (value === 'good' ? value : assert.fail('it is bad'));
  const queue = queueOf(await open(), { codec: json(check) });
  for (const put of [
    () => queue.put('bad', { id: 'a' }),
    () => queue.tryPut('bad'),
    () => queue.putAll(['good', 'bad']),
  ])
    await expect(run<unknown>(put())).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
  expect([bed.sim.node(1).tree.exists(PATH), await run(queue.put('good', { id: 'a' }))]).toEqual([undefined, true]);
});
