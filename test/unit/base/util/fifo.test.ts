import { expect, test } from 'vitest';
import { Fifo } from '../../../../src/base/util/fifo.ts';

test('behaves like an array while it wraps around, grows and shrinks', () => {
  const [fifo, model] = [new Fifo(), []];
  let next = 0;
  for (const [pushes, shifts, kept] of [
    [3, 2],
    [3, 0],
    [1, 9],
    [5000, 4000, 900],
    [7000, 7890],
    [2, 1, 0],
    [1, 0],
  ]) {
    for (let i = 0; i < pushes; i++, next++) for (const queue of [fifo, model]) queue.push(next);
    const [actual, expected] = [fifo, model].map((queue) => Array.from({ length: shifts }, () => queue.shift()));
    expect(actual).toEqual(expected);
    if (kept !== undefined) {
      fifo.truncate(kept);
      model.length = kept;
    }
    expect([[...fifo], fifo.length, fifo.peek()]).toEqual([model, model.length, model[0]]);
  }
});
