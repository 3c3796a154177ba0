import type { ServerSpec } from '../../api/members.ts';
import type { AutopilotOptions, Place } from '../../server/node/guidance.ts';
import { Domains } from './domains.ts';

/*
 * The *autopilot* runs on a fleet's leader, and keeps the wanted number of voters as instances come and go. This file
 * has its decisions, as pure functions of a `FleetView`: what the leader knows. health.ts remembers the instances'
 * health, and autopilot.ts carries the decisions out.
 *
 * - A *spare* is an instance without a vote that is up and could be given one.
 * - An instance is *flapping* if it keeps failing. A spare is *stable* after `stableAfter` ms, unless it is flapping.
 * - A voter is *sound* if it is up, and neither flapping nor shutting down.
 * - A member is *gone* if it is shutting down or has been down for too long.
 * - The *strangers* of an instance are the voters that are up but cut off from it.
 * - A *domain* is a machine or a zone, whose instances can fail together.
 *
 * `candidateChanges` lists the desirable changes by urgency, and `nextChange` takes the first that is safe: the
 * connected followers must form a quorum of the new voters, and one of those voters must be able to lead. Once a
 * reconfiguration is proposed, every write needs the new quorum too. So if a single voter promoted an observer, which
 * acknowledges no proposals, neither that change nor any later write could commit.
 */

/** A voter without a replacement is removed only if this many remain. With fewer, a failure would stop the ensemble. */
export const MIN_VOTERS = 3;
/** How long an instance needs to find out which voters it does not reach, in ms. */
const CONTACT_TIME = 5000;

/** The state of a member, or of an instance that follows the leader without being one. */
export interface InstanceHealth {
  readonly id: number;
  /** Whether the instance is the leader or a synchronised learner, and acknowledges pings and writes in time. */
  readonly isUp: boolean;
  /** How long `isUp` has had its value, in ms. */
  readonly duration: number;
  /** Whether the instance acknowledges proposals: false for an observer. */
  readonly isFollower: boolean;
  /** Whether the instance has announced its shutdown. */
  readonly isLeaving: boolean;
  /** Whether the instance has failed repeatedly, and has not stayed up for long since. */
  readonly isFlapping: boolean;
  /** Whether the instance has failed twice without a minute of health since. That lasts longer than `isFlapping`. */
  readonly hasRelapsed?: boolean;
  /** Whether the instance has closed its connection, as a process does when it exits, and has not reconnected. */
  readonly hasDeparted: boolean;
  /** Whether the instance is receiving the leader's history. It is not up before it has that. */
  readonly isSynchronising: boolean;
  /** Whether the instance went down because of a late disk write. */
  readonly hasHungDisk: boolean;
  /** Whether the instance's volume will soon be too small for the tree, while those of a majority are not. */
  readonly isShortOfSpace?: boolean;
  /** The voters that are up but cut off from the instance, and for how many ms there have been any. */
  readonly strangers: readonly number[];
  readonly estrangedFor: number;
  /** The instance's current addresses, if known. */
  readonly spec?: ServerSpec;
  readonly place?: Place;
}

export interface FleetView extends AutopilotOptions {
  readonly leaderId: number;
  readonly members: readonly ServerSpec[];
  /** Contains at least the members. */
  readonly instances: readonly InstanceHealth[];
}

/** The next membership, and the reason for the log. */
export interface Change {
  readonly servers: readonly ServerSpec[];
  readonly reason: string;
}

/**
 * Rounds the durations of a view down to the thresholds that this file compares them with. While the result stays the
 * same, the passing of time makes no change due.
 */
export function coarsened(view: FleetView): FleetView {
  const thresholds = [view.stableAfter, view.replaceAfter, CONTACT_TIME];
  const rounded = (ms: number): number => thresholds.reduce((most, one) => (one <= ms && one > most ? one : most), 0);
  const instances = view.instances.map((instance) => ({
    ...instance,
    duration: rounded(instance.duration),
    estrangedFor: rounded(instance.estrangedFor),
  }));
  return { ...view, instances };
}

/**
 * How many more voters can fail before the quorum is lost. Only sound voters count, and only if they have disk space
 * and all reach each other.
 */
export function failuresTolerated(view: FleetView): number {
  const instances: InstanceHealth[] = [];
  for (const voter of votersOf(view).filter(isSound).sort(byStrangers).reverse())
    if (!voter.isShortOfSpace && !instances.some(({ id }) => voter.strangers.includes(id))) instances.push(voter);
  return Math.max(0, marginOf(view.members, { ...view, instances }));
}

/**
 * The most urgent change after which the connected followers still form a quorum; null if there is nothing to do. It
 * adds at most one member or voter, removes at most one, and updates the addresses of members that have moved.
 */
