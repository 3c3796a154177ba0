import type { Session } from '../../../src/index.ts';
import {
  Barrier,
  type Contender,
  CountdownLatch,
  Counter,
  DoubleBarrier,
  Election,
  Group,
  IdAllocator,
  json,
  Lock,
  Membership,
  MultiLock,
  mirrorTree,
  Partitioner,
  Queue,
  ReadWriteLock,
  Registration,
  Schedule,
  Semaphore,
  ServiceDiscovery,
  SharedValue,
  type Term,
  text,
} from '../../../src/recipes/index.ts';

const OLD = { label: 'old' };
const LAYOUTS = ['curator', 'kazoo'] as const;

/** Resolves when `run` has begun its work, which lasts as long as the session. */
const begun = (run: (work: (term: Term) => Promise<unknown>) => Promise<unknown>): Promise<void> =>
  new Promise((resolve, reject) => {
    run(({ signal }) => {
      resolve();
      return new Promise((end) => signal.addEventListener('abort', end));
    }).catch(reject);
  });

/** Leaves the znodes of every recipe, in use by `session`. */
export async function writeRecipes(session: Session): Promise<void> {
  for (const layout of LAYOUTS) {
    await new Lock(session, `/${layout}/lock`, { ...OLD, layout }).acquire();
    await new ReadWriteLock(session, `/${layout}/rw`, { ...OLD, layout }).read.acquire();
    await new Semaphore(session, `/${layout}/semaphore`, 1, { ...OLD, layout }).acquire();
    await begun((work) => new Election(session, `/${layout}/election`, { ...OLD, layout }).lead(work));
    await new Membership(session, `/${layout}/group`, 'old', { layout }).ready();
  }
  await new MultiLock(session, ['/multi/a', '/multi/b'], OLD).acquire();
  await new Barrier(session, '/barrier').set();
  await new CountdownLatch(session, '/latch', 3).countDown({ name: 'old' });
  // Waits for a second participant until the session ends.
  new DoubleBarrier(session, '/step', 2, OLD).enter().catch(() => {});
  await new Registration(session, '/hosts/old', 'idle').ready();
  await new ServiceDiscovery(session, '/services')
    .register({ name: 'mail', id: 'old', port: 25, payload: [1] })
    .ready();
  const queue = new Queue(session, '/queue', { codec: text });
  await queue.putAll(['aside', 'taken', 'plain']);
  await (await queue.take()).setAside();
  await queue.take();
  await queue.put('urgent', { priority: 1 });
  await new Queue(session, '/delayed', { codec: text }).put('late', { delay: 500 });
  await new Counter(session, '/counter').add(41);
  await new SharedValue(session, '/value', { codec: json(), initial: null }).set({ a: 1 });
  await new IdAllocator(session, '/ids', { block: 10 }).next();
  await begun((work) =>
    new Partitioner(session, '/shards', ['x', 'y'], { id: 'old' }).run((_item, term) => work(term)),
  );
  await begun((work) => new Schedule(session, '/schedule', { every: 50, ...OLD }).run(work));
}

const labels = (contenders: readonly Contender[]): string[] => contenders.map(({ label }) => label);

/** What the recipes of another session make of those znodes. `endOld` closes the session that wrote them. */
export async function readRecipes(session: Session, endOld: () => Promise<void>): Promise<Record<string, unknown>> {
  const seen: Record<string, unknown> = {};
  for (const layout of LAYOUTS) {
    const locks = [
      new Lock(session, `/${layout}/lock`, { layout }),
      new ReadWriteLock(session, `/${layout}/rw`, { layout }).write,
      new Semaphore(session, `/${layout}/semaphore`, 1, { layout }),
    ];
    await using group = new Group(session, `/${layout}/group`, { layout });
    seen[layout] = {
      holders: await Promise.all(locks.map(async (lock) => labels(await lock.contenders()))),
      acquired: await Promise.all(locks.map(async (lock) => (await lock.tryAcquire()) !== undefined)),
      candidates: labels(await new Election(session, `/${layout}/election`, { layout }).candidates()),
      members: (await group.when(() => true)).map(({ id }) => id),
    };
  }
  seen.multiLock = labels(await new MultiLock(session, ['/multi/a', '/multi/b']).contenders());
  seen.barrier = await new Barrier(session, '/barrier').wait({ timeout: 200 }).then(
    () => 'open',
    () => 'closed',
  );
  seen.latch = await new CountdownLatch(session, '/latch', 3).left();
  seen.latchCountedTwice = await new CountdownLatch(session, '/latch', 3).countDown({ name: 'old' });
  seen.doubleBarrier = !(await new DoubleBarrier(session, '/step', 2).enter()).signal.aborted;
  await using hosts = mirrorTree(session, '/hosts');
  await hosts.ready();
  seen.registration = hosts.getData('/hosts/old')?.text();
  await using mail = new ServiceDiscovery(session, '/services').instancesOf('mail');
  seen.services = (await mail.when(() => true)).map(({ id, port, payload }) => [id, port, payload]);
  const queue = new Queue(session, '/queue', { codec: text });
  seen.queue = [await queue.counts(), (await queue.takeAll(9)).map(({ value }) => value), await queue.restore()];
  seen.delayed = (await new Queue(session, '/delayed', { codec: text }).take()).value;
  seen.counter = await new Counter(session, '/counter').add();
  seen.value = (await new SharedValue(session, '/value', { codec: json(), initial: null }).get()).value;
  seen.id = await new IdAllocator(session, '/ids').next();

  const started: string[] = [];
  const successors = [
    begun((work) =>
      new Partitioner(session, '/shards', ['x', 'y'], { id: 'new' }).run((_item, term) => work(term)),
    ).then(() => started.push('partitioner')),
    begun((work) => new Schedule(session, '/schedule', { every: 50 }).run(work)).then(() => started.push('schedule')),
  ];
  // More round trips than either needs to start if nobody is in its way.
  for (let i = 0; i < 30; i++) await session.sync('/');
  seen.startedBesideOld = [...started];
  await endOld();
  await Promise.all(successors);
  return seen;
}
