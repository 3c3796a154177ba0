import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it } from 'vitest';
import { type DeadLetter, type Delivery, json, keepSession, Queue, text } from 'zab-ensemble/recipes';
import { numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, queueOf, namesIn } = bed;

const broken = (): never => {
  throw new Error('broken');
};

async function lettersOf<T>(queue: Queue<T>): Promise<DeadLetter<T>[]> {
  const letters: DeadLetter<T>[] = [];
  for await (const letter of queue.deadLetters()) letters.push(letter);
  return letters;
}

/** A signal that aborts at the queue's `count`th event. */
function abortedAt(queue: Queue<string>, event: 'failed' | 'deadLetter', count = 1): AbortSignal {
  const stop = new AbortController();
  let seen = 0;
  queue.on(event, () => void (++seen === count && stop.abort()));
  return stop.signal;
}

describe('a worker whose handler fails', () => {
  it('retries with exponential backoff, starves nothing, and leaves a dead letter', async () => {
    const queue = queueOf(await open());
    await run(queue.putAll(['poison', 'a', 'b']));
    const [calls, failures, told] = [[], [], []] as unknown[][];
    queue.on('failed', (error, { attempt }) => failures.push([(error as Error).message, attempt]));
    queue.on('deadLetter', (letter) => told.push(letter));
    const began = bed.sim.now;
    const handler = ({ value }: { value: string }, attempt: number): void => {
      calls.push(`${value} ${attempt} at ${Math.round((bed.sim.now - began) / 1000)}`);
      if (value === 'poison') broken();
    };
    await run(queue.work(handler, { attempts: 4, signal: abortedAt(queue, 'deadLetter') }));
    expect(calls).toEqual(['poison 1 at 0', 'a 1 at 0', 'b 1 at 0', 'poison 2 at 1', 'poison 3 at 3', 'poison 4 at 7']);
    expect(failures).toEqual([1, 2, 3, 4].map((attempt) => ['broken', attempt]));
    const [letter] = await run(lettersOf(queue));
    expect(letter).toMatchObject({ value: 'poison', attempts: 4, error: 'broken', time: expect.any(Date) });
    expect(told).toEqual([{ id: letter.id, attempts: 4, error: 'broken' }]);
    expect(await run(queue.counts())).toEqual({ entries: 0, taken: 0, delayed: 0, setAside: 1 });
  });

  it('continues the count of an earlier process', async () => {
    await run(queueOf(await open()).put('poison'));
    const asked: unknown[] = [];
    for (let i = 0; i < 3; i++) {
      const queue = queueOf(await open());
      const backoff = async (attempt: number, error: unknown): Promise<number> => asked.push([attempt, `${error}`]) * 0;
      await run(queue.work(broken, { attempts: 3, backoff, signal: abortedAt(queue, 'failed') }));
    }
    expect(asked).toEqual([1, 2].map((attempt) => [attempt, 'Error: broken']));
    expect(namesIn('set-aside')).toHaveLength(1);
  });

  it('dead-letters an element that ends the session of each consumer', async () => {
    const queue = queueOf(await open());
    await run(queue.put('killer'));
    for (let i = 0; i < 2; i++) {
      const session = await open();
      await expect(run(queueOf(session).work(() => session.close(), { attempts: 2 }))).rejects.toMatchObject({
        code: 'SESSION_EXPIRED',
      });
    }
    await run(queue.work(broken, { attempts: 2, signal: abortedAt(queue, 'deadLetter') }));
    expect(await run(lettersOf(queue))).toMatchObject([
      { value: 'killer', attempts: 2, error: expect.stringContaining('its process crashed') },
    ]);
  });
});

