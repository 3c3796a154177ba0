import { ZabError } from '../model/errors.ts';
import type { Clock } from '../seams/clock.ts';
import { MultiError } from '../session/answers.ts';
import type { DataInput, MultiOperation, MultiResult, Session } from '../session/api.ts';
import { Fifo } from '../util/fifo.ts';
import { getOrAdd } from '../util/get-or-add.ts';
import { confirming } from './lease.ts';
import { makeFolder } from './locks/line.ts';
import { inFolder, remove, uniqueId } from './own-znode.ts';
import { abortable, connected } from './waits.ts';

/** An ephemeral znode whose version counts the transactions that were made with it. */
interface Mark {
  readonly path: string;
  version: number;
  /** Whether the znode is known to exist. */
  exists: boolean;
}

/** A call that waits for a mark. */
interface Waiter {
  readonly get: (mark: Mark) => void;
  hasGivenUp: boolean;
}

/** Transactions of one session and folder that may be under way at a time. The others wait. */
const MARKS = 32;

const pools = new WeakMap<Session, Map<string, ExactlyOnce>>();

/**
 * Carries out transactions of a session exactly once each, although their answers may be lost. Each
 * one also sets the data of a mark, at the version that the mark must have. When the answer is lost
 * the same transaction is sent again: it is refused at the mark if the first one was carried out.
 */
export class ExactlyOnce {
  readonly #session: Session;
  readonly #folder: string;
  readonly #clock: Clock;
  readonly #data: DataInput;
  readonly #free: Mark[] = [];
  readonly #waiting = new Fifo<Waiter>();
  #marks = 0;

  private constructor(session: Session, folder: string, clock: Clock, data: DataInput) {
    this.#session = session;
    this.#folder = folder;
    this.#clock = clock;
    this.#data = data;
  }

  /**
   * The marks of a session are ephemeral znodes in `folder`. If it is missing it is made, with `data`.
   */
  static of(session: Session, folder: string, clock: Clock, data: DataInput = ''): ExactlyOnce {
    const folders = getOrAdd(pools, session, () => new Map());
    return getOrAdd(folders, folder, () => new ExactlyOnce(session, folder, clock, data));
  }

  /**
   * Resolves when the transaction has been carried out: to its results, or to null if they were lost.
   * Rejects as `Session.multi` does. The outcome is `unknown` only if `signal` was aborted, or the
   * session has ended, after an answer was lost.
   */
  async multi(operations: readonly MultiOperation[], signal?: AbortSignal): Promise<readonly MultiResult[] | null> {
    const next = this.#next(signal);
    // Without a turn of its own, so that transactions are sent in the order of the calls.
    const mark = next instanceof Promise ? await next : next;
    try {
      const results = await this.#carryOut(mark, operations, signal);
      this.#giveBack(mark);
      return results;
    } catch (error) {
      const isIntact = error instanceof ZabError && error.outcome === 'not-done' && error.path !== mark.path;
      if (isIntact) this.#giveBack(mark);
      else this.#drop(mark);
      throw error;
    }
  }

  async #carryOut(mark: Mark, operations: readonly MultiOperation[], signal?: AbortSignal): Promise<readonly MultiResult[] | null> {
    for (let isLost = false; ; ) {
      let making: Promise<ZabError | null> | null = null;
      try {
        await connected(this.#session, signal);
        // Sent together with the transaction, so that the first one takes no longer than the next.
        if (!mark.exists) making = this.#make(mark);
        const count: MultiOperation = { type: 'setData', path: mark.path, data: null, version: mark.version };
        const [, ...results] = await confirming(this.#session, this.#session.multi([count, ...operations], { signal }));
        used(mark);
        return results;
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        isLost ||= error.outcome === 'unknown';
        if (error.code === 'CONNECTION_LOSS') continue;
        if (!(error instanceof MultiError)) throw isLost ? lost(error) : error;
        const [ofMark, ...results] = error.results;
        if (ofMark === null) {
          mark.exists = true;
          throw refused(results);
        }
        if (ofMark.code === 'BAD_VERSION' && isLost) {
          used(mark);
          return null;
        }
        // The mark was deleted, and what it knew of a lost answer is gone.
        if (ofMark.code !== 'NO_NODE' || (mark.exists && isLost)) throw isLost ? lost(ofMark) : ofMark;
        mark.exists = false;
        mark.version = 0;
        await this.#makeRoom(await making, signal);
      }
    }
  }

  /** Resolves to the error, if there is one. */
  async #make(mark: Mark): Promise<ZabError | null> {
    try {
      await this.#session.create(mark.path, null, { mode: 'ephemeral' });
      return null;
    } catch (error) {
      if (error instanceof ZabError) return error;
      throw error;
    }
  }

  /** Makes the folder if a mark could not be made without it. */
  async #makeRoom(reason: ZabError | null, signal?: AbortSignal): Promise<void> {
    if (reason?.code === 'NO_NODE') await makeFolder(this.#session, this.#folder, signal, this.#data);
    else if (reason !== null && reason.code !== 'NODE_EXISTS') throw reason;
  }

  /** A mark that is free, a new one, or the next one that another call gives back. */
  #next(signal?: AbortSignal): Mark | Promise<Mark> {
    const free = this.#free.pop();
    if (free !== undefined) return free;
    if (this.#marks < MARKS) return this.#newMark();
    return abortable<Mark>(signal, (resolve) => {
      const waiter: Waiter = { get: resolve, hasGivenUp: false };
      this.#waiting.push(waiter);
      return () => {
        waiter.hasGivenUp = true;
      };
    });
  }

  #newMark(): Mark {
    this.#marks++;
    const path = inFolder(this.#folder, `mark-${uniqueId(this.#session, this.#clock.wall())}`);
    return { path, version: 0, exists: false };
  }

  #giveBack(mark: Mark): void {
    for (let next = this.#waiting.shift(); next !== undefined; next = this.#waiting.shift()) {
      if (!next.hasGivenUp) return next.get(mark);
    }
    this.#free.push(mark);
  }

  /** The version of the mark is unknown, so a new one takes its place. */
  #drop(mark: Mark): void {
    remove(this.#session, mark.path).catch(() => {});
    this.#marks--;
    if (this.#waiting.length > 0) this.#giveBack(this.#newMark());
  }
}

function used(mark: Mark): void {
  mark.exists = true;
  mark.version++;
}

/** The error of operations of which one was refused. */
export function refused(results: readonly (ZabError | null)[]): MultiError {
  const part = results.findIndex((result) => result !== null);
  return new MultiError(results[part]!, part, results);
}

function lost(cause: ZabError): ZabError {
  const what = `${cause.code}: the answer to a transaction was lost, so whether it was carried out is unknown`;
  return new ZabError(cause.code, what, 'unknown', cause.path, { cause });
}
