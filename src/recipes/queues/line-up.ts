import { ZabError } from '../../model/errors.ts';
import { Changed } from '../changed.ts';
import { gone } from '../changes.ts';
import type { EntryKind } from '../locks/entries.ts';
import { Place } from '../locks/line.ts';
import { inFolder, uniqueId } from '../own-znode.ts';
import { within } from '../waits.ts';
import { isMissing } from './layout.ts';
import type { Workplace } from './workplace.ts';

/** A ticket's name ends in this marker and its sequence number. */
const NEXT: EntryKind = { mark: 'next-', waitsFor: ['next-'] };

/**
 * How long the head of the wait queue has to act, in ms, in case its process is stalled. The second client tries after
 * this long, the third after twice as long, and so on.
 */
const PATIENCE = 2000;

export interface Chance<T> {
  /** The parent znode of the wait queue. */
  readonly line: string;
  /** The parent znodes whose children determine whether an attempt can succeed. */
  readonly watched: readonly string[];
  /** Resolves to undefined if there is nothing to get yet. */
  readonly attempt: () => Promise<T | undefined>;
  /** How long to wait for a change before the next attempt, in ms. @default no limit */
  readonly pause?: () => number | undefined;
}

/**
 * Retries until an attempt succeeds. Clients form a wait queue and only its head watches for changes, which avoids a
 * thundering herd.
 */
export async function lineUp<T>(place: Workplace, chance: Chance<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    const result = await standInLine(place, chance, signal);
    if (result !== undefined) return result;
  }
}

/** Resolves to undefined if the ticket was deleted. */
async function standInLine<T>(
  { session, clock }: Workplace,
  { line, watched, attempt, pause }: Chance<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const waited = (limit: number | undefined, wait: (signal: AbortSignal) => Promise<void>): Promise<boolean> =>
    untilLimit(within({ clock }, { signal, timeout: limit }, (own) => wait(own.signal)));
  const place = await Place.take(session, line, `${uniqueId(session, clock.wall())}-${NEXT.mark}`, null, signal);
  try {
    for (;;) {
      const before = await place.before(NEXT, [NEXT.mark], signal).catch((error: unknown) => {
        if (!isMissing(error)) throw error;
      });
      if (before === undefined) return undefined;
      const last = before.at(-1);
      if (last === undefined) break;
      if (await waited(PATIENCE * before.length, (own) => gone(session, inFolder(line, last.name), own))) continue;
      const result = await attempt();
      if (result !== undefined) return result;
    }
    using changed = new Changed(session, watched, ['created', 'childrenChanged']);
    for (;;) {
      const result = await attempt();
      if (result !== undefined) return result;
      await waited(pause?.(), (own) => changed.next(own));
    }
  } finally {
    place.leave().catch(() => {});
  }
}

/** Resolves to false if the wait timed out. */
async function untilLimit(wait: Promise<void>): Promise<boolean> {
  try {
    await wait;
    return true;
  } catch (error) {
    if (error instanceof ZabError && error.code === 'OPERATION_TIMEOUT') return false;
    throw error;
  }
}
