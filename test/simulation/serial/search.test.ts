import { describe, expect, it } from 'vitest';
import { excerptOf } from './excerpt.ts';
import type { Call, ClockStep, Put, Step } from './history.ts';
import { findDeadEnd } from './search.ts';

/** A call whose positions are also its times. */
function call(start: number, end: number, steps: Step | Step[], more: Partial<Call> = {}): Call {
  const outcome = end === Infinity ? 'unknown' : 'done';
  return {
    who: 'a',
    name: 'call',
    start,
    end,
    startedAt: start,
    endedAt: end,
    outcome,
    runs: [[steps].flat()],
    ...more,
  };
}
const at = (start: number, ...steps: Step[]): Call => call(start, start + 1, steps);
const inTurn = (...all: (Step | Step[])[]): Call[] => all.map((steps, i) => call(2 * i, 2 * i + 1, steps));
const holds = (calls: Call[], ...clockSteps: ClockStep[]): boolean => findDeadEnd({ calls, clockSteps }) === undefined;

const get = (value: string | null, on = 'k'): Step => ({ op: 'get', on, value });
const set = (value: string, more: { on?: string; ttl?: number; keepTtl?: boolean } = {}): Step => ({
  op: 'set',
  on: 'k',
  value,
  ...more,
});
const add = (amount: number): Step => ({ op: 'add', on: 'k', amount });
const put = (value: string, more: Partial<Put> & { result?: boolean } = {}): Step => ({
  op: 'put',
  on: 'q',
  value,
  ...more,
});
const take = (value: string, inOrder = true): Step => ({ op: 'take', on: 'q', value, hold: value, inOrder });
const done = (hold: string): Step => ({ op: 'done', on: 'q', hold });
const may = (result: boolean): Step => ({ op: 'may', on: 'k', work: 'w', result });
const LOSE: Step = { op: 'lose', on: 'k', work: 'w' };
const OWN_SET: Step = { op: 'set', on: 'k', work: 'w', value: 'late' };
const THROW: Step = { op: 'throw' };
const EMPTY: Step = { op: 'empty', on: 'q' };
const LEASE = at(0, set('x', { ttl: 100 }));

/** Each case makes a right history, or a wrong one that differs from it in one place. */
const CASES: Record<string, (isRight: boolean) => Call[]> = {
  'a read misses only a write that overlaps it': (ok) => [call(0, ok ? 9 : 1, set('x')), at(2, get(null))],
  'a call that is not done has no effect': (ok) => [
    call(0, 1, set('x'), { outcome: 'not-done' }),
    at(2, get(ok ? null : 'x')),
  ],
  'lost work replaces only what is older than its loss': (ok) =>
    inTurn(...(ok ? [set('x'), LOSE] : [LOSE, set('x')]), [may(true), OWN_SET]),
  'lost work is refused only after the write of another': (ok) => inTurn(LOSE, ok ? set('x') : OWN_SET, may(false)),
  'an increment of lost work hides no write of another': (ok) =>
    inTurn(LOSE, ok ? get(null) : add(1), { ...add(1), work: 'w' }, may(true)),
  'an unknown call happens at most once, however late': (ok) => [
    call(0, Infinity, add(1)),
    at(2, get(null)),
    at(4, get(ok ? '1' : '2')),
  ],
  'an unknown call happens after its start': (ok) => [call(ok ? 0 : 4, Infinity, set('x')), at(2, get('x'))],
  'an unknown read hides nothing': (ok) => [call(0, Infinity, get(null)), at(2, set('x')), at(4, get(ok ? 'x' : null))],
  'transactions do not skew': (ok) => [
    call(0, 2, [get(null), set('y', { on: 'l' })]),
    call(1, 3, [get(ok ? 'y' : null, 'l'), set('x')]),
  ],
  'a function that throws has read a true state': (ok) => inTurn(set('x'), [get(ok ? 'x' : null), THROW]),
  'a function that throws writes nothing': (ok) => inTurn([set('x'), get('x'), THROW], get(ok ? null : 'x')),
  'a delete knows whether the key existed': (ok) => inTurn(set('x'), { op: 'has', on: 'k', result: ok }),
  'a compare-and-set fails only after a change': (ok) =>
    inTurn(set('x'), { op: 'differs', on: 'k', value: ok ? null : 'x' }),
  'a lane keeps its order': (ok) => [
    call(0, 3, set('x'), { lane: 'k' }),
    call(1, 2, set('y'), { lane: 'k' }),
    at(4, get(ok ? 'y' : 'x')),
  ],
  'an unknown call keeps the order of its lane': (ok) => [
    call(0, Infinity, set('x'), { lane: 'k' }),
    call(1, 2, set('y'), { lane: 'k', who: ok ? 'b' : 'a' }),
    at(4, get('x')),
  ],
  'a fenced write precedes the end of its hold': (ok) => [
    call(0, 9, set('x'), { fence: get(null, 'hold') }),
    at(2, set('ended', { on: 'hold' })),
    at(4, get(ok ? 'x' : null)),
  ],
  'a key does not expire early': (ok) => [LEASE, at(ok ? 100 : 90, get(null))],
  'a key does not stay': (ok) => [LEASE, at(ok ? 200 : 5000, get('x'))],
  'a key stays expired, unless a local read has only hidden it': (ok) => [
    LEASE,
    at(100, { op: ok ? 'peek' : 'get', on: 'k', value: null }),
    at(102, get('x')),
  ],
  'a key is not both renewed and expired': (ok) => [
    LEASE,
    call(95, 120, [get('x'), { op: 'expire', on: 'k', ttl: 999 }]),
    at(105, get(ok ? 'x' : null)),
  ],
  'a write keeps a deadline only on request': (ok) => [LEASE, at(2, set('y', { keepTtl: ok })), at(200, get(null))],
  'a key without a deadline gets the ttl of a write that keeps deadlines': (ok) => [
    at(0, set('x')),
    at(2, set('y', { ttl: 100, keepTtl: true })),
    at(9000, get(ok ? null : 'y')),
  ],
  'an element is not lost': (ok) => inTurn(put('x'), ok ? take('x') : [], EMPTY),
  'an element has one holder': (ok) =>
    inTurn(put('x'), take('x'), ok ? { op: 'release', on: 'q', hold: 'x' } : [], take('x')),
  'a delivery is completed once': (ok) => inTurn(put('x'), take('x'), done('x'), ok ? [] : done('x')),
  'only competing consumers skip': (ok) => inTurn(put('x'), put('y'), take('y', !ok)),
  'a lower priority number goes first': (ok) => inTurn(put('x'), put('y', { priority: 1 }), take(ok ? 'y' : 'x')),
  'a claimed element is not removed': (ok) =>
    inTurn(put('x', { id: 'i' }), take('x'), { op: 'remove', on: 'q', id: 'i', result: !ok }),
  'an id is kept': (ok) => [
    ...inTurn(put('x', { id: 'i', keepId: 100 }), take('x'), done('x')),
    at(ok ? 100 : 50, put('y', { id: 'i', result: true })),
  ],
  'a put is skipped only if its id is in use at the commit': (ok) => [
    ...inTurn(put('x', { id: 'i' }), take('x')),
    call(4, 9, [set('new'), put('y', { id: 'i' })]),
    at(5, get(ok ? 'new' : null), done('x')),
    at(10, EMPTY),
  ],
};

