import type { Session } from '../../../api/session.ts';
import { TURNS } from '../../../base/model/recipe-names.ts';
import { clockOf } from '../../../client/kept/session-state.ts';
import { until } from '../../../io/async/waits.ts';
import { synced } from '../retry.ts';
import { runtimeOf } from '../runtime.ts';
import { childPath } from '../znodes/own-znode.ts';
import { LONGEST_TURN, WriteTurn } from './write-turn.ts';

/** The result of a write that must be repeated with a new read. */
export const CONFLICT: unique symbol = Symbol('conflict');

/** A read and a write that is conditional on it. */
export interface CompareAndSet<Found, Result> {
  /** The container in which contending sessions wait. It exists only while they do. */
  readonly queue: string;
  readonly signal?: AbortSignal;
  /** Reads the current state. The result can be discarded without a write. */
  read(): Promise<Found>;
  /** Can call `sending` as it hands its request to the session. */
  write(found: Found, sending: () => void): Promise<Result | typeof CONFLICT>;
}

/** The duration of a turn, in ms, apart from the time that the session's attempts were seen to need. */
const SHORTEST_TURN = 500;

/** The queue for the writers of a znode that can have children. */
export const queueUnder = (path: string): string => childPath(path, TURNS);

/**
 * Repeats a read and a write until the write has no conflict. With plain retries the session nearest to the leader
 * would always win, and n contenders would send n²/2 transactions. So a session's calls run one at a time, a session
 * that loses joins a queue, and others join it too for as long as it is not empty.
 *
 * Clients that do not know the queue remain correct. They compete only with the session at its front.
 */
export function compareAndSet<Found, Result>(session: Session, steps: CompareAndSet<Found, Result>): Promise<Result> {
  const { queue, signal } = steps;
  const queues = runtimeOf(session).all(WriteTurn);
  const turn = queues.getOrInsertComputed(queue, () => new WriteTurn(session, queue));
  const earlier = turn.tail;
  const run = (): Promise<Result> => repeat(session, steps, turn);
  const result = earlier === undefined ? run() : until(signal, earlier).then(run);
  // The caller does not wait for the ticket's deletion. The next call does, or it would queue behind that ticket.
  const tail: Promise<void> = Promise.allSettled([earlier, result]).then(async ([, { status }]) => {
    if (status === 'fulfilled' && turn.extend()) {
      // Lets the caller make its next call.
      await new Promise<void>((resolve) => clockOf(session).defer(resolve));
      if (turn.tail !== tail) return;
    }
    await turn.leave();
    if (turn.tail === tail && !turn.isForbidden) queues.delete(queue);
  });
  turn.tail = tail;
  return result;
}

async function repeat<Found, Result>(
  session: Session,
  { queue, signal, read, write }: CompareAndSet<Found, Result>,
  turn: WriteTurn,
): Promise<Result> {
  const clock = clockOf(session);
  let begun = clock.now();
  // The caller's read and the check for waiting sessions share a round trip.
  let [found, isContended] = await Promise.all([read(), !turn.hasTicket && turn.isContended(signal)]);
  for (let duration = SHORTEST_TURN; ; isContended = false) {
    if (!isContended) {
      const result = await write(found, () => turn.sending());
      if (result !== CONFLICT) return result;
      // A slow link or update function needs a longer turn.
      duration = Math.min(SHORTEST_TURN + 2 * Math.round(clock.now() - begun), LONGEST_TURN);
      // This session's server might not have the winner's write yet.
      await synced(session, queue, signal);
    }
    if (!(await turn.isCurrent(signal))) await turn.take(duration, signal);
    begun = clock.now();
    found = await read();
  }
}
