import type { Delivery, Hold } from '../../../src/recipes/index.ts';
import type { Application, Instance, Tally } from './day.ts';

/* Every instance of a fleet runs the same application. */

let names = 0;
const unique = (): string => String(++names).padStart(8, '0');

/** Every 30 s a burst of orders overflows the bounded queue of mails for about a second. */
async function pipeline({ library, node, server, sleep, tally, every }: Instance): Promise<unknown> {
  const { Queue, SharedMap, text } = library;
  const state = await SharedMap.open(node, '/state', { codec: text });
  const orders = new Queue(node.session, '/orders', { codec: text }).on('failed', (error) => tally.failed(error));
  const mails = new Queue(node.session, '/mails', { codec: text, limit: 20 });
  const confirm = (order: Delivery<string>) => {
    tally.ran(order.value);
    return state.transaction((tx) => {
      tx.put(mails, order.value);
      tx.done(order);
    });
  };
  const send = async ({ value }: Delivery<string>) => {
    await sleep(300);
    tally.end(value, server);
  };
  const burst = () => {
    const values = Array.from({ length: 10 }, unique);
    for (const value of values) tally.begin(value);
    return orders.putAll(values);
  };
  return Promise.all([orders.work(confirm, { backoff: () => 1000 }), mails.work(send), every(30_000, burst)]);
}

/** All instances ask for the same 20 pages to be refreshed, and a few of their jobs have no id. */
function deduplication({ library, node, server, sleep, chance, tally, every }: Instance): Promise<unknown> {
  const refreshes = new library.Queue(node.session, '/refreshes', { codec: library.text });
  const refresh = ({ value }: Delivery<string>) => {
    tally.ran(value);
    return sleep(5);
  };
  const visit = async (end: number) => {
    while (tally.sim.now < end) {
      await tally.call(server, refreshes.put(unique(), chance.chance(0.01) ? {} : { id: `page-${chance.below(20)}` }));
      await sleep(chance.below(400));
    }
  };
  const rush = () => Promise.all(Array.from({ length: 100 }, () => visit(tally.sim.now + 3000)));
  return Promise.all([refreshes.work(refresh, { concurrency: 8 }), every(100_000, rush)]);
}

/** Jobs add to the accounts of two customers under a lock. Some wait for a payment until about their timeout. */
async function accounts({ library, node, server, sleep, chance, tally, every }: Instance): Promise<unknown> {
  const { Lock, Queue, SharedMap, text } = library;
  const balances = await SharedMap.open(node, '/balances', { codec: text });
  const deposits = new Queue(node.session, '/deposits', { codec: text });
  deposits.on('failed', (error) => isTimeout(error) || tally.failed(error));
  const deposit = (job: Delivery<string>, attempt: number) => {
    const [customer, name] = job.value.split(' ');
    const isSlow = attempt === 1 && chance.chance(0.3);
    const timeUp = tally.sim.now + 1000;
    tally.ran(name);
    const add = async (hold: Hold) => {
      const before = balances.get(customer) ?? '';
      await sleep(isSlow ? timeUp - tally.sim.now - chance.between(1, 2) : 20);
      if (before.includes(name)) return tally.end(name, server);
      await balances.set(customer, `${before} ${name}`, { fence: hold });
      tally.end(name, server);
      // A deposit that is missing later was overwritten by a holder that had not seen it.
      void sleep(500).then(() => balances.get(customer)!.includes(name) || tally.wrongResults++);
    };
    return new Lock(node.session, `/locks/${customer}`).run(add, { fence: job });
  };
  const pay = async () => {
    const customer = `customer-${chance.below(2)}`;
    const name = unique();
    await sleep(chance.below(1000));
    tally.begin(name);
    await deposits.put(`${customer} ${name}`).catch((error) => {
      tally.end(name);
      tally.failed(error);
    });
  };
  return Promise.all([deposits.work(deposit, { concurrency: 4, timeout: 1000 }), every(2000, pay)]);
}

const isTimeout = (error: unknown): boolean => (error as { code?: string }).code === 'OPERATION_TIMEOUT';

/** Requests fill a cache whose entries last 5 s. Each is there after its write, and gone 2 s after its deadline. */
async function cache({ library, node, server, chance, tally, every }: Instance): Promise<unknown> {
  const deadlines = await library.SharedMap.open(node, '/cache', { codec: library.text });
  const request = async () => {
    const key = `page-${chance.below(100)}`;
    if (deadlines.has(key)) {
      if (tally.sim.now > Number(deadlines.get(key)) + 2000) tally.wrongResults++;
      return;
    }
    const deadline = tally.sim.now + 5000;
    const stored = deadlines.set(key, `${deadline}`, { ttl: 5000 }).then(() => true);
    if ((await tally.call(server, stored)) && !deadlines.has(key)) tally.wrongResults++;
  };
  return every(100, request);
}

/** Each instance feeds an index from a change stream. After its deployment it resumes the stream without a new copy. */
async function indexing({ node, server, tally, every }: Instance): Promise<unknown> {
  const positions = POSITIONS.get(tally) ?? new Map<number, string>();
  POSITIONS.set(tally, positions);
  const index = async () => {
    const since = positions.get(server);
    for await (const { position, isCopy } of node.changes('/pages', { since, copyIfLost: true })) {
      if (isCopy && since !== undefined) tally.wrongResults++;
      positions.set(server, position);
    }
  };
  // An instance misses more edits during its deployment than the leader keeps in memory.
  const edit = () => {
    const count = tally.sim.servers.every((id) => tally.sim.isUp(id)) ? 1 : 150;
    return tally.call(
      server,
      Promise.all(Array.from({ length: count }, () => node.session.set(`/pages/${server}`, unique()))),
    );
  };
  return Promise.all([index().catch((error) => tally.failed(error)), every(250, edit)]);
}

/** The indexes' databases, which outlive the processes of one day. */
const POSITIONS = new WeakMap<Tally, Map<number, string>>();

/** Reports take 10 s, so every shutdown meets some. One that is interrupted is a wrong result. */
function reports({ library, node, server, sleep, tally, every }: Instance): Promise<unknown> {
  const queue = new library.Queue(node.session, '/reports', { codec: library.text });
  queue.on('failed', (error) => tally.failed(error));
  const render = async ({ value, signal }: Delivery<string>) => {
    const interrupted = () => tally.wrongResults++;
    tally.ran(value);
    signal.addEventListener('abort', interrupted);
    await sleep(10_000);
    signal.removeEventListener('abort', interrupted);
    tally.end(value, server);
  };
  const order = () => {
    const name = unique();
    tally.begin(name);
    return queue.put(name).catch((error) => tally.failed(error));
  };
  return Promise.all([queue.work(render, { concurrency: 8 }), every(2000, order)]);
}

export const APPLICATIONS: Readonly<Record<string, Application>> = {
  pipeline,
  deduplication,
  accounts,
  cache,
  indexing,
  reports,
};
