import type { EntryKind } from '../locks/entries.ts';
import { Ticket } from '../locks/ticket.ts';
import { cleanUpInBackground } from '../runtime/cleanup.ts';
import { ignoring } from '../runtime/retry.ts';
import { withWaitOptions } from '../runtime/waits.ts';
import { ChangeDetector } from '../runtime/watches/change-detector.ts';
import { whenDeleted } from '../runtime/watches/watched-state.ts';
import { childPath, uniqueId } from '../runtime/znodes/own-znode.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';

/** A ticket's name ends in this marker and its sequence number. */
const NEXT: EntryKind = { mark: 'next-', waitsFor: ['next-'] };

/**
 * How long the head of the wait queue has to act, in ms, in case its process is stalled. The second client tries after
 * this long, the third after twice as long, and so on.
 */
const HEAD_TIMEOUT = 2000;

export interface QueuedAttempt<T> {
  /** The parent znode of the wait queue. */
  readonly waitQueue: string;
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
export async function retryInQueue<T>(ticket: QueueContext, queued: QueuedAttempt<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    const result = await waitWithTicket(ticket, queued, signal);
    if (result !== undefined) return result;
  }
}

/** Resolves to undefined if the ticket was deleted. */
async function waitWithTicket<T>(
  { session, clock }: QueueContext,
  { waitQueue, watched, attempt, pause }: QueuedAttempt<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  /** Resolves to undefined if the wait timed out. */
  const waited = (ms: number | undefined, wait: (signal: AbortSignal) => Promise<void>): Promise<true | undefined> =>
    withWaitOptions({ clock }, { signal, timeout: ms }, (own) => wait(own.signal)).then(
      () => true,
      ignoring('OPERATION_TIMEOUT'),
    );
  const ticket = await Ticket.take(session, waitQueue, `${uniqueId(session, clock.wall())}-${NEXT.mark}`, null, signal);
  try {
    for (;;) {
      const before = await unlessMissing(ticket.before(NEXT, [NEXT.mark], signal));
      if (before === undefined) return undefined;
      const last = before.at(-1);
      if (last === undefined) break;
      if (
        await waited(HEAD_TIMEOUT * before.length, (own) => whenDeleted(session, childPath(waitQueue, last.name), own))
      )
        continue;
      const result = await attempt();
      if (result !== undefined) return result;
    }
    using changed = new ChangeDetector(session, watched, ['created', 'childrenChanged']);
    for (;;) {
      const result = await attempt();
      if (result !== undefined) return result;
      await waited(pause?.(), (own) => changed.next(own));
    }
  } finally {
    cleanUpInBackground(session, ticket.leave());
  }
}
