import { expect, test } from 'vitest';
import { TaskPool } from '../../../../src/io/async/task-pool.ts';

test('tasks start in order as others end, and the pool is idle after the last', async () => {
  const pool = new TaskPool(2);
  const ends = Array.from({ length: 4 }, () => Promise.withResolvers<void>());
  const events: unknown[] = [];
  for (const [i, { promise }] of ends.entries())
    pool.add(() => {
      events.push(i);
      return promise;
    });
  void pool.idle().then(() => events.push('idle'));
  const end = (i: number) => new Promise((resolve) => setImmediate(resolve, ends[i].resolve()));

  expect(events).toEqual([0, 1]);
  await end(1);
  expect(events).toEqual([0, 1, 2]);
  for (const i of [2, 3]) await end(i);
  expect(events).toEqual([0, 1, 2, 3]);
  await end(0);
  expect(events.at(-1)).toBe('idle');
  await pool.idle();
});