export function nextChange(view: FleetView): Change | null {
  for (const { servers, reason } of candidateChanges(view)) {
    const next = relocated(servers, view);
    const isSame = next.length === view.members.length && next.every((server) => view.members.includes(server));
    if (!isSame && marginOf(next, view) >= 0 && hasLeader(next, view) && !next.some((server) => collides(server, next)))
      return { servers: next, reason };
  }
  return null;
}

/** Whether a voter that is shutting down can expect to be replaced or removed, and should wait for that. */
export function isHandoverPending(view: FleetView): boolean {
  const voters = votersOf(view);
  // An instance that has just gone down might only be reconnecting, to a new leader or in a new role.
  const isPresent = ({ isUp, duration }: InstanceHealth): boolean => isUp || duration < view.stableAfter;
  const hasSpare = view.instances.some(
    (instance) => !voters.includes(instance) && !instance.isLeaving && isPresent(instance),
  );
  const canShrink = voters.length > MIN_VOTERS && voters.every(isPresent);
  return voters.some((voter) => voter.isLeaving && isPresent(voter)) && (hasSpare || canShrink);
}

/** Whether the voters that are up would still be a quorum, with one that can lead it, without those that are `absent`. */
export function survivesWithout(view: FleetView, absent: readonly number[]): boolean {
  const instances = view.instances.filter(({ id }) => !absent.includes(id));
  const rest = { ...view, instances, leaderId: absent.includes(view.leaderId) ? Number.NaN : view.leaderId };
  return marginOf(view.members, rest) >= 0 && hasLeader(view.members, rest);
}

/** Whether an instance without a vote can be given a role. */
export const isSpare = ({ isUp, isLeaving, spec }: InstanceHealth): boolean => isUp && !isLeaving && spec !== undefined;

export const isStable = ({ duration, isFlapping }: InstanceHealth, { stableAfter }: FleetView): boolean =>
  duration >= stableAfter && !isFlapping;

const isSound = ({ isUp, isFlapping, isLeaving }: InstanceHealth): boolean => isUp && !isFlapping && !isLeaving;

const votersOf = ({ members, instances }: FleetView): InstanceHealth[] =>
  instances.filter(({ id }) => has(members.filter(isVoter), id));

function* candidateChanges(view: FleetView): Generator<Change> {
  const { members, instances } = view;
  const voters = votersOf(view);
  const others = instances.filter((instance) => !voters.includes(instance));
  const spares = others.filter(isSpare);
  const domains = new Domains(instances);
  spares.sort((a, b) => b.duration - a.duration || a.id - b.id);
  yield* voterChanges(view, voters, spares, domains);
  yield { servers: members, reason: 'updating the addresses of members that have moved' };
  for (const instance of others) {
    // Keep an observer that is synchronising: its removal would change its role, which restarts the synchronisation.
    if (instance.isSynchronising && !instance.isLeaving) continue;
    if (has(members, instance.id) && !instance.isUp && isGone(instance, view))
      yield {
        servers: without(members, instance),
        reason: `removing observer ${instance.id}, which ${stateOf(instance)}`,
      };
  }
  // A new instance reports that it is ready once it is a member, so it is not admitted while its vote might be needed.
  if (voters.length < view.voters || !voters.every(isSound)) return;
  for (const instance of spares) {
    if (!has(members, instance.id))
      yield { servers: withRole(members, instance, 'observer'), reason: `adding server ${instance.id} as an observer` };
  }
  yield* spreadings(view, voters, spares, domains);
}

/**
 * Moves a vote to a less crowded failure domain. Each such move lowers the crowding, so they end. None of them needs the
 * leader, because a voter that shares its domain can move instead.
 */
function* spreadings(
  view: FleetView,
  voters: InstanceHealth[],
  spares: InstanceHealth[],
  domains: Domains,
): Generator<Change> {
  const ids = voterIds(view.members);
  const before = domains.crowding(ids);
  if (before === 0 || voters.length > view.voters || voters.some(({ strangers }) => strangers.length > 0)) return;
  const proven = spares.filter(
    ({ duration, hasRelapsed, isShortOfSpace, strangers }) =>
      duration >= CONTACT_TIME && !hasRelapsed && !isShortOfSpace && strangers.length === 0,
  );
  const moves = voters
    .filter(({ id }) => id !== view.leaderId)
    .flatMap((voter) =>
      proven.map((spare) => ({ voter, spare, after: domains.crowding([...othersThan(voter, ids), spare.id]) })),
    )
    .filter(({ after }) => after < before);
  for (const { voter, spare } of moves.sort((a, b) => a.after - b.after)) {
    const reason = `moving the vote of server ${voter.id} to server ${spare.id}, to spread the votes over machines and zones`;
    yield { servers: withRole(withRole(view.members, voter, 'observer'), spare, 'participant'), reason };
  }
}

