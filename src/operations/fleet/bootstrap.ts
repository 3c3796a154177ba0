import type Long from 'long';
import type { ServerSpec } from '../../api/members.ts';
import { DataError } from '../../base/model/errors.ts';
import { makeZxid } from '../../base/model/zxid.ts';
import type { Random } from '../../seams/random.ts';
import { type Address, formatAddress, PORTS_PER_INSTANCE } from '../../server/membership/instance-address.ts';
import type { Place } from '../../server/node/guidance.ts';
import { configText } from '../../zab/ensemble-config.ts';
import { newEnsembleId } from '../../zab/identity.ts';
import { acknowledge, chosenPlan, type EnsembleInfo, propose } from './ballots.ts';
import { Domains } from './domains.ts';
import type { InstanceRecord } from './instance-file.ts';
import { abandoned, isLost, withoutReplaced } from './lost-ensemble.ts';
import { noDataAdvice } from './outage.ts';
import { type PeerInstance, type QueryRound, withGaps } from './peers.ts';
import { type InstanceState, isInstanceState, specOf } from './status.ts';

/** How long no new address must have appeared before an ensemble is founded, in ms. */
const SETTLE_TIME = 1000;
/**
 * How long an instance whose discovery fails waits before it joins the ensemble of instances that have found it, in ms.
 */
const DISCOVERY_WAIT = 10_000;

/**
 * The version of a fleet's first configuration. It has a counter, which marks the configuration as agreed, and it
 * precedes every transaction.
 */
export const FIRST_VERSION: Long = makeZxid(0, 1);

/** What an instance knows that has no ensemble, or none of its data. */
export interface BootstrapView {
  readonly record: InstanceRecord;
  /** Known once a round has had a response. */
  readonly address: Address | undefined;
  readonly client: Address | undefined;
  readonly place?: Place;
  /** See {@link InstanceState}. */
  readonly seed?: string;
  readonly backup?: string | null;
  readonly marks?: readonly number[];
  /** See {@link BackupSearch.obstacle}. */
  readonly storeObstacle?: string;
  /** All instances that it has heard from. */
  readonly peers: readonly PeerInstance[];
  /** The instance's last round of queries. */
  readonly round: QueryRound;
  /** The time since its start, in ms. */
  readonly waitedFor: number;
  readonly voters: number;
  /** The only ensemble that it may join. It then never founds one. */
  readonly ensembleId: string | undefined;
}

/**
 * The record to store next; `view.record` if it has to wait. The record has `ensemble` once that is decided. Throws
 * FOREIGN if the instance has data that the fleet would not get.
 */
export function nextRecord(view: BootstrapView, random: Random): InstanceRecord {
  const { record } = view;
  const lost = lostIn(view);
  const plan = record.accepted?.plan.id;
  if (plan !== undefined && lost.includes(plan)) return abandoned(record, plan);
  // The knowledge must outlast a replacement of all instances, one at a time.
  if (record.lost === undefined && lost.length > 0) return { ...record, lost: lost[0] };
  const next = joinOrFound(withoutRemains(view), random);
  const acceptsEmpty = next.accepted !== record.accepted && next.accepted && next.accepted.plan.seed === undefined;
  return acceptsEmpty && lost.length > 0 ? record : next;
}

const statusesOf = (peers: readonly PeerInstance[]): InstanceState[] => peers.map(({ status }) => status);

const lostIn = ({ record, peers }: BootstrapView): string[] =>
  [record, ...statusesOf(peers)].flatMap(({ lost }) => lost ?? []);

/** Omits the last statuses of the instances that a lost ensemble has lost, and the plan for that ensemble. */
function withoutRemains(view: BootstrapView): BootstrapView {
  if (view.record.lost === undefined) return view;
  const lost = lostIn(view);
  const withoutPlan = (peer: PeerInstance): PeerInstance =>
    lost.includes(peer.status.accepted?.plan.id ?? '')
      ? { ...peer, status: { ...peer.status, accepted: undefined } }
      : peer;
  const peers = withoutReplaced(view.peers, view.address).map(withoutPlan);
  return { ...view, peers, round: { ...view.round, peers: view.round.peers.map(withoutPlan) } };
}

