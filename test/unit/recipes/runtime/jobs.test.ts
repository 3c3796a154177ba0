import { describe, expect, it } from 'vitest';
import { Acquirable, type Hold, int, keepSession, Lock, Queue, Schedule, SharedMap, text } from 'zab-ensemble/recipes';
import { detached } from '../../../../src/base/util/detached.ts';
import { sleep } from '../../../../src/io/async/waits.ts';
import { aborted } from '../support/activities.ts';
import { numbered, PATH, QueueBed } from '../support/queue-bed.ts';

/* The edges of what work-endings.long.test.ts tabulates. */

const bed = new QueueBed(3);
const { run } = bed;
const node = (id = 1) => bed.sim.node(id);
const queueAt = (id = 1) => new Queue(node(id).session, PATH, { codec: text });
const lockAt = (path: string, id = 1) => new Lock(node(id).session, path);
const forever = (): Promise<never> => new Promise(() => {});
/** An attempt is given back only if the job can have another. */
const TWICE = { attempts: 2 };
const pause = (ms: number) => sleep(bed.sim.clock, ms);

/** Resolves when the only attempt of a job has started at server 1. */
async function start(handler: Parameters<Queue<string>['work']>[0], options = {}, queue = queueAt()) {
  let hasStarted = false;
  await run(queue.put('a'));
  queue
    .work((job, attempt) => (hasStarted = true) && handler(job, attempt), { attempts: 1, ...options })
    .catch(() => {});
  await bed.sim.until(() => hasStarted);
  await bed.sim.advance(100);
}

/** The attempts that server 2 makes of what is left. */
async function attemptsElsewhere(): Promise<number[]> {
  const attempts: number[] = [];
  queueAt(2)
    .work((_, attempt) => attempts.push(attempt), { attempts: 1 })
    .catch(() => {});
  await bed.sim.advance(30_000);
  expect(await run(queueAt(2).counts())).toMatchObject({ entries: 0, setAside: 0 });
  return attempts;
}

async function loggedSession() {
  const lines: string[] = [];
  return { lines, session: await run(bed.sim.connect({ logger: (_, line) => void lines.push(line) })) };
}

describe('a shutdown without a timeout', () => {
  /** Resolves to its duration in whole seconds. */
  async function shutDown(): Promise<number> {
    const began = bed.sim.now;
    return run(
      node()
        .shutdown()
        .then(() => Math.round((bed.sim.now - began) / 1000)),
    );
  }

  it.each([1, 7, 24])('lets a job of %i s finish, and takes no longer', async (seconds) => {
    await start(({ signal }) => sleep(bed.sim.clock, 1000 * seconds, signal));
    expect(await shutDown()).toBe(seconds);
    expect(await attemptsElsewhere()).toEqual([]);
  });

  it('lets a run and a delivery of a kept session finish', async () => {
    const kept = keepSession((signal) => node().openSession({ signal }));
    const scheduleOf = (session: typeof kept) => new Schedule(session, '/runs', { every: 60_000 });
    let hasStarted = false;
    void scheduleOf(kept).run(({ signal }) => (hasStarted = true) && sleep(bed.sim.clock, 15_000, signal));
    await run(queueAt().put('a'));
    await bed.sim.until(() => hasStarted, 70_000);
    const delivery = await run(new Queue(kept, PATH, { codec: text }).take());
    void pause(20_000).then(() => delivery.done());
    expect(await shutDown()).toBe(20);
    expect(await run(scheduleOf(node(2).session).lastRun())).toMatchObject({ status: 'done' });
    expect(await attemptsElsewhere()).toEqual([]);
  });

  it('interrupts a job after 25 s', async () => {
    await start(forever, TWICE);
    expect(await shutDown()).toBe(25);
    expect(await attemptsElsewhere()).toEqual([1]);
  });

  it('waits only 4 s for a lock that nobody releases, and not for an idle worker', async () => {
    await start(() => {});
    await run(lockAt('/lock').acquire());
    expect(await shutDown()).toBe(4);
  });
});

