import { check, same } from '../conformance.ts';
import { noise } from '../noise.ts';
import { type Bench, sameBytes } from './bench.ts';

/** More bytes than the network can buffer between two sides. */
const FLOOD = 12_000_000;

/** Tests of `pause` and `resume`. */
export const PAUSE_CASES: Readonly<Record<string, (bench: Bench) => Promise<void>>> = {
  async 'a paused side gets no data and applies backpressure, then receives everything in order'(bench) {
    const [near, far] = await bench.pair();
    const bytes = noise(FLOOD, 5);
    near.pause();
    let taken = 0;
    for (let at = 0; at < FLOOD; at += 100_000) far.write(bytes.subarray(at, at + 100_000), () => taken++);
    far.end();
    near.write(noise(50));
    await bench.until(() => far.count === 50, 'bytes of the side that is paused');
    await bench.settle();
    same([near.count, near.events], [0, ['opened']], 'events');
    const { pending } = far.socket;
    check(pending > 0, 'the network took all data although the receiver is paused');
    check(taken < FLOOD / 100_000, `every write was taken although ${pending} bytes are pending`);
    await bench.settle();
    same(far.socket.pending, pending, 'pending a while later');
    near.resume();
    // In steps: a network may be slow.
    for (let step = 1; step <= 10; step++)
      await bench.until(() => near.count >= (FLOOD / 10) * step, `${step} tenths of the bytes`);
    await bench.until(() => near.hasEnded, 'ended');
    sameBytes(near.bytes, bytes, 'received');
  },

  async 'a side can pause in its data callback, repeatedly'(bench) {
    const [near, far] = await bench.pair();
    const bytes = noise(400_000, 6);
    near.resume();
    near.receiving = () => {
      near.pause();
      near.pause();
    };
    far.write(bytes);
    far.end();
    let rounds = 0;
    for (; !near.hasEnded; rounds++) {
      const { count } = near;
      await bench.until(() => near.count > count || near.hasEnded, 'the next bytes');
      near.resume();
      near.pause();
      near.resume();
      near.resume();
    }
    check(rounds > 2, `everything arrived in ${rounds} pieces`);
    sameBytes(near.bytes, bytes, 'received');
  },

  async 'an end is not reported to a paused side, even if it completes the close'(bench) {
    for (const first of ['none', 'near']) {
      const [near, far] = await bench.pair();
      if (first === 'near') {
        near.end();
        await bench.until(() => far.hasEnded, 'the end of the side that is paused');
      }
      near.pause();
      far.end();
      await bench.settle();
      same(near.events, ['opened'], 'events at the end');
      near.resume();
      near.pause();
      await bench.settle();
      same(near.events, ['opened'], 'events after pausing again immediately');
      near.resume();
      await bench.until(() => near.hasEnded, 'ended');
      near.end();
      await bench.until(() => near.isClosed && far.isClosed, 'closed');
      same([near.events, near.reason, far.reason], [['opened', 'ended', 'closed'], '', ''], 'events');
    }
  },

  async 'a paused side can destroy the connection at any time, and sees only closed'(bench) {
    for (const [i, what] of ['nothing', 'bytes', 'end', 'end', 'end of both', 'end of both'].entries()) {
      const [near, far] = await bench.pair();
      near.pause();
      if (what === 'bytes') far.write(noise(300_000));
      if (what === 'end of both') near.end();
      if (what.startsWith('end')) far.end();
      await bench.settle();
      near.destroy();
      if (i % 2 === 1) near.resume();
      await bench.until(() => near.isClosed, 'closed');
      same([near.events, near.reason, near.count], [['opened', 'closed'], '', 0], `events after ${what}`);
    }
  },

  async 'a connection that breaks is closed, paused or not'(bench) {
    for (const size of [0, 1000, FLOOD]) {
      const [near, far] = await bench.pair();
      near.pause();
      if (size > 0) far.write(noise(size));
      await bench.settle();
      far.destroy();
      const writes = (): boolean => {
        if (!near.isClosed) near.write(noise(1));
        return near.isClosed;
      };
      await bench.until(writes, 'closed');
      same([near.events, near.count], [['opened', 'closed'], 0], `events after ${size} bytes`);
      check(near.reason !== '', 'a broken connection has no reason');
    }
  },

  async 'a connection can be paused while connecting, and while it is accepted'(bench) {
    const port = await bench.listen(undefined, undefined, (end) => {
      end.pause();
      end.write(noise(2000));
    });
    const near = bench.dial(port.port);
    near.pause();
    near.write(noise(3000));
    await bench.until(() => near.isOpen && port.accepted.length === 1, 'a connection');
    await bench.settle();
    const [far] = port.accepted;
    same([near.count, far.count], [0, 0], 'bytes delivered to paused sides');
    near.resume();
    far.resume();
    await bench.until(() => near.count === 2000 && far.count === 3000, 'bytes');
  },

  async 'pause and resume have no effect after the close'(bench) {
    const [near, far] = await bench.pair();
    near.destroy();
    near.pause();
    near.resume();
    await bench.until(() => near.isClosed, 'closed');
    near.pause();
    near.resume();
    far.end();
    await bench.until(() => far.isClosed, 'closed of the other side');
    far.resume();
    far.pause();
    await bench.settle();
  },

  async 'one resume undoes every pause, and an earlier one undoes none'(bench) {
    const [near, far] = await bench.pair();
    far.resume();
    far.pause();
    near.write(noise(10));
    await bench.settle();
    far.pause();
    far.pause();
    far.resume();
    await bench.until(() => far.count === 10, 'the bytes');
  },
};
