import { expect, onTestFinished, test } from 'vitest';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { openOrders } from './orders.ts';

test('three instances sell ten items once, and each order gets one mail', async () => {
  const ensemble = await createTestEnsemble({ fleet: true });
  onTestFinished(() => ensemble.close());
  const shops = await Promise.all(ensemble.nodes.map(openOrders));
  const [{ stock, orders }] = shops;
  await stock.set('tea', 10);

  // Every instance gets every order, as after retries.
  const ids = Array.from({ length: 15 }, (_, i) => `order-${i}`);
  await Promise.all(shops.flatMap((shop) => ids.map((id) => shop.place(id, 'tea'))));
  await orders.sync();
  expect([stock.get('tea'), orders.size]).toEqual([0, 10]);

  const sent: string[] = [];
  for (const shop of shops) shop.sendMails(async (id) => void sent.push(id)).catch(() => {});
  await expect.poll(() => [...orders.values()].every(({ isConfirmed }) => isConfirmed)).toBe(true);
  expect(sent.sort()).toEqual([...orders.keys()].sort());
  expect(ensemble.nodes[0].tree.getChildren('/mails/entries')).toEqual([]);
});
