import { check, same } from '../conformance.ts';
import type { TransportCases } from './bench.ts';
import { difference } from './compare.ts';
import { carries, delivered } from './delivery.ts';
import {
  ack,
  acks,
  counters,
  fromLeader,
  fromLearner,
  proposal,
  rawRequest,
  requestsWithRecord,
  snapshotStream,
} from './samples.ts';

/** The messages of the quorum protocol. The one that dials is the learner. */
export const MESSAGE_CASES: TransportCases = {
  async 'every packet of a learner arrives as it was sent'(bench) {
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, learner, leader, fromLearner());
    for (const message of fromLearner()) {
      learner.sendUrgent(message);
      await bench.turn();
    }
    await delivered(bench, learner, leader);
  },

  async 'every packet of a leader arrives as it was sent'(bench) {
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, leader, learner, fromLeader());
    for (const message of fromLeader()) {
      leader.sendUrgent(message);
      await bench.turn();
    }
    await delivered(bench, leader, learner);
  },

  async 'in-process requests arrive, with a record or a body'(bench) {
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, learner, leader, requestsWithRecord());
  },

  async 'sending leaves a message unchanged'(bench) {
    const [learner, leader] = await bench.link(...(await bench.pair()));
    for (const [from, to, samples] of [
      [learner, leader, () => [...fromLearner(), ...requestsWithRecord()]],
      [leader, learner, () => [...fromLeader(), ...snapshotStream(1, 5, 10)]],
    ] as const) {
      await carries(bench, from, to, samples());
      const change = difference(from.sent, samples(), 'messages');
      check(change === undefined, `${from.name} changed what it was given to send: ${change}`);
    }
  },

  async 'snapshots of any size arrive, with packets before and after'(bench) {
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, leader, learner, [ack(1), ...snapshotStream(1, 0, 0)]);
    await carries(bench, leader, learner, [...snapshotStream(2, 1, 0), ...fromLeader()]);
    await carries(bench, leader, learner, snapshotStream(3, 3000, 50));
    await carries(bench, leader, learner, [...snapshotStream(4, 5, 300_000), ...fromLeader()]);
  },

  async 'a snapshot sent in many turns arrives, while another link stays usable'(bench) {
    const [a, b] = await bench.pair();
    const [learner, leader] = await bench.link(a, b);
    const [other, otherLeader] = await bench.link(a, b);
    const stream = snapshotStream(1, 400, 20);
    for (const [i, message] of stream.entries()) {
      leader.send(message);
      other.send(ack(i + 1));
      await bench.turn();
    }
    await delivered(bench, leader, learner);
    await delivered(bench, other, otherLeader);
  },

  async 'a leader may send far more than a learner'(bench) {
    const [a, b] = await bench.pair({ maxPacket: 100_000 });
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, leader, learner, [
      ack(1),
      proposal(2, 3_000_000),
      ...snapshotStream(1, 1, 200_000),
      ...fromLeader(),
    ]);
  },

  async 'a packet that is too large for a learner closes its link, and no other'(bench) {
    const maxPacket = 100_000;
    const [a, b] = [await bench.open(1), await bench.open(2, { maxPacket })];
    const [learner, leader] = await bench.link(a, b);
    const [other, otherLeader] = await bench.link(a, b);
    // A request has 16 bytes of its own before the body.
    await carries(bench, learner, leader, [rawRequest(1, maxPacket - 16)]);
    learner.send(...acks(2, 4), rawRequest(5, maxPacket - 15), ...acks(6, 8));
    await bench.until(() => learner.ends.length > 0 && leader.ends.length > 0, 'the link has closed on both sides');
    same(counters(leader.got.slice(1)), [2, 3, 4], 'messages before the large one');
    other.send(ack(1));
    await bench.until(() => otherLeader.got.length === 1, 'the other link works');
    const [again, leaderAgain] = await bench.link(a, b);
    await carries(bench, again, leaderAgain, fromLearner());
  },

  async 'maxPacket can be raised, and limits each packet, not their sum'(bench) {
    const maxPacket = 2_200_001;
    const [a, b] = await bench.pair({ maxPacket });
    const [learner, leader] = await bench.link(a, b);
    await carries(bench, learner, leader, [rawRequest(1, maxPacket - 16), rawRequest(2, 500_000)]);
    learner.sendUrgent(rawRequest(3, maxPacket - 15));
    await bench.until(() => learner.ends.length > 0 && leader.ends.length > 0, 'the link has closed on both sides');
    same(leader.got.length, 2, 'messages');
  },
};
