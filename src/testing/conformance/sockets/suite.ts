import { type ConformanceCase, check, conformanceCase, fails, same, skip } from '../conformance.ts';
import { noise } from '../noise.ts';
import { Bench, type SocketsHarness, sameBytes } from './bench.ts';
import type { End } from './kit.ts';
import { PAUSE_CASES } from './pause-cases.ts';

/**
 * The conformance suite for `Sockets`, for any test runner. `make` is called once per test. The suite does not check
 * TLS, `onError`, or whether a lookup returns all addresses.
 *
 * With Vitest: `for (const { name, run } of socketsConformance(make)) it(name, run);`
 */
export function socketsConformance(make: () => Promise<SocketsHarness>): readonly ConformanceCase[] {
  return Object.entries({ ...CASES, ...PAUSE_CASES }).map(([name, test]) =>
    conformanceCase(name, async () => {
      const harness = await make();
      const bench = new Bench(harness);
      try {
        await test(bench, harness);
        await bench.finish();
      } finally {
        bench.drop();
        await harness.dispose();
      }
    }),
  );
}

const CASES: Readonly<Record<string, (bench: Bench, harness: SocketsHarness) => Promise<void>>> = {
  async 'a connection opens on both sides, and each knows its remote address'(bench) {
    const [near, far, port] = await bench.pair();
    same([near.events, far.events], [['opened'], []], 'events');
    check(near.socket.remote.includes(String(port.port)), `the remote of the dialling side is '${near.socket.remote}'`);
    check(far.socket.remote !== '', 'the accepting side has no remote');
    same([near.socket.pending, far.socket.pending], [0, 0], 'pending');
  },

  async 'bytes arrive in order in both directions, for any write size'(bench) {
    const [near, far] = await bench.pair();
    const [there, back] = [noise(3_000_000, 1), noise(2_000_000, 2)];
    let size = 1;
    for (let at = 0; at < there.length; at += size) {
      size = (size * 7 + 1) % 90_001;
      near.write(there.subarray(at, at + size));
      far.write(back.subarray(at, at + size));
    }
    await bench.until(() => far.count >= there.length && near.count >= back.length, 'all bytes');
    await bench.settle();
    sameBytes(far.bytes, there, 'there');
    sameBytes(near.bytes, back, 'back');
  },

  async 'data written before a connection opens is pending, and is sent first'(bench) {
    const port = await bench.listen();
    const near = bench.dial(port.port);
    const bytes = noise(1000);
    near.write(bytes.subarray(0, 400));
    near.write(bytes.subarray(400, 700));
    same(near.socket.pending, 700, 'pending');
    await bench.until(() => near.isOpen, 'opened');
    near.write(bytes.subarray(700));
    await bench.until(() => port.accepted[0]?.count === 1000, 'all bytes');
    sameBytes(port.accepted[0].bytes, bytes, 'received');
    await bench.until(() => near.socket.pending === 0, 'nothing pending');
  },

  async 'taken is called once per write, in order, and then nothing is pending'(bench) {
    const [near, far] = await bench.pair();
    const order: number[] = [];
    for (let i = 0; i < 100; i++) near.write(noise(i * 1000, i), i % 3 === 0 ? undefined : () => order.push(i));
    await bench.until(() => order.length === 66, 'taken of every write');
    await bench.until(() => near.socket.pending === 0 && far.count === 4_950_000, 'all bytes');
    await bench.settle();
    same(
      order,
      Array.from({ length: 100 }, (_, i) => i).filter((i) => i % 3 !== 0),
      'order',
    );
  },

  async 'a buffer can be reused once it was taken'(bench) {
    const [near, far] = await bench.pair();
    const buffer = new Uint8Array(50_000);
    let round = 0;
    const next = (): void => {
      buffer.fill(++round);
      if (round <= 30) near.write(buffer, next);
    };
    next();
    await bench.until(() => far.count === 30 * buffer.length, 'all bytes');
    const expected = Uint8Array.from({ length: far.count }, (_, i) => 1 + Math.floor(i / buffer.length));
    sameBytes(far.bytes, expected, 'received');
  },

  async 'end follows all written data, and the other direction stays open'(bench) {
    const [near, far] = await bench.pair();
    const [there, back] = [noise(800_000, 3), noise(700_000, 4)];
    near.write(there);
    near.end();
    near.end();
    near.write(noise(10), bench.never('taken of a write after end'));
    await bench.until(() => far.hasEnded, 'ended');
    sameBytes(far.bytes, there, 'there');
    await bench.settle();
    same([near.events, far.events], [['opened'], ['ended']], 'events after one side ended');
    far.write(back);
    far.end();
    await bench.until(() => near.isClosed && far.isClosed, 'closed');
    sameBytes(near.bytes, back, 'back');
    same(
      [near.events, far.events],
      [
        ['opened', 'ended', 'closed'],
        ['ended', 'closed'],
      ],
      'events',
    );
    same([near.reason, far.reason], ['', ''], 'reasons');
  },

  async 'a client can write and end before the connection opens'(bench) {
    const port = await bench.listen();
    const near = bench.dial(port.port);
    near.write(noise(100));
    near.end();
    await bench.until(() => port.accepted[0]?.hasEnded, 'ended');
    sameBytes(port.accepted[0].bytes, noise(100), 'received');
    port.accepted[0].end();
    await bench.until(() => near.isClosed && port.accepted[0].isClosed, 'closed');
    same([near.events, near.reason], [['opened', 'ended', 'closed'], ''], 'events of the dialling side');
  },

  async 'destroy closes both sides, and its caller sees only closed'(bench) {
    for (const who of ['dialled', 'accepted']) {
      const [near, far] = await bench.pair();
      const [own, other] = who === 'dialled' ? [near, far] : [far, near];
      other.write(noise(100_000));
      own.destroy();
      own.destroy();
      await bench.until(() => own.isClosed, 'closed of the side that destroyed it');
      same(own.reason, '', 'reason of the side that destroyed it');
      await bench.until(() => other.hasEnded || other.isClosed, 'the end of the other side');
      if (!other.isClosed) other.end();
      await bench.until(() => other.isClosed, 'closed of the other side');
    }
  },

  async 'nothing is taken after destroy, and later calls have no effect'(bench) {
    const [near, far] = await bench.pair();
    const taken = bench.never('taken after the end');
    near.write(noise(10), taken);
    near.destroy();
    near.write(noise(10), taken);
    near.end();
    await bench.until(() => near.isClosed, 'closed');
    near.write(noise(10), taken);
    near.end();
    near.destroy();
    far.destroy();
    await bench.until(() => far.isClosed, 'closed');
    far.write(noise(10), taken);
    far.end();
    await bench.settle();
  },

  async 'a side can destroy the connection in its data callback, and gets no more data'(bench) {
    const port = await bench.listen(undefined, undefined, (end) => {
      end.receiving = () => end.destroy();
    });
    const near = bench.dial(port.port);
    for (let i = 0; i < 50; i++) near.write(noise(10_000, i));
    near.end();
    await bench.until(() => port.accepted[0]?.isClosed && near.isClosed, 'closed');
    same(port.accepted[0].events, ['closed'], 'events of the side that ended it');
  },

  async 'an attempt that is destroyed immediately closes without opening'(bench, { address }) {
    const port = await bench.listen();
    const ends = [bench.dial(port.port), bench.dial(70_000), bench.dial(port.port, '')];
    for (const end of ends) end.destroy();
    await bench.until(() => ends.every((end) => end.isClosed), `closed of attempts to ${address}`);
    same(
      ends.map((end) => end.events),
      [['closed'], ['closed'], ['closed']],
      'events',
    );
    same(ends[0].reason, '', 'reason');
  },

  async 'a refused connection closes with a reason'(bench, { freePort }) {
    const near = bench.dial(await freePort());
    near.write(noise(100), bench.never('taken without a connection'));
    await bench.until(() => near.isClosed, 'closed');
    same(near.events, ['closed'], 'events');
    check(near.reason !== '', 'a refused connection has no reason');
  },

  async 'an invalid address or an unknown name closes with a reason'(bench, { unknownName }) {
    const port = (await bench.listen()).port;
    const attempts = [70_000, -1, 1.5, Number.NaN, port + 0.5, port + 65_536].map((none) => bench.dial(none));
    attempts.push(bench.dial(port, ''), bench.dial(port, unknownName));
    await bench.until(() => attempts.every((end) => end.isClosed), 'closed');
    for (const [i, end] of attempts.entries()) {
      same(end.events, ['closed'], `events of attempt ${i}`);
      check(end.reason !== '', `attempt ${i} has no reason`);
    }
  },

  async 'a name resolves to its address'(bench, { name, address, unknownName }) {
    const port = await bench.listen();
    same(await bench.lookup(address), address, 'the address of an address');
    const found = await bench.lookup(name);
    const ends = [bench.dial(port.port, name), bench.dial(port.port, found)];
    await bench.until(() => ends.every((end) => end.isOpen), 'connections by name');
    await fails(bench.lookup(unknownName), 'looking up a name that is not known');
    await fails(bench.lookup(''), 'looking up no name');
  },

  async 'listening on a busy or invalid port fails, and affects no other listener'(
    bench,
    { foreignAddress, freePort },
  ) {
    const [near, far, port] = await bench.pair();
    await fails(bench.listen(port.port), 'listening on a port in use');
    await fails(bench.listen(70_000), 'listening on port 70000');
    await fails(bench.listen((await freePort()) + 0.5), 'listening on a fractional port');
    await fails(bench.listen(-1), 'listening on port -1');
    await fails(bench.listen(await freePort(), foreignAddress), 'listening on a foreign address');
    await fails(bench.listen(await freePort(), ''), 'listening on no address');
    near.write(noise(5));
    const second = bench.dial(port.port);
    await bench.until(() => far.count === 5 && second.isOpen, 'the first listener still works');
  },

  async 'a closed listener accepts nothing more, and keeps existing connections'(bench) {
    const [near, far, port] = await bench.pair();
    await bench.close(port);
    const late = bench.dial(port.port);
    await bench.until(() => late.isClosed, 'the end of a late connection');
    same([late.events, port.accepted.length], [['closed'], 1], 'events of a late connection');
    near.write(noise(10));
    far.write(noise(20));
    await bench.until(() => far.count === 10 && near.count === 20, 'bytes over the old connection');
    const again = await bench.listen(port.port);
    const next = bench.dial(port.port);
    await bench.until(() => next.isOpen && again.accepted.length === 1, 'a connection to the new listener');
    near.write(noise(10));
    await bench.until(() => far.count === 20, 'bytes over the old connection alongside the new one');
  },

  async 'a connection can be destroyed while it is accepted'(bench) {
    const port = await bench.listen(undefined, undefined, (end) => end.destroy());
    const near = bench.dial(port.port);
    await bench.until(() => port.accepted[0]?.isClosed, 'closed of the accepted side');
    same([port.accepted[0].events, port.accepted[0].reason], [['closed'], ''], 'events of the accepting side');
    await bench.until(() => near.hasEnded || near.isClosed, 'the end of the dialling side');
  },

  async 'a side may write while it accepts'(bench) {
    const port = await bench.listen(undefined, undefined, (end) => end.write(noise(300)));
    const near = bench.dial(port.port);
    await bench.until(() => near.count === 300, 'the greeting');
    sameBytes(near.bytes, noise(300), 'received');
  },

  async 'many connections stay independent'(bench) {
    const ports = [await bench.listen(), await bench.listen()];
    const ends = Array.from({ length: 60 }, (_, i) => bench.dial(ports[i % 2].port));
    for (const [i, end] of ends.entries()) end.write(noise(5000 + i, i));
    const all = (): End[] => ports.flatMap(({ accepted }) => accepted);
    await bench.until(() => all().reduce((sum, { count }) => sum + count, 0) === 60 * 5000 + 1770, 'all bytes');
    same(
      ports.map(({ accepted }) => accepted.length),
      [30, 30],
      'connections per port',
    );
    for (const end of all()) sameBytes(end.bytes, noise(end.count, end.count - 5000), `connection ${end.count - 5000}`);
    for (const end of all()) end.write(end.bytes.subarray(0, 7));
    await bench.until(() => ends.every(({ count }) => count === 7), 'answers');
    for (const [i, end] of ends.entries()) sameBytes(end.bytes, noise(5000 + i, i).subarray(0, 7), `answer ${i}`);
  },

  async 'an empty write is taken in its turn'(bench) {
    const port = await bench.listen();
    const near = bench.dial(port.port);
    const order: number[] = [];
    for (const [i, size] of [0, 300_000, 0, 1].entries()) near.write(noise(size), () => order.push(i));
    await bench.until(() => order.length === 4 && port.accepted[0]?.count === 300_001, 'taken of every write');
    near.write(noise(0), () => order.push(4));
    await bench.until(() => order.length === 5, 'taken of an empty write on an idle connection');
    same(order, [0, 1, 2, 3, 4], 'order');
  },

  async 'a socket can be used from inside each of its events'(bench) {
    const port = await bench.listen(undefined, undefined, (end) => {
      end.reacting = () => {
        end.write(end.bytes);
        end.end();
      };
    });
    const near = bench.dial(port.port);
    const bytes = noise(300);
    near.write(bytes.subarray(0, 100));
    near.reacting = (event) => {
      if (event === 'opened') near.write(bytes.subarray(100), () => near.end());
      else near.destroy();
    };
    await bench.until(() => near.isClosed, 'closed');
    sameBytes(near.bytes, bytes, 'the echo');
    same([near.events, near.reason], [['opened', 'ended', 'closed'], ''], 'events');
  },

  async 'a listener reports its port, and port 0 asks for a free one'(bench) {
    const fixed = await bench.listen();
    same(fixed.reported ?? fixed.port, fixed.port, 'the port of a listener');
    for (const free of [await bench.listen(0), await bench.listen(0)]) {
      check((free.reported ?? 0) > 0, `a listener on port 0 reports the port ${free.reported}`);
      const near = bench.dial(free.reported ?? 0);
      await bench.until(() => near.isOpen && free.accepted.length === 1, 'a connection to the reported port');
    }
  },

  async 'a connection can be given the name of its address, and a source'(bench, { address, name }) {
    const [first, , port] = await bench.pair();
    const near = bench.dial(port.port, address, name, first.socket.localAddress);
    await bench.until(() => near.isOpen && port.accepted.length === 2, 'a connection');
  },

  async 'localAddress is the address of this end'(bench, { address }) {
    const [, far] = await bench.pair();
    if (far.socket.localAddress === undefined) skip('the sockets have no localAddress');
    same(far.socket.localAddress, address, 'localAddress of the accepting side');
  },
};