describe('a worker', () => {
  it('runs as many handlers as allowed, and lets them finish when it stops', async () => {
    const queue = queueOf(await open());
    await run(queue.putAll(numbered(6)));
    const stop = new AbortController();
    const running: { readonly finish: () => void; readonly signal: AbortSignal }[] = [];
    let hasEnded = false;
    const handler = ({ signal }: { signal: AbortSignal }) =>
      new Promise<void>((finish) => running.push({ finish, signal }));
    const working = queue.work(handler, { concurrency: 3, signal: stop.signal }).then(() => (hasEnded = true));
    await bed.sim.advance(1000);
    expect([running.length, namesIn('taken').length]).toEqual([3, 3]);
    running.shift()?.finish();
    await bed.sim.until(() => running.length === 3);
    stop.abort();
    await bed.sim.advance(5000);
    expect([hasEnded, running.some(({ signal }) => signal.aborted)]).toEqual([false, false]);
    for (const { finish } of running) finish();
    await run(working);
    expect(await run(queue.counts())).toMatchObject({ entries: 2, taken: 0 });
  });

  it('keeps a failing element that is too large to move, and continues with the others', async () => {
    const queue = queueOf(await run(bed.sim.connect({ maxRequestBytes: 2000 })));
    for (let size = 2000; namesIn('entries').length === 0; size -= 8)
      await run(queue.put('x'.repeat(size)).catch(() => {}));
    await run(queue.put('small'));
    const [stop, errors] = [new AbortController(), [] as string[]];
    queue.on('failed', (error) => errors.push(`${error}`));
    await run(queue.work(({ value }) => (value === 'small' ? stop.abort() : broken()), { signal: stop.signal }));
    expect(errors).toEqual(['Error: broken', expect.stringContaining('exceeds the limit of 2000')]);
    expect(await run(queue.counts())).toMatchObject({ entries: 1, taken: 0 });
  });

  it.each<[string, () => unknown, number]>([
    ['NaN', () => Number.NaN, 1],
    ['-1', () => -1, 1],
    ['Infinity', () => Number.POSITIVE_INFINITY, 1],
    ['undefined', async () => {}, 1],
    ['broken', broken, 1],
    ['has not returned', () => new Promise(() => {}), 61],
  ])('reports a bad backoff (%s), and continues with the default', async (problem, backoff, seconds) => {
    const lines: string[] = [];
    const queue = queueOf(await run(bed.sim.connect({ logger: (_, line) => void lines.push(line) })));
    await run(queue.putAll(['poison', 'a']));
    const began = bed.sim.now;
    const handler = ({ value }: { value: string }) => value === 'poison' && broken();
    await run(queue.work(handler, { attempts: 2, backoff: backoff as never, signal: abortedAt(queue, 'deadLetter') }));
    expect(Math.round((bed.sim.now - began) / 1000)).toBe(seconds);
    expect(await run(queue.counts())).toMatchObject({ entries: 0, setAside: 1 });
    expect(lines.filter((line) => line.includes('backoff'))).toEqual([expect.stringContaining(problem)]);
  });

  it('rejects invalid arguments', async () => {
    const queue = queueOf(await open());
    const wrong = [5, AbortSignal.abort(), { concurrency: 0 }, { attempts: 101 }, { backoff: 1000 }, { timeout: 0 }];
    const calls = [...wrong.map((options) => queue.work(broken, options as never)), queue.work(undefined as never)];
    calls.push(queue.put('a', 5 as never), queue.discard(5 as never).then(), queue.retry(undefined as never).then());
    for (const result of await Promise.allSettled(calls))
      expect(result).toMatchObject({ reason: { code: 'BAD_ARGUMENTS' } });
  });
});

describe('a worker with a timeout', () => {
  const forever = (): Promise<never> => new Promise(() => {});

  it('aborts and fails a hung attempt, and continues without it', async () => {
    const queue = queueOf(await open());
    await run(queue.putAll(['hangs', 'a']));
    const [calls, failures, signals] = [[], [], []] as [string[], unknown[], AbortSignal[]];
    queue.on('failed', (error) => failures.push(error));
    const handler = async ({ value, signal }: Delivery<string>, attempt: number): Promise<void> => {
      calls.push(`${value} ${attempt}`);
      if (value !== 'hangs') return;
      signals.push(signal);
      await forever();
    };
    await run(queue.work(handler, { attempts: 2, timeout: 5000, signal: abortedAt(queue, 'deadLetter') }));
    expect(calls).toEqual(['hangs 1', 'a 1', 'hangs 2']);
    expect(failures).toMatchObject(Array(2).fill({ code: 'OPERATION_TIMEOUT', outcome: 'unknown' }));
    expect(signals.map(({ reason }) => reason)).toEqual(failures);
    expect(await run(lettersOf(queue))).toMatchObject([{ value: 'hangs', error: expect.stringContaining('5000 ms') }]);
  });

  it('does not complete the element of a handler that returns late, or let it do so', async () => {
    const queue = queueOf(await open());
    await run(queue.put('a'));
    let late: Delivery<string> | undefined;
    const handler = (delivery: Delivery<string>): Promise<unknown> =>
      new Promise((resolve) => (late = delivery).signal.addEventListener('abort', resolve));
    await run(queue.work(handler, { timeout: 5000, signal: abortedAt(queue, 'failed') }));
    await expect(run(late!.done())).rejects.toMatchObject({ code: 'NO_NODE' });
    expect(await run(queue.counts())).toMatchObject({ taken: 0, delayed: 1 });
  });

  it.each([
    ['succeeds', [], 0],
    ['fails', [{ type: 'delete', path: '/missing' }], 1],
  ] as const)('survives a done during the backoff that %s', async (_, operations, delayed) => {
    const queue = queueOf(await open());
    await run(queue.put('a'));
    let late: Delivery<string> | undefined;
    const backoff = (): number => {
      late!.done(operations).catch(() => {});
      return 60_000;
    };
    const handler = (delivery: Delivery<string>): Promise<never> => {
      late = delivery;
      return forever();
    };
    await run(queue.work(handler, { timeout: 5000, backoff, signal: abortedAt(queue, 'failed') }));
    expect(await run(queue.counts())).toEqual({ entries: 0, taken: 0, delayed, setAside: 0 });
  });
});

