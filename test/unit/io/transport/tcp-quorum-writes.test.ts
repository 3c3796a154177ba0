import { beforeEach, expect, test } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { TcpQuorumLink } from '../../../../src/io/transport/tcp-quorum.ts';
import { JuteWriter } from '../../../../src/io/wire/jute.ts';
import { encodeQuorumMessage } from '../../../../src/io/wire/quorum.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import type { ByteSocket } from '../../../../src/seams/sockets.ts';
import { ack } from '../../../../src/testing/conformance/transport/samples.ts';

const SIZE = ((): number => {
  const w = new JuteWriter();
  encodeQuorumMessage(w, ack(1));
  return w.pos;
})();

let link: TcpQuorumLink;
/** How many messages each write to the socket had. */
let writes: number[];
let links: number;
let take: () => void;
let endTurn: () => void;

beforeEach(() => {
  writes = [];
  links = 1;
  let deferred: (() => void)[] = [];
  endTurn = () => {
    const due = deferred;
    deferred = [];
    for (const fn of due) fn();
  };
  const clock = { defer: (fn: () => void) => deferred.push(fn) } as unknown as Clock;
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