describe('the search for a serial order', () => {
  it.each(Object.entries(CASES))('%s', (_name, history) => {
    expect([holds(history(true)), holds(history(false))]).toEqual([true, false]);
  });

  it('lets only a step forward shorten a lifetime, and only a step back prolong it', () => {
    const verdicts = (read: Call): boolean[] => [9000, -9000].map((ms) => holds([LEASE, read], { from: 2, to: 3, ms }));
    expect(verdicts(at(10, get(null)))).toEqual([true, false]);
    expect(verdicts(at(5000, get('x')))).toEqual([false, true]);
  });

  it.each(
    Object.entries({
      'puts that later ones of their lane follow': (time: number, value: string): Call[] => [
        call(time, Infinity, put(value), { lane: 'q' }),
        call(time + 1, time + 2, put(`${value}'`), { lane: 'q' }),
        at(1000 + time, take(value), take(`${value}'`)),
      ],
      'completions that a release follows': (time: number, value: string): Call[] => [
        at(time, put(value), take(value, false)),
        call(time + 2, Infinity, done(value)),
        at(time + 3, { op: 'release', on: 'q', hold: value }),
      ],
    }),
  )('does not try every subset of the unknown %s', (_name, callsOf) => {
    const calls = [...'abcdefgh'].flatMap((value, i) => callsOf(10 * i, value));
    expect(findDeadEnd({ calls: [...calls, at(2000, EMPTY)], clockSteps: [] }, 50)).toBeUndefined();
  });

  it('fails if it gives up', () => {
    expect(findDeadEnd({ calls: inTurn(add(1), add(1), add(1)), clockSteps: [] }, 2)?.hasGivenUp).toBe(true);
  });

  it('explains a failure', () => {
    const history = { calls: inTurn(set('x'), set('y', { on: 'l' }), get(null)), clockSteps: [] };
    expect(excerptOf(history, findDeadEnd(history)!)).toEqual([
      'the longest serial order ends with these calls on k:',
      '  #0 0.0..1.0 a call, done: set k x',
      'the model then has: k=x',
      'this call cannot come next:',
      '  #4 4.0..5.0 a call, done: get k null',
    ]);
  });
});