/** Whether `ensemble` is lost, as far as the last round and `others` show. This instance must have none of its data. */
export const seemsLost = (
  { record, round }: BootstrapView,
  ensemble: EnsembleInfo,
  others: readonly PeerInstance[] = [],
): boolean => isLost(ensemble, [{ id: record.id }, ...statusesOf([...round.peers, ...others])]);

/** Whether an instance of a lost ensemble could get data elsewhere: from a backup, a seed or a forced survivor. */
export function hasOtherData(view: BootstrapView): boolean {
  const { record, round, backup, ensembleId } = view;
  if (ensembleId !== undefined || round.listed === undefined) return false;
  const hasOther = ({ ensemble, isEmpty }: InstanceState): boolean =>
    ensemble !== undefined && ensemble.id !== record.ensemble?.id && !isEmpty;
  return (
    Boolean(backup) || seedsIn(view).length > 0 || round.listed.some((one) => typeof one === 'object' && hasOther(one))
  );
}

/** Whether an empty instance is to abandon its ensemble. Like a founding, that needs a response from every address. */
export function shouldAbandon(view: BootstrapView, ensemble: EnsembleInfo): boolean {
  const { round, peers, address } = view;
  const isComplete = round.gaps.length === 0 && round.quietFor >= SETTLE_TIME;
  return isComplete && hasOtherData(view) && seemsLost(view, ensemble, withoutReplaced(peers, address));
}

/** A lost ensemble is not joined once its instances have begun to abandon it, or will do so for this one's seed. */
function joinable(view: BootstrapView, found: readonly EnsembleInfo[]): readonly EnsembleInfo[] {
  if (view.record.lost === undefined && view.seed === undefined) return found;
  return found.filter((ensemble) => !seemsLost(view, ensemble, view.peers));
}

function joinOrFound(view: BootstrapView, random: Random): InstanceRecord {
  const { record, peers, round, ensembleId } = view;
  // The promise still binds if the ensemble is lost.
  const kept = { id: record.id, name: record.name, promised: record.promised };
  const found = ensemblesIn(view);
  const candidates = joinable(view, found);
  const joined = candidates.find(({ id }) => id === ensembleToJoin(view, candidates));
  if (view.seed !== undefined) checkSeed(view, joined);
  if (joined !== undefined) return { ...kept, ensemble: joined };
  if (ensembleId !== undefined || found.length > 0) return record;
  const statuses = peers.map(({ status }) => status);
  const own = acknowledge(record, statuses);
  if (own !== record || obstacleOf(view) !== null) return own;
  const group = round.peers.map(({ status }) => status);
  const ensemble = chosenPlan(own, group);
  if (ensemble !== undefined) return { ...kept, ensemble };
  const proposed = propose(own, group, () => newPlan(view, random));
  // Other instances determine its numbers, and a record that is invalid would fail every later start.
  return isInstanceState(proposed) ? proposed : own;
}

function checkSeed({ seed, peers, record }: BootstrapView, joined: EnsembleInfo | undefined): void {
  const refuse = (problem: string, advice: string): never => {
    throw new DataError('FOREIGN', `this instance has data (${seed}), but ${problem}. Nothing was changed: ${advice}`);
  };
  const rival = peers.find(({ status }) => status.seed !== undefined && status.seed !== seed);
  if (rival !== undefined && joined === undefined)
    refuse(
      `the instance at ${formatAddress(rival.address)} has other data (${rival.status.seed})`,
      'keep one, and empty the other directories',
    );
  // An accepted plan might have been chosen, so no later ballot could replace it.
  const plans = joined
    ? [joined]
    : [record, ...peers.map(({ status }) => status)].flatMap(({ accepted }) => accepted?.plan ?? []);
  const other = plans.find((plan) => plan.seed !== seed);
  if (other !== undefined)
    refuse(
      `ensemble ${other.id} was founded without it`,
      'empty this directory to join, or stop the other instances and empty theirs',
    );
}

/** The backup that this instance must restore before it proposes a plan, if any. */
export function backupToRestore(view: BootstrapView): string | undefined {
  const { record, round, backup } = withoutRemains(view);
  const statuses = round.peers.map(({ status }) => status);
  const isProposer = statuses.every(({ id }) => id > record.id);
  const hasPlan = [record, ...statuses].some(({ accepted }) => accepted !== undefined);
  return backup && isProposer && !hasPlan && seedsIn(view).length === 0 && obstacleOf(view) === null
    ? backup
    : undefined;
}

