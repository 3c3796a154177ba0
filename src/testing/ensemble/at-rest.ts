import type { FleetHealth, InstanceDiagnosis, Problem } from '../../operations/fleet/fleet-health.ts';
import { MIN_VOTERS } from '../../operations/fleet/policy.ts';

const WHILE_UP: readonly Problem[] = ['flapping', 'cut off', 'shutting down', 'short of space'];
const WHILE_SOUND: readonly Problem[] = ['cut off', 'short of space'];

const isUp = ({ problems }: InstanceDiagnosis): boolean => problems.every((problem) => WHILE_UP.includes(problem));
const isSound = ({ problems }: InstanceDiagnosis): boolean =>
  problems.every((problem) => WHILE_SOUND.includes(problem));

/**
 * Whether the autopilot has noticed which instances serve, and has made the changes that follow from that. It does not
 * wait for the probation of an instance that has failed repeatedly, which takes up to 30 s.
 */
export function isAtRest({ instances, targetVoters }: FleetHealth, serving: readonly number[]): boolean {
  const up = instances.filter(isUp);
  if (up.length !== serving.length || !up.every(({ id }) => serving.includes(id))) return false;
  const voters = instances.filter(({ role }) => role === 'voter');
  const others = instances.filter(({ role }) => role !== 'voter');
  if (!others.every(isUp)) return false;
  if (voters.length >= targetVoters && voters.every(isSound))
    return others.every(({ role, problems }) => role === 'observer' || problems.includes('shutting down'));
  if (others.length > 0) return !others.some(isSound);
  return voters.length <= MIN_VOTERS || voters.every(isUp);
}
