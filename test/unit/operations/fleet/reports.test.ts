import { expect, test } from 'vitest';
import { parsePingExtension } from '../../../../src/io/wire/extension.ts';
import type { Decision, FleetHealth } from '../../../../src/operations/fleet/fleet-health.ts';
import { FleetLinks } from '../../../../src/operations/fleet/fleet-links.ts';
import { FleetReports } from '../../../../src/operations/fleet/fleet-reports.ts';
import { isReport, isVerdict } from '../../../../src/operations/fleet/ping-fields.ts';
import { Packet } from '../../../../src/zab/messages.ts';

const link = {};

const healthOf = (size: number): FleetHealth => ({
  targetVoters: 3,
  failuresTolerated: 1,
  majorityIn: null,
  instances: Array.from({ length: size }, (_, id) => ({
    id,
    address: `${'h'.repeat(255)}:2880`,
    role: 'observer',
    isSpare: false,
    problems: ['flapping', 'cut off'],
    cutOffFrom: [1, 2],
  })),
});

const decision = (step: number): Decision => ({ epoch: 1, step, leaderId: 1, time: 0, text: 'a change' });

function leaderOf(size: number): FleetReports {
  const leader = new FleetReports();
  leader.publish(() => healthOf(size));
  return leader;
}

test('sends the health of the largest fleet once for each inquiry', () => {
  const [leader, learner] = [leaderOf(200), new FleetReports()];
  const answer = learner.inquire();
  leader.fromLearner(link, learner.toLeader()!);
  learner.fromLeader(parsePingExtension(JSON.stringify(leader.toLearner(link)))!);
  expect(answer()).toEqual(healthOf(200));
  expect([learner.toLeader(), leader.toLearner(link), learner.inquire()()]).toEqual([undefined, undefined, undefined]);
});

test('sends no report that the learner would reject', () => {
  const leader = leaderOf(1000);
  leader.fromLearner(link, { inquiry: 1 });
  expect(leader.toLearner(link)).toBeUndefined();
});

test('sends each of the last ten decisions once, and none before the learner has answered', () => {
  const leader = leaderOf(3);
  for (let step = 0; step < 12; step++) leader.record(decision(step));
  expect(leader.toLearner(link)).toBeUndefined();
  leader.fromLearner(link, {});
  expect(leader.toLearner(link)).toEqual({ decisions: [11, 10, 9, 8, 7, 6, 5, 4, 3, 2].map(decision) });
  leader.record(decision(12));
  expect(leader.toLearner(link)).toEqual({ decisions: [decision(12)] });
});

test.each([{ decisions: [null] }, { inquiry: -1 }, { health: { ...healthOf(0), instances: [{ id: 1 }] } }])(
  'rejects a verdict with %j',
  (fields) => {
    const verdict = { run: 1, failuresTolerated: 0, released: false };
    expect([isVerdict(verdict), isVerdict({ ...verdict, ...fields })]).toEqual([true, false]);
  },
);

test.each([{ unreached: undefined }, { entry: 'a\nb' }, { place: {} }])('rejects a report with %j', (fields) => {
  const report = { leaving: false, unreached: [], pauses: 0, leaderRestarts: 0, stalled: false };
  expect([isReport(report), isReport({ ...report, ...fields })]).toEqual([true, false]);
});

test.each([
  ['malformed report', [], { leaving: 'yes' }],
  ['malformed verdict', null, { run: 1 }],
])('a %s closes its link', (problem, touches, extension) => {
  const rejected = [];
  const links = new FleetLinks({ peer: {}, reject: (...args) => rejected.push(args) }, Math);
  links.received({ link, part: () => ({}) }, { type: Packet.PING, touches, extension });
  expect(rejected).toEqual([[link, problem]]);
});
