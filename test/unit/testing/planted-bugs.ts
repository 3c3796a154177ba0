import { setTimeout as sleep } from 'node:timers/promises';
import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { int, json, Lock, Queue, SharedMap, SharedValue } from 'zab-ensemble/recipes';
import type { Scenario } from 'zab-ensemble/testing';

export type Bug = 'lost update' | 'missing fence' | 'repeated job' | 'stale read';

/** The service. Without `bug` it is correct. */
async function openShop(node: EnsembleNode, bank: Bank, bug?: Bug) {
  const sales = await SharedMap.open(node, '/sales', { codec: json<number>() });
  const orders = new Queue(node.session, '/orders', { codec: json<string>() });
  const lock = new Lock(node.session, '/locks/account');
  return {
    async sell(order: string) {
      if (bug === 'lost update') await sales.set('tea', (sales.get('tea') ?? 0) + 1);
      else await sales.update('tea', (count = 0) => count + 1);
      await orders.put(order);
    },
    async sold() {
      if (bug !== 'stale read') await sales.sync();
      return sales.get('tea') ?? 0;
    },
    charge: () => orders.work(({ value }) => bank.charge(value, bug === 'repeated job' ? undefined : value)),
    deposit: () =>
      lock.run(async ({ token }) => {
        const fence = bug === 'missing fence' ? undefined : token.toNumber();
        await bank.write((await bank.read(fence)) + 1, fence);
      }),
  };
}

/** Another service, with fencing tokens and idempotency keys. */
class Bank {
  #balance = 0;
  #fence = 0;
  deposits = 0;
  problem: string | undefined;
  readonly charged = new Set<string>();

  read = (fence = 0) =>
    remote(() => {
      this.#fence = Math.max(this.#fence, fence);
      return this.#balance;
    });

  write = (balance: number, fence = 0) =>
    remote(() => {
      if (fence < this.#fence) return;
      this.#balance = balance;
      if (++this.deposits !== balance) this.problem = `${this.deposits} deposits, but the balance is ${balance}`;
    });

  charge = (order: string, key?: string) =>
    remote(() => {
      if (key === undefined && this.charged.has(order)) this.problem = `${order} was charged twice`;
      this.charged.add(order);
    });
}

async function remote<T>(call: () => T) {
  await sleep(Math.random() * 100);
  const result = call();
  await sleep(Math.random() * 100);
  return result;
}

export const shopWith =
  (bug?: Bug): Scenario =>
  async (sim, { duration }) => {
    const bank = new Bank();
    let [orders, sold] = [0, 0];
    sim.always('Bank', () => {
      if (bank.problem !== undefined) throw new Error(bank.problem);
      return true;
    });
    sim.spawn(async ({ node }) => {
      const shop = await openShop(node, bank, bug);
      const sell = () => shop.sell(`order-${++orders}`).then(() => sold++);
      const count = async () => {
        const [least, shown] = [sold, await shop.sold()];
        if (shown < least) throw new Error(`tea was sold ${least} times, but the shop says ${shown}`);
      };
      await Promise.all([shop.charge(), ...[sell, count, shop.deposit].map(repeat)]);
    });
    await sim.advance(duration);
    return new Map(Object.entries({ sold, deposits: bank.deposits, charged: bank.charged.size }));
  };

async function repeat(request: () => Promise<unknown>) {
  for (;;) {
    await sleep(Math.random() * 4000);
    await request().catch((error) => {
      if (!(error instanceof ZabError) || error.code === 'NODE_STOPPED') throw error;
    });
  }
}

/** One instance at a time processes batches, and stores the number of each. */
export const consumer =
  (isFenced: boolean): Scenario =>
  async (sim, { duration }) => {
    const committed = new Set();
    sim.spawn(async ({ node: { session } }) => {
      const checkpoint = new SharedValue(session, '/offset', { codec: int, initial: 0 });
      // Unlike the function of `lock.run`, the code after `acquire` is protected by nothing but its fence.
      const consume = async () => {
        await using hold = await new Lock(session, '/lock').acquire();
        for (let offset = (await checkpoint.get()).value + 1; !hold.signal.aborted; offset++) {
          await sleep(2000);
          await checkpoint.set(offset, isFenced ? { fence: hold } : {});
          if (committed.has(offset)) throw new Error(`batch ${offset} was committed twice`);
          committed.add(offset);
        }
      };
      await repeat(consume);
    });
    await sim.advance(duration);
  };

export type TransferBug = 'two writes' | 'timeout taken for not done' | 'timeout taken for done';

/** Moves a unit between two accounts, and resolves to the outcome. Without `bug` it is correct. */
async function transfer({ session }: EnsembleNode, id: number, bug?: TransferBug) {
  const entries = [`/debit-${id}`, `/credit-${id}`].map((path) => ({ type: 'create', path }) as const);
  try {
    if (bug !== 'two writes') await session.multi(entries, { timeout: 10_000 });
    else for (const entry of entries) await session.multi([entry]);
    return 'done';
  } catch (error) {
    if (error.code !== 'OPERATION_TIMEOUT' || error.outcome !== 'unknown' || bug === undefined) return error.outcome;
    return bug === 'timeout taken for done' ? 'done' : 'not-done';
  }
}

/** The transfers take a thousandth of the time. With `count` they follow each other, and the scenario ends with them. */
export const transfersWith =
  (bug?: TransferBug, count?: number): Scenario =>
  async (sim, { duration, calm }) => {
    const outcomes = [];
    const finished = new Set();
    let isOpen = true;
    sim.spawn(async ({ node, server }) => {
      while (isOpen && outcomes.length !== count) {
        const id = outcomes.push('unknown') - 1;
        outcomes[id] = await transfer(node, id, bug);
        await sleep(Math.random() * (count ? 2 : 4000));
      }
      finished.add(server);
    });
    await (count ? sim.until(() => sim.servers.every((id) => finished.has(id)), 2 * duration) : sim.advance(duration));
    isOpen = false;
    calm();
    await sim.settled();
    await sim.advance(2000);
    for (const [id, outcome] of outcomes.entries()) {
      const found = ['debit', 'credit'].filter((name) => sim.node(sim.leader).tree.exists(`/${name}-${id}`)).length;
      if (!{ done: [2], 'not-done': [0], unknown: [0, 2] }[outcome].includes(found))
        throw new Error(`transfer ${id} is ${outcome} and has ${found} entries`);
    }
  };
