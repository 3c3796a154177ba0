import { beforeEach, expect, test } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { TcpQuorumLink } from '../../../../src/io/transport/tcp-quorum.ts';
import { JuteWriter } from '../../../../src/io/wire/jute.ts';
import { encodeQuorumMessage } from '../../../../src/io/wire/quorum.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import type { ByteSocket } from '../../../../src/seams/sockets.ts';
import { ack, proposal } from '../../../../src/testing/conformance/transport/samples.ts';
import { Packet } from '../../../../src/zab/messages.ts';

const SIZE = ((): number => {
  const w = new JuteWriter();
  encodeQuorumMessage(w, ack(1));
  return w.pos;
})();

let link: TcpQuorumLink;
/** How many messages each write to the socket had. */
let writes: number[];
let links: number;
let now: number;
let take: () => void;
let endTurn: () => void;

beforeEach(() => {
  writes = [];
  links = 1;
  now = 0;
  let deferred: (() => void)[] = [];
  endTurn = () => {
    const due = deferred;
    deferred = [];
    for (const fn of due) fn();
  };
  const clock = { defer: (fn: () => void) => deferred.push(fn), now: () => now } as unknown as Clock;
  const socket = {
    write(bytes: Uint8Array, taken: () => void) {
      writes.push(bytes.length / SIZE);
      take = taken;
    },
  } as unknown as ByteSocket;
  link = new TcpQuorumLink({
    clock,
    side: 'leader',
    remote: 'test',
    maxPacket: 1000,
    logins: null,
    connectTimeout: 1000,
    linkCount: () => links,
    dialled() {},
    released() {},
    socketClosed() {},
  });
  link.attachSocket(socket);
});

test('the messages of a turn are sent in one write at its end', () => {
  link.send(ack(1));
  link.send(ack(2));
  expect(writes).toEqual([]);
  endTurn();
  expect(writes).toEqual([2]);
});

test('an urgent message is sent immediately, and flushes earlier ones', () => {
  link.send(ack(1));
  link.send(ack(2), true);
  expect(writes).toEqual([2]);
  endTurn();
  expect(writes).toEqual([2]);
});

test('while the network has not accepted a write, an urgent message waits like any other', () => {
  link.send(ack(1), true);
  link.send(ack(2), true);
  link.send(ack(3));
  endTurn();
  expect(writes).toEqual([1]);
  take();
  expect(writes).toEqual([1, 2]);
});

/** A COMMIT is as long as an ACK. */
const commit = (n: number) => ({ ...ack(n), type: Packet.COMMIT }) as never;

/** Ends turns of `ms` each until the link writes, and returns their number. */
function turnsUntilWrite(ms = 0): number {
  let turns = 0;
  for (const before = writes.length; writes.length === before && turns < 10; turns++) {
    now += ms;
    endTurn();
  }
  take();
  return turns;
}

test('the COMMITs of three turns share a write', () => {
  for (let turn = 1; turn <= 7; turn++) {
    link.send(commit(turn));
    endTurn();
    if (turn % 3 === 0) take();
  }
  expect(writes).toEqual([3, 3]);
});

test.each([
  ['a PROPOSAL', [proposal(1, 100)], 3],
  ['a large PROPOSAL', [proposal(1, 64 * 1024)], 1],
  ['a COMMIT and another message', [commit(1), ack(2)], 1],
  ['another message and a COMMIT', [ack(1), commit(2)], 1],
])('how many turns it takes to send %s', (_, messages, turns) => {
  for (const message of messages) link.send(message);
  expect(turnsUntilWrite()).toBe(turns);
});

test('an urgent message ends the wait of a batch', () => {
  link.send(commit(1));
  endTurn();
  link.send(commit(2), true);
  expect(writes).toEqual([2]);
});

test('the long turns of a busy application delay a batch by a quarter of a millisecond on average', () => {
  const waitsOf = (batches: number, ms: number) => {
    let waited = 0;
    for (let i = 0; i < batches; i++) {
      link.send(commit(i));
      waited += ms * (turnsUntilWrite(ms) - 1);
    }
    return waited;
  };
  // An idle time saves up only a few milliseconds.
  waitsOf(1000, 0);
  expect(waitsOf(1000, 5)).toBeLessThan(1000 * 0.25 + 8 + 5);
  waitsOf(20, 0);
  expect(waitsOf(1, 0.01)).toBe(0.02);
});

test('a link writes only its share of a turn', () => {
  links = THRESHOLDS.linkWriteBytes / (1024 * SIZE);
  for (let i = 0; i < 2500; i++) link.send(ack(i));
  endTurn();
  take();
  link.send(ack(2500), true);
  expect(writes).toEqual([1024]);
  expect(link.buffered).toBe((2501 - 1024) * SIZE);
  for (let turn = 0; turn < 2; turn++) {
    endTurn();
    take();
  }
  expect(writes).toEqual([1024, 1024, 452, 1]);
});

test('a link that is behind by more than the proposal window writes two shares', () => {
  links = THRESHOLDS.linkWriteBytes / (1024 * SIZE);
  while (link.buffered <= THRESHOLDS.proposalWindowBytes) link.send(ack(1));
  endTurn();
  take();
  endTurn();
  expect(writes).toEqual([2048, 1024]);
});
