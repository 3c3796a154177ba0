import { expect, test } from 'vitest';
import { TurnAllowance } from '../../../../src/server/client-port/turn-allowance.ts';

function setUp() {
  const deferred = [];
  const clock = { time: 0, now: () => clock.time, defer: (fn) => deferred.push(fn) };
  const allowance = new TurnAllowance(clock);
  let served = '';
  /** Work of so many steps, each of which takes `ms`. */
  const work = (name: string, steps: number, ms: number, isHeavy = false) => {
    const one = {
      isHeavy,
      serve() {
        do {
          served += name;
          clock.time += ms;
        } while (--steps > 0 && allowance.hasTime);
        if (steps > 0) allowance.wait(one);
      },
    };
    return one;
  };
  /** Ends the turn, and returns the steps that it has taken. */
  const endTurn = () => {
    for (const fn of deferred.splice(0)) fn();
    const steps = served;
    served = '';
    return steps;
  };
  return { allowance, clock, deferred, work, endTurn };
}

test('all clients share one allowance, in turns', () => {
  const { allowance, work, endTurn, deferred } = setUp();
  for (const name of 'abc') allowance.request(work(name, 6, 2.5, true));
  expect(Array.from({ length: 5 }, endTurn)).toEqual(['aaaa', 'bbbb', 'cccc', 'aabb', 'cc']);
  expect(deferred).toEqual([]);
});

test('a quiet client overtakes heavy work, whether or not its turn has time left', () => {
  const { allowance, work, endTurn } = setUp();
  for (const name of 'abcd') allowance.request(work(name, 1, 100, true));
  expect(allowance.request(work('q', 1, 0))).toBe(false);
  expect(endTurn()).toBe('aqb');
  expect([allowance.request(work('e', 1, 100, true)), allowance.request(work('q', 1, 0))]).toEqual([false, true]);
  expect(Array.from({ length: 3 }, endTurn)).toEqual(['qc', 'd', 'e']);
});

test('light work does not starve heavy work', () => {
  const { allowance, work, endTurn } = setUp();
  allowance.wait(work('h', 2, 10, true));
  allowance.wait(work('l', 3, 10));
  expect(Array.from({ length: 5 }, endTurn)).toEqual(['l', 'h', 'l', 'h', 'l']);
});

test('short requests in many turns never wait, and rarely schedule anything', () => {
  const { allowance, work, endTurn, deferred } = setUp();
  let scheduled = 0;
  for (let i = 0; i < 1000; i++) {
    expect(allowance.request(work('q', 1, 0.025))).toBe(true);
    scheduled += deferred.length;
    endTurn();
  }
  expect(scheduled).toBeLessThanOrEqual(10);
});

test('a generator is continued in later turns, and forgotten work is not', () => {
  const { allowance, clock, work, endTurn } = setUp();
  const results = [];
  function* steps() {
    for (let i = 0; i < 100; i++) yield void (clock.time += 0.25);
    results.push('done');
  }
  allowance.run(steps());
  const closed = work('c', 1, 0);
  allowance.request(closed);
  allowance.forget(closed);
  expect([endTurn(), results]).toEqual(['', []]);
  endTurn();
  expect(results).toEqual(['done']);
});
