import type { Octets } from '../../base/util/bytes.ts';
import { LAST_BACKUP_PATH, parentOf } from '../paths.ts';
import type { Account, Charge } from './reserve.ts';

/*
 * Recognises the bookkeeping of recipes. Its shape is not enough, because applications write small znodes too. So this
 * file knows the names of the recipes' znodes, which earlier releases, Curator and kazoo share, and which cannot change.
 */

/** An `item` is sequential, or has many siblings. */
export type Creation = 'ephemeral' | 'container' | 'item' | 'named';

/** What a transaction does to one znode. */
export interface Change {
  readonly path: string;
  /** The growth of the tree, which can be negative. */
  readonly bytes: number;
  /** New data for an ephemeral znode is `ephemeral` too. */
  readonly how: Creation | 'set' | 'acl' | 'deleted';
  /** The data that is written or deleted. */
  readonly data: Octets | null;
}

/** The tree with everything that is proposed, including the current transaction. */
interface Paths {
  has(path: string): boolean;
}

/** The most bytes of a label, or of the record of a failure. */
const RECORD_BYTES = 8192;
/** The most bytes by which the names of an element and of its id grow in a move. */
const MOVE_BYTES = 512;

const MARKER = /\/mark-[^/]+-[^/]+$/;
const TICKET = /(?:lock-|latch-|lease-|next-|_)-?\d{10}$|\/clocks\/clock-[^/]+$/;
const CLAIM = /^(.*)\/taken\/(entry-[^/]+)$/;
const ELEMENT = /^(.*)\/(?:entries|delayed|set-aside)\/(?:entry|due)-[^/]+$/;
const MAP_PART = /\/\.map(?:\/deletions-\d+)?$/;
const QUEUE_PART = /^(.*)\/(?:taken|delayed|set-aside|marks(?:\/(?:failures|ids|tags|generation-\w+))?)$/;
const SCHEDULE_PART = /^(.*)\/(?:clocks|history|last|before-reset)$/;
const PARTITIONER_PART = /^(.*)\/(?:plan|slots)$/;

/** Parents are created empty, or with a limit or a counter. */
const isBlank = (data: Octets | null): boolean => data === null || (data.length <= 20 && /^\d*$/.test(data));

export const sumOf = (parts: readonly { readonly bytes: number }[]): number =>
  parts.reduce((sum, { bytes }) => sum + bytes, 0);

/** The paths of a claim's queue and element. Undefined if `path` is not that of a claim. */
export function claimAt(path: string): { readonly queue: string; readonly element: string } | undefined {
  const match = CLAIM.exec(path);
  return match === null ? undefined : { queue: match[1], element: `${match[1]}/entries/${match[2]}` };
}

/** Whether the changes put an element into another queue than that of the claim at `claim`. */
export function isForward(changes: readonly Change[], claim: string): boolean {
  const own = claimAt(claim)?.queue;
  return changes.some(({ path, bytes }) => bytes > 0 && (ELEMENT.exec(path)?.[1] ?? own) !== own);
}

/** One change for each znode whose size differs after the transaction. */
export function netChanges(changes: readonly Change[]): Change[] {
  const byPath = new Map<string, Change>();
  for (const change of changes) {
    const before = byPath.get(change.path);
    byPath.set(change.path, before === undefined ? change : { ...change, bytes: before.bytes + change.bytes });
  }
  return [...byPath.values()].filter(({ bytes }) => bytes !== 0);
}

/** The charges for ephemeral znodes, and for the containers that are created with them. */
export function transientCharges(changes: readonly Change[]): Charge[] {
  const charges: Charge[] = [];
  for (const { path, bytes, how, data } of changes) {
    if (bytes < 0 || how !== 'ephemeral') continue;
    if (MARKER.test(path)) charges.push({ account: 'ticket', bytes, path });
    else if (Math.max(bytes, data?.length ?? 0) <= RECORD_BYTES)
      charges.push({ account: CLAIM.test(path) ? 'claim' : TICKET.test(path) ? 'ticket' : 'presence', bytes, path });
  }
  if (charges.length === 0) return charges;
  const account = charges.some((charge) => charge.account === 'presence') ? 'presence' : 'container';
  for (const { path, bytes, how, data } of changes)
    if (bytes > 0 && how === 'container' && isBlank(data)) charges.push({ account, bytes, path });
  return charges;
}

/** The account for the changes that are not transient. Undefined if they add data. */
export function lastingAccount(changes: readonly Change[], tree: Paths): Account | undefined {
  const ofMove = moveAccount(changes);
  if (ofMove !== undefined) return ofMove;
  const accounts = changes.map((change) => accountOf(change, tree));
  if (sumOf(changes.filter((_, i) => accounts[i] === undefined)) > 0) return undefined;
  return (['blank', 'history', 'structure'] as const).find((account) => accounts.includes(account));
}

function accountOf({ path, how, data }: Change, tree: Paths): Account | undefined {
  if (how === 'acl') return 'blank';
  if (how === 'deleted' || how === 'ephemeral') return undefined;
  if (path === LAST_BACKUP_PATH) return 'structure';
  const isPart = (pattern: RegExp, sibling: string): boolean => {
    const match = pattern.exec(path);
    return match !== null && tree.has(`${match[1]}/${sibling}`);
  };
  const isOfLeader = isPart(SCHEDULE_PART, 'leader') || isPart(PARTITIONER_PART, 'planner');
  if (!isBlank(data)) return isOfLeader ? 'history' : undefined;
  if (isOfLeader || isPart(QUEUE_PART, 'entries') || MAP_PART.test(path)) return 'structure';
  return how === 'set' || (how !== 'item' && !tree.has(`${parentOf(path)}/.map`)) ? 'blank' : undefined;
}

/** A move gives elements other names in their queue. Apart from the record of a failure, it adds no znode or data. */
function moveAccount(changes: readonly Change[]): Account | undefined {
  const elements = changes.filter(({ path }) => ELEMENT.test(path));
  if (!elements.some(({ bytes }) => bytes > 0)) return undefined;
  const queue = ELEMENT.exec(elements[0].path)![1];
  const below = (directory: string): Change[] => changes.filter(({ path }) => path.startsWith(queue + directory));
  const renamed = [...elements, ...below('/marks/tags/'), ...below('/marks/ids/')];
  const records = below('/marks/failures/');
  const known = new Set([...renamed, ...records]);
  const sign = ({ how }: Change): number => (how === 'deleted' ? -1 : how === 'set' ? 0 : 1);
  const isMove =
    changes.every((change) => change.bytes < 0 || (known.has(change) && change.path.startsWith(`${queue}/`))) &&
    renamed.reduce((sum, change) => sum + sign(change), 0) === 0 &&
    elements.reduce((sum, change) => sum + sign(change) * (change.data?.length ?? 0), 0) === 0 &&
    sumOf(renamed) <= MOVE_BYTES &&
    sumOf(records) <= RECORD_BYTES;
  return !isMove ? undefined : sumOf(records) > 0 ? 'failure' : 'move';
}
