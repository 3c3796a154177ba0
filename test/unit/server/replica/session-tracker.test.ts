import { describe, expect, it } from 'vitest';
import { SessionTracker } from '../../../../src/server/replica/session-tracker.ts';
import { session } from '../../tree/support.ts';

const expired = (tracker: SessionTracker, now: number) => tracker.expired(now).map(({ id }) => id);
const deadlines = (tracker: SessionTracker) => [...tracker.buckets()].map(({ deadline }) => deadline);

describe('SessionTracker', () => {
  it('rounds a deadline up to the next tick, strictly', () => {
    const tracker = new SessionTracker(2000);
    tracker.touch(session(1), 4000, 0);
    expect(deadlines(tracker)).toEqual([6000]);
    expect(expired(tracker, 5999)).toEqual([]);
    expect(expired(tracker, 6000)).toEqual([session(1)]);
    expect(deadlines(tracker)).toEqual([]);
  });

  it('extends a touched session, and reports each expiry once, the earliest first', () => {
    const tracker = new SessionTracker(10);
    for (const n of [1, 2, 3]) tracker.touch(session(n), 100, 0);
    expect(tracker.touch(session(1), 100, 95)).toBe(true);
    expect(tracker.touch(session(2), 100, 50)).toBe(true);
    expect(expired(tracker, 110)).toEqual([session(3)]);
    expect(expired(tracker, 1000)).toEqual([session(2), session(1)]);
    expect(expired(tracker, 2000)).toEqual([]);
  });

  it('never revives an expired session, and knows it until it is removed', () => {
    const tracker = new SessionTracker(10);
    tracker.touch(session(1), 10, 0);
    tracker.expired(1000);
    expect(tracker.touch(session(1), 10, 1000)).toBe(false);
    expect(expired(tracker, 5000)).toEqual([]);
    expect(tracker.has(session(1))).toBe(true);
    tracker.remove(session(1));
    expect(tracker.has(session(1))).toBe(false);
    expect(tracker.touch(session(1), 10, 1000)).toBe(true);
  });

  it('forgets a removed session, and accepts a new timeout with a touch', () => {
    const tracker = new SessionTracker(10);
    tracker.touch(session(1), 10, 0);
    tracker.touch(session(2), 10, 0);
    tracker.remove(session(1));
    tracker.remove(session(1));
    tracker.touch(session(2), 100, 5);
    expect(deadlines(tracker)).toEqual([110]);
    expect(expired(tracker, 1000)).toEqual([session(2)]);
    expect([tracker.has(session(1)), tracker.has(session(2))]).toEqual([false, true]);
  });

  it('lists when each session expires, and omits expired ones', () => {
    const tracker = new SessionTracker(10);
    for (const n of [1, 2, 3]) tracker.touch(session(n), n === 3 ? 50 : 15, 0);
    const shown = () => [...tracker.buckets()].map(({ deadline, ids }) => [deadline, ids]);
    expect(shown()).toEqual([
      [20, [session(1), session(2)]],
      [60, [session(3)]],
    ]);
    tracker.remove(session(1));
    tracker.expired(20);
    expect(shown()).toEqual([[60, [session(3)]]]);
  });
});

describe('SessionTracker, for requests', () => {
  it('keeps a session for a timeout after a request, whatever later touches say', () => {
    const [tracker, owner] = [new SessionTracker(10), {}];
    tracker.touch(session(1), 100, 0);
    tracker.setOwner(session(1), owner);
    tracker.promise(session(1), owner, 50);
    tracker.touch(session(1), 20, 60);
    expect([expired(tracker, 149), deadlines(tracker)]).toEqual([[], [160]]);
    expect(expired(tracker, 160)).toEqual([session(1)]);
  });

  it.each([
    ['the same server', true, 90],
    ['another server', false, 160],
  ])('when a session is resumed with a shorter timeout at %s', (_where, isSame, end) => {
    const [tracker, owner] = [new SessionTracker(10), {}];
    tracker.touch(session(1), 100, 0);
    tracker.setOwner(session(1), owner);
    tracker.promise(session(1), owner, 50);
    tracker.touch(session(1), 20, 60);
    tracker.setOwner(session(1), isSame ? owner : {});
    expect([expired(tracker, end - 11), expired(tracker, end)]).toEqual([[], [session(1)]]);
  });

  it.each([
    ['its owner', true, 230],
    ['a former owner', false, 310],
  ])('promises a session with a shortened timeout to %s', (_who, isOwner, end) => {
    const [tracker, owner] = [new SessionTracker(10), {}];
    tracker.touch(session(1), 100, 0);
    tracker.touch(session(1), 20, 190);
    tracker.setOwner(session(1), owner);
    tracker.promise(session(1), isOwner ? owner : {}, 200);
    expect([expired(tracker, end - 11), expired(tracker, end)]).toEqual([[], [session(1)]]);
  });

  it('notices a session that moved', () => {
    const tracker = new SessionTracker(10);
    const [here, there] = [{}, {}];
    expect(tracker.checkOwner(session(1), here)).toBe(true);
    tracker.touch(session(1), 10, 0);
    expect(tracker.checkOwner(session(1), here)).toBe(true);
    expect(tracker.checkOwner(session(1), there)).toBe(false);
    tracker.setOwner(session(1), there);
    expect(tracker.checkOwner(session(1), there)).toBe(true);
    expect(tracker.checkOwner(session(1), here)).toBe(false);
  });
});