describe('dead letters', () => {
  it('are reported after setAside, under the id that retry takes', async () => {
    const queue = queueOf(await open());
    const told: { id: string }[] = [];
    queue.on('deadLetter', (letter) => told.push(letter));
    await run(Promise.all([queue.put('a'), queue.put('b', { id: 'own' })]));
    await run(queue.run(({ setAside }) => setAside()));
    await run(queue.work(({ setAside }) => setAside(), { signal: abortedAt(queue, 'deadLetter') }));
    expect(told).toMatchObject([{ attempts: 0, error: 'the consumer set it aside' }, { callerId: 'own' }]);
    for (const { id } of told) expect(await run(queue.retry(id))).toBe(true);
  });

  it('are retried from the first attempt or discarded, and leave no records', async () => {
    const session = await open();
    const queue = queueOf(session);
    await run(queue.putAll(['a', 'b', 'c', 'd']));
    await run(queue.work(broken, { attempts: 1, signal: abortedAt(queue, 'deadLetter', 4) }));
    const [a, b, c] = await run(lettersOf(queue));
    expect(await run(Promise.all([queue.retry(a.id), queue.discard(b.id)]))).toEqual([true, true]);
    expect(await run(Promise.all([queue.retry(b.id), queue.discard(a.id)]))).toEqual([false, false]);
    await run(session.delete(`${PATH}/set-aside/${c.id}`));
    expect(await run(queue.restore())).toBe(1);
    const [stop, calls] = [new AbortController(), [] as string[]];
    await run(
      queue.work(({ value }, attempt) => calls.push(`${value} ${attempt}`) === 2 && stop.abort(), {
        signal: stop.signal,
      }),
    );
    expect(calls).toEqual(['a 1', 'd 1']);
    await bed.sim.until(() => namesIn('marks/failures').length === 0);
  });
});

describe('elements that are given up', () => {
  it.each([
    ['the hook is gone', 'the hook is gone'],
    [new Error('refused', { cause: new Error('410') }), 'refused: 410'],
    ['x'.repeat(5000), 'x'.repeat(1000)],
    [undefined, undefined],
  ])('have the reason %# of setAside, and the attempts so far', async (reason, error) => {
    const events: unknown[] = [];
    const queue = queueOf(await open())
      .on('failed', () => {})
      .on('deadLetter', (letter) => events.push(letter));
    await run(queue.put('a'));
    const stop = new AbortController();
    const handler = async ({ setAside }: Delivery<string>, attempt: number): Promise<void> => {
      if (attempt < 3) throw new Error('later');
      await setAside(reason);
      stop.abort();
    };
    await run(queue.work(handler, { signal: stop.signal }));
    expect(await run(lettersOf(queue))).toMatchObject([{ value: 'a', attempts: 3, error }]);
    expect(events).toMatchObject([{ attempts: 3, error: error ?? 'the consumer set it aside' }]);
  });

  it.each(['retry', 'discard'] as const)('are found by %s through the id of their put', async (end) => {
    const queue = queueOf(await open()).on('deadLetter', () => {});
    // The second id is that of a job in another queue.
    for (const id of ['order/1 👍', 'entry-100-0000000007']) {
      await run(queue.put('a', { id }));
      expect(await run(queue[end](id))).toBe(false);
      await run(queue.run((job) => job.setAside('no')));
      expect(await run(Promise.all([queue[end](id), queue[end](id), queue.put('b', { id })]))).toEqual([
        true,
        false,
        end === 'discard',
      ]);
      expect(await run(queue.run(({ value, callerId }) => [value, callerId]))).toEqual([
        end === 'retry' ? 'a' : 'b',
        id,
      ]);
    }
    expect(await run(queue[end]('../entries'))).toBe(false);
    await bed.sim.until(() => namesIn('marks/failures').length === 0);
    expect(namesIn('set-aside')).toEqual([]);
  });

  it('include elements that were dead-lettered explicitly or cannot be decoded', async () => {
    const session = await open();
    const queue = new Queue(session, PATH, { codec: json<number>(), clock: bed.sim.machine(1).clock });
    await run(queueOf(session).putAll(['{', '1']));
    await run(queue.run((delivery) => delivery.setAside()));
    await bed.sim.until(() => namesIn('set-aside').length === 2);
    expect(await run(lettersOf(queue))).toMatchObject([
      {
        value: undefined,
        data: expect.toSatisfy((data: Uint8Array) => text.decode(data) === '{'),
        error: expect.stringContaining('cannot be read'),
      },
      { value: 1, attempts: 0, error: undefined },
    ]);
  });
});

