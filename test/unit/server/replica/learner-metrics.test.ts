import { expect, it } from 'vitest';
import { mntrValues } from '../../../../src/base/metrics/mntr.ts';
import { ServerMetrics } from '../../../../src/base/metrics/server-metrics.ts';
import { makeZxid } from '../../../../src/base/model/zxid.ts';
import type { ResolvedOptions } from '../../../../src/server/options/resolve.ts';
import { LearnerMetrics } from '../../../../src/server/replica/learner-metrics.ts';
import { LogEntry } from '../../../../src/zab/entry.ts';
import { Packet, type QuorumMessage } from '../../../../src/zab/messages.ts';
import { Outbox } from '../../../../src/zab/outbox.ts';
import { LearnerHandle } from '../../../../src/zab/roles/learner-handle.ts';

const PACKET_BYTES = 10;

class Link {
  readonly remote = 'test';
  buffered = 0;
  send(): void {}
  close(): void {}
}

/** A leader with a manual clock, and links that accept nothing by themselves. */
class TestLeader {
  now = 0;
  members = [1, 2];
  readonly handles = new Map<object, LearnerHandle>();
  readonly #metrics = new ServerMetrics();
  readonly measures = new LearnerMetrics(
    { metrics: this.#metrics, clock: { now: () => this.now, wall: () => this.now } } as ResolvedOptions,
    { learners: () => this.handles, memberIds: () => this.members },
  );

  connect(serverId: number, phase: LearnerHandle['phase'] = 'active'): Link {
    const link = new Link();
    const handle = new LearnerHandle(link, new Outbox(), this.now, 1000);
    this.handles.set(link, Object.assign(handle, { serverId, phase, isParticipant: true }));
    return link;
  }

  disconnect(link: Link): void {
    this.handles.delete(link);
    this.measures.closed(link);
  }

  propose(link: Link, ...counters: number[]): void {
    const messages = counters.map(proposal);
    this.measures.sending(Array(messages.length).fill(link), messages);
    link.buffered += PACKET_BYTES * messages.length;
    this.measures.sent();
  }

  acknowledge(link: Link, counter: number): void {
    const zxid = makeZxid(1, counter);
    this.handles.get(link)!.acked = zxid;
    this.measures.received(link, [{ type: Packet.ACK, zxid }]);
  }

  get values(): Record<string, number> {
    return Object.fromEntries(mntrValues(this.#metrics.families(this.now)));
  }
}

const proposal = (counter: number): QuorumMessage => ({
  type: Packet.PROPOSAL,
  entry: new LogEntry(makeZxid(1, counter), new Uint8Array(0)),
});

it('measures the time from each proposal to its ACK, for each follower', () => {
  const leader = new TestLeader();
  const [fast, slow] = [leader.connect(1), leader.connect(2)];
  for (const link of [fast, slow]) leader.propose(link, 1, 2);
  leader.now = 10;
  for (const link of [fast, slow]) leader.propose(link, 3);
  leader.acknowledge(fast, 2);
  leader.now = 100;
  leader.acknowledge(slow, 3);
  expect(leader.values).toMatchObject({
    cnt_1_ack_latency: 2,
    p50_1_ack_latency: 10,
    cnt_2_ack_latency: 3,
    sum_2_ack_latency: 290,
  });
});

it('counts the packets that the network has not accepted, even if the link never drains', () => {
  const leader = new TestLeader();
  const link = leader.connect(1);
  const waiting = (): number => leader.measures.reports()[0].waitingPackets;
  leader.propose(link, 1, 2, 3);
  leader.propose(link, 4, 5);
  expect(waiting()).toBe(5);
  leader.now = 7;
  link.buffered -= 4 * PACKET_BYTES;
  leader.propose(link, 6);
  expect(waiting()).toBe(3);
  leader.now = 20;
  link.buffered = 0;
  leader.measures.drained(link);
  expect(waiting()).toBe(0);
  expect(leader.values).toMatchObject({
    cnt_1_learner_handler_qp_size: 6,
    sum_1_learner_handler_qp_size: 3 * 0 + 2 * 3 + 1 * 2,
    sum_1_learner_handler_qp_time_ms: 3 * 7 + 2 * 20 + 1 * 13,
  });
  leader.handles.get(link)!.hold().add(proposal(7));
  expect(waiting()).toBe(1);
});

it('counts every packet of a learner that lags by thousands of batches', () => {
  const leader = new TestLeader();
  const link = leader.connect(1);
  for (let counter = 1; counter <= 5000; counter++) leader.propose(link, counter);
  leader.measures.drained(link);
  leader.acknowledge(link, 5000);
  expect(leader.values).toMatchObject({
    max_1_learner_handler_qp_size: 4999,
    cnt_1_learner_handler_qp_time_ms: 5000,
    cnt_1_ack_latency: 5000,
  });
});

it('has series only for members and for admitted learners that are connected', () => {
  const leader = new TestLeader();
  const ids = (): string[] => [
    ...new Set(Object.keys(leader.values).flatMap((key) => /^cnt_(\d+)_/.exec(key)?.[1] ?? [])),
  ];
  const links = [leader.connect(1), leader.connect(2), leader.connect(8), leader.connect(9, 'refused')];
  for (const link of links) {
    leader.propose(link, 1);
    leader.acknowledge(link, 1);
  }
  leader.disconnect(links[1]);
  expect(ids()).toEqual(['1', '2', '8']);
  leader.disconnect(links[2]);
  expect(ids()).toEqual(['1', '2']);
  leader.members = [1];
  leader.measures.prune();
  expect(ids()).toEqual(['1']);
});

it('drops old values from the quantiles of a learner', () => {
  const leader = new TestLeader();
  const link = leader.connect(1);
  leader.propose(link, 1);
  leader.now = 50;
  leader.acknowledge(link, 1);
  const medians = [300_000, 600_000].map((now) => Object.assign(leader, { now }).values.p50_1_ack_latency);
  expect(medians).toEqual([50, 0]);
});