const othersThan = ({ id }: InstanceHealth, ids: readonly number[]): number[] => ids.filter((other) => other !== id);

function* voterChanges(
  view: FleetView,
  voters: InstanceHealth[],
  spares: InstanceHealth[],
  domains: Domains,
): Generator<Change> {
  const { members, leaderId } = view;
  const ids = voterIds(members);
  const flaws = ({ isFlapping, isShortOfSpace, strangers }: InstanceHealth): number =>
    isFlapping || isShortOfSpace ? voters.length : strangers.length;
  const staying = voters.filter((voter) => !isGone(voter, view)).map(({ id }) => id);
  const ranked = (some: InstanceHealth[], beside: readonly number[]): InstanceHealth[] =>
    domains.ranked(some, beside).sort((a, b) => flaws(a) - flaws(b));
  // The leader is last, because replacing it interrupts the service and the other changes.
  const rank = ({ id, isUp, isFlapping, isShortOfSpace }: InstanceHealth): number =>
    id === leaderId ? 3 : !isUp ? 0 : isFlapping || isShortOfSpace ? 1 : 2;
  const crowdingWithout = (voter: InstanceHealth): number => domains.crowding(othersThan(voter, ids));
  voters.sort((a, b) => rank(a) - rank(b) || crowdingWithout(a) - crowdingWithout(b));
  const gone = voters.filter((voter) => isGone(voter, view));
  const stable = spares.filter((spare) => isStable(spare, view));
  if (voters.length > view.voters) {
    for (const voter of gone) yield removal(members, voter);
    for (const voter of voters)
      yield { servers: withRole(members, voter, 'observer'), reason: `demoting voter ${voter.id}, which is surplus` };
    return;
  }
  // While a voter is down, the quorum might need every one that works, however unsteadily.
  const areAllUp = voters.every(({ isUp }) => isUp);
  for (const voter of voters.filter((one) => gone.includes(one) || (isUnfit(one, view) && (areAllUp || !one.isUp)))) {
    // A voter that is shutting down cannot wait for a spare to prove stable.
    for (const spare of ranked(voter.isLeaving ? spares : stable, othersThan(voter, staying))) {
      const reason = `replacing voter ${voter.id}, which ${stateOf(voter)}, with server ${spare.id}`;
      yield { servers: withRole(without(members, voter), spare, 'participant'), reason };
    }
  }
  const isShort = voters.length < view.voters;
  for (const spare of isShort ? ranked(stable, staying) : [])
    yield { servers: withRole(members, spare, 'participant'), reason: `promoting server ${spare.id} to a voter` };
  if (areAllUp) yield* reliefs(view, voters, (voter) => ranked(stable, othersThan(voter, staying)));
  // With one voter, the next quorum depends on the spare, and an observer cannot acknowledge its own promotion. Once it
  // is not a member, it reconnects as a follower.
  const isReconnecting = view.instances.some(({ id, isLeaving }) => !has(members, id) && !isLeaving);
  if (voters.length === 1 && (isShort || gone.length > 0) && !isReconnecting) {
    for (const spare of spares)
      yield { servers: without(members, spare), reason: `removing observer ${spare.id}, to add it as a voter` };
  }
  if (voters.length <= MIN_VOTERS || spares.length > 0) return;
  // A voter that is shutting down might return, and would be needed if one that is down does not.
  for (const voter of gone) if (!voter.isUp || areAllUp) yield removal(members, voter);
}

/**
 * Replaces a voter that works, but is cut off from another or short of space. The spare must reach all that remain, and
 * have the space unless it ends a partition.
 */
function* reliefs(
  view: FleetView,
  voters: InstanceHealth[],
  sparesFor: (voter: InstanceHealth) => InstanceHealth[],
): Generator<Change> {
  const patience = Math.max(view.replaceAfter, CONTACT_TIME);
  const isCutOff = ({ estrangedFor }: InstanceHealth): boolean => estrangedFor >= patience;
  for (const voter of voters.filter((one) => isCutOff(one) || one.isShortOfSpace).sort(byStrangers)) {
    const cause = isCutOff(voter)
      ? `is cut off from server ${voter.strangers.join(' and ')}`
      : 'is short of disk space';
    for (const spare of sparesFor(voter)) {
      if (spare.duration < CONTACT_TIME || spare.strangers.some((id) => id !== voter.id)) continue;
      if (spare.isShortOfSpace && !isCutOff(voter)) continue;
      const reason = `replacing voter ${voter.id}, which ${cause}, with server ${spare.id}`;
      yield { servers: withRole(without(view.members, voter), spare, 'participant'), reason };
    }
  }
}

