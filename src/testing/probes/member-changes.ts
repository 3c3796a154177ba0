import type { ServerSpec } from '../../api/members.ts';

const KINDS = {
  participantAdded: 'a participant is added',
  observerAdded: 'an observer is added',
  participantRemoved: 'a participant is removed',
  observerRemoved: 'an observer is removed',
  promoted: 'an observer becomes a participant',
  demoted: 'a participant becomes an observer',
  moved: 'a member gets another address',
} as const;

/** Each kind of reconfiguration. */
export const MEMBER_CHANGES: readonly string[] = Object.values(KINDS);

/** The kind of each difference between two sets of members. None if one of them is empty. */
export function changesOf(before: readonly ServerSpec[], after: readonly ServerSpec[]): string[] {
  if (before.length === 0 || after.length === 0) return [];
  const changes: string[] = [];
  for (const server of after) {
    const former = before.find(({ id }) => id === server.id);
    const observes = server.role === 'observer';
    if (former === undefined) changes.push(observes ? KINDS.observerAdded : KINDS.participantAdded);
    else {
      if ((former.role === 'observer') !== observes) changes.push(observes ? KINDS.demoted : KINDS.promoted);
      if (addressOf(former) !== addressOf(server)) changes.push(KINDS.moved);
    }
  }
  const isGone = ({ id }: ServerSpec): boolean => !after.some((server) => server.id === id);
  for (const { role } of before.filter(isGone))
    changes.push(role === 'observer' ? KINDS.observerRemoved : KINDS.participantRemoved);
  return changes;
}

const addressOf = ({ host, quorumPort, electionPort }: ServerSpec): string => `${host}:${quorumPort}:${electionPort}`;
