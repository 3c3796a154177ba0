import type { Mutant } from './mutant.ts';

const plan = 'fleet-liveness';

/** Faults in the autopilot, which cost progress but no data. */
export const fleetMutants: readonly Mutant[] = [
  {
    name: 'autopilot: a learner that answers pings is healthy',
    why: 'a voter whose disk hangs acknowledges nothing',
    file: 'src/replica/fleet-links.ts',
    find: 'this.#isAlive(state) && behindSince >= horizon && report?.isStalled !== true',
    replace: 'this.#isAlive(state)',
    seeds: 100,
    plan,
  },
  {
    name: 'autopilot: earlier failures are forgotten',
    why: 'a voter in a crash loop is never down for long',
    file: 'src/fleet/health.ts',
    find: 'course.failures++;',
    replace: 'course.failures = 0;',
    seeds: 100,
    plan,
  },
  {
    name: 'autopilot: a killed voter keeps its vote for replaceAfter',
    why: 'the next voter can be killed before then',
    file: 'src/fleet/policy.ts',
    find: '!isUp && hasDeparted && duration >= stableAfter',
    replace: 'false',
    seeds: 100,
    plan,
  },
];
