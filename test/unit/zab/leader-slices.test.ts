import { beforeEach, expect, test } from 'vitest';
import { request, z } from './fake.ts';
import { Ensemble } from './leader-rig.ts';

const WRITE = 5;

let e: Ensemble;

/** A slice has four messages. Server 2 follows over link `a`, and 3 joins over `b`. */
beforeEach(() => {
  e = new Ensemble({ sliceBytes: 400 }).establish();
});

function commit(count: number): void {
  for (let i = 0; i < count; i++) {
    e.leader.request(request(WRITE), null);
    e.disk().ack('a', e.leader.lastProposed);
  }
}

const sent = (): string[] =>
  e.effects().flatMap((line) => (line.startsWith('b <- ') ? line.slice(5) : line === 'nextSlice' ? line : []));
const pairs = (...counters: number[]): string[] =>
  counters.flatMap((counter) => [`PROPOSAL 1.${counter}`, `COMMIT 1.${counter}`]);

function next(): string[] {
  e.leader.nextSlice(e.link('b'));
  return sent();
}

test('a DIFF is sent in slices, followed by what is committed meanwhile, and NEWLEADER last', () => {
  commit(5);
  e.join('b', 3);
  expect(sent()).toEqual(['LEADERINFO 1.0', 'DIFF 1.5', ...pairs(1, 2), 'nextSlice']);
  commit(1);
  expect(sent()).toEqual(pairs(3));
  expect(e.leader.learners.get(e.link('b'))!.waitingBytes).toBe(200);
  expect(next()).toEqual([...pairs(4, 5), 'nextSlice']);
  expect(next()).toEqual([...pairs(6), 'NEWLEADER 1.0']);
});

test('messages queued during a snapshot are sent in slices', () => {
  e.join('b', 3, z(1, 0));
  commit(3);
  expect(sent()).toEqual(['LEADERINFO 1.0', 'SNAP 0.0']);
  e.leader.snapshotStreamed(e.link('b'));
  expect(sent()).toEqual([...pairs(1, 2), 'nextSlice']);
  expect(next()).toEqual([...pairs(3), 'NEWLEADER 1.0']);
});

test('COMMITs queued until UPTODATE are sent in slices', () => {
  e.join('b', 3);
  commit(5);
  sent();
  e.ack('b');
  expect(sent()).toEqual(['UPTODATE', 'COMMIT 1.1', 'COMMIT 1.2', 'COMMIT 1.3', 'COMMIT 1.4', 'nextSlice']);
  expect(next()).toEqual(['COMMIT 1.5']);
});

test('a learner that reads its slices can take longer than initLimit, and one that does not is dropped', () => {
  commit(20);
  e.join('b', 3);
  const isKeptAfter = (ms: number): boolean => {
    e.ctx.now += ms;
    e.pong('a').leader.tick();
    return e.leader.learners.has(e.link('b'));
  };
  expect(isKeptAfter(900)).toBe(true);
  next();
  expect([isKeptAfter(900), isKeptAfter(900)]).toEqual([true, false]);
  sent();
  expect(next()).toEqual([]);
});

test('a leader that designates a successor sends everything that is left', () => {
  e.join('b', 3);
  commit(20);
  e.change(21, 'server.2=h:12:22:participant\nserver.3=h:13:23:participant\nversion=100000015');
  e.ack('b').ack('b', z(1, 21));
  sent();
  e.ack('a', z(1, 21));
  expect(sent().slice(-2)).toEqual(['COMMIT 1.20', 'COMMITANDACTIVATE 1.21']);
});
