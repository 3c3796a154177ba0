import { AsyncResource } from 'node:async_hooks';
import { describe, expect, it } from 'vitest';
import {
  Barrier,
  type Delivery,
  type Hold,
  Lock,
  MultiLock,
  Queue,
  Schedule,
  Semaphore,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { detached } from '../../../src/base/util/detached.ts';
import { sleep } from '../../../src/io/async/waits.ts';
import { aborted } from './activities.ts';
import { countCalls, PATH, QueueBed } from './queue-bed.ts';

/* Work that has lost its claim or its lock. work-endings.long.test.ts has a late write of every recipe. */

const bed = new QueueBed(3);
const { run } = bed;
const node = (id = 1) => bed.sim.node(id);
const pause = (ms: number) => sleep(bed.sim.clock, ms);
const outcomeOf = (call: Promise<unknown>): Promise<unknown> =>
  call.then(
    () => 'applied',
    (error) => error.code,
  );
const stored = async (): Promise<string | undefined> => {
  await run(node(2).sync());
  return node(2).tree.getData('/status/order')?.text();
};

/** Cuts server 1 off until its session has expired. */
async function expire(): Promise<void> {
  const { id, timeout } = node().session;
  bed.sim.isolate(1);
  await bed.sim.advance(2 * timeout);
  bed.sim.heal();
  await bed.sim.until(() => node().session.state === 'connected' && !node().session.id.equals(id));
}

type Handler = (status: SharedMap<string>, job: Delivery<string>) => unknown;

/** Runs the only attempt of a job at server 1. `result` is that of its handler. */
async function start(handler: Handler, options = {}) {
  const status = await run(SharedMap.open(node(), '/status', { codec: text }));
  const queue = new Queue(node().session, PATH, { codec: text }).on('failed', () => {}).on('deadLetter', () => {});
  let result: Promise<unknown> | undefined;
  await run(queue.put('order'));
  queue.work((job) => (result = (async () => handler(status, job))()), { attempts: 1, ...options }).catch(() => {});
  await bed.sim.until(() => result !== undefined);
  return { status, queue, result: result! };
}

describe('a write in the context of a job', () => {
  it('is refused after the timeout, also while no other job runs', async () => {
    const { result } = await start((status) => pause(2000).then(() => status.set('order', 'late')), { timeout: 500 });
    await expect(run(result)).rejects.toMatchObject({
      code: 'ENDED_HOLD',
      outcome: 'not-done',
      message: expect.stringContaining('the job has timed out or lost its claim'),
    });
    expect(await stored()).toBeUndefined();
  });

  it.each<[string, Handler]>([
    ['map', (status) => status.set('order', 'late')],
    ['barrier', () => new Barrier(node().session, '/status/order').set()],
    ['queue', () => new Queue(node().session, '/other', { codec: text }).remove('id')],
  ])('to a %s is not repeated in the next session', async (_, write) => {
    const { result } = await start((status, job) => pause(1000).then(() => outcomeOf(write(status, job) as never)));
    await expire();
    expect([await run(result), await stored()]).toEqual(['ENDED_HOLD', undefined]);
  });

  it('is refused if its function is still running at the timeout', async () => {
    const slow = () => pause(1000).then(() => 'late');
    const value = () => new SharedValue(node().session, '/status/order', { codec: text, initial: '' });
    const { result } = await start(() => outcomeOf(value().update(slow)), { timeout: 500 });
    expect([await run(result), await stored()]).toEqual(['ENDED_HOLD', undefined]);
  });

  it.each<[string, Handler]>([
    ['tx.done', (status, job) => status.transaction((tx) => [tx.set('order', 'late'), tx.done(job)])],
    ['done', (_, job) => job.done([{ type: 'create', path: '/status/order' }])],
  ])('with %s is refused during the backoff after the timeout, even without that context', async (_, complete) => {
    const options = { attempts: 2, timeout: 500, backoff: () => pause(30_000).then(() => 0) };
    const { result } = await start(
      (status, job) => pause(1000).then(() => detached(() => complete(status, job))),
      options,
    );
    expect([await run(outcomeOf(result)), await stored()]).toEqual(['ENDED_HOLD', undefined]);
  });
});

describe('a write that competes with no other attempt', () => {
  it.each<[string, Handler]>([
    ['follows done', (status, job) => job.done().then(() => status.set('order', 'paid'))],
    ['follows a release', (status, job) => job.release({ delay: 60_000 }).then(() => status.set('order', 'paid'))],
    [
      'follows tx.done and the timeout',
      async (status, job) => {
        await status.transaction((tx) => tx.done(job));
        await pause(1000);
        await status.set('order', 'paid');
      },
    ],
    ['is not awaited', (status) => void status.update('order', () => 'paid')],
    ['is made after the job', (status) => void pause(1000).then(() => status.set('order', 'paid'))],
    [
      'is made after a handler that has timed out has ended',
      (status, { signal }) => void pause(1000).then(() => status.set('order', 'paid')) ?? aborted(signal),
    ],
  ])('is applied if it %s', async (_, handler) => {
    await start(handler, { timeout: 500 });
    await bed.sim.advance(2000);
    expect(await stored()).toBe('paid');
  });

  it('costs no further request', async () => {
    const { result } = await start(async (status) => {
      await status.set('order', 'new');
      const writes = countCalls(node().session.current!, 'multi');
      await status.transaction((tx) => tx.get('order'));
      await status.set('order', 'paid');
      return writes();
    });
    expect(await run(result)).toBe(1);
  });
});

/** Runs one task at a time, and starts a waiting one in the async context of the one before it. */
function serialLimiter() {
  const tasks: (() => void)[] = [];
  const next = () => {
    tasks.shift();
    tasks[0]?.();
  };
  const add = <T>(task: () => Promise<T>) =>
    new Promise<T>((resolve, reject) => {
      if (tasks.push(() => task().then(resolve, reject).finally(next)) === 1) tasks[0]();
    });
  return { add };
}

describe('beside a job that has timed out', () => {
  it('a listener of failed can write', async () => {
    const { queue, status } = await start(() => pause(5000), { timeout: 500 });
    queue.on('failed', () => status.set('order', 'timed out'));
    await bed.sim.advance(1000);
    expect(await stored()).toBe('timed out');
  });

  it.each<[string, Handler]>([
    ['tx.done', (status, job) => status.transaction((tx) => [tx.set('order', 'paid'), tx.done(job)])],
    ['its fence', (status, job) => status.set('order', 'paid', { fence: job })],
    ['the fence of a barrier', (_, job) => new Barrier(node().session, '/status/order').set({ fence: job })],
    [
      'a tied lock',
      (status, job) =>
        new Lock(node().session, '/lock').run((fence) => status.set('order', 'paid', { fence }), { fence: job }),
    ],
  ])('another job that a limiter runs in its context writes if it is named by %s', async (_, write) => {
    const limiter = serialLimiter();
    const { status, queue } = await start(() => limiter.add(() => pause(1000)).then(() => pause(5000)), {
      timeout: 500,
    });
    await run(queue.put('healthy'));
    const healthy = queue.run((job) =>
      limiter.add(async () => [await outcomeOf(status.set('other', '')), await outcomeOf(write(status, job) as never)]),
    );
    expect(await run(healthy)).toEqual(['ENDED_HOLD', 'applied']);
    expect(await stored()).toBeDefined();
  });

  it('its write is refused even under a lock that it has acquired since', async () => {
    const late: Handler = (status) =>
      new Lock(node().session, '/lock').run((fence) => status.set('order', 'late', { fence }));
    const { result } = await start((status, job) => pause(1000).then(() => late(status, job)), { timeout: 500 });
    expect([await run(outcomeOf(result)), await stored()]).toEqual(['ENDED_HOLD', undefined]);
  });

  it.each<[string, (map: SharedMap<string>, key: string, value: string) => Promise<unknown>]>([
    ['set', (map, key, value) => map.set(key, value)],
    ['transaction', (map, key, value) => map.transaction((tx) => tx.set(key, value))],
  ])('a %s that would share its transaction is applied', async (_, store) => {
    let write!: () => Promise<unknown>;
    const { status } = await start(
      (own) => {
        write = AsyncResource.bind(() => store(own, 'late', 'late'));
        return pause(5000);
      },
      { timeout: 500 },
    );
    await bed.sim.advance(1000);
    const outcomes = Promise.all([write(), store(status, 'order', 'paid')].map(outcomeOf));
    expect(await run(outcomes)).toEqual(['ENDED_HOLD', 'applied']);
    expect([...status]).toEqual([['order', 'paid']]);
  });
});

it('a scheduled run that has timed out cannot overwrite the next', async () => {
  const status = await run(SharedMap.open(node(), '/status', { codec: text }));
  const outcomes: unknown[] = [];
  new Schedule(node().session, '/runs', { every: 60_000, attempts: 2, timeout: 500, backoff: () => 0 })
    .on('failed', () => {})
    .run(async (_, attempt) => {
      if (attempt === 1) await pause(2000);
      outcomes.push(await outcomeOf(status.set('order', `attempt ${attempt}`)));
    })
    .catch(() => {});
  await bed.sim.until(() => outcomes.length === 2, 70_000);
  expect([outcomes, await stored()]).toEqual([['applied', 'ENDED_HOLD'], 'attempt 2']);
});

describe.each([
  ['Lock', () => new Lock(node().session, '/lock')],
  ['MultiLock', () => new MultiLock(node().session, ['/lock', '/other'])],
  ['Semaphore', () => new Semaphore(node().session, '/lock', 1)],
] as [string, () => Lock][])('%s.run', (_, lockOf) => {
  const LOST = { code: 'ENDED_HOLD', outcome: 'unknown' };

  /** Resolves when the lock is held. */
  async function holding(work: (hold: Hold) => unknown) {
    let isHeld = false;
    const result = lockOf().run((hold) => (isHeld = true) && work(hold));
    result.catch(() => {});
    await bed.sim.until(() => isHeld);
    return { result };
  }

  it('rejects if its session has expired', async () => {
    const { result } = await holding(() => pause(60_000));
    await expire();
    await expect(run(result)).rejects.toMatchObject(LOST);
  });

  it('rejects if its work returns right after a pause, before the expiry is known', async () => {
    const { result } = await holding(() => sleep(bed.sim.machine(1).clock, 100));
    bed.sim.pause(1, 2 * node().session.timeout);
    await bed.sim.advance(2 * node().session.timeout);
    await expect(run(result)).rejects.toMatchObject(LOST);
  });

  it('rejects if its znode is deleted just before the return', async () => {
    const { result } = await holding(() => node().session.deleteTree('/lock'));
    await expect(run(result)).rejects.toMatchObject(LOST);
  });

  it('rejects if the job that is its fence has timed out', async () => {
    const { result } = await start((_, job) => lockOf().run(() => pause(1000), { fence: job }), { timeout: 500 });
    await expect(run(result)).rejects.toMatchObject(LOST);
  });

  it('resolves if its work completes the job that is its fence', async () => {
    const { result } = await start((status, job) =>
      lockOf().run(() => status.transaction((tx) => tx.done(job)).then(() => pause(100).then(() => 'sold')), {
        fence: job,
      }),
    );
    expect(await run(result)).toBe('sold');
  });

  it('resolves if its work releases the hold', async () => {
    const { result } = await holding((hold) => hold.release().then(() => 'done'));
    expect(await run(result)).toBe('done');
  });

  it('resolves if its work stops at the signal, although the session then expires', async () => {
    const { result } = await holding(({ signal }) => aborted(signal).then(() => 'stopped'));
    await expire();
    expect(await run(result)).toBe('stopped');
  });

  it('resolves after an outage that its session survives', async () => {
    const { result } = await holding(() => pause(15_000).then(() => 'done'));
    bed.sim.isolate(1);
    await bed.sim.advance(11_000);
    bed.sim.heal();
    expect(await run(result)).toBe('done');
  });
});
