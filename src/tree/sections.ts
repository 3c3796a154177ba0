import { Op } from '../base/model/codes.ts';
import { MARKER_PREFIX } from '../base/model/recipe-names.ts';
import type { CheckTxn, CreateRequest, MultiOp } from '../base/model/records.ts';
import { octetsToText } from '../base/util/bytes.ts';
import { inner, parentOf } from './paths.ts';

/*
 * The encoding of a multi whose *sections* can fail alone (docs/internals/protocol/transactions.md#sections). Its first
 * operation writes a *manifest*, the lengths of the sections, to a marker of the session. The leader appends its
 * *verdict* to that data, so the sender can learn it even after a lost reply.
 *
 * To any other leader the manifest is mere data. It applies all sections or none, which the sender must expect anyway.
 *
 * The multi can also have *increments* (increments.ts), each of which can fail alone too. They are the data of a
 * *sentinel*: a create of the marker's parent, which this leader skips and any other refuses.
 */

const MANIFEST = 'zab-ensemble sections ';
/** To a leader of 0.8.0 this is the sign of the first length. */
const GIVING_WAY = `${MANIFEST}+`;
const INCREMENTS = 'zab-ensemble increments';
const COUNTS = ' counted ';
const REFUSALS = ' refused ';
/** Increments count as sections. */
const MAX_SECTIONS = 4096;
/** The most bytes that one section adds to a verdict. */
const VERDICT_BYTES = 24;
/** The fields of an increment: the name of its entry, its amounts and its terms. None has a slash. */
export const FIELDS = 3;

export interface Sections {
  readonly lengths: readonly number[];
  /** The number of operations before the sections, including the sentinel. */
  readonly headLength: number;
  readonly sentinel: CreateRequest | undefined;
  /** The fields of all increments. */
  readonly fields: readonly string[];
  readonly verdictBytes: number;
}

export interface SectionRefusal {
  readonly section: number;
  /** The index of the operation that failed, within its section. */
  readonly operation: number;
  readonly err: number;
}

/** The value to which an increment has added, or the error with which it was refused. */
export type Count = number | { readonly err: number };

export interface Verdict {
  readonly refusals: readonly SectionRefusal[];
  readonly counts: readonly Count[];
}

/** Each operation of a refused section is logged as this, which every server applies as nothing. */
export const SKIPPED: CheckTxn = Object.freeze({ type: Op.check, path: '/', version: 0 });

/** The sections are the last operations of the multi. Those before them are its *head*, on which all depend. */
export const manifestOf = (lengths: readonly number[], isGivingWay = false): string =>
  (isGivingWay && lengths.length > 0 ? GIVING_WAY : MANIFEST) + lengths.join();

/** The data of a marker without a manifest, if the multi gives way. A marker that grew could be refused for space. */
export const GIVES_WAY = '';

const isMarkerWrite = (op: MultiOp | undefined): op is Extract<MultiOp, { op: typeof Op.setData }> =>
  op?.op === Op.setData && op.version !== -1 && op.path.startsWith(MARKER_PREFIX, op.path.lastIndexOf('/') + 1);

/** Whether a multi, or each of its sections, asks to be refused if it would pass a waiting session (wait-queues.ts). */
export const givesWay = ([first]: readonly MultiOp[]): boolean =>
  isMarkerWrite(first) && (first.data === GIVES_WAY || first.data?.startsWith(GIVING_WAY) === true);

/** The data of a sentinel. */
export const textOfIncrements = (fields: readonly string[]): string => `${INCREMENTS}/${fields.join('/')}`;

/** Null for an ordinary multi, and if the verdict might exceed `room` bytes. */
export function sectionsOf(ops: readonly MultiOp[], room: number): Sections | null {
  const [first] = ops;
  if (!isMarkerWrite(first) || !first.data?.startsWith(MANIFEST)) return null;
  const { path, data } = first;
  const lengths = data
    .slice(MANIFEST.length)
    .split(',', MAX_SECTIONS + 1)
    .map(Number);
  let headLength = ops.length;
  for (const length of lengths) headLength -= Number.isInteger(length) && length >= 0 ? length : ops.length;
  // The leader adds the verdict last, so no other operation may have changed the marker.
  if (headLength <= 0 || ops.findLastIndex((op) => op.path === path) !== 0) return null;
  const last = ops[headLength - 1];
  const isSentinel = last.op === Op.create && last.data?.startsWith(INCREMENTS) && inner(last.path) === parentOf(path);
  const [, ...fields] = isSentinel ? octetsToText(last.data!).split('/', FIELDS * (MAX_SECTIONS + 2)) : [];
  const count = fields.length / FIELDS;
  // A number can take more room than a refusal.
  const verdictBytes = VERDICT_BYTES * (lengths.length + 2 * count);
  if (!Number.isInteger(count) || lengths.length + count > MAX_SECTIONS || verdictBytes > room) return null;
  return { lengths, headLength, sentinel: isSentinel ? last : undefined, fields, verdictBytes };
}

/** Empty if there is nothing to report. */
export const textOfVerdict = ({ refusals, counts }: Verdict): string =>
  (counts.length === 0 ? '' : COUNTS) +
  counts.map((count) => (typeof count === 'number' ? count : `!${count.err}`)).join() +
  (refusals.length === 0 ? '' : REFUSALS) +
  refusals.map(({ section, operation, err }) => `${section}:${operation}:${err}`).join();

/** Reads the data of a marker. */
export function verdictIn(data: string): Verdict {
  const [rest, refused] = data.split(REFUSALS);
  const [, counted] = rest.split(COUNTS);
  const refusals = (refused?.split(',') ?? []).map((refusal) => {
    const [section, operation, err] = refusal.split(':').map(Number);
    return { section, operation, err };
  });
  const counts = counted
    ?.split(',')
    .map((count) => (count[0] === '!' ? { err: Number(count.slice(1)) } : Number(count)));
  return { refusals, counts: counts ?? [] };
}
