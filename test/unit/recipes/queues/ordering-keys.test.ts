import { describe, expect, it } from 'vitest';
import type { MultiOperation, Session } from 'zab-ensemble';
import { bytes, type Delivery, json, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { storedKey } from '../../../../src/recipes/queues/ordering-keys.ts';
import { Meter } from '../support/meter.ts';
import { numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

const [A, B] = [{ orderingKey: 'a' }, { orderingKey: 'b' }];
const next = async (queue: Queue<string>): Promise<Delivery<string>> => (await run(queue.tryTake()))!;

/** Completes the available elements one at a time. */
async function drain(queue: Queue<string>): Promise<string[]> {
  const values: string[] = [];
  for (let job = await next(queue); job !== undefined; job = await next(queue)) {
    values.push(job.value);
    await run(job.done());
  }
  return values;
}

/** A consumer watches a long queue instead of listing it. */
const lengthen = (session: Session): Promise<unknown> =>
  run(session.multi(numbered(101).map((i) => ({ type: 'create', path: `${PATH}/entries/padding-${i}` }))));

describe.each(['in process', 'over the network', 'in a long queue'])('the elements of a key, %s,', (how) => {
  async function queues(): Promise<Queue<string>[]> {
    const sessions = [];
    for (let i = 0; i < 2; i++) sessions.push(await (how === 'in process' ? open() : run(bed.sim.connect())));
    await run(sessions[0].createPath(`${PATH}/entries`));
    if (how === 'in a long queue') await lengthen(sessions[0]);
    return sessions.map((session) => new Queue(session, PATH, { codec: text }).on('deadLetter', () => {}));
  }

  it('go to one consumer at a time, and delay no other', async () => {
    const [one, two] = await queues();
    await run(one.putAll(['a1', 'a2'], A));
    await run(one.putAll(['b1', 'b2'], B));
    await run(one.put('plain'));
    const jobs = await run(one.takeAll(10));
    expect(jobs.map(({ value, orderingKey }) => `${value} ${orderingKey}`)).toEqual([
      'a1 a',
      'b1 b',
      'plain undefined',
    ]);
    expect(await next(two)).toBeUndefined();
    const waiting = two.take();
    await run(jobs[1].done());
    expect((await run(waiting)).value).toBe('b2');
    await run(jobs[0].release());
    expect(await drain(two)).toEqual(['a1', 'a2']);
  });

  it('wait for a retry, without a worker', async () => {
    const [one, two] = await queues();
    await run(one.putAll(['a1', 'a2'], A));
    await run(one.putAll(['b1', 'b2'], B));
    const calls: string[] = [];
    const times: number[] = [];
    const stop = new AbortController();
    const work = (queue: Queue<string>): Promise<void> =>
      queue
        .on('failed', (_, { orderingKey }) => calls.push(`failed ${orderingKey}`))
        .work(
          ({ value }, attempt) => {
            calls.push(`${value}/${attempt}`);
            if (value === 'a1') times.push(bed.sim.now);
            if (value === 'a1' && attempt < 3) throw new Error('refused');
            if (value === 'a2') stop.abort();
          },
          { signal: stop.signal },
        );
    const first = work(one);
    await bed.sim.until(() => calls.includes('b2/1'));
    await run(Promise.all([first, work(two)]));
    expect(calls).toEqual(['a1/1', 'failed a', 'b1/1', 'b2/1', 'a1/2', 'failed a', 'a1/3', 'a2/1']);
    expect([times[1] - times[0], times[2] - times[1]].map((ms) => Math.floor(ms / 1000))).toEqual([1, 2]);
  });

  it('go on after a dead letter, which is retried at their end', async () => {
    const [one, two] = await queues();
    await run(Promise.all(['a1', 'a2', 'a3'].map((id) => one.put(id, { id, ...A }))));
    await run((await next(one)).setAside('gone'));
    const [letter] = await run(Array.fromAsync(two.deadLetters()));
    expect(letter).toMatchObject({ callerId: 'a1', orderingKey: 'a', value: 'a1', error: 'gone' });
    expect(text.decode(letter.data)).toBe('a1');
    expect(await run(two.retry('a1'))).toBe(true);
    expect(await drain(one)).toEqual(['a2', 'a3', 'a1']);
  });
});

it('busy keys alternate, also with later elements', async () => {
  const queue = queueOf(await open());
  await run(queue.putAll(['a1', 'a2', 'a3'], A));
  await run(queue.putAll(['b1', 'b2', 'b3'], B));
  await run(queue.put('plain'));
  expect(await drain(queue)).toEqual(['a1', 'b1', 'plain', 'a2', 'b2', 'a3', 'b3']);
});

it('the end of a session returns the first element before the second', async () => {
  const [session, other] = [await open(), queueOf(await open())];
  await run(other.putAll(['a1', 'a2'], A));
  await next(queueOf(session));
  expect(await next(other)).toBeUndefined();
  await run(session.close());
  expect(await drain(other)).toEqual(['a1', 'a2']);
});

it.each([false, true])(
  'an element whose number was reserved long before overtakes none (started: %s)',
  async (starts) => {
    const [slow, fast] = [await open(), queueOf(await open())];
    await run(fast.put('first', { id: 'first' }).then(() => fast.run(() => {})));
    const [reached, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const multi = slow.multi.bind(slow);
    slow.multi = (async (operations: MultiOperation[], options) => {
      if (operations.some(({ path }) => path.includes('/entries/key-'))) {
        reached.resolve();
        await resume.promise;
      }
      return multi(operations, options);
    }) as Session['multi'];
    const late = queueOf(slow).put('late', { id: 'late', ...A });
    await run(reached.promise);
    await run(fast.put('early', A));
    const job = starts ? await next(fast) : undefined;
    resume.resolve();
    await run(late);
    expect(namesIn('entries').map((name) => bed.sim.node(1).tree.getData(`${PATH}/entries/${name}`)?.text())).toContain(
      '"a"\nlate',
    );
    const other = queueOf(await open());
    if (job !== undefined) expect(await next(other)).toBeUndefined();
    await run(Promise.resolve(job?.release()));
    expect(await drain(other)).toEqual(['early', 'late']);
  },
);

it('a view that has only a part of the events of a backoff still has the head', async () => {
  const [holder, session] = [queueOf(await open()), await open()];
  await run(holder.putAll(['a1', 'a2'], A));
  await lengthen(session);
  // The network can separate the events of one transaction, and a search can run between them.
  const found: unknown[] = [];
  const later: (() => void)[] = [];
  const watch = session.watch.bind(session);
  session.watch = ((path, listener, options) =>
    watch(
      path,
      (event) => (path.endsWith('entries') ? void later.push(() => listener(event)) : listener(event)),
      options,
    )) as Session['watch'];
  const exists = session.exists.bind(session);
  const job = await next(holder);
  const queue = queueOf(session);
  await next(queue);
  const before = await run(exists(`${PATH}/entries`));
  session.exists = ((path, options) =>
    path === `${PATH}/entries` ? Promise.resolve(before) : exists(path, options)) as Session['exists'];
  await run(job.release({ delay: 60_000 }));
  for (const deliver of later.splice(0)) {
    deliver();
    found.push(
      await run(
        queue.take({ timeout: 100 }).then(
          ({ value }) => value,
          ({ code }) => code,
        ),
      ),
    );
  }
  expect(found.length).toBeGreaterThanOrEqual(2);
  expect(new Set(found)).toEqual(new Set(['OPERATION_TIMEOUT']));
});

it.each(['the head is postponed', 'the call times out'])(
  'the order holds if %s while a search reads a line',
  async (what) => {
    const [holder, session] = [queueOf(await open()), await run(bed.sim.connect())];
    await run(holder.putAll(numbered(3), A));
    const job = await next(holder);
    const exists = session.exists.bind(session);
    let pause: Promise<unknown> | undefined;
    session.exists = (async (path, options) => {
      if (path.includes('/entries/key-'))
        await (pause ??=
          what === 'the call times out'
            ? new Promise((resolve) => bed.sim.clock.setTimer(500, () => resolve(0)))
            : job.release({ delay: 1000 }));
      return exists(path, options);
    }) as Session['exists'];
    const queue = new Queue(session, PATH, { codec: text });
    await expect(run(queue.take({ timeout: 200 }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    expect(pause).toBeDefined();
    await run(job.release());
    await bed.sim.advance(2000);
    expect(await drain(queue)).toEqual(numbered(3));
  },
);

it('works with ids, remove, limit and counts, and leaves no znode', async () => {
  const queue = queueOf(await open(), { limit: 4 });
  for (const id of ['a1', 'a2', 'a3', 'a4']) expect(await run(queue.put(id, { id, ...A }))).toBe(true);
  expect(await run(queue.put('again', { id: 'a3', ...B }))).toBe(false);
  expect(await run(queue.tryPut('full', B))).toBe(false);
  const job = await next(queue);
  expect(await run(queue.counts())).toEqual({ entries: 4, taken: 1, delayed: 0, setAside: 0 });
  expect(await run(Promise.all([queue.remove('a1'), queue.remove('a3')]))).toEqual([false, true]);
  await run(job.release({ delay: 60_000 }));
  expect(await run(queue.put('again', { id: 'a1', ...A }))).toBe(false);
  expect(await next(queue)).toBeUndefined();
  const waiting = queue.take();
  expect(await run(queue.remove('a1'))).toBe(true);
  await run((await run(waiting)).release());
  expect(await drain(queue)).toEqual(['a2', 'a4']);
  expect(['entries', 'taken', 'delayed', 'marks/ids', 'marks/tags'].flatMap(namesIn)).toEqual([]);
});

it('transactions that are not awaited keep the order of a key, and complete its elements', async () => {
  const session = await open();
  const queue = queueOf(session);
  const map = await run(SharedMap.open(session, '/map', { codec: text }));
  const other = await run(SharedMap.open(await open(), '/map', { codec: text }));
  // Every second transaction meets a conflict.
  const puts = numbered(20).flatMap((i) => [
    other.set(i, Number(i) % 2 === 0 ? 'changed' : ''),
    map.transaction((tx) => {
      if (Number(i) % 2 === 0) tx.set(i, `${tx.get(i)}`);
      tx.put(queue, i, A);
    }),
  ]);
  await run(Promise.all(puts));
  const job = await next(queue);
  await run(
    map.transaction((tx) => {
      tx.done(job);
      tx.put(queue, 'successor', A);
    }),
  );
  expect([job.value, ...(await drain(queue))]).toEqual([...numbered(20), 'successor']);
});

it('restore keeps the order of the dead letters of a key', async () => {
  const queue = queueOf(await open()).on('deadLetter', () => {});
  await run(Promise.all(numbered(40).map((i) => queue.put(i, { ...A, ...(Number(i) % 2 === 0 && { id: i }) }))));
  for (let i = 0; i < 40; i++) await run(queue.run((job) => job.setAside()));
  expect(await run(queue.restore())).toBe(40);
  expect(await drain(queue)).toEqual(numbered(40));
});

it.each<[string, string[]]>([
  ['numbers that doubles cannot tell apart', numbered(9).map((i) => `${2n ** 62n + BigInt(i)}00`)],
  ['imported numbers that exceed later ones', ['900', '901', '100', '101']],
])('restore keeps that order with %s', async (what, numbers) => {
  const session = await open();
  const queue = queueOf(session);
  const prefix = `${PATH}/set-aside/${storedKey('a', PATH).keyPrefix}entry-100-`;
  const letters = numbers.map(
    (number, i): MultiOperation => ({ type: 'create', path: prefix + number.padStart(22, '0'), data: `"a"\n${i}` }),
  );
  await run(session.createPath(`${PATH}/set-aside`));
  for (const batch of what.includes('doubles')
    ? [[...letters.slice(4), ...letters.slice(0, 4)]]
    : letters.map((one) => [one]))
    await run(session.multi(batch));
  await run(queue.restore());
  expect(await drain(queue)).toEqual(numbered(numbers.length));
});

it('put and tryPut keep the order of a key in a queue with a limit', async () => {
  const queue = queueOf(await open(), { limit: 100 });
  await run(Promise.all(numbered(10).map((value, i) => (i % 2 === 0 ? queue.put(value, A) : queue.tryPut(value, A)))));
  expect(await drain(queue)).toEqual(numbered(10));
});

it('no put passes one with a key that waits for the removal of its id', async () => {
  const queue = queueOf(await open());
  await run(queue.put('old', { id: 'x', ...A }));
  await run(Promise.all([queue.remove('x'), queue.put('first', { id: 'x', ...A }), queue.put('second', A)]));
  expect(await drain(queue)).toEqual(['first', 'second']);
});

it('restore keeps that order if the dead letters do not fit into one request', async () => {
  const queue = queueOf(await open()).on('deadLetter', () => {});
  for (const i of numbered(20)) await run(queue.put(i, { ...A, id: i.padEnd(40_000, 'x') }));
  for (let i = 0; i < 20; i++) await run(queue.run((job) => job.setAside()));
  expect(await run(queue.restore())).toBe(20);
  expect(await drain(queue)).toEqual(numbered(20));
});

it('an element that only another version can decode holds its key back', async () => {
  const session = await open();
  await run(queueOf(session).putAll(['"new"', '1'], A));
  const numbers = new Queue(session, PATH, {
    codec: json((value) => (typeof value === 'number' ? value : expect.fail())),
  });
  expect(await run(numbers.tryTake())).toBeUndefined();
  expect(await drain(queueOf(session))).toEqual(['"new"', '1']);
});

it('a key is any string, and the value keeps its bytes', async () => {
  const queue = new Queue(await open(), PATH, { codec: bytes });
  const keys = ['', '.', 'https://example.org/a?b', '👩‍💻', '\ud800', '\udc00', '"\n', '\0'.repeat(1024), 'a', 'A'];
  const value = Uint8Array.of(34, 10, 255, 0);
  for (const orderingKey of keys) await run(queue.putAll([value, value], { orderingKey }));
  const jobs = await run(queue.takeAll(100));
  expect(jobs.map(({ orderingKey }) => orderingKey)).toEqual(keys);
  for (const job of jobs) expect([...job.value]).toEqual([...value]);
});

it('an operator can delete the first element, or replace its data', async () => {
  const session = await open();
  const queue = queueOf(session);
  await run(queue.putAll(['a1', 'a2', 'a3'], A));
  const [first, second] = namesIn('entries').sort();
  await run(session.delete(`${PATH}/entries/${first}`));
  await run(session.setData(`${PATH}/entries/${second}`, '"edited\nby hand'));
  expect(await drain(queue)).toEqual(['"edited\nby hand', 'a3']);
});

it.each([
  [{ orderingKey: 7 }, 'must be a string'],
  [{ orderingKey: null }, 'must be a string'],
  [{ orderingKey: 'x'.repeat(1025) }, 'exceeds the limit of 1024'],
  [{ ...A, delay: 0 }, 'excludes priority and delay'],
  [{ ...A, priority: 100 }, 'excludes priority and delay'],
  [{ groupId: 'a' }, 'it is called orderingKey'],
])('the options %# are refused', async (options, message) => {
  const session = await open();
  const [queue, map] = [queueOf(session), await run(SharedMap.open(session, '/map', { codec: text }))];
  const calls = [queue.put('x', options), queue.tryPut('x', options), queue.putAll(['x'], options)];
  for (const result of await run(Promise.allSettled([...calls, map.transaction((tx) => tx.put(queue, 'x', options))])))
    expect(result.reason).toMatchObject({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(message) });
  expect(namesIn('entries')).toEqual([]);
});

it('a consumer serves other keys while it sorts a long backlog', async () => {
  const producer = queueOf(await open());
  for (const i of numbered(3))
    await run(
      producer.putAll(
        numbered(3000).map((j) => `${i}/${j}`),
        A,
      ),
    );
  await run(producer.put('b', B));
  const meter = new Meter(await run(bed.sim.connect()), bed.sim.machine(1).clock);
  const queue = new Queue(meter.session, PATH, { codec: text });
  expect((await next(queue)).value).toBe('b');
  expect(meter.requests).toBeLessThan(4500);
  for (const value of ['0/0', '0/1']) expect(await run(queue.run((job) => job.value))).toBe(value);
});

it('takes that time out keep what they have read of a backlog', async () => {
  await run(queueOf(await open()).putAll(numbered(3000), A));
  const client = bed.sim.client('consumer');
  const queue = new Queue(await run(client.connect()), PATH, { codec: text });
  const slow = { latency: { min: 20, max: 20 } };
  bed.sim.network.slow(1, client.id, slow);
  bed.sim.network.slow(client.id, 1, slow);
  const outcomes: string[] = [];
  while (outcomes.length < 10 && !outcomes.includes('0'))
    outcomes.push(
      await run(
        queue.take({ timeout: 400 }).then(
          ({ value }) => value,
          ({ code }) => code,
        ),
      ),
    );
  expect([outcomes[0], outcomes.at(-1)]).toEqual(['OPERATION_TIMEOUT', '0']);
});

it('a search reads the short keys first, and only a part of a long backlog', async () => {
  const producer = queueOf(await open());
  for (const orderingKey of ['a', 'b']) await run(producer.putAll(numbered(4200), { orderingKey }));
  await run(producer.putAll(['c1', 'c2'], { orderingKey: 'c' }));
  const meter = new Meter(await run(bed.sim.connect()), bed.sim.machine(1).clock);
  expect((await next(new Queue(meter.session, PATH, { codec: text }))).value).toBe('c1');
  expect(meter.requests).toBeLessThan(4500);
});

it('the requests for a job depend neither on the keys nor on a backlog', async () => {
  const requests = [];
  for (const size of [150, 1500]) {
    const meter = new Meter(await run(bed.sim.connect()), bed.sim.machine(1).clock);
    const queue = new Queue(meter.session, `/${size}`, { codec: text });
    await run(queue.putAll(numbered(size), A));
    await next(queue);
    await run(Promise.all(numbered(size).map((orderingKey) => queue.put('x', { orderingKey }))));
    await run(queue.run(() => {}));
    meter.requests = 0;
    for (let i = 0; i < 10; i++) await run(queue.put('x', A).then(() => queue.run(() => {})));
    requests.push(meter.requests);
  }
  expect(requests[1]).toBe(requests[0]);
});
