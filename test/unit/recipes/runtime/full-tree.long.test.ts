import { expect, it, onTestFinished } from 'vitest';
import {
  type Delivery,
  Election,
  Lock,
  Queue,
  Schedule,
  SharedMap,
  text,
  type WorkOptions,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { footprintOf } from '../../../../src/tree/footprint.ts';
import { aborted } from '../support/activities.ts';
import { BUDGET, CEILING, fillUp, fits } from '../support/full-tree.ts';

const x = (length: number): string => 'x'.repeat(length);

/** A tree that has these jobs, and is full to its last byte. */
async function full(elements: readonly string[], isRemote = false) {
  const sim = createSimulation({ seed: 3, servers: 1, ensemble: { memoryBudget: BUDGET, enforceQuota: true } });
  onTestFinished(() => sim.close());
  await sim.start();
  sim.always('WithinReserve', () => footprintOf(sim.treeOf(1)) <= CEILING);
  const lines: string[] = [];
  const logger = (_: string, line: string) => void lines.push(line);
  const session = await sim.run(isRemote ? sim.connect({ logger }) : sim.openSession(1));
  const failures: number[] = [];
  const jobs = new Queue(session, '/jobs', { codec: text }).on('failed', (_, { attempt }) => failures.push(attempt));
  const next = new Queue(session, '/next', { codec: text });
  const results = await sim.run(SharedMap.open(session, '/results', { codec: text }));
  await sim.run(jobs.putAll(elements));
  await sim.run(fillUp(session));
  const count = (name: string): number => sim.treeOf(1).exists(`/jobs/${name}`)?.numChildren ?? 0;
  const work = (handler: (job: Delivery<string>) => unknown, options?: WorkOptions): void =>
    void jobs.work(handler, { attempts: 2, ...options }).catch(() => {});
  const drained = async (): Promise<void> => {
    await sim.until(() => count('entries') + count('delayed') === 0, 600_000);
    expect([count('set-aside'), failures.filter((attempt) => attempt > 1)]).toEqual([0, []]);
  };
  return { sim, session, jobs, next, results, lines, failures, count, work, drained };
}

it('elements with ordering keys and ids are retried, dead-lettered and completed in order', async () => {
  const { sim, session, jobs, results, count, work } = await full([]);
  const [orderingKey, values] = ['👍'.repeat(512), ['flaky', 'poison', 'good']];
  await sim.run(async () => {
    await session.delete('/padding');
    for (const id of values) await jobs.put(id, { id, orderingKey });
    await fillUp(session);
  });
  const calls: string[] = [];
  jobs.on('deadLetter', () => {});
  work(async (job) => {
    calls.push(job.value);
    if (job.value === 'poison' || calls.length === 1) throw new Error('refused');
    // The tree stays full.
    await results.transaction((tx) => [tx.set(job.value, x(2000)), tx.done(job)]);
  });
  await sim.until(() => count('entries') === 0);
  expect([calls, count('set-aside')]).toEqual([['flaky', 'flaky', 'poison', 'poison', 'good'], 1]);
});

type Bed = Awaited<ReturnType<typeof full>>;

const STORES = Object.entries<(bed: Bed, job: Delivery<string>, result: string) => Promise<unknown>>({
  'map.set': ({ results }, { id }, result) => results.set(id, result),
  'session.set': ({ session }, { id }, result) => session.set(`/stored/${id}`, result),
  'session.create': ({ session }, { id }, result) => session.create(`/${id}`, result),
  'a second queue': ({ next }, _, result) => next.put(result),
  'tx.done': ({ results }, job, result) => results.transaction((tx) => void [tx.set(job.id, result), tx.done(job)]),
});

it.each(STORES)('no job that stores less with %s fails, while a producer retries', async (_, store) => {
  const bed = await full(Array(100).fill(x(2000)));
  let done = 0;
  bed.work((job) => store(bed, job, x(300)).then(() => done++), { concurrency: 8 });
  await bed.sim.run(async () => {
    while (done < 200 && bed.failures.length === 0) await fits(bed.jobs.put(x(2000)));
  });
  expect(bed.failures).toEqual([]);
});

it.each(STORES)(
  'tiny jobs store a larger result with %s, after other writes have taken all they can',
  async (_, store) => {
    const bed = await full(Array(30).fill(x(10)));
    const grab = () => fits(bed.session.create('/padding/', '1', { mode: 'persistentSequential' }));
    await bed.sim.run(async () => {
      for (let isRoom = true; isRoom;) {
        const jobs = await bed.jobs.takeAll(30);
        isRoom = (await Promise.all(jobs.map(grab))).includes(true);
        await Promise.all(jobs.map((job) => job.release()));
      }
    });
    bed.work((job) => store(bed, job, x(300)));
    await bed.drained();
    // The first call of the session is refused, because the worker has had no reason to announce it.
    expect(bed.failures.length).toBeLessThanOrEqual(1);
  },
);

it.each(
  ['tx.done', 'separate writes', 'the put first'].flatMap((how) =>
    [10, 5000].flatMap((size) =>
      (how === 'tx.done' ? [undefined, 0, 60_000] : [undefined]).map((keep) => [how, size, keep]),
    ),
  ) as [string, number, number?][],
)(
  'a chain of jobs stores a result and a successor with %s, of %i bytes and with keepId %s',
  async (how, size, keepId) => {
    const { sim, session, jobs, results, failures, work } = await full([]);
    const options = keepId === undefined ? {} : { id: 'chain', keepId };
    await sim.run(async () => {
      await session.delete('/padding');
      await jobs.put(x(size), options);
      await fillUp(session);
    });
    let runs = 0;
    work(async (job) => {
      const [key, next] = [`${runs}`, x(size)];
      if (++runs > 20) return;
      if (how === 'tx.done')
        await results.transaction((tx) => [tx.set(key, 'ok'), tx.put(jobs, next, options), tx.done(job)]);
      else if (how === 'the put first') await jobs.put(next).then(() => results.set(key, 'ok'));
      else await results.set(key, 'ok').then(() => jobs.put(next));
    });
    await sim.until(() => runs > 20 || failures.length > 0);
    expect([results.size, failures]).toEqual([20, []]);
  },
);

it.each(STORES)('jobs of 100 KB store almost as much with %s', async (_, store) => {
  const bed = await full(Array(3).fill(x(100_000)));
  bed.work((job) => store(bed, job, x(99_000)), { concurrency: 3 });
  await bed.drained();
});

it.each(STORES)('a network session stores with %s, while its other writes take all they can', async (_, store) => {
  const bed = await full(Array(10).fill(x(20_000)), true);
  const grab = () => fits(bed.session.create('/other-', x(5000), { mode: 'persistentSequential' }));
  await bed.sim.run(async () => {
    for (let i = 0; i < 20; i++) {
      await using _job = await bed.jobs.take();
      while (await grab());
    }
  });
  bed.work((job) => store(bed, job, x(19_000)));
  await bed.drained();
});

it.each(STORES)('a consumer that calls take stores less with %s, but not more', async (name, store) => {
  const bed = await full(Array(5).fill(x(2000)));
  const job = await bed.sim.run(bed.jobs.take());
  expect(await bed.sim.run(fits(store(bed, job, x(2100))))).toBe(false);
  await bed.sim.run(store(bed, job, x(1500)));
  if (name !== 'tx.done') await bed.sim.run(job.done());
});

it('a worker with more slots than there is room for claims drains its queue', async () => {
  const bed = await full(Array(2200).fill(x(10)));
  const gate = new AbortController();
  const opened = aborted(gate.signal);
  bed.work(({ id }) => opened.then(() => bed.results.set(id, 'r')), { concurrency: 3000 });
  await bed.sim.advance(3000);
  expect(bed.count('taken')).toBeLessThan(2200);
  await bed.sim.run(new Lock(bed.session, '/locks/new').run(() => {}));
  gate.abort();
  await bed.drained();
});

it('a refused job keeps its attempt, backs off, is reported, and lets the others pass', async () => {
  const { sim, session, results, lines, failures, count, work, drained } = await full(['large', x(500), x(500)], true);
  const store = ({ id, value }: Delivery<string>) =>
    results.set(id, x(value === 'large' ? 50_000 : 10)).catch((cause) => {
      throw new Error('not stored', { cause });
    });
  work(store, { backoff: () => 0 });
  await sim.advance(600_000);
  expect([results.size, count('set-aside'), new Set(failures)]).toEqual([2, 0, new Set([1])]);
  expect(failures.length).toBeLessThan(25);
  expect(lines).toContainEqual(expect.stringContaining('/jobs: a job was refused for space'));
  await sim.run(session.delete('/padding'));
  await drained();
  expect(results.size).toBe(3);
});

it('a job keeps its attempt if a hard quota refuses its result and its move', async () => {
  const { sim, session, jobs, lines, failures, work, drained } = await full(['first', 'second'], true);
  await sim.run(async () => {
    await session.delete('/padding');
    await jobs.run(() => {});
    await session.create('/jobs/delayed');
    await session.createPath('/zookeeper/quota/jobs/delayed/zookeeper_limits', 'count=-1,bytes=-1=;byteHardLimit=1');
    await session.create('/zookeeper/quota/jobs/delayed/zookeeper_stats', 'count=0,bytes=0');
  });
  work(() => session.setData('/jobs/delayed', 'result'));
  await sim.until(() => failures.length === 3);
  expect(failures).toEqual([1, 1, 1]);
  expect(lines).toContainEqual(expect.stringContaining('no space to move an element'));
  await sim.run(session.deleteTree('/zookeeper/quota/jobs'));
  await drained();
});

it.each([
  [1, 'failed'],
  [2, 'done'],
])('a refused run of a schedule with %i attempts ends as %s', async (attempts, status) => {
  const { sim, session } = await full(['job']);
  let refusals = 0;
  const schedule = new Schedule(session, '/schedule', { every: 10_000, attempts }).on('failed', () => refusals++);
  schedule.run(() => session.set('/report', x(5000))).catch(() => {});
  await sim.until(() => refusals === 4);
  await sim.run(session.delete('/padding'));
  await sim.advance(20_000);
  expect((await sim.run(schedule.history())).at(-1)).toMatchObject({ status, attempts: 1 });
});

it('schedules whose histories have no space keep running', async () => {
  const { sim, session, lines } = await full(['job'], true);
  const runs = [0, 0];
  for (const i of runs.keys())
    new Schedule(session, `/schedule-${i}`, { every: 1000, keep: 100 })
      .on('failed', () => runs[i]++)
      .run(() => Promise.reject(new Error('€'.repeat(500))))
      .catch(() => {});
  await sim.until(() => Math.min(...runs) > 100, 200_000);
  expect(lines).toContainEqual(expect.stringContaining('the history loses its oldest records'));
});

it('recipes work after the application has written all that it can', async () => {
  const { sim, session, jobs, results, count, work } = await full(Array(5).fill('job'));
  const acl = (i: number) => [{ scheme: 'digest', id: `${x(3000)}${i}:hash`, perms: 31 }];
  const floods: ((i: number) => Promise<unknown>)[] = [
    (i) => results.set(`${i}`, `${i}`),
    (i) => session.create(`/guarded-${i}`, '', { acl: acl(i) }),
    (i) => session.createPath(`/empty/${i}/history`),
    (i) => session.create(`/c${i}`, '', { mode: 'container' }),
    (i) => session.setData('/jobs', x(1000 * i)),
    () => session.create('/e', '', { mode: 'ephemeralSequential' }),
  ];
  await sim.run(async () => {
    for (const write of floods) for (let i = 0; await fits(write(i));) i++;
    await new Lock(session, '/locks/new').run(() => {});
    const [led, ran] = [new AbortController(), new AbortController()];
    await new Election(session, '/election').lead(() => led.abort(), { signal: led.signal });
    await new Schedule(session, '/schedules/new', { every: 1000 }).run(() => ran.abort(), { signal: ran.signal });
    await (await jobs.take()).release({ delay: 1000 });
    await (await jobs.take()).setAside();
  });
  work(() => Promise.reject(new Error('broken')), { attempts: 2 });
  await sim.until(() => count('set-aside') === 5);
});

it.each([true, false])(
  'a pipeline drains although each job forwards more than it frees (tx.done: %s)',
  async (isAtomic) => {
    const bed = await full(Array(150).fill(x(2000)));
    const { next, results } = bed;
    let delivered = 0;
    bed.work((job) =>
      isAtomic ? results.transaction((tx) => void [tx.put(next, x(6000)), tx.done(job)]) : next.put(x(6000)),
    );
    // Without a consumer of the second queue it stops within the reserve, and locks still work.
    await bed.sim.until(() => bed.failures.length > 0, 600_000);
    await bed.sim.run(new Lock(bed.session, '/lock').run(() => {}));
    next.work(() => delivered++).catch(() => {});
    await bed.drained();
    await bed.sim.until(() => delivered === 150, 600_000);
  },
);
