import type { Mutant } from './mutant.ts';
import { memberMutants } from './of-members.ts';
import { protocolMutants } from './of-protocol.ts';

const plan = 'fleet-liveness';

/** Faults in Zab that the runs of a fleet must find too, which shows that its instances are behind the checks. */
const SAFETY = [
  'acknowledge before fsync: everything',
  'acceptedEpoch is not persisted',
  'commit without a quorum',
  'a follower applies what is not committed',
  'the leader counts itself before its disk has it',
  'members: either the old or the new quorum is enough',
];

function inFleet(name: string): Mutant {
  const mutant = [...protocolMutants, ...memberMutants].find((one) => one.name === name)!;
  return { ...mutant, name: `fleet, ${name}`, plan: 'fleet', seeds: 10 };
}

/** Faults in the founding, which split a fleet, and in the autopilot, which cost progress. */
export const fleetMutants: readonly Mutant[] = [
  ...SAFETY.map(inFleet),
  {
    name: 'founding: an unreachable instance is ignored',
    why: 'it might found an ensemble on its side of a partition',
    file: 'src/operations/fleet/bootstrap.ts',
    find: 'if (gaps.length > 0)',
    replace: 'if (false)',
    seeds: 10,
    plan: 'foundings',
  },
  {
    name: 'founding: a plan is chosen once its proposer has accepted it',
    why: 'the next proposer would not find it',
    file: 'src/operations/fleet/ballots.ts',
    find: 'if (group.some((other) => other.accepted?.plan.id !== accepted?.plan.id)) return undefined;',
    replace: 'if (accepted !== undefined) return accepted.plan;',
    seeds: 10,
    plan: 'foundings',
  },
  {
    name: 'founding: a restart forgets the accepted plan',
    why: 'another instance might have chosen it',
    file: 'src/operations/fleet/instance-file.ts',
    find: 'JSON.stringify(record)',
    replace: 'JSON.stringify({ ...record, accepted: undefined })',
    seeds: 10,
    plan: 'foundings',
  },
  {
    name: 'autopilot: a lost observer stays a member',
    why: 'every deployment would add members',
    file: 'src/operations/fleet/policy.ts',
    find: 'has(members, instance.id) && !instance.isUp && isGone(instance, view)',
    replace: 'false',
    seeds: 10,
    plan: 'operations',
  },
  {
    name: 'autopilot: a member that has moved keeps its old address',
    why: 'another instance can get that address',
    file: 'src/operations/fleet/policy.ts',
    find: 'const next = relocated(servers, view);',
    replace: 'const next = servers;',
    seeds: 10,
    plan: 'operations',
  },
  {
    name: 'autopilot: only a voter that shuts down is replaced',
    why: 'each lost voter would bring the fleet closer to losing its quorum',
    file: 'src/operations/fleet/policy.ts',
    find: 'voter.isLeaving ? spares : stable',
    replace: 'voter.isLeaving ? spares : []',
    seeds: 10,
    plan: 'operations',
  },
  {
    name: 'autopilot: votes are not moved to another machine',
    why: 'one machine keeps a majority',
    file: 'src/operations/fleet/policy.ts',
    find: 'yield* spreadings(view, voters, spares, domains);',
    replace: '',
    seeds: 30,
    plan: 'operations',
  },
  {
    name: 'autopilot: a voter is released although the majority needs it',
    why: 'its disk is deleted after a shutdown without a warning',
    file: 'src/operations/fleet/releases.ts',
    find: ' || !this.#isDispensable(id, view, survey)',
    replace: '',
    seeds: 30,
    plan: 'departures',
  },
  {
    name: 'autopilot: a learner that answers pings is healthy',
    why: 'a voter whose disk hangs acknowledges nothing',
    file: 'src/operations/fleet/fleet-links.ts',
    find: 'this.#isAlive(record) && behindSince >= horizon && report?.isStalled !== true',
    replace: 'this.#isAlive(record)',
    seeds: 100,
    plan,
  },
  {
    name: 'autopilot: earlier failures are forgotten',
    why: 'a voter in a crash loop is never down for long',
    file: 'src/operations/fleet/health.ts',
    find: 'course.failures += Math.max(1, pauses);',
    replace: 'course.failures = 0;',
    seeds: 100,
    plan,
  },
  {
    name: 'autopilot: a killed voter keeps its vote for replaceAfter',
    why: 'the next voter can be killed before then',
    file: 'src/operations/fleet/policy.ts',
    find: '!isUp && hasDeparted && duration >= stableAfter',
    replace: 'false',
    seeds: 100,
    plan,
  },
];
