import type { ServerSpec } from '../../api/members.ts';
import type { EnsembleNode } from '../../api/node.ts';
import type { Address } from '../../server/membership/instance-address.ts';
import type { InstanceRecord } from './instance-file.ts';
import { type FirstQueries, type Pace, type PollRole, paceOf } from './pace.ts';
import type { Peers } from './peers.ts';
import { addressOf } from './status.ts';

/* In which role an instance polls, and whom it waits for (docs/internals/protocol/discovery.md#polling). */

interface PollView {
  readonly record: InstanceRecord;
  readonly peers: Peers;
  readonly members: readonly ServerSpec[];
  /** The node, while it serves as a member. */
  readonly activeNode: EnsembleNode | null;
  /** Whether the node has lost its leader so recently that an ordinary election might be in progress. */
  readonly isInGrace: boolean;
  /** Whether another running instance might have the stored id. */
  readonly isTentative: boolean;
  /** Whether the option `ensembleId` is set. */
  readonly isPinned: boolean;
  /** Whether a rotation of the secret needs the status of every member. */
  readonly watchesMembers: boolean;
  canPropose(): boolean;
}

export function choosePace(view: PollView): Pace {
  const { record, peers, members, activeNode: node } = view;
  const pace = (role: PollRole, awaited: readonly Address[] = []): Pace =>
    paceOf(role, peers.addressCount, {
      first: firstQueries(view, role),
      awaited,
      members: members.map(addressOf),
      exempt: role === 'member' ? exemptIn(view) : [],
    });
  const { id, ensemble, promised } = record;
  if (ensemble === undefined) {
    // A slow proposer must not turn every founder into a candidate that queries all the others.
    const [lowest] = [...peers.round.peers, ...peers.silent].sort((a, b) => a.status.id - b.status.id);
    if (promised?.by === id && view.canPropose()) return pace('proposing');
    return lowest?.status.id < id ? pace('lost', [lowest.address]) : pace('candidate');
  }
  if (node === null) {
    if (view.isInGrace) return pace('member');
    const found = peers.round.peers.map(({ status }) => status.id);
    const missing = members.filter((server) => server.role !== 'observer' && ![id, ...found].includes(server.id));
    return pace(
      'lost',
      missing.map((voter) => peers.get(voter.id)?.address ?? addressOf(voter)),
    );
  }
  if (node.role === 'leading') return pace('leader');
  // The leader announces itself only to the instances that it knows.
  const leader = members.filter((server) => server.id === node.leaderId && !peers.get(server.id)?.status.leader);
  return pace('member', leader.map(addressOf));
}

function firstQueries({ record, peers, isTentative, isPinned }: PollView, role: PollRole): FirstQueries {
  const { ensemble, accepted } = record;
  if (role === 'leader' || isTentative) return 'now';
  if (ensemble !== undefined) return 'new';
  // Which ensemble to join depends on all addresses.
  const isJoining = peers.all.some(({ status }) => status.ensemble && status.ensemble.id !== accepted?.plan.id);
  if (isJoining || isPinned) return 'now';
  return role === 'lost' ? 'later' : 'gradually';
}

/**
 * The observers, which an ordinary member need not query because the leader watches them. If every member did, the
 * number of queries would be quadratic.
 */
function exemptIn({ members, watchesMembers }: PollView): Address[] {
  return watchesMembers ? [] : members.filter(({ role }) => role === 'observer').map(addressOf);
}
