import { expect, test, vi } from 'vitest';
import { TcpQuorumLink } from '../../../../src/io/transport/tcp-quorum.ts';
import { JuteWriter } from '../../../../src/io/wire/jute.ts';
import { encodeQuorumMessage } from '../../../../src/io/wire/quorum.ts';
import type { ByteSocket } from '../../../../src/seams/sockets.ts';
import { systemClock } from '../../../../src/seams/system-clock.ts';
import { sampleEntries } from '../../../../src/testing/conformance/storage/samples.ts';
import { Packet, type QuorumMessage } from '../../../../src/zab/messages.ts';

const CHUNK = 64 * 1024;

/** Gives a link all of `bytes` in one turn, unless it pauses; returns what is left. */
function feed(link: TcpQuorumLink, socket: { isPaused: boolean }, bytes: Uint8Array): Uint8Array {
  let at = 0;
  for (; at < bytes.length && !socket.isPaused; at += CHUNK) link.data(bytes.subarray(at, at + CHUNK));
  return bytes.subarray(at);
}

function encoded(messages: readonly QuorumMessage[]): Uint8Array {
  const w = new JuteWriter();
  for (const message of messages) encodeQuorumMessage(w, message);
  return w.copy();
}

const entries = sampleEntries(1, 1, 1000, '', 1000);
const proposals = entries.map((entry): QuorumMessage => ({ type: Packet.PROPOSAL, entry }));
const upToDate: QuorumMessage = { type: Packet.UPTODATE, zxid: entries[0].zxid };

/** A learner's link that has got `before`. */
function learnerLink(before: readonly QuorumMessage[]) {
  // Each piece takes a millisecond.
  let now = 0;
  const clock = { ...systemClock(), now: () => now++ };
  const socket = {
    isPaused: false,
    pause: () => void (socket.isPaused = true),
    resume: () => void (socket.isPaused = false),
  };
  const [released, socketClosed] = [vi.fn(), vi.fn()];
  const options = {
    clock,
    remote: '',
    maxPacket: 1 << 20,
    logins: null,
    connectTimeout: 1000,
    linkCount: () => 1,
    released,
    socketClosed,
  };
  const link = new TcpQuorumLink({ side: 'learner', ...options });
  link.attachSocket(socket as unknown as ByteSocket);
  const received: QuorumMessage[] = [];
  link.attach({ messages: (batch) => void received.push(...batch), drained: () => {}, closed: () => {} });
  link.opened();
  link.data(encoded(before));
  received.length = 0;
  return { clock, socket, link, received, released };
}

test.each([
  ['a synchronisation', [], proposals],
  [
    'the COMMITs that waited for UPTODATE',
    [upToDate],
    entries.flatMap(({ zxid }) => Array(10).fill({ type: Packet.COMMIT, zxid })),
  ],
])('reads %s in small batches, in order, though the socket reuses its buffer', async (_what, before, messages) => {
  const { clock, socket, link, received } = learnerLink(before);
  let left = encoded(messages);
  while (received.length < messages.length) {
    const [count, bytes] = [received.length, left];
    left = feed(link, socket, bytes);
    bytes.fill(0, 0, bytes.length - left.length);
    await new Promise<void>((resolve) => clock.defer(resolve));
    expect(encoded(received.slice(count)).length).toBeLessThan(20_000);
  }
  expect(Buffer.compare(encoded(received), encoded(messages))).toBe(0);
  expect(socket.isPaused).toBe(false);
});

test('reads about a hundred COMMITs at a time after NEWLEADER', async () => {
  const { clock, link, received } = learnerLink([
    { type: Packet.NEWLEADER, zxid: entries[0].zxid, config: null },
    upToDate,
  ]);
  link.data(encoded(entries.slice(0, 500).map(({ zxid }) => ({ type: Packet.COMMIT, zxid }))));
  await new Promise<void>((resolve) => clock.defer(resolve));
  expect(received).toHaveLength(102);
});

test('spreads a burst of megabytes over several event loop turns', async () => {
  const { clock, socket, link, received, released } = learnerLink([upToDate, proposals[0]]);
  let left = encoded(proposals);
  for (let turn = 0; left.length > 0; turn++) {
    expect(turn).toBeLessThan(20);
    const before = left.length;
    left = feed(link, socket, left);
    expect(before - left.length).toBeLessThanOrEqual(256 * 1024);
    await new Promise<void>((resolve) => clock.defer(resolve));
    expect(socket.isPaused).toBe(false);
  }
  expect(received).toHaveLength(entries.length);
  expect(released).not.toHaveBeenCalled();
});
