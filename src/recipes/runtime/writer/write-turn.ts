import type { MultiOperation } from '../../../api/operations.ts';
import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { clockOf } from '../../../client/kept/session-state.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import { asLibrary } from '../../../client/session/repeatable.ts';
import { withWaitOptions } from '../call.ts';
import { hasCode, readNow, retried } from '../retry.ts';
import { whenDeleted } from '../watches/watched-state.ts';
import { childPath, createOnce, remove, split, uniqueId } from '../znodes/own-znode.ts';
import { statAt } from '../znodes/reads.ts';

/*
 * A queue of the sessions that contend for a compare-and-set: a container with one ephemeral sequential ticket each.
 * Unlike a lock it protects nothing, because the version check does. So a ticket that does not move can be deleted by
 * the sessions behind it, and a session that cannot use the queue proceeds without it.
 */

/** The limit on the duration of a turn, in ms. */
export const LONGEST_TURN = 5000;
/** Consecutive calls share a turn, which costs two transactions: this many, if they start within `EXTENSION` ms. */
const CALLS_PER_TURN = 8;
const EXTENSION = 100;
/** The most tickets that one transaction deletes. */
const EVICTION_BATCH = 100;

interface TurnTicket {
  readonly name: string;
  /** How long the ticket's turn may last, in ms. */
  readonly duration: number;
  readonly sequence: number;
}

/** Those of these queues in which a session waits or has its turn. */
export async function occupiedQueues(
  session: Session,
  queues: readonly string[],
  signal: AbortSignal,
): Promise<Set<string>> {
  const { hasZnode = () => true, peek } = internalsOf(session);
  const candidates = [...new Set(queues.filter((queue) => hasZnode(queue)))];
  const stats = peek
    ? candidates.map((queue) => peek(queue)?.stat)
    : await Promise.all(
        candidates.map((queue) => readNow(session, signal, () => session.exists(queue, { signal })).catch(() => null)),
      );
  return new Set(candidates.filter((_, i) => stats[i]?.numChildren));
}

/** The tickets among the children of a queue, oldest first. Sequence numbers wrap at 2^31. */
function ticketsOf(names: readonly string[]): TurnTicket[] {
  const tickets = names.flatMap((name): TurnTicket[] => {
    const parts = /_(\d+)_(-?\d+)$/.exec(name);
    return parts ? [{ name, duration: Math.min(Number(parts[1]), LONGEST_TURN), sequence: Number(parts[2]) }] : [];
  });
  return tickets.sort((a, b) => (a.sequence - b.sequence) | 0 || (a.name < b.name ? -1 : 1));
}

/** One session's place in a queue. Failed requests are not reported: the caller's next one meets the same cause. */
export class WriteTurn {
  /** Resolves when the session's last call has settled, and has passed the turn to the next call or ended it. */
  tail: Promise<void> | undefined;
  /** Whether the session is not permitted to delete its tickets. Each further one would delay the others. */
  isForbidden = false;
  readonly #session: Session;
  readonly #queue: string;
  /** Whether the container existed when it was last read. */
  #hasContainer = false;
  #ticket: string | undefined;
  #leaving: Promise<void> | undefined;
  #begunAt = 0;
  #duration = 0;
  #calls = 0;

  constructor(session: Session, queue: string) {
    this.#session = session;
    this.#queue = queue;
  }

  get hasTicket(): boolean {
    return this.#ticket !== undefined;
  }

  get #elapsed(): number {
    return clockOf(this.#session).now() - this.#begunAt;
  }

