import { describe, expect, it } from 'vitest';
import {
  Barrier,
  type Delivery,
  type Hold,
  Lock,
  MultiLock,
  Queue,
  Semaphore,
  SharedMap,
  text,
} from 'zab-ensemble/recipes';
import { detached } from '../../../../src/base/util/detached.ts';
import { sleep } from '../../../../src/io/async/waits.ts';
import { aborted } from '../support/activities.ts';
import { countCalls, PATH, QueueBed } from '../support/queue-bed.ts';

/* Work that has lost its claim or its lock. late-work.test.ts has the rule for its writes. */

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

describe('the completion of a job', () => {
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
    ['the fence of a barrier', (_, job) => new Barrier(node().session, '/status/order').remove({ fence: job })],
    [
      'a tied lock',
      (status, job) =>
        new Lock(node().session, '/lock').run((fence) => status.set('order', 'paid', { fence }), { fence: job }),
    ],
  ])('another job that a limiter runs in its context writes if it is named by %s', async (_, write) => {
    const limiter = serialLimiter();
    const queue = new Queue(node().session, '/healthy', { codec: text });
    const { status } = await start(() => limiter.add(() => pause(1000)).then(() => pause(5000)), {
      timeout: 500,
    });
    await bed.sim.advance(600);
    await run(Promise.all([queue.put('healthy'), status.set('other', 'newer'), status.set('order', 'newer')]));
    const healthy = queue.run((job) =>
      limiter.add(async () => [await outcomeOf(status.set('other', '')), await outcomeOf(write(status, job) as never)]),
    );
    expect(await run(healthy)).toEqual(['ENDED_HOLD', 'applied']);
    expect(await stored()).not.toBe('newer');
  });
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
