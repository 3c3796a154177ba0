import { expect, test } from 'vitest';
import { HealthHistory } from '../../../../src/operations/fleet/health.ts';

const members = [1, 2, 3].map((id) => ({ id, host: `host-${id}`, quorumPort: 2881, electionPort: 2882 }));
const guidance = { instances: [], autopilot: { voters: 3, replaceAfter: 5000, stableAfter: 1000 } };

/**
 * Whether voter 3 is flapping after it has reported each of these totals of pauses, one per second. The voters in
 * `late` are not timely at the second report.
 */
function isFlappingAfter(totals: number[], late: number[] = []) {
  const history = new HealthHistory();
  const verdicts = totals.map((total, i) => {
    const progress = members.map(({ id }) => ({
      id,
      connection: id,
      isFollower: true,
      isTimely: i !== 1 || !late.includes(id),
      report: { unreached: [], leaderRestarts: 0, pauses: id === 3 ? total : 0 },
    }));
    const survey = { now: 1000 * i, leaderId: 1, progress, departed: new Set(), synchronising: [], shortOfSpace: [] };
    return history.update(survey, members, guidance).find(({ id }) => id === 3).isFlapping;
  });
  return verdicts.at(-1);
}

test.each([
  { totals: [0, 1], isFlapping: false },
  { totals: [0, 1, 2], isFlapping: true },
  { totals: [0, 2], isFlapping: true },
  { totals: [5, 5], isFlapping: false },
  { totals: [5, 6], isFlapping: false },
])('every pause on a connection is a failure: %j', ({ totals, isFlapping }) => {
  expect(isFlappingAfter(totals)).toBe(isFlapping);
});

test.each([
  { totals: [0, 0, 1], late: [3], isFlapping: false },
  { totals: [0, 0, 2], late: [3], isFlapping: true },
  { totals: [0, 2, 2], late: [3], isFlapping: true },
  { totals: [0, 5, 5], late: [2, 3], isFlapping: false },
  { totals: [0, 2, 4, 5], late: [2, 3], isFlapping: true },
])('pauses count while a voter is down, unless most voters are: %j', ({ totals, late, isFlapping }) => {
  expect(isFlappingAfter(totals, late)).toBe(isFlapping);
});