it.each<[string, Parameters<typeof start>[0]]>([
  ['ignores the shutdown', forever],
  ['gives up at its signal', ({ signal }) => aborted(signal)],
  ['is refused a lock', () => pause(1000).then(() => detached(() => lockAt('/lock').acquire()))],
])('a job with one attempt that %s becomes a dead letter without a second start', async (_, handler) => {
  await start(handler);
  await run(node().shutdown());
  const errors: unknown[] = [];
  const other = queueAt(2).on('deadLetter', ({ error }) => errors.push(error));
  other.work(() => errors.push('started again'), { attempts: 1 }).catch(() => {});
  await bed.sim.until(() => errors.length > 0);
  expect(errors).toEqual([expect.stringContaining('a shutdown interrupted it')]);
});

describe('a shutdown', () => {
  it.each([200, 5000])('with a timeout of %i ms gives back the attempt of a hung job', async (timeout) => {
    await start(forever, TWICE);
    await run(node().shutdown({ timeout }));
    expect(await attemptsElsewhere()).toEqual([1]);
  });

  it('does not complete a job that gives up at the signal of its lock', async () => {
    await start(() => lockAt('/lock').run(({ signal }) => aborted(signal)), TWICE);
    await run(node().shutdown());
    expect(await attemptsElsewhere()).toEqual([1]);
  });

  it.each([
    ['is given back', false, [1]],
    ['finishes if it is the fence', true, []],
  ])('finds a job without its async context, which %s', async (_, isTied, attempts) => {
    await start(async (job) => {
      await pause(1000);
      await detached(() => lockAt('/lock').run(() => {}, isTied ? { fence: job } : {})).catch((cause) => {
        throw new Error('not sent', { cause });
      });
    }, TWICE);
    await run(node().shutdown());
    expect(await attemptsElsewhere()).toEqual(attempts);
  });

  it('does not excuse a job that fails by itself', async () => {
    await start(() => pause(1000).then(() => Promise.reject(new Error('refused'))));
    await run(node().shutdown());
    await run(node(2).session.sync());
    expect(await run(queueAt(2).counts())).toMatchObject({ entries: 0, setAside: 1 });
  });

  it('tells the holds outside a job at once, and those that outlast it at its end', async () => {
    const outside = await run(lockAt('/outside').acquire());
    const kept = keepSession((signal) => node().openSession({ signal }));
    let inside!: Hold;
    await start(async () => {
      inside = await new Lock(kept, '/inside').acquire();
      await pause(1000);
    });
    void node().shutdown();
    expect([outside.signal.aborted, inside.signal.aborted]).toEqual([true, false]);
    await expect(run(lockAt('/new').acquire())).rejects.toMatchObject({ code: 'NODE_STOPPED' });
    await bed.sim.advance(1500);
    expect(inside.signal.reason).toMatchObject({ code: 'NODE_STOPPED' });
  });

  it("does not wait for another node's job", async () => {
    const holds: Hold[] = [];
    await start(async (job) => {
      holds.push(await lockAt('/a', 2).acquire(), await lockAt('/b', 2).acquire({ fence: job }));
      await forever();
    });
    void node(2).shutdown();
    expect(holds.map(({ signal }) => signal.aborted)).toEqual([true, true]);
  });

  it('waits for a quorum to complete a job', async () => {
    await start(() => pause(1000));
    const stopped = node().shutdown({ timeout: 30_000 });
    for (const id of [2, 3]) bed.sim.crash(id);
    await bed.sim.advance(4000);
    for (const id of [2, 3]) bed.sim.restart(id);
    await run(stopped);
    expect(await attemptsElsewhere()).toEqual([]);
  });

  it('does not wait for tied work that has timed out', async () => {
    await start((job) => lockAt('/lock').run(forever, { fence: job }), { timeout: 500 });
    const began = bed.sim.now;
    await run(node().shutdown({ timeout: 30_000 }));
    expect(bed.sim.now - began).toBeLessThan(5000);
  });
});