/** What a founding without an obstacle is waiting for. */
export const foundingStep = (view: BootstrapView): string =>
  view.backup && seedsIn(view).length === 0
    ? `the instance with the lowest id is restoring the newest backup (${view.backup}) from the store. If this lasts, its log says why`
    : 'the instances are agreeing on the first members. If this lasts, check their logs, and that each reaches every other';

const seedsIn = ({ seed, round }: BootstrapView): string[] =>
  [...new Set([seed, ...round.peers.map(({ status }) => status.seed)])].filter((name) => name !== undefined);

/** No instance must found an empty ensemble while one of them might have data or a backup. */
function dataObstacle(view: BootstrapView): string | null {
  const seeds = seedsIn(view);
  if (seeds.length > 1)
    return `instances have different data: ${seeds.join(' and ')}. Keep one, and empty the other directories`;
  if (seeds.length === 1) return null;
  if (view.backup === null) return 'the store of backups has not been listed yet. Check that it responds';
  for (const { status, address } of view.round.peers) {
    const other = `the instance at ${formatAddress(address)}`;
    if (status.backup === null) return `${other} cannot tell which backup to restore. Its log says why`;
    if (status.backup !== undefined && status.backup !== (view.backup ?? ''))
      return `${other} sees another newest backup (${status.backup || 'none'}): all instances must have the same option backups, and share its store`;
  }
  const [lost] = lostIn(view);
  return lost === undefined || view.backup
    ? null
    : `no instance has the data of ensemble ${lost}. ${noDataAdvice(view)}`;
}

/** Whether this instance would propose an ensemble to others, which then have to see its mark in the store. */
export function needsMark({ record, round, voters, ensembleId }: BootstrapView): boolean {
  const isFounder = ({ status }: PeerInstance): boolean => status.id > record.id && status.ensemble === undefined;
  return ensembleId === undefined && round.peers.length >= Math.max(1, voters - 1) && round.peers.every(isFounder);
}

/** A store that only one instance sees looks empty after each replacement of that instance. */
function sharingObstacle(view: BootstrapView): string | null {
  const { record, round, marks } = view;
  if (marks === undefined || !needsMark(view)) return null;
  if (!marks.includes(record.id))
    return 'it has not written to the store of backups yet. If this lasts, check that store';
  const other = round.peers.find(({ status }) => status.marks?.includes(record.id) === false);
  if (other === undefined) return null;
  return `the instance at ${formatAddress(other.address)} has not seen yet what this one has written to the store of backups. If this lasts, they do not share that store: mount one volume at backups.to, or use a bucket whose list() returns each name as it was written`;
}

/** The ensembles of the other instances, first as their leaders describe them. */
export function ensemblesIn(view: BootstrapView): EnsembleInfo[] {
  const { peers, round } = withoutRemains(view);
  const statuses = [...peers, ...round.peers].map(({ status }) => status);
  return [...statuses.filter(({ leader }) => leader), ...statuses].flatMap(({ ensemble }) => ensemble ?? []);
}

/**
 * A stale or reused address can lead to another fleet with the same name and secret, so the first response decides
 * nothing. An ensemble is joined if it has most of the discovered addresses, or if it is the only one once all of them
 * have been tried.
 */
function ensembleToJoin(view: BootstrapView, found: readonly EnsembleInfo[]): string | undefined {
  const { record, round, ensembleId, waitedFor } = view;
  const ids = [...new Set(found.map(({ id }) => id))];
  const known = ensembleId ?? ids.find((id) => id === record.accepted?.plan.id);
  if (known !== undefined) return known;
  const votes = round.listed?.flatMap((state) => (typeof state === 'string' ? state : (state.ensemble?.id ?? [])));
  const majority = votes && ids.find((id) => 2 * votes.filter((vote) => vote === id).length > votes.length);
  const isComplete = votes === undefined ? waitedFor >= DISCOVERY_WAIT : !votes.includes('pending');
  return majority ?? (isComplete && ids.length === 1 ? ids[0] : undefined);
}

