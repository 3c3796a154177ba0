import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it, vi } from 'vitest';
import { type MultiOperation, type Session, ZabError } from 'zab-ensemble';
import { type Delivery, int, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { replaced } from '../support/old-server.ts';
import { numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

const [A, B] = [{ orderingKey: 'a' }, { orderingKey: 'b' }];
const pause = (ms: number): Promise<void> => new Promise((resolve) => bed.sim.clock.setTimer(ms, resolve));
const has = (operations: readonly MultiOperation[], type: string): boolean =>
  operations.some((operation) => operation.type === type && operation.path.includes('/taken/'));
const isChained = (operations: readonly MultiOperation[]): boolean =>
  has(operations, 'create') && has(operations, 'delete');

/** Counts the transactions that complete one job and claim another. */
function countChained(session: Session): () => number {
  const { mock } = vi.spyOn(session, 'multi');
  return () => mock.calls.filter(([operations]) => isChained(operations)).length;
}

/** Works until the queue is empty, and resolves to the values in the order of their starts. */
async function workOff(
  queue: Queue<string>,
  concurrency: number,
  handle: (job: Delivery<string>) => unknown = () => {},
) {
  const [started, stop] = [[] as string[], new AbortController()];
  const handler = (job: Delivery<string>, attempt: number): unknown => {
    started.push(attempt === 1 ? job.value : `${job.value}/${attempt}`);
    return handle(job);
  };
  const working = queue.work(handler, { concurrency, signal: stop.signal });
  await bed.sim.until(() => namesIn('entries').length === 0);
  stop.abort();
  await run(working);
  expect(namesIn('taken')).toEqual([]);
  return started;
}

describe.each(['in process', 'over the network'])('%s, the next job of a key is claimed', (how) => {
  const connect = (): Promise<Session> => (how === 'in process' ? open() : run(bed.sim.connect()));

  it.each([
    ['a handler that returns', 1, () => () => {}],
    ['done, if the worker has another slot', 2, () => (job) => job.done([{ type: 'create', path: `/${job.value}` }])],
    ['a transaction, if the worker has another slot', 2, (map) => (job) => map.transaction((tx) => tx.done(job))],
  ])('with the completion of %s', async (_, concurrency, handlerOf) => {
    const session = await connect();
    const [queue, map] = [queueOf(session), await run(SharedMap.open(session, '/map', { codec: int }))];
    await run(queue.put('first').then(() => queue.run(() => {})));
    await run(queue.putAll(numbered(6), A));
    const chained = countChained(session);
    expect(await workOff(queue, concurrency, handlerOf(map))).toEqual(numbered(6));
    expect(chained()).toBe(5);
  });

  it('also if it was put while the job ran', async () => {
    const [session, producer] = [await connect(), queueOf(await open())];
    await run(producer.put('first').then(() => producer.run(() => {})));
    await run(producer.put('0', A));
    const chained = countChained(session);
    const handle = async ({ value }: Delivery<string>) => value === '0' && producer.put('1', A).then(() => pause(20));
    expect(await workOff(queueOf(session), 1, handle)).toEqual(['0', '1']);
    expect(chained()).toBe(1);
  });
});

it('a job that completes itself and goes on keeps the only slot', async () => {
  const session = await open();
  await run(queueOf(session).putAll(numbered(3), A));
  const chained = countChained(session);
  await workOff(queueOf(session), 1, (job) => job.done().then(() => pause(10)));
  expect(chained()).toBe(0);
});

it('other keys and more urgent elements keep their turns, also if they arrive during a streak', async () => {
  const [queue, producer] = [queueOf(await open()), queueOf(await open())];
  await run(producer.putAll(['a1', 'a2', 'a3', 'a4', 'a5', 'a6'], A));
  const handle = async ({ value }: Delivery<string>): Promise<void> => {
    if (value === 'a2') await producer.putAll(['b1', 'b2'], B);
    if (value === 'a5') await producer.put('urgent', { priority: 0 });
  };
  expect(await workOff(queue, 1, handle)).toEqual(['a1', 'a2', 'b1', 'a3', 'b2', 'a4', 'a5', 'urgent', 'a6']);
});

it('an element that is put with a delay during a streak starts when it is due', async () => {
  const [queue, producer] = [queueOf(await open()), queueOf(await open())];
  await run(producer.putAll(numbered(10), A));
  const handle = async ({ value }: Delivery<string>): Promise<void> => {
    if (value === '1') await producer.put('due', { priority: 0, delay: 120 });
    await pause(50);
  };
  expect((await workOff(queue, 1, handle)).slice(0, 5)).toEqual(['0', '1', '2', '3', 'due']);
});

it('a worker never runs more jobs than its concurrency, and claims no more', async () => {
  const queue = queueOf(await open());
  for (const key of numbered(4)) await run(queue.putAll(numbered(10), { orderingKey: key }));
  let [running, most] = [0, 0];
  await workOff(queue, 4, async ({ value, orderingKey }) => {
    if (value === '3') await queue.put('plain');
    most = Math.max(most, ++running);
    // A job whose handler has returned keeps its claim until its completion is applied.
    expect(namesIn('taken').length).toBeLessThanOrEqual(5);
    await pause(10 + 7 * Number(orderingKey ?? 0));
    running--;
  });
  expect(most).toBe(4);
});

it.each([
  ['32 jobs', 0, 100, 32],
  ['a second', 300, 12, 4],
])('a key passes to an idle worker after %s', async (_, duration, jobs, streak) => {
  const [stop, workers] = [new AbortController(), [] as string[]];
  const working = [];
  for (const name of ['one', 'two']) {
    const handle = async () => {
      workers.push(name);
      if (duration > 0) await pause(duration);
    };
    working.push(queueOf(await open()).work(handle, { concurrency: 4, signal: stop.signal }));
  }
  await bed.sim.until(() => namesIn('consumers').length === 2);
  await run(queueOf(await open()).putAll(numbered(jobs), A));
  await bed.sim.until(() => workers.length === jobs);
  stop.abort();
  await run(Promise.all(working));
  expect(workers.slice(0, 2 * streak + 1)).toEqual([...Array(streak).fill('one'), ...Array(streak).fill('two'), 'one']);
});

describe('a completion with a successor', () => {
  /** A session that hands its first such transaction to `first`. */
  async function intercepted(first: (send: () => Promise<unknown>) => Promise<unknown>): Promise<Session> {
    const session = await open();
    const once = vi.fn((send) => send()).mockImplementationOnce(first);
    const multi = (operations: MultiOperation[], options) =>
      isChained(operations) ? once(() => session.multi(operations, options)) : session.multi(operations, options);
    const producer = queueOf(session);
    await run(producer.put('first').then(() => producer.run(() => {})));
    for (const id of numbered(3)) await run(producer.put(id, { id, ...A }));
    return replaced(session, { multi });
  }

  it.each([
    ['a handler', 1, () => () => {}],
    ['a transaction', 2, (map) => (job) => map.transaction((tx) => tx.done(job))],
  ])('of %s succeeds if the successor has just been removed', async (_, concurrency, handlerOf) => {
    const other = queueOf(await open());
    const session = await intercepted((send) => other.remove('1').then(send));
    const map = await run(SharedMap.open(session, '/map', { codec: int }));
    expect(await workOff(queueOf(session), concurrency, handlerOf(map))).toEqual(['0', '2']);
  });

  it('is applied once if its reply is lost', async () => {
    const lose = (): never => {
      throw new ZabError('CONNECTION_LOSS', 'the reply is lost', 'unknown');
    };
    expect(await workOff(queueOf(await intercepted((send) => send().then(lose))), 1)).toEqual(numbered(3));
  });

  it('gives the successor back without using an attempt if the worker stops meanwhile', async () => {
    const [stop, started] = [new AbortController(), [] as string[]];
    const session = await intercepted((send) => {
      stop.abort();
      return send();
    });
    await run(queueOf(session).work(({ value }) => void started.push(value), { signal: stop.signal }));
    expect([started, namesIn('taken')]).toEqual([['0'], []]);
    expect(await workOff(queueOf(await open()), 1)).toEqual(['1', '2']);
  });

  it('counts the attempt of the successor, so that a crash uses it', async () => {
    const session = await intercepted((send) => send());
    const crash = ({ value }: Delivery<string>) => (value === '1' ? session.close() : undefined);
    await run(new Queue(session, PATH, { codec: text }).work(crash).catch(() => {}));
    expect(await workOff(queueOf(await open()), 1)).toEqual(['1/2', '2']);
  });
});

it('a successor runs in the async context of its worker, and has a later token', async () => {
  const [queue, context] = [queueOf(await open()), new AsyncLocalStorage<string>()];
  await run(queue.putAll(numbered(4), A));
  const seen: [string | undefined, Delivery<string>['token']][] = [];
  await context.run('worker', () => workOff(queue, 2, ({ token }) => seen.push([context.getStore(), token])));
  expect(seen.map(([store]) => store)).toEqual(Array(4).fill('worker'));
  expect(seen.every(([, token], i) => i === 0 || token.gt(seen[i - 1][1]))).toBe(true);
});
