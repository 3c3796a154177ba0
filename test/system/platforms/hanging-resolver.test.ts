import { expect, test } from 'vitest';
import { AddressCache } from '../../../src/io/transport/address-cache.ts';
import type { ByteSocket, Sockets } from '../../../src/seams/sockets.ts';
import { Kernel } from '../../../src/testing/time/kernel.ts';
import { Machine } from '../../../src/testing/time/machine.ts';
import { Trace } from '../../../src/testing/time/trace.ts';

test('a server keeps one lookup in flight while the resolver hangs, and starts none after its stop', async ({
  onTestFinished,
}) => {
  const kernel = new Kernel(new Trace(10), 100_000);
  onTestFinished(() => kernel.close());
  const machine = new Machine(kernel, 1, 0);
  machine.boot();
  let inFlight = 0;
  const lookup: Sockets['lookup'] = (host, done) => {
    inFlight++;
    machine.clock.setTimer(10_000, () => {
      inFlight--;
      done(new Error(`getaddrinfo EAI_AGAIN ${host}`));
    });
  };
  const connect: Sockets['connect'] = (host) => {
    if (host !== '10.0.0.1') lookup(host, () => {});
    return {} as ByteSocket;
  };
  const known = new Map([['a', ['10.0.0.1']]]);
  const cache = new AddressCache({ lookup, connect } as Sockets, known, { clock: machine.clock, logger() {} });
  const names = ['a', 'b', 'c', 'd', 'e'];
  const reasons = new Set<string>();
  const handler = { opened() {}, data() {}, ended() {}, closed: (reason: string) => void reasons.add(reason) };
  cache.track(names);
  const counts: number[] = [];
  for (let second = 0; second < 90; second++) {
    await kernel.sleep(1000);
    for (const name of names) cache.connect(name, 1, handler);
    counts.push(inFlight);
  }
  expect(Math.max(...counts.slice(12))).toBe(1);
  expect(reasons).toContain('getaddrinfo EAI_AGAIN e');
  cache.stop();
  await kernel.sleep(10_001);
  expect(inFlight).toBe(0);
});