const byStrangers = (a: InstanceHealth, b: InstanceHealth): number => b.strangers.length - a.strangers.length;

/**
 * Whether a member is shutting down, has been down for long, or is down and has lost its address to another instance.
 */
function isGone({ id, isUp, duration, isLeaving, spec }: InstanceHealth, view: FleetView): boolean {
  if (isUp || isLeaving) return isLeaving;
  const running = view.instances.flatMap((instance) =>
    instance.isUp && instance.spec !== undefined ? [instance.spec] : [],
  );
  const isDisplaced = view.members.some((member) => member.id === id && collides(spec ?? member, running));
  return duration >= (isDisplaced ? view.stableAfter : view.replaceAfter);
}

/** Whether a stable spare is better than this voter, although the voter might return. */
const isUnfit = ({ isUp, duration, isFlapping, hasDeparted }: InstanceHealth, { stableAfter }: FleetView): boolean =>
  isFlapping || (!isUp && hasDeparted && duration >= stableAfter);

/** Gives the running members their current addresses, unless the entry of another member would still have them. */
function relocated(servers: readonly ServerSpec[], { instances }: FleetView): readonly ServerSpec[] {
  const moves = new Map<number, ServerSpec>();
  for (const server of servers) {
    const spec = instances.find(({ id, isUp }) => id === server.id && isUp)?.spec;
    if (spec !== undefined && addressesOf(spec) !== addressesOf(server))
      moves.set(server.id, { ...spec, role: server.role });
  }
  for (;;) {
    const next = servers.map((server) => moves.get(server.id) ?? server);
    const blocked = moves.values().find((server) => collides(server, next));
    if (blocked === undefined) return next;
    moves.delete(blocked.id);
  }
}

/** By how many the connected followers exceed a quorum of `servers`. */
function marginOf(servers: readonly ServerSpec[], { instances }: FleetView): number {
  const voters = servers.filter(isVoter);
  const present = instances.filter(({ id, isUp, isFollower }) => isUp && isFollower && has(voters, id));
  return present.length - (Math.floor(voters.length / 2) + 1);
}

/** Whether the leader stays, or one of the voters of `servers` reaches a majority of them and so can succeed it. */
function hasLeader(servers: readonly ServerSpec[], view: FleetView): boolean {
  const ids = voterIds(servers);
  const voters = view.instances.filter(({ id, isUp }) => isUp && ids.includes(id));
  const reachedBy = (a: InstanceHealth): number =>
    voters.filter((b) => !a.strangers.includes(b.id) && !b.strangers.includes(a.id)).length;
  return ids.includes(view.leaderId) || voters.some((voter) => reachedBy(voter) > ids.length / 2);
}

/** Whether another of `servers` uses one of this server's ports. */
function collides({ id, host, quorumPort, electionPort }: ServerSpec, servers: readonly ServerSpec[]): boolean {
  const isOwn = (port: number): boolean => port === quorumPort || port === electionPort;
  return servers.some(
    (other) => other.id !== id && other.host === host && (isOwn(other.quorumPort) || isOwn(other.electionPort)),
  );
}

const addressesOf = ({ host, quorumPort, electionPort, client }: ServerSpec): string =>
  [host, quorumPort, electionPort, client?.host, client?.port].join();

const isVoter = ({ role }: ServerSpec): boolean => role !== 'observer';

const has = (servers: readonly ServerSpec[], id: number): boolean => servers.some((server) => server.id === id);

const without = (servers: readonly ServerSpec[], { id }: InstanceHealth): ServerSpec[] =>
  servers.filter((server) => server.id !== id);

function withRole(servers: readonly ServerSpec[], instance: InstanceHealth, role: ServerSpec['role']): ServerSpec[] {
  const entry = servers.find(({ id }) => id === instance.id) ?? (instance.spec as ServerSpec);
  return [...without(servers, instance), { ...entry, role }];
}

function stateOf({ isLeaving, isFlapping, hasHungDisk, duration }: InstanceHealth): string {
  if (isLeaving) return 'is shutting down';
  if (isFlapping) return 'keeps failing';
  return `has been down for ${Math.round(duration)} ms${hasHungDisk ? ' (hung disk or full thread pool)' : ''}`;
}

const removal = (members: readonly ServerSpec[], voter: InstanceHealth): Change => ({
  servers: without(members, voter),
  reason: `removing voter ${voter.id}, which ${stateOf(voter)}`,
});

export const voterIds = (servers: readonly ServerSpec[]): number[] =>
  servers
    .filter(isVoter)
    .map(({ id }) => id)
    .sort((a, b) => a - b);
