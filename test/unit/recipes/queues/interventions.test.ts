import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { type DeadLetter, Queue, text } from 'zab-ensemble/recipes';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed(3);
const { run, open, queueOf, namesIn } = bed;

const KEY = { orderingKey: 'acme' };
const HOUR = 3_600_000;
const records = (): string[] => namesIn('marks/failures');

/** Fails the next available element once, and resolves to the id that its event had. */
async function failOnce(queue: Queue<string>, message = 'refused', backoff = HOUR): Promise<string> {
  const stop = new AbortController();
  let failed = '';
  queue.once('failed', (_, { id }) => (failed = id));
  const fail = (): never => {
    stop.abort();
    throw new Error(message);
  };
  await run(queue.work(fail, { attempts: 20, backoff: () => backoff, signal: stop.signal }));
  return failed;
}

async function drain(queue: Queue<string>): Promise<string[]> {
  const values: string[] = [];
  for (let job = await run(queue.tryTake()); job !== undefined; job = await run(queue.tryTake())) {
    values.push(job.value);
    await run(job.done());
  }
  return values;
}

const lettersOf = (queue: Queue<string>): Promise<DeadLetter<string>[]> => run(Array.fromAsync(queue.deadLetters()));

const PLACES = ['in process', 'over the network'];

async function queuesOf(how: string): Promise<Queue<string>[]> {
  const connect = (): Promise<Session> => (how === 'in process' ? open() : run(bed.sim.connect({ servers: [1] })));
  return [queueOf(await connect()), queueOf(await connect())];
}

describe.each(PLACES)('%s,', (how) => {
  it('a stuck key is explained, run now and released under one id', async () => {
    const [worker, operator] = await queuesOf(how);
    expect(await run(operator.inspect('acme'))).toBeUndefined();
    await run(worker.put('bad', { id: 'order/1', ...KEY }));
    await run(worker.putAll(['b', 'c'], KEY));
    await run(worker.put('other', { orderingKey: 'other' }));
    const { first } = (await run(operator.inspect('acme')))!;
    const { id } = first;
    expect(first).toEqual({ id, callerId: 'order/1', attempts: 0, error: undefined, due: undefined, isRunning: false });
    expect(await failOnce(worker, 'first')).toBe(id);
    expect(await drain(worker)).toEqual(['other']);
    const stuck = (await run(operator.inspect('acme')))!;
    expect(stuck).toMatchObject({ size: 3, first: { id, attempts: 1, error: 'first' } });
    expect(Math.round((stuck.first.due!.getTime() - bed.sim.machine(1).clock.wall()) / 60_000)).toBe(60);

    expect(await run(operator.runNow(id))).toBe('applied');
    expect(await run(operator.inspect('acme'))).toMatchObject({ size: 3, first: { id, attempts: 1, error: 'first' } });
    await failOnce(worker, 'x'.repeat(5000));
    const error = 'x'.repeat(1000);
    expect(await run(operator.inspect('acme'))).toMatchObject({ first: { id, attempts: 2, error } });

    const events: unknown[] = [];
    operator.on('deadLetter', (letter) => events.push(letter));
    expect(await run(operator.setAside(id))).toBe('applied');
    const [letter] = await lettersOf(operator);
    expect(letter).toMatchObject({ value: 'bad', callerId: 'order/1', attempts: 2, error, ...KEY });
    expect(events).toEqual([{ id: letter.id, callerId: 'order/1', attempts: 2, error, ...KEY }]);
    const again = [id, 'order/1', letter.id].flatMap((one) => [operator.setAside(one), operator.runNow(one)]);
    expect(await run(Promise.all(again))).toEqual(['missing', 'missing', 'dead', 'dead', 'dead', 'dead']);
    expect(await run(operator.retry('order/1'))).toBe(true);
    expect(await drain(worker)).toEqual(['b', 'c', 'bad']);
    expect([records(), namesIn('marks/ids')]).toEqual([[], []]);
  });

  it('a running element stays, and a blocked one can only be set aside', async () => {
    const [worker, operator] = await queuesOf(how);
    for (const id of ['a', 'b', 'c']) await run(worker.put(id, { id, ...KEY }));
    expect(await run(Promise.all([operator.runNow('a'), operator.runNow('b')]))).toEqual(['applied', 'blocked']);
    const job = await run(worker.take());
    expect(await run(operator.inspect('acme'))).toMatchObject({ size: 3, first: { id: job.id, isRunning: true } });
    const calls = [operator.runNow('a'), operator.setAside(job.id), operator.runNow('c'), operator.setAside('b')];
    expect(await run(Promise.all(calls))).toEqual(['running', 'running', 'blocked', 'applied']);
    await run(job.done());
    expect(await run(operator.setAside(job.id))).toBe('missing');
    expect(await drain(worker)).toEqual(['c']);
  });
});

