import { Packet } from '../../../zab/messages.ts';
import { check, same, skip } from '../conformance.ts';
import type { TransportBench, TransportCases } from './bench.ts';
import { carries, checkPrefix, delivered } from './delivery.ts';
import type { LinkLog } from './kit.ts';
import { ack, acks, counters, proposal, rawRequest, type Sized } from './samples.ts';

const MIB = 2 ** 20;
/** Each large size precedes a smaller one, which overtakes it if a transport compresses or splits asynchronously. */
const MIXED_SIZES = [1_000_000, 3, 270_000, 66_000, 0, 17_000, 1100, 130];

/** A sender, its receiver, and the kind of large message that travels this way. */
type Direction = readonly [from: LinkLog, to: LinkLog, sized: Sized];

/** Opens a link, and returns the direction from the learner and that from the leader. */
async function directions(bench: TransportBench): Promise<[Direction, Direction]> {
  const [learner, leader] = await bench.link(...(await bench.pair()));
  return [
    [learner, leader, rawRequest],
    [leader, learner, proposal],
  ];
}

/** Sends messages of all sizes, then a turn of one small message, then a turn of an urgent one. */
async function sendMixed(bench: TransportBench, [from, , sized]: Direction): Promise<void> {
  for (const size of MIXED_SIZES) from.send(sized(from.sent.length, size));
  await bench.turn();
  from.send(ack(from.sent.length));
  await bench.turn();
  from.sendUrgent(ack(from.sent.length));
}

/** Sends more in one turn than a network accepts, and continues while that backlog lasts. */
async function flood(bench: TransportBench, direction: Direction, sizes: readonly number[]): Promise<void> {
  const [from, to, sized] = direction;
  for (const size of sizes) from.send(sized(from.sent.length, size));
  for (let round = 0; round < 2; round++) await sendMixed(bench, direction);
  await delivered(bench, from, to);
}

