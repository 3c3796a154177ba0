import assert from 'node:assert/strict';
import type { Session } from 'zab-ensemble';
import { json, Queue } from 'zab-ensemble/recipes';
import { createTestEnsemble } from 'zab-ensemble/testing';

/*
 * A work queue of orders. One consumer crashes after taking an order, so it is redelivered. The invoice is created in
 * the transaction that removes the order, so each order gets exactly one. Then a worker retries an order that cannot be
 * billed until it is dead-lettered.
 */

interface Order {
  readonly customer: string;
  readonly amount: number;
}

const ordersOf = (session: Session): Queue<Order> =>
  new Queue(session, '/orders', { codec: json<Order>(), limit: 1000 });

await using ensemble = await createTestEnsemble();
const [shop, unlucky, lucky] = ensemble.nodes.map((node) => node.session);
await shop.create('/invoices');
await ordersOf(shop).putAll([
  { customer: 'Ada', amount: 12 },
  { customer: 'Grace', amount: 7 },
]);

const begun = await ordersOf(unlucky).take();
console.log(`the first process takes the order of ${begun.value.customer} and crashes`);
await unlucky.close();

for (let i = 0; i < 2; i++) {
  await ordersOf(lucky).run(async (order) => {
    await order.done([
      { type: 'create', path: `/invoices/${order.id}`, data: `${order.value.customer}: ${order.value.amount}` },
    ]);
    console.log(`the second process completed the order of ${order.value.customer}`);
  });
}

await assert.rejects(begun.done([{ type: 'create', path: '/invoices/again' }]), { code: 'SESSION_EXPIRED' });
console.log('the first process wakes up, and cannot write a second invoice');
const { children } = await lucky.getChildren('/invoices');
const invoices = await Promise.all(
  children.sort().map(async (name) => (await lucky.getData(`/invoices/${name}`)).text()),
);
assert.deepEqual(invoices, ['Ada: 12', 'Grace: 7']);
assert.deepEqual(await ordersOf(lucky).counts(), { entries: 0, taken: 0, delayed: 0, setAside: 0 });

const orders = ordersOf(lucky);
await orders.put({ customer: 'Mallory', amount: -1 });
const stopping = new AbortController();
orders.on('failed', (error, { attempt }) => console.log(`attempt ${attempt}: ${error}`));
orders.on('deadLetter', () => stopping.abort());
await orders.work(
  ({ value }) => {
    if (value.amount < 0) throw new RangeError('the amount is negative');
  },
  { signal: stopping.signal, concurrency: 4, attempts: 3, backoff: (attempt) => 10 * attempt },
);
for await (const { id, value, attempts, error } of orders.deadLetters()) {
  assert.deepEqual([value?.customer, attempts, error], ['Mallory', 3, 'the amount is negative']);
  assert.ok(await orders.discard(id));
  console.log(`the order of ${value?.customer} was a dead letter, and is discarded`);
}
assert.equal((await orders.counts()).setAside, 0);