describe.each(PLACES)('%s,', (how) => {
  it('an element without a key is found by the id of its failed attempt, and no other is', async () => {
    const [worker, operator] = await queuesOf(how);
    await run(worker.put('later', { delay: HOUR }));
    const [later] = namesIn('delayed');
    await run(worker.put('bad'));
    const id = await failOnce(worker);
    // Both have the number 0, of different parents.
    expect([id, later].map((name) => Number(name.slice(-10)))).toEqual([0, 0]);
    expect(await run(operator.runNow(later))).toBe('applied');
    expect(await drain(worker)).toEqual(['later']);
    expect(await run(operator.setAside(later))).toBe('missing');
    expect(await run(operator.runNow(id))).toBe('applied');
    expect(records()).toEqual([]);
    expect(await run(operator.setAside(await failOnce(worker, 'again')))).toBe('applied');
    expect(await lettersOf(operator)).toMatchObject([{ value: 'bad', attempts: 2, error: 'again' }]);
  });

  it('two operators set each element aside once', async () => {
    const both = await queuesOf(how);
    await run(both[0].putAll(numbered(20), KEY));
    await run(both[0].inspect('acme'));
    const ids = namesIn('entries');
    await failOnce(both[0]);
    const results = await run(Promise.all(ids.map((id) => Promise.all(both.map((queue) => queue.setAside(id))))));
    expect(results.map((pair) => pair.toSorted())).toEqual(ids.map(() => ['applied', 'missing']));
    expect((await lettersOf(both[0])).map(({ value }) => value).sort()).toEqual(numbered(20).sort());
  });
});

it('the first element is the one that was stored first, whatever its number', async () => {
  const session = await open();
  const queue = queueOf(session);
  await run(queue.putAll(['gone', 'first'], KEY));
  const [lower, higher] = namesIn('entries').sort();
  const path = `${PATH}/entries/${lower}`;
  await run(session.delete(path));
  await run(session.create(path, '"acme"\nsecond'));
  expect(await run(queue.inspect('acme'))).toMatchObject({ size: 2, first: { id: higher } });
  expect(await run(queue.runNow(lower))).toBe('blocked');
});

it('the reads for a stuck key do not depend on its size', async () => {
  const session = await open();
  const queue = queueOf(session);
  await run(queue.putAll(numbered(300), KEY));
  await failOnce(queue);
  const reads = countCalls(session, 'exists');
  expect(await run(queue.inspect('acme'))).toMatchObject({ size: 300 });
  expect(reads()).toBe(1);
});

it('inspect sees a put that another server has just completed', async () => {
  const { sim } = bed;
  const queues = [];
  for (const id of sim.servers) queues.push(new Queue(await sim.openSession(id), PATH, { codec: text }));
  for (let size = 1; size <= 12; size++) {
    await run(queues[size % 3].put('x', KEY));
    const states = await run(Promise.all(queues.map((queue) => queue.inspect('acme'))));
    expect(states.map((state) => state?.size)).toEqual([size, size, size]);
  }
});

it('a call whose leader crashes sets its element aside once, and says so', async () => {
  const { sim } = bed;
  const leader = sim.leader!;
  const follower = sim.servers.find((id) => id !== leader)!;
  const queue = new Queue(await sim.openSession(follower), PATH, { codec: text });
  await run(queue.putAll(['first', 'bad', 'next'], KEY));
  await run(queue.run((job) => job.setAside()));
  const id = await failOnce(queue);
  const moving = queue.setAside(id);
  await sim.until(() => sim.servers.some((one) => sim.node(one).tree.getChildren(`${PATH}/set-aside`)?.length === 2));
  sim.crash(leader);
  expect(await run(moving)).toBe('applied');
  expect((await lettersOf(queue)).map(({ value }) => value)).toEqual(['first', 'bad']);
  expect(await drain(queue)).toEqual(['next']);
});

describe.each([{}, KEY])('the record of a retry with %o', (options) => {
  it.each(['done', 'setAside', 'release', 'remove'] as const)('ends with %s', async (end) => {
    const queue = queueOf(await open()).on('deadLetter', () => {});
    await run(queue.put('bad', { id: 'bad', ...options }));
    await failOnce(queue, 'refused', 1000);
    expect(records()).toHaveLength(1);
    if (end === 'remove') await run(queue.remove('bad'));
    else await run(queue.run((job) => (end === 'release' ? job.release({ delay: HOUR }) : job[end]())));
    await bed.sim.until(() => records().length === namesIn('set-aside').length);
  });

  it('can be missing, as after a sweep of an earlier release', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.put('bad', options));
    await failOnce(queue, 'refused', 1000);
    await run(session.delete(`${PATH}/marks/failures/${records()[0]}`));
    expect(await run(queue.run(({ value }) => value))).toBe('bad');
    expect(await run(queue.counts())).toMatchObject({ entries: 0, delayed: 0 });
  });

  it('outlasts the sweep of orphans', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.put('bad', options));
    await run(session.createPath(`${PATH}/marks/failures`));
    for (const i of numbered(3)) await run(session.create(`${PATH}/marks/failures/orphan-${i}`));
    await failOnce(queue);
    await bed.sim.until(() => !records().some((name) => name.startsWith('orphan')));
    await run(session.sync());
    expect(records()).toEqual([...namesIn('entries'), ...namesIn('delayed')]);
  });

  it('is left out if it is refused', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.put('bad', options));
    await run(session.createPath(`${PATH}/marks/failures`));
    await run(session.setAcl(`${PATH}/marks/failures`, [{ scheme: 'world', id: 'anyone', perms: 1 }]));
    await failOnce(queue, 'refused', 1000);
    expect(await run(queue.run(({ value }) => value))).toBe('bad');
  });
});

it('the calls reject what is no string', async () => {
  const queue = queueOf(await open());
  for (const call of ['inspect', 'runNow', 'setAside'] as const)
    await expect(run<unknown>(queue[call](7 as never))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
});