/** Why the last round does not allow an ensemble to be founded or joined; null if one can be founded. */
export function obstacleOf(view: BootstrapView): string | null {
  const { round, voters, ensembleId } = view;
  const { peers, gaps, quietFor } = round;
  if (ensembleId !== undefined) {
    const other = peers.find(({ status }) => status.ensemble !== undefined)?.status.ensemble?.id;
    const hint = other === undefined ? '' : `, but one of ensemble ${other}: check the option ensembleId`;
    const advice =
      'Start one, and check that discover lists it. Remove the option ensembleId only if all its data is lost';
    return withGaps(`no instance of ensemble ${ensembleId} has responded${hint}`, round, advice);
  }
  const ensembles = ensemblesIn(view);
  const found = [...new Set(ensembles.map(({ id }) => id))];
  if (found.length > 0 && joinable(withoutRemains(view), ensembles).length === 0)
    return withGaps(`empty instances still belong to ensemble ${found[0]}, and their logs say why`, round);
  if (found.length > 1)
    return `discovery leads to the ensembles ${found.join(' and ')}: correct it, or set the option ensembleId`;
  if (found.length > 0)
    return withGaps(
      `checking that discovery leads to no ensemble but ${found[0]}`,
      round,
      'If this lasts, check discover',
    );
  if (peers.length + 1 < voters) return tooFew(view);
  const shared = sharedAddress([view.address ?? [], peers.map(({ address }) => address)].flat());
  if (shared !== undefined)
    return `two instances report the address ${formatAddress(shared)}: check their options host and port`;
  if (gaps.length > 0)
    return withGaps(
      'not founding an ensemble, because an unreachable instance might have one',
      round,
      'Start it, or remove it from discover if it has no data',
    );
  return quietFor < SETTLE_TIME
    ? 'discovery is still finding new addresses. If this lasts, check that discover returns the same ones each time'
    : (view.storeObstacle ?? dataObstacle(view) ?? sharingObstacle(view));
}

function tooFew({ round, voters }: BootstrapView): string {
  const { peers, listed } = round;
  const count = `found ${peers.length + 1} of the ${voters} instances that a new ensemble needs`;
  if (round.gaps.length > 0) return withGaps(count, round, 'Start the others, or remove these causes');
  return peers.length === 0 && listed?.length === 0
    ? `${count}. The option discover lists only this one: start and list the others, or set \`voters: 1\` to run alone`
    : `${count}. Start the others, and check that discover lists them before they are ready`;
}

/** An address whose ports overlap those of another. No membership can contain both. */
const sharedAddress = (addresses: readonly Address[]): Address | undefined =>
  addresses.find((a, i) =>
    addresses.some((b, j) => j > i && a.host === b.host && Math.abs(a.port - b.port) < PORTS_PER_INSTANCE),
  );

/**
 * The first voters are the proposer, and then the lowest ids in the least crowded domains. The others are observers. An
 * instance with data is the only first member, because empty voters could elect one of themselves.
 */
function newPlan({ record, address, client, place, seed, round, voters }: BootstrapView, random: Random): EnsembleInfo {
  const others = round.peers.map(({ status, address }) => specOf(status.id, address, status.client));
  const servers = [specOf(record.id, address as Address, client), ...others.sort((a, b) => a.id - b.id)];
  const planOf = (members: readonly ServerSpec[]): EnsembleInfo => ({
    id: newEnsembleId(random),
    config: configText(members, FIRST_VERSION),
  });
  const seeded = [{ id: record.id, seed }, ...round.peers.map(({ status }) => status)].find(
    (one) => one.seed !== undefined,
  );
  if (seeded !== undefined) return { ...planOf(servers.filter(({ id }) => id === seeded.id)), seed: seeded.seed };
  const places = new Map([[record.id, place], ...round.peers.map(({ status }) => [status.id, status.place] as const)]);
  const domains = new Domains(servers.map((spec) => ({ id: spec.id, isUp: true, spec, place: places.get(spec.id) })));
  const ids = [record.id];
  while (ids.length < voters)
    ids.push(
      domains.ranked(
        others.filter(({ id }) => !ids.includes(id)),
        ids,
      )[0].id,
    );
  const members = servers.map((server) =>
    ids.includes(server.id) ? server : { ...server, role: 'observer' as const },
  );
  return planOf(members);
}
