import { expect, test, vi } from 'vitest';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import { ZxidWaiters } from '../../../../src/client/session/zxid-waiters.ts';

test('removing most waiters takes linear work, and the others are reached in order', () => {
  const waiters = new ZxidWaiters();
  const reached: number[] = [];
  const counters = Array.from({ length: 1000 }, (_, i) => (i * 7) % 1000);
  const all = counters.map((counter) => ({
    counter,
    zxid: makeZxid(1, counter),
    reached: () => void reached.push(counter),
  }));
  for (const waiter of all) waiters.add(waiter);
  const add = vi.spyOn(waiters, 'add');
  for (const waiter of all) if (waiter.counter % 200 !== 0) waiters.remove(waiter);
  expect(add.mock.calls.length).toBeLessThan(all.length);
  expect(waiters.size).toBe(5);
  waiters.advance(makeZxid(1, 799));
  expect(reached).toEqual([0, 200, 400, 600]);
  expect(waiters.drain()).toEqual(all.filter(({ counter }) => counter === 800));
});