it('codecs and handlers run in the context of their own caller', async () => {
  const storage = new AsyncLocalStorage<string>();
  const codec = {
    encode: () => `${storage.getStore()}`,
    decode: (data: Uint8Array) => `${text.decode(data)} ${storage.getStore()}`,
  };
  const queue = queueOf(await open(), { codec });
  const stop = new AbortController();
  await run(Promise.all(['a', 'b', 'c'].map((name) => storage.run(name, () => queue.put('')))));
  const seen: string[] = [];
  const note = ({ value }: { value: string }) => seen.push(`${value} ${storage.getStore()}`) === 3 && stop.abort();
  const runs = ['x', 'y'].map((name) => storage.run(name, () => queue.run(note)));
  await run(Promise.all([...runs, storage.run('z', () => queue.work(note, { signal: stop.signal }))]));
  expect(seen.sort()).toEqual(['a x x', 'b y y', 'c z z']);
});

it('a job has the context of its worker, whichever call or job has made it available', async () => {
  const storage = new AsyncLocalStorage<string>();
  const queue = queueOf(await open()).on('failed', () => {});
  const stop = new AbortController();
  const seen: string[] = [];
  const handle = ({ value, done }: Delivery<string>, attempt: number): Promise<void> => {
    seen.push(`${value} ${storage.getStore()}`);
    if (value === 'c' && attempt === 1) throw new Error('refused');
    return storage.run(`job ${value}`, done);
  };
  const terms = { concurrency: 2, backoff: () => 3_600_000, signal: stop.signal };
  const working = storage.run('worker', () => queue.work(handle, terms));
  await bed.sim.until(() => namesIn('consumers').length === 1);
  await run(storage.run('producer', () => queue.putAll(['a', 'b', 'c'], { orderingKey: 'k' })));
  await bed.sim.until(() => namesIn('marks/failures').length === 1);
  await run(storage.run('operator', () => queue.runNow(namesIn('entries')[0])));
  await bed.sim.until(() => seen.length === 4);
  stop.abort();
  await run(working);
  expect(seen).toEqual(['a worker', 'b worker', 'c worker', 'c worker']);
});

describe('a worker in ordinary use', () => {
  it('removes finished elements after its stop, however slow the ensemble is', async () => {
    const queue = queueOf(await open());
    await run(queue.putAll(numbered(40)));
    const stop = new AbortController();
    const finished: string[] = [];
    const handler = ({ id }: { id: string }): void => {
      finished.push(id);
      bed.sim.disk(1).latency = { cached: [1, 1], durable: [1500, 1500] };
      stop.abort();
    };
    await run(queue.work(handler, { concurrency: 40, signal: stop.signal }));
    expect(finished).not.toEqual([]);
    expect(namesIn('entries').filter((name) => finished.includes(name))).toEqual([]);
  });

  it('counts a refused done that the handler did not await as a failure', async () => {
    const queue = queueOf(await open());
    await run(queue.put('a'));
    const signal = abortedAt(queue, 'deadLetter');
    await run(
      queue.work(({ done }) => void done([{ type: 'delete', path: '/missing' }]).catch(() => {}), {
        attempts: 2,
        signal,
      }),
    );
    expect(await run(lettersOf(queue))).toMatchObject([{ attempts: 2, error: expect.stringContaining('/missing') }]);
  });

  it('dead-letters only the element that ends its session', async () => {
    const { clock } = bed.sim.machine(1);
    const kept = keepSession(open, { clock });
    const queue = new Queue(kept, PATH, { codec: text, clock });
    await run(queue.putAll(['a', 'poison', 'b', 'c']));
    const stop = new AbortController();
    const handler = async ({ value }: { value: string }): Promise<unknown> =>
      value === 'poison' ? kept.current?.close() : new Promise<void>((resolve) => clock.setTimer(500, resolve));
    const working = queue.work(handler, { concurrency: 4, attempts: 3, signal: stop.signal });
    await bed.sim.until(() => namesIn('entries').length === 0);
    stop.abort();
    await run(working);
    expect((await run(lettersOf(queue))).map(({ value }) => value)).toEqual(['poison']);
  });

  it.each([
    [
      new TypeError('fetch failed', { cause: new AggregateError([new Error('refused')]) }),
      'fetch failed: AggregateError: refused',
    ],
    [{ status: 503 }, '{"status":503}'],
  ])('records the cause of %s', async (thrown, error) => {
    const queue = queueOf(await open());
    await run(queue.put('a'));
    await run(queue.work(() => Promise.reject(thrown), { attempts: 1, signal: abortedAt(queue, 'deadLetter') }));
    expect(await run(lettersOf(queue))).toMatchObject([{ error }]);
  });
});
