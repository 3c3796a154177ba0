import { badArgument, show } from '../../session/arguments.ts';
import { namesIn } from '../locks/contenders.ts';
import { inFolder } from '../own-znode.ts';
import { steadily } from '../waits.ts';
import { forgetFailure, readFailure, sweepFailures } from './failures.ts';
import { type Entry, entryOf, isMissing } from './layout.ts';
import { enqueue } from './moves.ts';
import { transactions, type Workplace } from './workplace.ts';

/** An element that was dead-lettered by a worker, by `setAside()`, or because the codec could not decode it. */
export interface DeadLetter<T> {
  /** The id to pass to `retry` and `discard`. */
  readonly id: string;
  /** Undefined if the codec cannot decode the element. */
  readonly value: T | undefined;
  readonly data: Uint8Array;
  /** The number of attempts that workers started. 0 after `setAside()`. */
  readonly attempts: number;
  /** The message of the last error, up to 1000 characters. Undefined after `setAside()`. */
  readonly error: string | undefined;
  /** When it was dead-lettered, by the leader's clock. */
  readonly time: Date;
}

/** How many dead letters are read or moved at a time. */
export const PAGE = 32;

/** The element that an id names. Throws BAD_ARGUMENTS. */
export function checkedId(id: string, path: string): Entry {
  const entry = typeof id === 'string' ? entryOf(id) : undefined;
  if (entry === undefined) throw badArgument(`the id must be that of a dead letter, not ${show(id)}`, path);
  return entry;
}

/** The dead letters, by priority and then by number. */
export async function listDeadLetters({ session, folders }: Workplace, signal: AbortSignal): Promise<Entry[]> {
  const entries = (await namesIn(session, folders.setAside, signal)).flatMap((name) => entryOf(name) ?? []);
  return entries.sort((a, b) => a.priority - b.priority || a.sequence - b.sequence);
}

/** Undefined if it is gone. */
export async function readDeadLetter(
  place: Workplace,
  id: string,
  signal: AbortSignal,
): Promise<Omit<DeadLetter<never>, 'value'> | undefined> {
  const { session, folders } = place;
  try {
    const [failure, { data, stat }] = await Promise.all([
      readFailure(place, id, signal),
      steadily(session, signal, () => session.getData(inFolder(folders.setAside, id), { signal })),
    ]);
    return {
      id,
      data: data ?? new Uint8Array(),
      attempts: failure?.attempts ?? 0,
      error: failure?.error,
      time: new Date(stat.ctime),
    };
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw error;
  }
}

/** Resolves to false if it is gone. */
export async function retryDeadLetter(
  place: Workplace,
  { name, priority }: Entry,
  signal: AbortSignal,
): Promise<boolean> {
  const wasThere = await enqueue(place, inFolder(place.folders.setAside, name), { priority, attempts: 0 }, signal);
  if (wasThere) forgetFailure(place, name);
  return wasThere;
}

/** Resolves to the number of dead letters. */
export async function retryDeadLetters(place: Workplace, signal: AbortSignal): Promise<number> {
  const entries = await listDeadLetters(place, signal);
  // Move the first one alone: it might have to create parents, and the others would overtake it.
  for (let from = 0, to = 1; from < entries.length; from = to, to += PAGE) {
    await Promise.all(entries.slice(from, to).map((entry) => retryDeadLetter(place, entry, signal)));
  }
  sweepFailures(place).catch(() => {});
  return entries.length;
}

/** Resolves to false if it is gone. */
export async function discardDeadLetter(place: Workplace, { name }: Entry, signal: AbortSignal): Promise<boolean> {
  const path = inFolder(place.folders.setAside, name);
  try {
    await transactions(place).multi([{ type: 'delete', path }], signal);
  } catch (error) {
    if (isMissing(error, path)) return false;
    throw error;
  }
  forgetFailure(place, name);
  return true;
}
