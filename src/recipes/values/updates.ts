import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { inSession } from '../in-session.ts';
import { abortable, retryOnConnectionLoss, withWaitOptions } from '../waits.ts';
import { PendingUpdate, type UpdateResult, type Updater } from './pending-update.ts';
import type { Stored, ValueZnode } from './value-znode.ts';

/** The value after a change. */
type Applied<T> = readonly [change: PendingUpdate<T>, result: Stored<T>];

/** How long a batch waits for async functions, in ms. */
const BATCH_TIMEOUT = 250;

/**
 * Applies updates to a contended value. Updates that arrive during a write are applied in sequence and written as one
 * batch, so many cost as much as one.
 *
 * A batch proceeds without a slow async function. Its result joins a later batch if the value is unchanged. Otherwise
 * the function is called again, and that batch waits twice as long as the function took.
 */
export class Updates<T> {
  readonly #source: Session | KeptSession;
  readonly #znode: ValueZnode<T>;
  readonly #clock: Clock;
  readonly #waiting = new Set<PendingUpdate<T>>();
  /** Aborted when no call is waiting. */
  #round = new AbortController();
  /** The async function that the batch is waiting for, and a way to skip it. */
  #awaited: { readonly change: PendingUpdate<T>; readonly skip: () => void } | undefined;
  #isRunning = false;

  constructor(source: Session | KeptSession, znode: ValueZnode<T>, clock: Clock) {
    this.#source = source;
    this.#znode = znode;
    this.#clock = clock;
  }

  /** Resolves to the value after this update. Internal functions need no async context, which is faster. */
  submit(updater: Updater<T>, options: WaitOptions | undefined, needsContext: boolean): Promise<T> {
    const { path } = this.#znode;
    let change: PendingUpdate<T> | undefined;
    const cause = (): string | undefined => {
      if (change?.isPending)
        return change.took > 0
          ? 'the value kept changing before the update function returned'
          : 'the update function has not returned';
      return this.#awaited && 'waiting for the function of another update';
    };
    return withWaitOptions({ clock: this.#clock, source: this.#source, path, cause }, options, async ({ signal }) => {
      try {
        return await abortable<T>(signal, (resolve, reject) => {
          const own = new PendingUpdate(updater, this.#znode, resolve, reject);
          if (needsContext) own.captureContext();
          change = own;
          this.#add(own);
          return () => this.#forget(own);
        });
      } catch (error) {
        if (!change?.isSent || !(error instanceof ZabError) || error.code !== 'ABORTED') throw error;
        const message = `ABORTED ${path}: the update was sent and may still be applied`;
        throw new ZabError('ABORTED', message, 'unknown', path, { cause: error.cause });
      }
    });
  }

  #add(change: PendingUpdate<T>): void {
    this.#waiting.add(change);
    if (!this.#isRunning) this.#run();
  }

  #forget(change: PendingUpdate<T>): void {
    change.isOver = true;
    if (this.#awaited?.change === change) this.#awaited.skip();
    this.#waiting.delete(change);
    if (this.#waiting.size === 0) this.#round.abort();
  }

  async #run(): Promise<void> {
    this.#isRunning = true;
    while (this.#waiting.size > 0) {
      this.#round = new AbortController();
      const { signal } = this.#round;
      try {
        await inSession(this.#source, signal, (session) => this.#write(session, signal));
      } catch (error) {
        // All calls of this round were aborted. Those now waiting arrived later.
        if (signal.aborted) continue;
        const isUnknown = error instanceof ZabError && error.outcome === 'unknown';
        // Updates that were not part of a lost transaction go into the next one.
        for (const change of [...this.#waiting]) if (change.isSent || !isUnknown) change.reject(error);
      }
    }
    this.#isRunning = false;
  }

  /** Reads the value, then applies and writes the updates that are waiting by then. */
  async #write(session: Session, signal: AbortSignal): Promise<void> {
    for (;;) {
      const found = await this.#znode.inspect(session, signal);
      const applied = await this.#applyAll(found);
      // Later results include the update of a caller that has since aborted.
      const gap = applied.findIndex(([change]) => change.isOver);
      if (gap >= 0) applied.length = gap;
      const last = applied.at(-1);
      if (last === undefined) return;
      for (const [change] of applied) change.isSent = true;
      try {
        if (await this.#znode.write(session, last[1].data, found, signal)) {
          for (const [change, { value }] of applied) change.resolve(value);
          return;
        }
      } catch (error) {
        if (error instanceof ZabError && error.outcome === 'not-done')
          for (const [change] of applied) change.isSent = false;
        throw error;
      }
      for (const [change] of applied) change.isSent = false;
      // Another client won the race. This session's server might not have its write yet.
      await retryOnConnectionLoss(session, signal, () => session.sync(this.#znode.path, { signal }));
    }
  }

  /** Skips updates that fail or are slow. */
  async #applyAll(found: Stored<T>): Promise<Applied<T>[]> {
    const applied: Applied<T>[] = [];
    let current = found;
    let firstWait: number | undefined;
    for (const change of [...this.#waiting]) {
      if (firstWait !== undefined && applied.length > 0 && this.#clock.now() - firstWait >= BATCH_TIMEOUT) break;
      const outcome = change.apply(current);
      let result = outcome instanceof Promise ? await outcome : outcome;
      if (result !== undefined && 'later' in result) {
        firstWait ??= this.#clock.now();
        result = await this.#inTime(change, result.later);
      }
      if (result !== undefined) applied.push([change, result]);
      // A skipped function might have mutated its argument.
      current = result ?? this.#znode.copyOf(current);
    }
    return applied;
  }

  /**
   * The result of an async function, or undefined if the batch proceeds without it. The update is then queued again
   * when the function returns.
   */
  #inTime(change: PendingUpdate<T>, later: Promise<UpdateResult<T>>): Promise<UpdateResult<T>> {
    const clock = this.#clock;
    const begun = clock.now();
    return abortable<UpdateResult<T>>(undefined, (resolve) => {
      const skip = (): void => {
        this.#waiting.delete(change);
        resolve(undefined);
      };
      const timer = clock.setTimer(Math.max(BATCH_TIMEOUT, 2 * change.took), skip);
      this.#awaited = { change, skip };
      later.then((result) => {
        change.took = Math.max(change.took, clock.now() - begun);
        if (this.#waiting.has(change)) resolve(result);
        else if (!change.isOver) this.#add(change);
      });
      if (change.isOver) skip();
      return () => {
        clock.clearTimer(timer);
        this.#awaited = undefined;
      };
    });
  }
}
