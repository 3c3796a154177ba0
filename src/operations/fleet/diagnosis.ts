import { formatAddress } from '../../server/membership/instance-address.ts';
import type { Guidance } from '../../server/node/guidance.ts';
import { Domains } from './domains.ts';
import type { FleetHealth, InstanceDiagnosis, Problem } from './fleet-health.ts';
import { type FleetView, failuresTolerated, type InstanceHealth, isSpare, isStable, voterIds } from './policy.ts';
import { addressOf } from './status.ts';
import type { Survey } from './survey.ts';

/** Describes the members and every other instance that is connected to the leader, as the autopilot judges them. */
export function diagnose(view: FleetView, survey: Survey, guidance: Guidance): FleetHealth {
  const ids = new Set([...[...view.members, ...survey.progress].map(({ id }) => id), ...survey.synchronising]);
  const instances = [...ids].map((id): InstanceDiagnosis => {
    const hasId = (one: { readonly id: number }): boolean => one.id === id;
    const [member, health] = [view.members.find(hasId), view.instances.find(hasId)];
    const spec = health?.spec ?? guidance.instances.find(hasId)?.spec;
    const role = member === undefined ? 'non-member' : member.role === 'observer' ? 'observer' : 'voter';
    return {
      id,
      address: spec === undefined ? null : formatAddress(addressOf(spec)),
      role,
      isSpare: role !== 'voter' && health !== undefined && isSpare(health) && isStable(health, view),
      problems: [...problemsOf(id, health, survey)],
      cutOffFrom: health?.strangers ?? [],
    };
  });
  const majorityIn = new Domains(view.instances).concentration(voterIds(view.members))?.name ?? null;
  return { targetVoters: view.voters, failuresTolerated: failuresTolerated(view), majorityIn, instances };
}

function* problemsOf(id: number, health: InstanceHealth | undefined, survey: Survey): Generator<Problem> {
  const progress = survey.progress.find((one) => one.id === id);
  if (progress === undefined) yield survey.synchronising.includes(id) ? 'synchronising' : 'down';
  else if (!progress.isTimely) yield progress.lateBecause;
  if (health === undefined) return;
  if (health.isFlapping) yield 'flapping';
  if (health.strangers.length > 0) yield 'cut off';
  if (health.isLeaving && health.isUp) yield 'shutting down';
  if (health.isShortOfSpace) yield 'short of space';
}
