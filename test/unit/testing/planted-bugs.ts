import { setTimeout as sleep } from 'node:timers/promises';
import { type EnsembleNode, ZabError } from 'zab-ensemble';
import { json, Lock, Queue, SharedMap } from 'zab-ensemble/recipes';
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
