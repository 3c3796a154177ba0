import { SUFFIXES } from '../../base/model/recipe-names.ts';
import { firstOf } from '../../io/async/waits.ts';
import type { EntryKind, QueueEntry } from '../locks/entries.ts';
import { Ticket } from '../locks/ticket.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { ignoring } from '../runtime/retry.ts';
import { nextSlice } from '../runtime/slices.ts';
import { failWhenStopped } from '../runtime/stopped.ts';
import { ChangeDetector } from '../runtime/watches/change-detector.ts';
import { whenDeleted } from '../runtime/watches/watched-state.ts';
import { childPath, uniqueId } from '../runtime/znodes/own-znode.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import type { QueueContext } from './context.ts';

/** A ticket's name ends in this marker and its sequence number. */
const NEXT: EntryKind = { suffix: SUFFIXES.next, waitsFor: [SUFFIXES.next] };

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
  /** Waits for `changed`, or until time alone can let an attempt succeed. @default waits for `changed` */
  readonly idle?: (changed: (signal: AbortSignal) => Promise<void>, signal: AbortSignal) => Promise<void>;
}

/**
 * Retries until an attempt succeeds. Clients form a wait queue and only its head reacts to a change at once, which
 * avoids a thundering herd. The others watch nothing but their predecessor while the head has time to act. Then they
 * make one attempt, and sleep until the next change. So a busy queue sends them few events, and an idle one costs nothing.
 */
export async function retryInQueue<T>(ticket: QueueContext, queued: QueuedAttempt<T>, signal: AbortSignal): Promise<T> {
  for (;;) {
    const result = await waitWithTicket(ticket, queued, signal);
    if (result !== undefined) return result;
  }
}

/** Resolves to undefined if the ticket was deleted. */
async function waitWithTicket<T>(
  context: QueueContext,
  { waitQueue, watched, attempt, idle = (changed, own) => changed(own) }: QueuedAttempt<T>,
  signal: AbortSignal,
): Promise<T | undefined> {
  const { session, clock } = context;
  const name = `${uniqueId(session, clock.wall())}-${NEXT.suffix}`;
  const ticket = await Ticket.take(session, waitQueue, name, null, signal);
  const listBefore = (): Promise<readonly QueueEntry[] | undefined> =>
    unlessMissing(ticket.before(NEXT, [NEXT.suffix], signal));
  const detect = (paths: readonly string[]): ChangeDetector =>
    new ChangeDetector(session, paths, ['created', 'childrenChanged']);
  const sleep = (changed: ChangeDetector, until: AbortSignal): Promise<void> => idle((own) => changed.next(own), until);
  try {
    let before = await listBefore();
    while (before !== undefined && before.length > 0) {
      const hasAdvanced = await advances(context, waitQueue, before, signal);
      await nextSlice(context);
      if (hasAdvanced) {
        before = await listBefore();
        continue;
      }
      // A change of the wait queue can shorten this client's timeout, or make it the head.
      using changed = detect([...watched, waitQueue]);
      const result = await attempt();
      if (result !== undefined) return result;
      before = await listBefore();
      if (before?.length)
        await firstOf(
          signal,
          (own) => sleep(changed, own),
          (own) => failWhenStopped(session, own),
        );
    }
    if (before === undefined) return undefined;
    using changed = detect(watched);
    for (;;) {
      // A new connection wakes all waiters of the session.
      await nextSlice(context);
      const result = await attempt();
      if (result !== undefined) return result;
      await sleep(changed, signal);
    }
  } finally {
    cleanUpInBackground(session, ticket.leave());
  }
}

/** Resolves to whether the last client in `before` leaves within the time that they all have to act. */
async function advances(
  { session, clock }: QueueContext,
  waitQueue: string,
  before: readonly QueueEntry[],
  signal: AbortSignal,
): Promise<boolean> {
  const predecessor = childPath(waitQueue, before.at(-1)!.name);
  const options = { signal, timeout: HEAD_TIMEOUT * before.length };
  const leaving = withWaitOptions({ clock }, options, (wait) => whenDeleted(session, predecessor, wait.signal));
  return (await leaving.then(() => true, ignoring('OPERATION_TIMEOUT'))) ?? false;
}
