import type Long from 'long';
import { QUEUE, QUEUE_MARKS, SCHEDULE } from '../../base/model/recipe-names.ts';
import type { Octets } from '../../base/util/bytes.ts';
import {
  claimAt,
  isConsumerTicket,
  isDeadLetter,
  isMapEntry,
  isMarkerOf,
  isPostponedHead,
  isStructure,
  isTicket,
  type Paths,
  queueOfElement,
  stateAt,
} from './names.ts';
import type { Charge, Right } from './reserve.ts';

/* Recognises the bookkeeping of recipes. Its shape is not enough, because applications write small znodes too. */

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

/** The most bytes of a label, or of the record of a failure. */
const RECORD_BYTES = 8192;
/** The most bytes by which the names of an element and of its id grow in a move. */
const MOVE_BYTES = 512;

const PRESENCE: Right = { account: 'presence' };
/** Empty containers wait for the leader's cleaner, and must not crowd out the markers meanwhile. */
const CONTAINER: Right = { account: 'lock', margin: 1 };
const UPKEEP: Right = { account: 'upkeep' };
/** A backlog of failing jobs must not stop the schedules. */
const MOVE: Right = { account: 'upkeep', margin: 1 };
const BLANK: Right = { account: 'other' };
/** A dead letter can do without the record of its failure, and a schedule without its oldest records. */
const RECORD: Right = { account: 'other', margin: 5 };

/** Parents are created empty, or with a limit or a counter. */
const isBlank = (data: Octets | null): boolean => data === null || (data.length <= 20 && /^\d*$/.test(data));

/** Whether a map or a queue needs this write before it can delete an entry, or complete, postpone or give up an element. */
export const isNeededToFree = (path: string, data: Octets | null, session: Long, tree: Paths): boolean =>
  isMarkerOf(path, session) ||
  claimAt(path) !== undefined ||
  isPostponedHead(path) ||
  isDeadLetter(path) ||
  (isBlank(data) && (isStructure(path, tree) || isConsumerTicket(path)));

export const sumOf = (parts: readonly { readonly bytes: number }[]): number =>
  parts.reduce((sum, { bytes }) => sum + bytes, 0);

/** One change for each znode whose size differs after the transaction. */
export function netChanges(changes: readonly Change[]): Change[] {
  const byPath = new Map<string, Change>();
  for (const change of changes) {
    const before = byPath.get(change.path);
    byPath.set(change.path, before === undefined ? change : { ...change, bytes: before.bytes + change.bytes });
  }
  return [...byPath.values()].filter(({ bytes }) => bytes !== 0);
}

/** The charges for the ephemeral znodes that `session` writes, and for the containers that are created with them. */
export function transientCharges(changes: readonly Change[], session: Long): Charge[] {
  const charges: Charge[] = [];
  for (const { path, bytes, how, data } of changes) {
    if (bytes < 0 || how !== 'ephemeral') continue;
    if (isMarkerOf(path, session)) charges.push({ account: 'lock', bytes, path });
    else if (Math.max(bytes, data?.length ?? 0) <= RECORD_BYTES)
      charges.push({ account: claimAt(path) ? 'claim' : isTicket(path) ? 'lock' : 'presence', bytes, path });
  }
  if (charges.length === 0) return charges;
  const right = charges.some(({ account }) => account === 'presence') ? PRESENCE : CONTAINER;
  for (const { path, bytes, how, data } of changes)
    if (bytes > 0 && how === 'container' && isBlank(data)) charges.push({ ...right, bytes, path });
  return charges;
}

/** The right of the changes that are not transient. Undefined if they add data. */
export function lastingRight(changes: readonly Change[], tree: Paths): Right | undefined {
  const ofMove = moveRight(changes);
  if (ofMove !== undefined) return ofMove;
  const rights = changes.map((change) => rightOf(change, tree));
  if (sumOf(changes.filter((_, i) => rights[i] === undefined)) > 0) return undefined;
  return [RECORD, BLANK, UPKEEP].find((right) => rights.includes(right));
}

function rightOf({ path, how, data }: Change, tree: Paths): Right | undefined {
  if (how === 'acl') return BLANK;
  if (how === 'deleted' || how === 'ephemeral') return undefined;
  const state = stateAt(path, tree);
  if (state === SCHEDULE.history && (data?.length ?? 0) > RECORD_BYTES) return RECORD;
  if (state !== undefined) return UPKEEP;
  if (!isBlank(data)) return undefined;
  if (how === 'set' || isStructure(path, tree)) return UPKEEP;
  return how === 'item' || isMapEntry(path, tree) ? undefined : BLANK;
}

/** A move gives elements other names in their queue. Apart from the record of a failure, it adds no znode or data. */
function moveRight(changes: readonly Change[]): Right | undefined {
  const elements = changes.filter(({ path }) => queueOfElement(path) !== undefined);
  if (!elements.some(({ bytes }) => bytes > 0)) return undefined;
  const queue = queueOfElement(elements[0].path);
  const below = (name: string): Change[] =>
    changes.filter(({ path }) => path.startsWith(`${queue}/${QUEUE.marks}/${name}/`));
  const renamed = [...elements, ...below(QUEUE_MARKS.tags), ...below(QUEUE_MARKS.ids)];
  const records = below(QUEUE_MARKS.failures);
  const known = new Set([...renamed, ...records]);
  const sign = ({ how }: Change): number => (how === 'deleted' ? -1 : how === 'set' ? 0 : 1);
  const isMove =
    changes.every((change) => change.bytes < 0 || (known.has(change) && change.path.startsWith(`${queue}/`))) &&
    renamed.reduce((sum, change) => sum + sign(change), 0) === 0 &&
    elements.reduce((sum, change) => sum + sign(change) * (change.data?.length ?? 0), 0) === 0 &&
    sumOf(renamed) <= MOVE_BYTES &&
    sumOf(records) <= RECORD_BYTES;
  return !isMove ? undefined : sumOf(records) > 0 ? RECORD : MOVE;
}
