import { expect, test } from 'vitest';
import { MemoryAccount } from '../../../../src/base/util/memory-account.ts';
import type { Clock } from '../../../../src/seams/clock.ts';
import type { ByteSocket } from '../../../../src/seams/sockets.ts';
import { LoopTurn } from '../../../../src/server/client-port/loop-turn.ts';
import { Output, OutputPool } from '../../../../src/server/client-port/output.ts';
import { ConnectionStats, PortStats } from '../../../../src/server/client-port/stats.ts';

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
  const owner = { drained() {}, overflowed() {} };
  const socket = { isSecure, write } as unknown as ByteSocket;
  const output = new Output(
    new OutputPool(new MemoryAccount()),
    new LoopTurn(clock, () => {}),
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
