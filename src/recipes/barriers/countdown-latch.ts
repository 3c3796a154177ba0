import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument, checkedTarget } from '../../client/session/arguments.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { type Fence, fencedMulti, fenceOf, type WriteOptions } from '../runtime/fence.ts';
import { checkedLength } from '../runtime/options.ts';
import { hasCode, isTransient, sentOnce } from '../runtime/retry.ts';
import { watchStat } from '../runtime/watches/watched-state.ts';
import { CONFLICT, compareAndSet, queueUnder } from '../runtime/writer/compare-and-set.ts';
import { childPath, uniqueId } from '../runtime/znodes/own-znode.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { dataAt } from '../runtime/znodes/reads.ts';
import { BarrierCalls, type BarrierOptions } from './calls.ts';

/** Options of {@link CountdownLatch.countDown}. */
export interface CountOptions extends WriteOptions {
  /**
   * An idempotency key. Each name counts once, so another process can redo the work of one that crashed.
   *
   * @default a unique name for each call
   */
  readonly name?: string | undefined;
}

/** The attempts of one countdown. */
interface Attempts {
  readonly fence: Fence | undefined;
  mayHaveCounted: boolean;
}

interface LatchState {
  readonly left: number;
  readonly version: number;
}

/**
 * Blocks clients until it has been counted down `count` times. The latch opens once and stays open.
 *
 * The znode at `path` holds the remaining and the total count, as in `2/3`, and has one child per countdown. The last
 * countdown also creates the child `open`, so waiting clients are woken only once.
 */
export class CountdownLatch {
  readonly #calls: BarrierCalls;
  readonly #path: string;
  readonly #count: number;

  constructor(source: Session | KeptSession, path: string, count: number, options: BarrierOptions = {}) {
    this.#calls = new BarrierCalls(source, path, options);
    this.#path = checkedTarget(checkedLength('a path', path));
    if (!Number.isInteger(count) || count < 1)
      throw badArgument(`the count must be a positive integer, not ${show(count)}`, path);
    this.#count = count;
  }

  /** Decrements the count and resolves to the remaining count. Has no effect at zero. */
  async countDown(options: CountOptions = {}): Promise<number> {
    const { name } = options ?? {};
    if (name !== undefined) this.#recordOf(checkedLength('a name', name));
    let record: string | undefined;
    const attempts: Attempts = { mayHaveCounted: false, fence: fenceOf(options?.fence, this.#path) };
    const counting = this.#calls.write(
      options,
      (session, signal) => {
        record ??= this.#recordOf(name ?? uniqueId(session, this.#calls.clock.wall()));
        const own = record;
        return compareAndSet(session, {
          queue: queueUnder(this.#path),
          signal,
          read: () => this.#readOrCreate(session, signal),
          write: (state) => this.#decrement(session, state, own, attempts, signal),
        });
      },
      'name',
    );
    return counting.catch((error: unknown) => {
      if (!attempts.mayHaveCounted || !(error instanceof ZabError) || error.outcome === 'unknown') throw error;
      const message = `${error.message}; an earlier attempt may have counted`;
      throw new ZabError(error.code, message, 'unknown', this.#path, { cause: error });
    });
  }

  /** Resolves to the remaining count. */
  left(options?: WaitOptions): Promise<number> {
    return this.#calls.run(
      options,
      async (session, signal) => (await this.#read(session, signal))?.left ?? this.#count,
    );
  }

  /** Resolves when the count is zero. */
  wait(options?: WaitOptions): Promise<void> {
    const pass = async (session: Session, signal: AbortSignal): Promise<void> => {
      for (;;) {
        const { stat, changed } = await watchStat(session, this.#openPath, signal);
        // Read the count too, because `open` might have been deleted.
        const state = await this.#read(session, signal);
        if (stat !== null || state?.left === 0 || (await changed())) return;
      }
    };
    return this.#calls.run(options, pass, () => `fewer than ${this.#count} counts were seen`);
  }

  get #openPath(): string {
    return childPath(this.#path, 'open');
  }

  /** The path of the znode that records a countdown. */
  #recordOf(name: string): string {
    if (String(name).includes('/'))
      throw badArgument(`the name of a count must not contain a slash: ${show(name)}`, this.#path);
    return checkedTarget(childPath(this.#path, `count-${name}`));
  }

  async #decrement(
    session: Session,
    state: LatchState,
    record: string,
    attempts: Attempts,
    signal: AbortSignal,
  ): Promise<number | typeof CONFLICT> {
    const left = state.left - 1;
    if (left < 0) return 0;
    const operations: MultiOperation[] = [
      { type: 'create', path: record },
      { type: 'setData', path: this.#path, data: `${left}/${this.#count}`, version: state.version },
    ];
    if (left === 0) operations.push({ type: 'create', path: this.#openPath });
    try {
      await sentOnce(session, signal, () => fencedMulti(session, attempts.fence, operations, signal));
      return left;
    } catch (error) {
      if (!(error instanceof ZabError)) throw error;
      attempts.mayHaveCounted ||= error.outcome === 'unknown';
      // Already counted, possibly by an earlier attempt whose reply was lost.
      if (error.code === 'NODE_EXISTS') return (await this.#read(session, signal))?.left ?? 0;
      if (!isTransient(error) && !hasCode(error, 'BAD_VERSION', 'NO_NODE')) throw error;
      return CONFLICT;
    }
  }

  async #readOrCreate(session: Session, signal: AbortSignal): Promise<LatchState> {
    for (;;) {
      const state = await this.#read(session, signal);
      if (state !== undefined) return state;
      await createParent(session, this.#path, signal, `${this.#count}/${this.#count}`);
    }
  }

  /** Undefined if the latch does not exist yet. Throws BAD_ARGUMENTS if the znode is not this latch. */
  async #read(session: Session, signal: AbortSignal): Promise<LatchState | undefined> {
    const znode = await dataAt(session, this.#path, signal);
    if (znode === undefined) return undefined;
    const [, left, count] = /^(\d+)\/(\d+)$/.exec(znode.text()) ?? [];
    if (count === undefined) throw badArgument('this znode is not a latch', this.#path);
    if (Number(count) !== this.#count)
      throw badArgument(`the latch has a count of ${count}, not ${this.#count}`, this.#path);
    return { left: Number(left), version: znode.stat.version };
  }
}
markWrites(CountdownLatch.prototype, 'countDown');
