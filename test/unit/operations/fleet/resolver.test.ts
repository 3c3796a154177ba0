import { expect, test } from 'vitest';
import { Resolver } from '../../../../src/operations/fleet/resolver.ts';
import type { Sockets } from '../../../../src/seams/sockets.ts';
import { Kernel } from '../../../../src/testing/time/kernel.ts';
import { Machine } from '../../../../src/testing/time/machine.ts';
import { Trace } from '../../../../src/testing/time/trace.ts';

type Done = Parameters<Sockets['lookup']>[1];

/** A resolver whose lookups the test answers. */
function rig() {
  const kernel = new Kernel(new Trace(10), 10_000);
  const machine = new Machine(kernel, 1, 0);
  machine.boot();
  const lookups: { host: string; done: Done }[] = [];
  const sockets = { lookup: (host, done) => void lookups.push({ host, done }) } as Sockets;
  const resolver = new Resolver(sockets, machine.clock);
  const hosts = (): string[] => lookups.map(({ host }) => host);
  return { kernel, resolver, lookups, hosts, [Symbol.dispose]: () => kernel.close() };
}

test('a name that hangs is looked up once, and delays no other', async () => {
  using dns = rig();
  for (let i = 0; i < 3; i++) {
    void dns.resolver.resolve('hanging');
    const result = dns.resolver.resolve('good');
    dns.lookups.at(-1)!.done(null, '::2', ['::2', '10.0.0.2']);
    expect(await result).toEqual(['10.0.0.2']);
    await dns.kernel.sleep(9000);
  }
  expect(dns.hosts()).toEqual(['hanging', 'good', 'good', 'good']);
});

test('while the resolver hangs, all names share one lookup slot in turn, until it answers again', async () => {
  using dns = rig();
  const inFlight: string[] = [];
  for (const delay of [10_000, 10_000, 10_000, 10_000, 1, 1, 1]) {
    for (const name of ['a', 'b', 'c']) void dns.resolver.resolve(name);
    inFlight.push(dns.hosts().join());
    await dns.kernel.sleep(delay);
    for (const { done } of dns.lookups.splice(0)) done(new Error('EAI_AGAIN'));
  }
  expect(inFlight).toEqual(['a,b', 'c', 'a', 'b', 'c', 'a', 'b,c']);
});

test('a connection uses the last answer while lookups hang, and otherwise fails soon', async () => {
  using dns = rig();
  const first = dns.resolver.recall('a');
  await dns.kernel.sleep(1);
  dns.lookups[0].done(null, '10.0.0.2');
  expect(await first).toEqual(['10.0.0.2']);
  expect(await dns.kernel.keepRunning(dns.resolver.recall('b'))).toBe('b does not resolve: no answer within 2000 ms');
  expect(await dns.resolver.recall('a')).toEqual(['10.0.0.2']);
});

test('no lookup starts after the stop', async () => {
  using dns = rig();
  const results = ['a', 'b', 'c'].map((host) => dns.resolver.resolve(host));
  await dns.kernel.sleep(1);
  dns.resolver.stop();
  expect(await Promise.all(results)).toEqual(Array(3).fill('this instance has stopped'));
  dns.lookups[0].done(new Error('EAI_AGAIN'));
  expect(dns.hosts()).toEqual(['a', 'b']);
});