describe('the shutdown of a schedule', () => {
  async function startRun(attempts: number) {
    const signals: AbortSignal[] = [];
    const scheduleAt = (id: number) => new Schedule(node(id).session, '/runs', { every: 10_000, attempts });
    scheduleAt(1)
      .run(({ signal }) => signals.push(signal) && forever())
      .catch(() => {});
    await bed.sim.until(() => signals.length > 0);
    return { signal: signals[0], other: scheduleAt(2) };
  }

  it.each([
    [1, { status: 'interrupted', attempts: 1 }],
    [2, { status: 'retrying', attempts: 0 }],
  ])('records a hung run with %i attempts', async (attempts, record) => {
    const { other } = await startRun(attempts);
    await run(node().shutdown());
    expect(await run(other.lastRun())).toMatchObject({ ...record, error: expect.stringContaining('NODE_STOPPED') });
  });

  it('does not hide from a run that its session is in doubt', async () => {
    const { signal } = await startRun(1);
    void node().shutdown({ timeout: 60_000 });
    bed.sim.isolate(1);
    await bed.sim.advance(node().session.timeout / 2);
    expect(signal.reason).toMatchObject({ code: 'CONNECTION_LOSS' });
  });
});

describe('a shutdown that interrupts many jobs', () => {
  async function startMany() {
    const signals: AbortSignal[] = [];
    await run(queueAt().putAll(numbered(299)));
    await start(({ signal }) => signals.push(signal) && aborted(signal), { concurrency: 300, ...TWICE });
    await bed.sim.until(() => signals.length === 300);
    return signals;
  }

  it('gives them back in a few transactions, with a longer reserve', async () => {
    const [signal] = await startMany();
    const before = node(2).tree.lastZxid.low;
    const stopped = node().shutdown({ timeout: 10_000 });
    await bed.sim.advance(8600);
    expect(signal.aborted).toBe(true);
    await run(stopped);
    expect(node(2).tree.lastZxid.low - before).toBeLessThan(10);
    expect(await attemptsElsewhere()).toEqual(Array(300).fill(1));
  });

  it('closes its session although the aborts block the event loop past its timeout', async () => {
    const [signal] = await startMany();
    signal.addEventListener('abort', () => bed.sim.pause(1, 1500));
    const { id } = node().session;
    await run(node().shutdown());
    await run(node(2).sync());
    expect(bed.sim.treeOf(2).getEphemerals(id, '/')).toEqual([]);
  });
});

describe('work that returns when its lock is deleted', () => {
  async function deleteLock() {
    await bed.sim.until(() => node(2).tree.getChildren('/lock')?.length === 1);
    await bed.sim.advance(100);
    await run(node(2).session.deleteTree('/lock'));
    await bed.sim.advance(2000);
  }

  it.each<[string, (hold: Hold) => unknown]>([
    ['fails its job', ({ signal }) => aborted(signal)],
    ['fails a job that never looked', () => pause(1000)],
  ])('%s', async (_, work) => {
    await start(() => lockAt('/lock').run(work));
    await deleteLock();
    expect(await run(queueAt().counts())).toMatchObject({ entries: 0, setAside: 1 });
  });

  it('interrupts its run', async () => {
    const schedule = new Schedule(node().session, '/runs', { every: 10_000 });
    schedule.run(() => lockAt('/lock').run(({ signal }) => aborted(signal))).catch(() => {});
    await deleteLock();
    expect(await run(schedule.lastRun())).toMatchObject({ status: 'interrupted' });
  });
});

it('a job that releases its lock early is complete', async () => {
  await start(() => lockAt('/lock').run((hold) => hold.signal.aborted || hold.release()));
  expect(await attemptsElsewhere()).toEqual([]);
});

it("the application's own hold is released with its fence, and a failure of that is reported", async () => {
  const { lines, session } = await loggedSession();
  const { signal } = new AbortController();
  class Own extends Acquirable {
    list = async () => [];
    enter = async () => ({ signal, lost: signal, release: () => Promise.reject(new Error('stuck')) }) as never;
  }
  await run(new Lock(session, '/lock').run((fence) => new Own(session).acquire({ fence })));
  expect(lines).toContainEqual(expect.stringContaining('end of its fence: stuck'));
});

