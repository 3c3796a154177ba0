import { expect, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { LoopTurn } from '../../../../src/server/client-port/loop-turn.ts';

function setUp() {
  const deferred = [];
  const clock = { now: vi.fn(() => 1), defer: (fn) => deferred.push(fn) };
  return { deferred, clock, turn: new LoopTurn(clock, () => {}), output: { flush: vi.fn() } };
}

test('the replies to a batch are sent at its end, and the next batch has its own time', () => {
  const { deferred, clock, turn, output } = setUp();
  for (const time of [1, 2]) {
    clock.now.mockReturnValue(time);
    turn.batch(() => {
      expect(turn.now).toBe(time);
      turn.flushLater(output);
      expect(output.flush).toHaveBeenCalledTimes(time - 1);
    });
    expect(output.flush).toHaveBeenCalledTimes(time);
  }
  expect(deferred).toEqual([]);
});

test('output for many connections waits for the end of the turn', () => {
  const { deferred, turn, output } = setUp();
  const count = THRESHOLDS.portBatchFlushes + 1;
  turn.batch(() => {
    for (let i = 0; i < count; i++) turn.flushLater(output);
  });
  expect(output.flush).not.toHaveBeenCalled();
  deferred.pop()();
  expect(output.flush).toHaveBeenCalledTimes(count);
});

test('output is still sent after a batch has thrown', () => {
  const { deferred, turn, output } = setUp();
  expect(() => turn.batch(() => expect.unreachable('corrupt'))).toThrow('corrupt');
  turn.flushLater(output);
  deferred.pop()();
  expect(output.flush).toHaveBeenCalledOnce();
});

test('output for a crowd is spread over several turns, in order', () => {
  const { deferred, clock, turn } = setUp();
  const flushed = [];
  clock.now.mockImplementation(() => flushed.length / 20);
  for (let i = 0; i < 250; i++) turn.flushLater({ flush: () => flushed.push(i) });
  const counts = [];
  for (; deferred.length > 0; counts.push(flushed.length)) deferred.pop()();
  expect(counts).toEqual([100, 200, 250]);
  expect(flushed).toEqual(Array.from({ length: 250 }, (_, i) => i));
});
