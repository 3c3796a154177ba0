import { expect, test } from 'vitest';
import type { Txn } from '../../../../src/base/model/records.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import type { ReplicaHooks } from '../../../../src/server/replica/hooks.ts';
import type { ReplicaLink, ToApplication } from '../../../../src/server/thread/link.ts';
import { RemoteReplica } from '../../../../src/server/thread/remote-replica.ts';
import { StateFeed } from '../../../../src/server/thread/state-feed.ts';
import { ZnodeTree } from '../../../../src/tree/tree.ts';
import { text, write } from '../../testing/story.ts';

const setRoot = (counter: number, bytes: number): Txn => write(1, counter, text('x'.repeat(bytes))).txn as Txn;

test('the backlog limit of an application is counted from the end of its copy of the tree, which may be larger', () => {
  const tree = new ZnodeTree();
  tree.apply(setRoot(1, 5000), false);
  const deferred: (() => void)[] = [];
  const clock = { now: () => 0, defer: (fn: () => void) => void deferred.push(fn) } as Partial<Clock> as Clock;
  const feed = new StateFeed(
    () => {},
    clock,
    (unread) => unread <= 1000,
    () => ({ tree }) as never,
  );
  const hooks = feed.hooks(new Proxy({}, { get: () => () => {} }) as ReplicaHooks);
  hooks.servingChanged(true);
  while (deferred.length > 0) deferred.shift()!();
  expect(feed.generation).toBe(1);
  hooks.applied(setRoot(2, 500), 0);
  expect(feed.generation).toBe(1);
  hooks.applied(setRoot(3, 500), 0);
  expect(feed.generation).toBe(0);
});

test('a tree and the transactions after it reach the application in chunks, one per event loop turn', () => {
  const deferred: (() => void)[] = [];
  // Each piece takes a millisecond.
  let now = 0;
  const clock = { now: () => now++, defer: (fn: () => void) => void deferred.push(fn) } as Partial<Clock> as Clock;
  const ignored = new Proxy({}, { get: () => () => {} }) as ReplicaHooks;
  const tree = new ZnodeTree();
  const sent: ToApplication[] = [];
  const hooks = new StateFeed(
    (message) => void sent.push(message),
    clock,
    (unread) => unread <= 1 << 26,
    () => ({ tree }) as never,
  ).hooks(ignored);
  hooks.servingChanged(true);
  for (let counter = 1; counter <= 500; counter++) hooks.applied(setRoot(counter, 1000), null);
  while (deferred.length > 0) deferred.shift()!();

  let read = 0;
  const link: ReplicaLink = {
    listen: (received) => sent.forEach(received),
    post: (message) => void (read += message.kind === 'read' ? message.bytes : 0),
    close: () => {},
  };
  const remote = new RemoteReplica({ clock } as never, ignored, { open: () => link });
  remote.start(() => {});
  while (deferred.length > 0) {
    deferred.shift()!();
    expect(read).toBeLessThan(40_000);
    read = 0;
  }
  expect([remote.serving, remote.tree.lastZxid.low]).toEqual([true, 500]);
});