describe('a job that times out', () => {
  it('causes a warning if it gets an untied lock afterwards', async () => {
    const { lines, session } = await loggedSession();
    const late = () => pause(1000).then(() => new Lock(session, '/lock').run(() => {}));
    await start(late, { timeout: 500 }, new Queue(session, PATH, { codec: text }));
    await bed.sim.advance(1500);
    expect(lines).toContainEqual(expect.stringContaining('still holds'));
  });

  it('leaves the wait queue of a tied lock', async () => {
    await run(lockAt('/lock', 2).acquire());
    let error: unknown;
    await start(
      (job) =>
        lockAt('/lock')
          .acquire({ fence: job })
          .catch((thrown) => (error = thrown)),
      { timeout: 500 },
    );
    await bed.sim.advance(1000);
    expect(error).toMatchObject({ code: 'ENDED_HOLD', outcome: 'not-done', cause: { code: 'OPERATION_TIMEOUT' } });
    expect(await run(lockAt('/lock').contenders())).toHaveLength(1);
  });

  it.each([
    ['releases a lock for which it is the fence, before its backoff', (job) => ({ fence: job }), 0],
    ['keeps a lock that only has its signal, with a warning', ({ signal }) => ({ signal }), 1],
  ])('%s', async (_, optionsOf, kept) => {
    const { lines, session } = await loggedSession();
    const lock = new Lock(session, '/lock');
    const options = { timeout: 500, attempts: 2, backoff: forever };
    await start((job) => lock.run(forever, optionsOf(job)), options, new Queue(session, PATH, { codec: text }));
    await bed.sim.advance(3000);
    expect(await run(lock.contenders())).toHaveLength(kept);
    expect(lines.filter((line) => line.includes('still holds'))).toHaveLength(kept);
  });
});

describe('tx.put', () => {
  async function open() {
    const session = await run(bed.sim.connect());
    const map = await run(SharedMap.open(session, '/map', { codec: int }));
    return { map, queue: new Queue(session, PATH, { codec: text }) };
  }
  const id = 'device-7';

  it('tells only one of concurrent transactions that it has stored an id', async () => {
    const { map, queue } = await open();
    const count = () =>
      map.transaction((tx) => {
        for (const _ of 'ab') if (tx.put(queue, 'a', { id })) tx.set('stored', (tx.get('stored') ?? 0) + 1);
      });
    for (const _ of 'ab') await run(Promise.all(Array.from({ length: 20 }, count)));
    expect([map.get('stored'), (await run(queue.counts())).entries]).toEqual([1, 1]);
  });

  it('is right in a function that throws, which stores nothing', async () => {
    const { map, queue } = await open();
    const ask = () =>
      map.transaction((tx) => {
        throw tx.put(queue, 'a', { id });
      });
    await expect(run(ask())).rejects.toBe(true);
    expect(await run(queue.put('a', { id }))).toBe(true);
    await expect(run(ask())).rejects.toBe(false);
  });

  it.each([0, 60_000])('lets a job with a keepId of %i ms queue itself again', async (keepId) => {
    const { map, queue } = await open();
    await run(queue.put('0', { id, keepId }));
    for (const step of ['1', '2', '3']) {
      const job = await run(queue.take());
      const [put, done] = [(tx) => tx.put(queue, step, { id, keepId }), (tx) => tx.done(job)];
      const requeue = map.transaction((tx) => (step === '2' ? [put(tx), done(tx)] : [done(tx), put(tx)]));
      expect(await run(requeue)).toContain(true);
    }
    expect(await run(queue.run(({ value }) => value))).toBe('3');
    expect(await run(queue.put('again', { id }))).toBe(keepId === 0);
  });

  it('keeps the id of a job from another call in the same transaction', async () => {
    const { map, queue } = await open();
    await run(queue.put('a', { id, keepId: 60_000 }));
    const job = await run(queue.take());
    const done = map.transaction((tx) => void [tx.set('k', 1), tx.done(job)]);
    const repeated = map.transaction((tx) => tx.set('k', 2) ?? tx.put(queue, 'a', { id }));
    expect(await run(Promise.all([done, repeated]))).toEqual([undefined, false]);
  });

  it('refuses a function that contradicts every answer', async () => {
    const { map, queue } = await open();
    await run(queue.put('a', { id }));
    const job = await run(queue.take());
    const paradox = map.transaction((tx) => tx.put(queue, 'a', { id }) || tx.done(job));
    await expect(run(paradox)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  });
});
