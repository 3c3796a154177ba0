import { Op } from '../base/model/codes.ts';
import { MARKER_PREFIX } from '../base/model/recipe-names.ts';
import type { CheckTxn, MultiOp } from '../base/model/records.ts';

/*
 * The encoding of a multi whose *sections* can fail alone (docs/internals/protocol/transactions.md#sections). Its first
 * operation writes a *manifest*, the lengths of the sections, to a marker of the session. The leader appends its
 * *verdict* to that data, so the sender can learn it even after a lost reply.
 *
 * To any other leader the manifest is mere data. It applies all sections or none, which the sender must expect anyway.
 * It must apply none if there is an increment, so the head then ends with a *sentinel*: a create of the marker, which
 * only this leader skips.
 */

const MANIFEST = 'zab-ensemble sections ';
const COUNTS = ' counted ';
const REFUSALS = ' refused ';
const MAX_SECTIONS = 4096;
/** The most bytes that one section adds to a verdict. */
export const VERDICT_BYTES = 40;

/** A manifest has this in place of the length of an increment, which is one operation (increments.ts). */
export const INCREMENT = '+';
export type SectionKind = number | typeof INCREMENT;

export const lengthOf = (kind: SectionKind): number => (kind === INCREMENT ? 1 : kind);

export interface SectionRefusal {
  readonly section: number;
  /** The index of the operation that failed, within its section. */
  readonly operation: number;
  readonly err: number;
}

export interface Verdict {
  readonly refusals: readonly SectionRefusal[];
  /** By section: the value to which an increment has added. */
  readonly counts: readonly (number | undefined)[];
}

/** Each operation of a refused section is logged as this, which every server applies as nothing. */
export const SKIPPED: CheckTxn = Object.freeze({ type: Op.check, path: '/', version: 0 });

/** The sections are the last operations of the multi. Those before them are its *head*, on which all depend. */
export const manifestOf = (sections: readonly SectionKind[]): string => MANIFEST + sections.join();

/** The sections of a multi. Null for an ordinary multi, and if the verdict might exceed `room` bytes. */
export function sectionsOf(ops: readonly MultiOp[], room: number): SectionKind[] | null {
  const [first] = ops;
  if (first?.op !== Op.setData || first.version === -1 || !first.data?.startsWith(MANIFEST)) return null;
  const { path, data } = first;
  if (!path.startsWith(MARKER_PREFIX, path.lastIndexOf('/') + 1)) return null;
  const sections = data
    .slice(MANIFEST.length)
    .split(',', MAX_SECTIONS + 1)
    .map((kind) => (kind === INCREMENT ? kind : Number(kind)));
  if (sections.length > Math.min(MAX_SECTIONS, room / VERDICT_BYTES)) return null;
  let head = ops.length;
  for (const length of sections.map(lengthOf)) head -= Number.isInteger(length) && length >= 0 ? length : ops.length;
  const sentinel = sections.includes(INCREMENT) ? head - 1 : undefined;
  if (sentinel !== undefined && (ops[sentinel]?.op !== Op.create || ops[sentinel].path !== path)) return null;
  // The leader adds the verdict last, so no other operation may have changed the marker.
  return head > 0 && ops.findLastIndex((op, at) => op.path === path && at !== sentinel) === 0 ? sections : null;
}

/** Empty if there is nothing to report. */
export const textOfVerdict = ({ refusals, counts }: Verdict): string =>
  (counts.length === 0 ? '' : COUNTS + counts.join()) +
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
  return { refusals, counts: (counted?.split(',') ?? []).map((count) => (count === '' ? undefined : Number(count))) };
}
