import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { badArgument, checkedTarget, show } from '../../session/arguments.ts';
import { makeFolder } from '../directories.ts';
import type { KeptSession } from '../kept-session.ts';
import { inFolder, uniqueId } from '../own-znode.ts';
import { Sentinel } from '../sentinel.ts';
import { checkedWait, steadily, unlessGivenUp, type WaitOptions } from '../waits.ts';
import { type BarrierOptions, Calls } from './calls.ts';
import { inTurn } from './in-turn.ts';

export interface CountOptions extends WaitOptions {
  /**
   * What is counted. The same name counts once, so that another process can repeat the work of one
   * that has died. @default a new name for each call
   */
  readonly name?: string;
}

interface LatchState {
  readonly left: number;
  readonly version: number;
}

/**
 * Clients wait until `count` things have been counted. The latch opens once and stays open.
 *
 * The znode at `path` has the number of counts that are left and the number of all, as `2/3`, and a
 * child for each that was made. The last count also creates the child `open`, so that the waits are
 * woken once and not by each count.
 */
export class CountdownLatch {
  readonly #calls: Calls;
  readonly #path: string;
  readonly #count: number;

  constructor(source: Session | KeptSession, path: string, count: number, options: BarrierOptions = {}) {
    this.#calls = new Calls(source, path, options);
    this.#path = checkedTarget(path);
    if (!Number.isInteger(count) || count < 1)
      throw badArgument(`the count must be a whole number from 1, not ${show(count)}`, path);
    this.#count = count;
  }

  /** Counts, and resolves to how many counts are left. Does nothing when none is left. */
  async countDown(options: CountOptions = {}): Promise<number> {
    const { name } = checkedWait(options, this.#path);
    if (name !== undefined) this.#markOf(name);
    let mark: string | undefined;
    return this.#calls.run(options, (session, signal) => {
      mark ??= this.#markOf(name ?? uniqueId(session, this.#calls.clock.wall()));
      const own = mark;
      // Counts that are in flight together conflict, and all but one would have to be repeated.
      return inTurn(session, this.#path, signal, () => this.#countOnce(session, own, signal));
    });
  }

  /** How many counts are left. */
  left(options?: WaitOptions): Promise<number> {
    return this.#calls.run(
      options,
      async (session, signal) => (await this.#read(session, signal))?.left ?? this.#count,
    );
  }

  /** Resolves when no count is left. */
  wait(options?: WaitOptions): Promise<void> {
    const pass = async (session: Session, signal: AbortSignal): Promise<void> => {
      using opened = new Sentinel(session, this.#openPath);
      for (;;) {
        const stat = await opened.look(signal);
        // The count is read too, because somebody may have deleted `open`.
        const state = await this.#read(session, signal);
        if (stat !== null || state?.left === 0 || (await opened.next(signal)) === 'created') return;
      }
    };
    return this.#calls.run(options, pass, () => `fewer than ${this.#count} counts were seen`);
  }

  get #openPath(): string {
    return inFolder(this.#path, 'open');
  }

  /** The path of the znode that stands for a count. */
  #markOf(name: string): string {
    if (String(name).includes('/'))
      throw badArgument(`the name of a count must have no slash, unlike ${show(name)}`, this.#path);
    return checkedTarget(inFolder(this.#path, `count-${name}`));
  }

  async #countOnce(session: Session, mark: string, signal: AbortSignal): Promise<number> {
    for (;;) {
      const state = await this.#read(session, signal);
      if (state === undefined) {
        await makeFolder(session, this.#path, signal, `${this.#count}/${this.#count}`);
        continue;
      }
      const left = state.left - 1;
      if (left < 0) return 0;
      const operations: MultiOperation[] = [
        { type: 'create', path: mark },
        { type: 'setData', path: this.#path, data: `${left}/${this.#count}`, version: state.version },
      ];
      if (left === 0) operations.push({ type: 'create', path: this.#openPath });
      try {
        await unlessGivenUp(session, undefined, session.multi(operations, { signal }));
        return left;
      } catch (error) {
        if (!(error instanceof ZabError)) throw error;
        // Counted before, perhaps by an earlier try whose answer was lost.
        if (error.code === 'NODE_EXISTS') return (await this.#read(session, signal))?.left ?? 0;
        if (!['BAD_VERSION', 'NO_NODE', 'CONNECTION_LOSS'].includes(error.code)) throw error;
      }
    }
  }

  /** Undefined if there is no latch yet. Throws BAD_ARGUMENTS if another one or something else is there. */
  async #read(session: Session, signal: AbortSignal): Promise<LatchState | undefined> {
    try {
      const znode = await steadily(session, signal, () => session.getData(this.#path, { signal }));
      const [, left, count] = /^(\d+)\/(\d+)$/.exec(znode.text()) ?? [];
      if (count === undefined) throw badArgument('this znode is no latch', this.#path);
      if (Number(count) !== this.#count)
        throw badArgument(`the latch has a count of ${count}, not ${this.#count}`, this.#path);
      return { left: Number(left), version: znode.stat.version };
    } catch (error) {
      if (error instanceof ZabError && error.code === 'NO_NODE') return undefined;
      throw error;
    }
  }
}
