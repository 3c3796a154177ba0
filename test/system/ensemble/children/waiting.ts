import { once } from 'node:events';
import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
import { connect, createEnsembleNode, type Session } from '../../../../src/index.ts';
import {
  Barrier,
  CountdownLatch,
  DoubleBarrier,
  Election,
  Group,
  type KeptSession,
  keepSession,
  Lock,
  MultiLock,
  Partitioner,
  Queue,
  ReadWriteLock,
  Schedule,
  Semaphore,
  ServiceDiscovery,
  text,
} from '../../../../src/recipes/index.ts';
import { eventually } from '../../../support/waiting.ts';

/* An instance that runs a job beside every wait of the manual, and catches no rejection. */

const { options, accident } = JSON.parse(process.argv[2]);
const node = await createEnsembleNode({ ...options, clientPort: 0 });
const address = `127.0.0.1:${node.ports.client}`;
const endings: Record<string, Record<string, string>> = {};
process.on('SIGTERM', async () => {
  await node.shutdown();
  console.log(JSON.stringify(endings));
  if (accident === 'late call') await node.session.set('/late', '');
  process.exit();
});

const HOUR = 3_600_000;
const idle = ({ signal }: { signal: AbortSignal }): Promise<void> => sleep(HOUR, undefined, { signal });

async function forever(step: () => Promise<unknown>): Promise<never> {
  for (;;) await step().then(() => sleep(20));
}

async function consume(stream: AsyncIterable<unknown>): Promise<void> {
  for await (const _ of stream);
}

type Wait = (source: Session | KeptSession, path: string) => Promise<unknown>;

/** Another instance makes each of these calls first, and keeps what it gets. */
const CONTENDED: Record<string, (source: Session | KeptSession, path: string, work: typeof idle) => Promise<unknown>> =
  {
    lock: (source, path, work) => new Lock(source, path).run(work),
    multiLock: (source, path, work) => new MultiLock(source, [path]).run(work),
    writeLock: (source, path, work) => new ReadWriteLock(source, path).write.run(work),
    semaphore: (source, path, work) => new Semaphore(source, path, 1).run(work),
    candidate: (source, path, work) => new Election(source, path).lead(work),
  };

const OTHERS: Record<string, Wait> = {
  leader: (source, path) => new Election(source, path).lead(idle),
  holder: (source, path) => new Lock(source, path).run(idle),
  lockLoop: (source, path) => forever(() => new Lock(source, path).run(() => {})),
  observe: (source, path) => consume(new Election(source, path).observe()),
  take: (source, path) => new Queue(source, path, { codec: text }).take(),
  queueRun: (source, path) => new Queue(source, path, { codec: text }).run(idle),
  work: (source, path) => new Queue(source, path, { codec: text }).work(idle),
  putLoop: (source, path) => forever(() => new Queue(source, path, { codec: text }).put('')),
  schedule: (source, path) => new Schedule(source, path, { every: 1000 * HOUR }).run(idle),
  partitioner: (source, path) => new Partitioner(source, path, ['a']).run((_, term) => idle(term)),
  barrier: (source) => new Barrier(source, '/barrier').wait(),
  latch: (source, path) => new CountdownLatch(source, path, 1).wait(),
  doubleBarrier: (source, path) => new DoubleBarrier(source, path, 2).run(idle),
  group: (source, path) => new Group(source, path).when((members) => members.length > 0),
  service: (source, path) => new ServiceDiscovery(source, path).instancesOf('mail').when((found) => found.length > 0),
  watch: async (source, path) => consume(('watch' in source ? source : await source.ready()).watch(path)),
};

const OF_NODE: Record<string, () => Promise<unknown>> = {
  watch: () => consume(node.watch('/quiet')),
  changes: () => consume(node.changes('/quiet')),
  reached: () => node.tree.reached(node.tree.lastZxid.add(2 ** 40)),
  syncLoop: () => forever(() => node.sync()),
  closed: () => node.closed,
};

/** Records how a wait ends, and leaves its rejection unhandled. */
function record(source: string, name: string, wait: Promise<unknown>): void {
  const ofSource = (endings[source] ??= {});
  ofSource[name] = 'waits';
  void wait.then(
    () => (ofSource[name] = 'resolves'),
    (error) => {
      ofSource[name] = 'rejects';
      throw error;
    },
  );
}

const other = await connect(address);
const hold = (call: (work: typeof idle) => Promise<unknown>): Promise<unknown> =>
  new Promise((held) => call(() => new Promise(() => held(null))));
await new Barrier(other, '/barrier').set();
const all = {
  'node.session': node.session,
  openSession: await node.openSession(),
  keepSession: keepSession((signal) => node.openSession({ signal })),
  connect: await connect(address),
};
const sources = accident === undefined ? all : {};
for (const [name, call] of Object.entries(CONTENDED)) await hold((work) => call(other, `/${name}`, work));
for (const [kind, source] of Object.entries<Session | KeptSession>(sources)) {
  for (const [name, call] of Object.entries(CONTENDED)) record(kind, name, call(source, `/${name}`, idle));
  for (const [name, wait] of Object.entries(OTHERS)) record(kind, name, wait(source, `/${kind}/${name}`));
}
for (const [name, wait] of Object.entries(OF_NODE)) record('node', name, wait());

const candidate = new Election(node.session, '/candidate').lead(idle);
if (accident === 'exit') {
  const returning = (term: { signal: AbortSignal }) => idle(term).catch(() => {});
  void Promise.race([candidate, new Election(node.session, '/led').lead(returning)]).finally(() => process.exit(2));
}
const waiter = new Lock(node.session, '/lock').acquire();
const jobs = new Queue(node.session, '/jobs', { codec: text });
await jobs.put('invoice');
const worker = jobs.work(async () => {
  // By then each session has made more round trips than any wait needs to begin.
  for (const kind of Object.keys(sources)) {
    const puts = new Queue(node.session, `/${kind}/putLoop`, { codec: text });
    await eventually('ten puts', async () => (await puts.counts()).entries >= 10);
  }
  console.log('working');
  await once(process, 'SIGTERM');
  await waiter.catch(() => {});
  await new Election(node.session, '/candidate').lead(idle, { timeout: 1 }).catch(() => {});
  if (accident === 'rejection') void Promise.reject(new Error('a bug'));
  if (accident === 'exception') process.nextTick(() => node.session.watch('no path', () => {}));
  await nextTurn();
  await new Lock(node.session, '/invoices').run(() => console.log('finished'));
});
await Promise.all([worker, candidate, waiter]);
