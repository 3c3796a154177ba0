import { describe, expect, it, vi } from 'vitest';
import { systemClock, systemRandom } from '../../../../src/seams/system-clock.ts';

/** A host whose event loop turns when told to. */
async function fakeLoop() {
  const immediates: (() => void)[] = [];
  vi.resetModules();
  vi.doMock('../../../../src/base/util/host-timers.ts', async (original) => ({
    ...(await original<object>()),
    setImmediate: (fn: () => void) => immediates.push(fn),
  }));
  const clock = (await import('../../../../src/seams/system-clock.ts')).systemClock();
  vi.doUnmock('../../../../src/base/util/host-timers.ts');
  return { clock, turn: () => immediates.shift()?.(), waiting: () => immediates.length };
}

// The conformance suite in test/unit/testing checks the clock contract.
describe('system clock', () => {
  it('shows the wall clock of the host', () => {
    expect(Math.abs(systemClock().wall() - Date.now())).toBeLessThan(1000);
  });

  it('wakes up once for all callbacks deferred in a turn', async () => {
    const { clock, turn, waiting } = await fakeLoop();
    const seen: string[] = [];
    clock.defer(() => seen.push('a'));
    clock.defer(() => {
      seen.push('b');
      clock.defer(() => seen.push('next turn'));
    });
    expect(waiting()).toBe(1);
    turn();
    expect([seen, waiting()]).toEqual([['a', 'b'], 1]);
    turn();
    expect([seen, waiting()]).toEqual([['a', 'b', 'next turn'], 0]);
  });

  it('runs the remaining callbacks in order when a deferred one throws, and passes the error to the host', async () => {
    const { clock, turn, waiting } = await fakeLoop();
    const seen: string[] = [];
    clock.defer(() => {
      seen.push('a');
      clock.defer(() => seen.push('d'));
    });
    clock.defer(() => {
      throw new Error('broken');
    });
    clock.defer(() => seen.push('b'));
    clock.defer(() => {
      seen.push('c');
      throw new Error('broken too');
    });
    expect(turn).toThrow('broken');
    expect(turn).toThrow('broken too');
    turn();
    expect([seen, waiting()]).toEqual([['a', 'b', 'c', 'd'], 0]);
    clock.defer(() => seen.push('e'));
    turn();
    expect(seen.at(-1)).toBe('e');
  });
});

describe('system random', () => {
  it('stays below its bound', () => {
    const random = systemRandom();
    const seen = new Set(Array.from({ length: 500 }, () => random.below(3)));
    expect([...seen].sort()).toEqual([0, 1, 2]);
    expect(random.below(1)).toBe(0);
    expect(random.below(2 ** 32)).toBeLessThan(2 ** 32);
  });
});
