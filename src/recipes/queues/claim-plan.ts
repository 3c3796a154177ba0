import type { DataInput, MultiOperation } from '../../api/operations.ts';
import { internalsOf } from '../../client/session/internals.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { operationsOf, SHARED_BYTES } from '../runtime/writer/plan.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';
import { generationPath } from './generation.ts';
import { statOf } from './ids.ts';
import { type ElementName, tagsOf } from './layout.ts';

/* The operations that claim elements, in a transaction of their own (taker.ts) or in that of a completion. */

/** The most elements that one transaction claims. The name of a dead letter has two digits for their position. */
export const MAX_CLAIMS = 64;

export interface ClaimTerms {
  readonly entry: ElementName;
  readonly label: DataInput;
  /** A worker's limit of attempts. Without it the claim counts none. */
  readonly attempts: number | undefined;
}

/** The answer to a claim that was applied. */
export interface Won {
  /** Among the claims of its transaction. */
  readonly position: number;
  readonly isCounted: boolean;
  readonly parents: () => Promise<Parents>;
}

interface PlannedClaims {
  /** The check on which all claims depend. */
  readonly guard: readonly MultiOperation[];
  readonly claims: readonly { readonly operations: readonly MultiOperation[]; readonly won: Won }[];
}

/** `isGuarded` says that the transaction checks the generation anyway. */
export async function planClaims(
  context: QueueContext,
  terms: readonly ClaimTerms[],
  signal: AbortSignal,
  isGuarded = false,
): Promise<PlannedClaims> {
  const { entries, taken } = context.parents;
  const { guard, counts } = await planCounts(context, terms, signal, isGuarded);
  let read: Promise<Parents> | undefined;
  const parents = (): Promise<Parents> => (read ??= readParents(context));
  const claims = terms.map(({ entry, label }, position) => {
    const operations: MultiOperation[] = [
      { type: 'create', path: childPath(taken, entry.name), data: label, mode: 'ephemeral' },
      // An element that was completed in the meantime must not be claimed again.
      counts[position] ?? { type: 'check', path: childPath(entries, entry.name) },
    ];
    return { operations, won: { position, isCounted: counts[position] !== undefined, parents } };
  });
  return { guard, claims };
}

/** What lets the completion of a job claim the next job of its ordering key (successor.ts). */
export interface SuccessorSlot {
  /** Chooses the element now instead of in {@link take}, so that no other gets the slot that its job has just freed. */
  choose(): void;
  /** The element to claim, if there is one. Only the first call gets it, so a retry is a plain completion. */
  take(): ClaimTerms | undefined;
  /** The transaction is in flight. `won` rejects as it does. */
  sent(won: Promise<Won>): void;
}

export interface PlannedSuccessors {
  /** They must precede the deletions, so that no view of the queue shows a successor as available. */
  readonly operations: readonly MultiOperation[];
  sent(outcome: Promise<unknown>): void;
}

/** Undefined if none of the completions has a successor. */
export function planSuccessors(
  context: QueueContext,
  slots: readonly (SuccessorSlot | undefined)[],
  signal: AbortSignal,
): Promise<PlannedSuccessors> | undefined {
  const taken: { readonly slot: SuccessorSlot; readonly terms: ClaimTerms }[] = [];
  for (const slot of slots) {
    const terms = taken.length < MAX_CLAIMS ? slot?.take() : undefined;
    if (terms !== undefined) taken.push({ slot: slot!, terms });
  }
  if (taken.length === 0) return undefined;
  const all = taken.map(({ terms }) => terms);
  return planClaims(context, all, signal, true).then(({ claims }) => ({
    operations: operationsOf(claims),
    sent: (outcome) => {
      for (const [i, { slot }] of taken.entries()) slot.sent(outcome.then(() => claims[i].won));
    },
  }));
}

/** The operation that counts the attempt of each claim, if it has one, and the check on which all depend. */
interface Counts {
  readonly guard: readonly MultiOperation[];
  readonly counts: readonly (MultiOperation | undefined)[];
}

const NO_COUNTS: Counts = { guard: [], counts: [] };

/** A count writes the data that was read, so it needs the element's generation. The worker counts what this omits. */
async function planCounts(
  context: QueueContext,
  terms: readonly ClaimTerms[],
  signal: AbortSignal,
  isGuarded: boolean,
): Promise<Counts> {
  const { session, parents } = context;
  if (terms[0].attempts === undefined) return NO_COUNTS;
  const { peek } = internalsOf(session);
  const read = async (paths: readonly string[]): Promise<(ZnodeData | undefined)[]> =>
    peek ? paths.map(peek) : Promise.all(paths.map((path) => dataAt(session, path, signal).catch(() => undefined)));
  const guards: string[] = [];
  if (!isGuarded) {
    const [parent] = await read([parents.entries]);
    if (parent === undefined) return NO_COUNTS;
    guards.push(generationPath(parents, parent.stat.czxid));
  }
  const paths = terms.map(({ entry }) => childPath(parents.entries, entry.name));
  const elements = await read([...guards, ...paths]);
  if (elements.splice(0, guards.length).includes(undefined)) return NO_COUNTS;
  let bytes = 0;
  const counts = elements.map((element, i): MultiOperation | undefined => {
    if (element === undefined) return undefined;
    const { entry, attempts = 0 } = terms[i];
    const { version, cversion, dataLength } = element.stat;
    // A crash before the handler starts must not cost the last attempt.
    if (entry.attempts + version + 1 >= attempts) return undefined;
    // A claim that never starts would use one more of the few refunds that the element has for shutdowns.
    if (cversion > 0) return undefined;
    bytes += dataLength;
    return bytes > SHARED_BYTES ? undefined : { type: 'setData', path: paths[i], data: element.data, version };
  });
  return { guard: guards.map((path) => ({ type: 'check', path })), counts };
}

interface Parents {
  /** Undefined if `entries` is missing. */
  readonly generation: string | undefined;
  /** Whether any element has an id. */
  readonly hasIds: boolean;
}

async function readParents(context: QueueContext): Promise<Parents> {
  const { parents } = context;
  const [entries, tags] = await Promise.all([statOf(context, parents.entries), statOf(context, tagsOf(parents))]);
  return {
    generation: entries ? generationPath(parents, entries.czxid) : undefined,
    hasIds: Boolean(tags?.numChildren),
  };
}