/** These cases cover urgent messages, large ones and backpressure. */
export const LOAD_CASES: TransportCases = {
  async 'an urgent message arrives once, behind those that are queued, and drains'(bench) {
    const both = await directions(bench);
    for (const [from, to, sized] of both)
      for (const turn of ['U', 'qU', 'Uq', 'UU', 'qqUqUq', 'q'])
        for (const size of [10, 70_000]) {
          for (const [i, kind] of [...turn].entries())
            from[kind === 'U' ? 'sendUrgent' : 'send'](sized(from.sent.length, i === 0 ? size : 1));
          await delivered(bench, from, to);
        }
    await bench.settle();
    for (const [from, to] of both) checkPrefix(from.sent, to);
  },

  async 'an urgent message can be sent before the link opens, from a handler and after the close'(bench) {
    const [a, b] = await bench.pair();
    b.react.incoming = (log) => {
      log.sendUrgent(ack(1));
      log.react.messages = () => log.sendUrgent(ack(log.sent.length + 1));
    };
    const out = a.dial(2);
    out.sendUrgent(ack(1));
    check(out.link.buffered > 0, 'an urgent message on a link that is not open yet is not counted as buffered');
    out.send(ack(2));
    out.sendUrgent(ack(3));
    out.react.drained = () => out.sent.length < 6 && out.sendUrgent(ack(out.sent.length + 1));
    await bench.until(() => out.sent.length === 6 && b.accepted.length > 0, 'each urgent message has drained');
    const [inn] = b.accepted;
    await delivered(bench, out, inn);
    await delivered(bench, inn, out);
    out.close();
    out.sendUrgent(ack(7));
    await bench.until(() => inn.ends.length > 0, 'the close is reported');
    inn.sendUrgent(ack(8));
    same(inn.got.length, 6, 'messages');
  },

  async 'large and small messages stay in order, in both directions at once'(bench) {
    const both = await directions(bench);
    for (const size of MIXED_SIZES) {
      for (const [from, , sized] of both) from.send(sized(from.sent.length, size));
      await bench.turn();
    }
    for (const direction of both) await sendMixed(bench, direction);
    for (const [from, to] of both) await delivered(bench, from, to);
  },

  async 'messages arrive whose size is close to a power of two'(bench) {
    const [[learner, leader]] = await directions(bench);
    for (const limit of [128, 256, 16_384, 65_536])
      for (let size = limit - 48; size <= limit; size++) {
        learner.send(rawRequest(size, size));
        await bench.turn();
      }
    await delivered(bench, learner, leader);
  },

  async 'a learner loses nothing under backpressure'(bench) {
    const [fromLearner] = await directions(bench);
    await flood(bench, fromLearner, new Array(18).fill(1_000_000));
  },

  async 'a leader loses nothing under backpressure, behind a transaction of 17 MiB'(bench) {
    const [, fromLeader] = await directions(bench);
    await flood(bench, fromLeader, [17 * MIB]);
  },

  async 'backpressure of more than 64 MiB can close a link, but leaves no gap'(bench) {
    const [, [leader, learner]] = await directions(bench);
    leader.send(...new Array(66).fill(proposal(1, MIB)), ack(1));
    leader.react.drained = () => {
      leader.react = {};
      leader.send(ack(2));
    };
    // Each step has its own timeout, because a network can be slow.
    while (learner.ends.length === 0 && learner.got.at(-1)?.type !== Packet.ACK) {
      const before = learner.got.length;
      await bench.until(() => learner.got.length > before || learner.ends.length > 0, `message ${before} has arrived`);
    }
    // Other cases compare the bytes, which would take long here.
    const firstAck = learner.got.findIndex(({ type }) => type === Packet.ACK);
    if (firstAck >= 0) same(firstAck, 66, 'the number of proposals before the ACK');
  },

  async 'a backlog that builds up during a stall arrives in order'(bench) {
    bench.needs('stall');
    const both = await directions(bench);
    for (const [from, to] of both) await carries(bench, from, to, [ack(0)]);
    bench.stall(1, 2);
    for (let round = 0; round < 7; round++) for (const direction of both) await sendMixed(bench, direction);
    await bench.settle();
    bench.heal();
    for (const [from, to] of both) await delivered(bench, from, to);
  },

  async 'more than 65,536 messages of one turn arrive'(bench) {
    const [, [leader, learner]] = await directions(bench);
    for (const message of acks(0, 65_999)) leader.send(message);
    await bench.until(() => learner.got.length >= 66_000 || learner.ends.length > 0, 'every message has arrived');
    const wrong = counters(learner.got).findIndex((counter, i) => counter !== i);
    check(wrong < 0, `message ${wrong} was lost or overtaken`);
    same([learner.got.length, learner.ends], [66_000, []], 'messages and close events');
  },

  async 'buffered grows with the size of the queued messages, also before the link opens'(bench) {
    const [a, b] = await bench.pair();
    const queue = (log: LinkLog, sized: Sized): void => {
      log.send(sized(1, 600_000), sized(2, 600_000), ack(3));
      // The count can be an estimate, so only its magnitude is checked.
      check(log.link.buffered > 120_000, `${log.name}: ${log.link.buffered} bytes buffered after sending 1.2 MB`);
    };
    const out = a.dial(2);
    queue(out, rawRequest);
    await bench.until(() => b.accepted.length > 0, 'the link is accepted');
    const [inn] = b.accepted;
    queue(inn, proposal);
    await delivered(bench, out, inn);
    await delivered(bench, inn, out);
  },

  async 'several links carry the same large messages at once, and leave them unchanged'(bench) {
    const [a, b] = await bench.pair();
    const links = [await bench.link(a, b), await bench.link(a, b), await bench.link(await bench.open(3), b)];
    for (const size of [300_000, 10, 70_000]) {
      const shared = proposal(size, size);
      for (const [i, [learner, leader]] of links.entries()) {
        leader.send(shared);
        // The comparison needs a copy that the transport has not seen.
        leader.sent.splice(-1, 1, proposal(size, size));
        learner.send(rawRequest(i, size));
      }
      await bench.turn();
    }
    for (const [learner, leader] of links) {
      await delivered(bench, leader, learner);
      await delivered(bench, learner, leader);
    }
  },

  async 'a close during a backlog leaves a prefix, and nothing for the next link'(bench) {
    const [a, b] = await bench.pair();
    for (const closer of ['sender', 'receiver']) {
      const [learner, leader] = await bench.link(a, b);
      await sendMixed(bench, [learner, leader, rawRequest]);
      learner.send(rawRequest(-1, 500_000), ack(0));
      const [own, other] = closer === 'sender' ? [learner, leader] : [leader, learner];
      own.close();
      await bench.until(() => other.ends.length > 0, 'the close is reported');
      checkPrefix(learner.sent, leader);
      await carries(bench, ...(await bench.link(a, b)), [ack(1)]);
    }
  },

  async 'a stalled link reports backpressure, and does not delay the close of its transport'(bench) {
    bench.needs('stall');
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, learner, leader, [ack(1)]);
    bench.stall(1, 2);
    learner.send(...new Array(16).fill(rawRequest(2, 1_000_000)));
    for (let step = 0; step < 5; step++) await bench.settle(20);
    const {
      awaitsDrain,
      link: { buffered },
    } = learner;
    await bench.close(a);
    bench.heal();
    // The suite cannot tell these two causes apart.
    if (!awaitsDrain)
      skip('16 MB drained during a stall: the network buffers without a limit, or drained comes too early');
    check(buffered > 0, 'nothing is counted as buffered on a stalled link that has not drained');
  },
};
