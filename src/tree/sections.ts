import { Op } from '../base/model/codes.ts';
import { MARKER_PREFIX } from '../base/model/recipe-names.ts';
import type { CheckTxn, MultiOp } from '../base/model/records.ts';

/*
 * The encoding of a multi whose *sections* can fail alone (docs/internals/protocol/transactions.md#sections). Its first
 * operation writes a *manifest*, the lengths of the sections, to a marker of the session. The leader appends its
 * *verdict* to that data, so the sender can learn it even after a lost reply.
 *
 * To any other leader the manifest is mere data. It applies all sections or none, which the sender must expect anyway.
 */

const MANIFEST = 'zab-ensemble sections ';
const VERDICT = ' refused ';
const MAX_SECTIONS = 4096;
/** The most bytes that one section adds to a verdict. */
export const VERDICT_BYTES = 24;

export interface SectionRefusal {
  readonly section: number;
  /** The index of the operation that failed, within its section. */
  readonly operation: number;
  readonly err: number;
}

/** Each operation of a refused section is logged as this, which every server applies as nothing. */
export const SKIPPED: CheckTxn = Object.freeze({ type: Op.check, path: '/', version: 0 });

/** The sections are the last operations of the multi. Those before them are its *head*, on which all depend. */
export const manifestOf = (lengths: readonly number[]): string => MANIFEST + lengths.join();

/** The lengths of a multi's sections. Null for an ordinary multi, and if the verdict might exceed `room` bytes. */
export function sectionsOf(ops: readonly MultiOp[], room: number): number[] | null {
  const [first] = ops;
  if (first?.op !== Op.setData || first.version === -1 || !first.data?.startsWith(MANIFEST)) return null;
  const { path, data } = first;
  if (!path.startsWith(MARKER_PREFIX, path.lastIndexOf('/') + 1)) return null;
  const lengths = data
    .slice(MANIFEST.length)
    .split(',', MAX_SECTIONS + 1)
    .map(Number);
  if (lengths.length > Math.min(MAX_SECTIONS, room / VERDICT_BYTES)) return null;
  let total = 0;
  for (const length of lengths) total += Number.isInteger(length) && length >= 0 ? length : ops.length;
  // The leader adds the verdict last, so no other operation may have changed the marker.
  return total < ops.length && ops.findLastIndex((op) => op.path === path) === 0 ? lengths : null;
}

export const verdictOf = (refusals: readonly SectionRefusal[]): string =>
  VERDICT + refusals.map(({ section, operation, err }) => `${section}:${operation}:${err}`).join();

/** The refusals in the data of a marker. */
export function refusalsIn(data: string): SectionRefusal[] {
  const [, verdict] = data.split(VERDICT);
  return (verdict?.split(',') ?? []).map((refusal) => {
    const [section, operation, err] = refusal.split(':').map(Number);
    return { section, operation, err };
  });
}
