import { expect, test, vi } from 'vitest';
import { MemoryAccount } from '../../../../src/base/util/memory-account.ts';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import type { ByteSocket } from '../../../../src/seams/sockets.ts';
import { LoopTurn } from '../../../../src/server/client-port/loop-turn.ts';
import { Output, OutputPool } from '../../../../src/server/client-port/output.ts';
import { ConnectionStats, PortStats } from '../../../../src/server/client-port/stats.ts';
import { TurnAllowance } from '../../../../src/server/client-port/turn-allowance.ts';

test.each([
  [true, [0, 8]],
  [false, [4, 8]],
])('over TLS (%s) the replies to several records are sent in one', (isSecure, expected) => {
  const deferred: (() => void)[] = [];
  const clock = { now: () => 0, defer: (fn: () => void) => void deferred.push(fn) } as unknown as Clock;
  let sent = 0;
  const write = (bytes: Uint8Array, taken?: () => void): void => {
    sent += bytes.length;
    taken?.();
  };
  const owner = { drained() {}, progressed() {} };
  const socket = { isSecure, write } as unknown as ByteSocket;
  const output = new Output(
    {
      pool: new OutputPool(new MemoryAccount()),
      turn: new LoopTurn(clock, () => {}),
      allowance: new TurnAllowance(clock),
    },
    socket,
    new ConnectionStats(new PortStats(), 0),
    owner,
  );
  const reply = (): void => {
    const corked = output.cork();
    output.begin();
    output.end();
    output.uncork(corked);
  };
  reply();
  const early = sent;
  reply();
  for (const fn of deferred) fn();
  expect([early, sent]).toEqual(expected);
});

test('a client that takes a long output slowly is active, and is reading until it stops', () => {
  const clock = { now: () => 0, defer() {} } as unknown as Clock;
  const pool = new OutputPool({ share: () => 0, endangers: () => true } as unknown as MemoryAccount);
  const takes: (() => void)[] = [];
  const socket = { write: (_bytes, taken) => takes.push(taken) } as unknown as ByteSocket;
  const owner = { drained() {}, progressed: vi.fn() };
  const host = { pool, turn: new LoopTurn(clock, () => {}), allowance: new TurnAllowance(clock) };
  const output = new Output(host, socket, new ConnectionStats(new PortStats(), 0), owner);
  output.raw(new Uint8Array(10 * THRESHOLDS.portPieceBytes));
  output.flush();
  for (let piece = 0; piece < 5; piece++) {
    for (let sweep = 1; sweep < 10; sweep++) expect(output.survivesSweep()).toBe(true);
    takes[piece]();
  }
  expect(owner.progressed).toHaveBeenCalledTimes(5);
  expect(Array.from({ length: 10 }, () => output.survivesSweep()).indexOf(false)).toBe(9);
});
