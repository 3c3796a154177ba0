import { describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { type Codec, json, Queue, type QueueOptions, text } from 'zab-ensemble/recipes';
import { countCalls, numbered, PATH, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run, open, namesIn } = bed;

function known(value: unknown): string {
  if (String(value).startsWith('new')) throw new Error('unknown kind');
  return String(value);
}

const custom: Codec<string> = { encode: JSON.stringify, decode: (data) => known(JSON.parse(text.decode(data))) };

const oldQueue = (session: Session, options: Partial<QueueOptions<string>> = {}): Queue<string> =>
  new Queue(session, PATH, { codec: json(known), ...options });
const newQueue = (session: Session): Queue<string> => new Queue(session, PATH, { codec: json<string>() });

async function firstWork(queue: Queue<string>, attempts?: number): Promise<string> {
  const stop = new AbortController();
  await queue.work(({ value }, attempt) => stop.abort(`${value} ${attempt}`), { signal: stop.signal, attempts });
  return stop.signal.reason;
}

describe('an element that only another version can decode', () => {
  it.each<[string, (queue: Queue<string>) => Promise<string | undefined>]>([
    ['take', async (queue) => (await queue.take()).value],
    ['takeAll', async (queue) => (await queue.takeAll(2))[0].value],
    ['tryTake', async (queue) => (await queue.tryTake())?.value],
    ['run', (queue) => queue.run(({ value }) => value)],
    ['work', async (queue) => (await firstWork(queue)).split(' ')[0]],
  ])('does not block %s, and keeps its position and its attempts', async (_, consume) => {
    const session = await open();
    await run(newQueue(session).putAll(['new a', 'new b', 'old']));
    expect(await run(consume(oldQueue(session)))).toBe('old');
    expect(await run(firstWork(newQueue(session)))).toBe('new a 1');
    expect(namesIn('set-aside')).toEqual([]);
  });

  it('is also passed on by a custom codec', async () => {
    const session = await open();
    await run(newQueue(session).put('new'));
    expect(await run(oldQueue(session, { codec: custom }).tryTake())).toBeUndefined();
    expect((await run(newQueue(session).tryTake()))?.value).toBe('new');
  });

  it('reaches a concurrent call of the same session', async () => {
    const session = await open();
    const [old, current] = [oldQueue(session), newQueue(session)];
    await run(current.put('new'));
    await run(old.tryTake());
    const found = await run(Promise.all([old.tryTake(), current.tryTake()]));
    expect(found.map((delivery) => delivery?.value)).toEqual([undefined, 'new']);
  });

  it('is not dead-lettered by a worker that allows fewer attempts', async () => {
    const queue = newQueue(await open());
    await run(queue.putAll(['new', 'old']));
    const stop = new AbortController();
    await run(queue.work(({ release }) => release().then(() => stop.abort()), { signal: stop.signal }));
    expect(await run(firstWork(oldQueue(await open()), 1))).toBe('old 1');
    expect(await run(firstWork(queue))).toBe('new 2');
  });

  it('is claimed only once until it becomes a dead letter, which is reported', async () => {
    const session = await open();
    await run(newQueue(session).putAll(numbered(150).map((n) => `new ${n}`)));
    let decodings = 0;
    const queue = oldQueue(session, { codec: json((value) => known(++decodings && value)) });
    const lists = countCalls(session, 'exists', /delayed/);
    const [letters, errors] = [[], []] as unknown[][];
    queue.on('deadLetter', (letter) => letters.push(letter)).on('unreadable', ({ code }) => errors.push(code));
    const stop = new AbortController();
    const working = queue.work(() => {}, { signal: stop.signal });
    await bed.sim.until(() => decodings === 150);
    const before = lists();
    await bed.sim.advance(4 * 60_000);
    expect([decodings, letters, namesIn('taken')]).toEqual([150, [], []]);
    expect(lists() - before).toBeLessThan(10);
    await bed.sim.advance(60_000);
    await bed.sim.until(() => letters.length === 150);
    expect(letters[0]).toMatchObject({ attempts: 0, error: expect.stringContaining('unknown kind') });
    expect(errors).toEqual(Array(150).fill('MARSHALLING_ERROR'));
    stop.abort();
    await run(working);
  });

  it('becomes a dead letter although each call uses a new queue', async () => {
    const session = await open();
    await run(newQueue(session).put('new'));
    await run(oldQueue(session, { unreadableTimeout: 1000 }).tryTake());
    expect(namesIn('set-aside')).toHaveLength(0);
    await bed.sim.advance(1000);
    await run(oldQueue(session, { unreadableTimeout: 1000 }).tryTake());
    expect(namesIn('set-aside')).toHaveLength(1);
  });
});

describe('the time of such an element', () => {
  const TIMEOUT = { unreadableTimeout: 1000 };
  const pause = (ms: number): Promise<void> => new Promise((resolve) => bed.sim.clock.setTimer(ms, resolve));

  /** Runs a worker until the returned function is called. */
  function start(queue: Queue<string>, handler: Parameters<Queue<string>['work']>[0] = () => {}): () => Promise<void> {
    const stop = new AbortController();
    const working = queue.on('deadLetter', () => {}).work(handler, { signal: stop.signal });
    return () => run(Promise.resolve(stop.abort()).then(() => working));
  }

  it.each<[string, number, number, object]>([
    ['one long job', 2, 4000, {}],
    ['many short jobs', 400, 10, {}],
    ['the jobs of a key', 5, 1500, { orderingKey: 'a' }],
  ])('stands still while a worker that accepts it is busy with %s', async (_, count, duration, options) => {
    const queue = newQueue(await open());
    await run(queue.putAll(Array(count).fill('new'), options));
    await run(queue.put('new, and last'));
    let jobs = 0;
    const stops = [start(queue, () => pause(duration).then(() => jobs++)), start(oldQueue(await open(), TIMEOUT))];
    await bed.sim.until(() => jobs > count || namesIn('set-aside').length > 0);
    expect(namesIn('set-aside')).toEqual([]);
    for (const stop of stops) await stop();
  });

  it('stands still for later elements of a higher priority, and runs again when their worker has ended', async () => {
    const session = await open();
    const [queue, old] = [newQueue(session), oldQueue(await open(), TIMEOUT)];
    await run(queue.put('new'));
    await run(old.tryTake());
    await run(queue.putAll(numbered(300), { priority: 200 }));
    await run(queue.put('urgent', { priority: 1 }));
    await run(queue.take());
    const stop = start(old);
    await bed.sim.advance(10_000);
    expect(namesIn('set-aside')).toEqual([]);
    await run(session.close());
    await bed.sim.until(() => namesIn('set-aside').length === 1);
    await stop();
  });

  it('runs while only its own consumer is busy', async () => {
    const queue = oldQueue(await open(), TIMEOUT);
    await run(newQueue(await open()).putAll(['old', 'new']));
    await run(queue.take());
    const stop = start(queue);
    await bed.sim.until(() => namesIn('set-aside').length === 1);
    await stop();
  });

  it('runs out in a queue that is never idle, if no worker accepts it', async () => {
    const producer = newQueue(await open());
    await run(producer.putAll(['new', ...numbered(6)]));
    const stops = [];
    const handler = (): Promise<unknown> => Promise.all([producer.put('old'), pause(50)]);
    for (let i = 0; i < 3; i++) stops.push(start(oldQueue(await open(), TIMEOUT), handler));
    await bed.sim.until(() => namesIn('set-aside').length === 1);
    for (const stop of stops) await stop();
  });
});

it('dead-letters at once what is not JSON, or if unreadableTimeout is 0', async () => {
  const session = await open();
  await run(bed.queueOf(session).putAll(['{', '"new"']));
  await run(oldQueue(session).tryTake());
  expect(namesIn('set-aside')).toHaveLength(1);
  await run(oldQueue(session, { unreadableTimeout: 0 }).tryTake());
  expect(namesIn('set-aside')).toHaveLength(2);
  for (const unreadableTimeout of [-1, Number.NaN, '5' as never])
    expect(() => oldQueue(session, { unreadableTimeout })).toThrow('unreadableTimeout must be');
});
