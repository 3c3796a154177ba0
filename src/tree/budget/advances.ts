import type Long from 'long';
import { QUEUE } from '../../base/model/recipe-names.ts';
import { LongMap } from '../../base/util/long-map.ts';
import { ZNODE_BYTES } from '../footprint.ts';
import type { Outstanding } from '../outstanding.ts';
import { type Change, sumOf } from './bookkeeping.ts';
import { claimAt, queueOfElement } from './names.ts';
import type { Right } from './reserve.ts';

/*
 * A job frees its element only after it has stored its result. So a claim entitles to an *advance*: data of at most the
 * element's size, which the completion repays.
 *
 * Any write of the claim's session can take one, because the leader cannot tell which are the job's. Other writers of
 * that session can therefore use those advances up. A client then *announces* the job of each write, which draws on a
 * separate account (client/session/announcements.ts).
 */

/** A job can put an element that is this much larger into another queue, whose name alone can be longer. */
const FORWARD_BYTES = 4096;
/** A job of any size can store this much. The result of a tiny job is easily larger than its element. */
const SMALL_RESULT = 1024;

const ADVANCE: Right = { account: 'advance' };
/** The margin is for parents, which a job's first result can need. */
const SESSION_ADVANCE: Right = { account: 'other', margin: 1 };
const FORWARD: Right = { account: 'excess' };
/** Results can stay for ever. The wide margin leaves room to pipelines, also when one leader after another grants it. */
const RESULT: Right = { account: 'excess', margin: 7 };

/** What a job stores, in one transaction or in several. */
interface Stored {
  readonly bytes: number;
  /** How many elements it puts into its own queue. */
  readonly successors: number;
}

const NOTHING: Stored = { bytes: 0, successors: 0 };

/** What a job of `queue` has stored after these `changes`, which add `bytes`. */
function storedWith(before: Stored, queue: string, changes: readonly Change[], bytes: number): Stored {
  const puts = changes.filter((one) => one.bytes > 0 && queueOfElement(one.path) === queue);
  return { bytes: before.bytes + bytes, successors: before.successors + puts.length };
}

/** The right of a job of `queue` to store `excess` more than it frees. */
function rightToExceed(changes: readonly Change[], queue: string, stored: Stored, excess: number): Right | undefined {
  const puts = changes.flatMap(({ path, bytes }) => (bytes > 0 && queueOfElement(path) !== undefined ? path : []));
  if (puts.some((path) => queueOfElement(path) !== queue)) return excess <= FORWARD_BYTES ? FORWARD : undefined;
  // One successor takes the place of the job's element. More would make the queue grow, and a dead letter is none.
  if (stored.successors > 1 || puts.some((path) => path.startsWith(`${queue}/${QUEUE.deadLetters}/`))) return undefined;
  return (stored.successors === 1 ? excess : stored.bytes) <= SMALL_RESULT ? RESULT : undefined;
}

export interface Advance extends Right {
  take(): void;
}

interface Job {
  readonly queue: string;
  readonly bytes: number;
}

/** A session that has asked for an advance. */
interface Borrower {
  /** By the path of their claims. */
  readonly jobs: Map<string, Job>;
  held: number;
  taken: number;
}

export class Advances {
  readonly #out: Outstanding;
  readonly #borrowers = new LongMap<Borrower>();
  /** The borrower that holds each claim, and what was taken with its announcement. */
  readonly #holders = new Map<string, Borrower>();
  readonly #taken = new Map<string, Stored>();
  readonly #announced = new LongMap<string>();

  constructor(out: Outstanding) {
    this.#out = out;
  }

  /** The session's next writes are those of the claim at `path`. Any other path ends that. */
  announce(session: Long, path: string): void {
    if (this.#jobAt(path) === undefined) this.#announced.delete(session);
    else this.#announced.set(session, path);
  }

  /** The advance for a transaction that adds `bytes` of data, if it is entitled to one. */
  offer(session: Long, changes: readonly Change[], bytes: number): Advance | undefined {
    // A completion has already counted its element, so all that it adds is an excess.
    const completed = changes.map(({ path }) => claimAt(path)).find(Boolean);
    if (completed !== undefined) {
      const stored = storedWith(NOTHING, completed.queue, changes, sumOf(changes.filter((one) => one.bytes > 0)));
      const right = rightToExceed(changes, completed.queue, stored, bytes);
      return right && { ...right, take: () => {} };
    }
    const claim = this.#announced.get(session);
    if (claim !== undefined) {
      const job = this.#jobAt(claim);
      if (job === undefined || !this.#out.has(claim)) return undefined;
      const taken = storedWith(this.#taken.get(claim) ?? NOTHING, job.queue, changes, bytes);
      const excess = taken.bytes - job.bytes;
      const right = excess > 0 ? rightToExceed(changes, job.queue, taken, excess) : ADVANCE;
      return right && { ...right, take: () => this.#taken.set(claim, taken) };
    }
    const borrower = this.#borrowerOf(session);
    if (borrower.taken + bytes > borrower.held) return undefined;
    const largest = changes.reduce((a, b) => (b.bytes > a.bytes ? b : a));
    for (const job of borrower.jobs.values()) {
      // A write to the job's own queue most likely comes from a producer.
      if (bytes <= job.bytes && !largest.path.startsWith(`${job.queue}/`))
        return { ...SESSION_ADVANCE, take: () => (borrower.taken += bytes) };
    }
    return undefined;
  }

  /** Follows the claims in an accepted transaction of `session`. */
  accepted(session: Long, changes: readonly Change[]): void {
    if (this.#borrowers.size === 0 && this.#taken.size === 0) return;
    const borrower = this.#borrowers.get(session);
    for (const { path, how } of changes) {
      if (how === 'deleted') this.#end(path);
      else if (how === 'ephemeral' && borrower !== undefined) this.#add(borrower, path);
    }
  }

  closed(session: Long): void {
    this.#borrowers.delete(session);
    this.#announced.delete(session);
  }

  #borrowerOf(session: Long): Borrower {
    let borrower = this.#borrowers.get(session);
    if (borrower !== undefined) return borrower;
    this.#borrowers.set(session, (borrower = { jobs: new Map(), held: 0, taken: 0 }));
    for (const path of this.#out.ephemerals(session)) this.#add(borrower, path);
    return borrower;
  }

  #add(borrower: Borrower, path: string): void {
    const job = this.#jobAt(path);
    if (job === undefined || this.#holders.has(path)) return;
    this.#holders.set(path, borrower);
    borrower.jobs.set(path, job);
    borrower.held += job.bytes;
  }

  #end(path: string): void {
    this.#taken.delete(path);
    const borrower = this.#holders.get(path);
    if (borrower === undefined) return;
    const { bytes } = borrower.jobs.get(path)!;
    this.#holders.delete(path);
    borrower.jobs.delete(path);
    borrower.held -= bytes;
    borrower.taken = Math.max(0, borrower.taken - bytes);
  }

  /** Undefined unless `path` is that of a claim whose element exists. */
  #jobAt(path: string): Job | undefined {
    const claim = claimAt(path);
    const element = claim && this.#out.find(claim.element);
    if (!element) return undefined;
    return { queue: claim.queue, bytes: ZNODE_BYTES + element.path.length + (element.data?.length ?? 0) };
  }
}