  /** Whether any session is in the queue. */
  async isContended(signal?: AbortSignal): Promise<boolean> {
    const stat = await statAt(this.#session, this.#queue, signal).catch(() => null);
    this.#hasContainer = stat !== null;
    return stat !== null && stat.numChildren > 0;
  }

  /** Whether the turn has begun, and has neither run out nor been revoked. */
  async isCurrent(signal?: AbortSignal): Promise<boolean> {
    const ticket = this.#ticket;
    if (ticket === undefined || this.#elapsed >= this.#duration) return false;
    return (
      internalsOf(this.#session).hasZnode?.(ticket) ??
      (await statAt(this.#session, ticket, signal).catch(() => null)) !== null
    );
  }

  /** Moves to the end of the queue and waits for a turn of `duration` ms. */
  async take(duration: number, signal?: AbortSignal): Promise<void> {
    if (this.#ticket !== undefined) void this.leave();
    if (this.isForbidden) return;
    try {
      this.#ticket = await this.#enqueue(duration, signal);
      const [, own] = split(this.#ticket);
      await this.#reachFront((tickets) => tickets.findIndex(({ name }) => name === own), signal);
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
    }
    this.#begunAt = clockOf(this.#session).now();
    this.#duration = duration;
    this.#calls = 0;
  }

  /** Waits for the sessions that are in the queue now. It takes no ticket, so nobody waits for it in return. */
  async letPass(signal: AbortSignal): Promise<void> {
    let ahead: Set<string> | undefined;
    const placeIn = (tickets: readonly TurnTicket[]): number => {
      ahead ??= new Set(tickets.map(({ name }) => name));
      return tickets.filter(({ name }) => ahead!.has(name)).length;
    };
    if (internalsOf(this.#session).hasZnode?.(this.#queue) !== false)
      await this.#reachFront(placeIn, signal).catch(() => {});
  }

  /** Counts a completed call, and returns whether the session may make another one in this turn. */
  extend(): boolean {
    return this.hasTicket && ++this.#calls < CALLS_PER_TURN && this.#elapsed < EXTENSION;
  }

  /** The deletion of the ticket follows the last write of a turn at once, so that passing the turn takes no round trip. */
  sending(): void {
    if (this.#calls === CALLS_PER_TURN - 1) void this.leave();
  }

  /** Deletes the ticket, if there is one. Never rejects. */
  leave(): Promise<void> | undefined {
    if (this.#ticket !== undefined) this.#leaving = this.#delete(this.#ticket);
    this.#ticket = undefined;
    return this.#leaving;
  }

  async #delete(ticket: string): Promise<void> {
    try {
      await remove(this.#session, ticket);
      this.#removeContainer().catch(() => {});
    } catch (error) {
      this.isForbidden = hasCode(error, 'NO_AUTH');
    }
  }

  /** Creates the container, but not its parent, which belongs to the recipe. */
  async #enqueue(duration: number, signal?: AbortSignal): Promise<string> {
    const session = this.#session;
    const prefix = childPath(this.#queue, `${uniqueId(session, clockOf(session).wall())}_${duration}_`);
    for (;;) {
      const parents: MultiOperation[] = this.#hasContainer
        ? []
        : [{ type: 'create', path: this.#queue, mode: 'container' }];
      try {
        const { path } = await createOnce(session, prefix, null, { mode: 'ephemeralSequential', parents }, signal);
        this.#hasContainer = true;
        return path;
      } catch (error) {
        if (!hasCode(error, this.#hasContainer ? 'NO_NODE' : 'NODE_EXISTS')) throw error;
        this.#hasContainer = !this.#hasContainer;
      }
    }
  }

  /** `placeIn` counts the tickets ahead. Also resolves when the session's own ticket has been deleted. */
  async #reachFront(placeIn: (tickets: readonly TurnTicket[]) => number, signal?: AbortSignal): Promise<void> {
    const clock = clockOf(this.#session);
    for (let front: string | undefined, deadline = 0; ;) {
      const { children } = await retried(this.#session, signal, () =>
        this.#session.getChildren(this.#queue, { signal }),
      );
      const tickets = ticketsOf(children);
      const place = placeIn(tickets);
      if (place <= 0) return;
      if (tickets[0].name !== front) {
        front = tickets[0].name;
        deadline = clock.now() + tickets[0].duration;
      }
      const timeout = Math.ceil(deadline - clock.now());
      if (timeout > 0) await this.#awaitDeletion(tickets[place - 1], timeout, signal);
      else await this.#evict(tickets.slice(0, Math.min(place, EVICTION_BATCH)), signal);
    }
  }

  async #awaitDeletion({ name }: TurnTicket, timeout: number, signal?: AbortSignal): Promise<void> {
    try {
      await withWaitOptions({ clock: clockOf(this.#session) }, { signal, timeout }, (wait) =>
        whenDeleted(this.#session, childPath(this.#queue, name), wait.signal),
      );
    } catch (error) {
      if (signal?.aborted || !hasCode(error, 'OPERATION_TIMEOUT')) throw error;
    }
  }

  /**
   * Deletes the tickets behind the overdue one too, because the sessions of one process fail together and each would
   * cost another wait. A live session whose ticket is deleted proceeds at once.
   */
  async #evict(tickets: readonly TurnTicket[], signal?: AbortSignal): Promise<void> {
    const deletions = tickets.map(
      ({ name }): MultiOperation => ({ type: 'delete', path: childPath(this.#queue, name) }),
    );
    try {
      await retried(this.#session, signal, () => this.#session.multi(deletions, { signal }));
    } catch (error) {
      if (!hasCode(error, 'NO_NODE')) throw error;
    }
  }

  /** The leader would remove an empty container only later, and until then its parent could not be deleted. */
  async #removeContainer(): Promise<void> {
    if ((await this.#session.exists(this.#queue))?.numChildren === 0)
      await asLibrary(() => this.#session.delete(this.#queue));
  }
}
