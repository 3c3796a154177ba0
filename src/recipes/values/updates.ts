import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { abortable } from '../../async/waits.ts';
import { ZabError } from '../../model/errors.ts';
import type { Clock } from '../../seams/clock.ts';
import { getOrAdd } from '../../util/get-or-add.ts';
import { CONFLICT, compareAndSet, queueUnder } from '../compare-and-set.ts';
import { inSession } from '../in-session.ts';
import { isUnknown } from '../retry.ts';
import { withWaitOptions } from '../waits.ts';
import type { Stored } from './codecs.ts';
import { PendingUpdate, type UpdateResult, type Updater } from './pending-update.ts';
import { type Snapshot, snapshotOf, type ValueZnode } from './value-znode.ts';

/** The value after a change. */
type Applied = readonly [change: PendingUpdate, result: Stored<unknown>];

/** How long a batch waits for async functions, in ms. */
const BATCH_TIMEOUT = 250;

/** The paths that have updates in progress. All recipe objects of a session or kept session share them. */
const running = new WeakMap<Session | KeptSession, Map<string, Updates>>();

/** Resolves to the value after this update. Internal functions need no async context, which is faster. */
export function submitUpdate<T, Input>(
  source: Session | KeptSession,
  znode: ValueZnode<T, Input>,
  updater: Updater<T, Input>,
  options: WaitOptions | undefined,
  needsContext: boolean,
): Promise<T> {
  const { path, clock } = znode;
  let change: PendingUpdate | undefined;
  const cause = (): string | undefined => {
    if (change?.isPending)
      return change.took > 0
        ? 'the value kept changing before the update function returned'
        : 'the update function has not returned';
    return running.get(source)?.get(path)?.isAwaiting ? 'waiting for the function of another update' : undefined;
  };
  return withWaitOptions({ clock, source, path, cause, isWrite: true }, options, async ({ signal }) => {
    try {
      return (await abortable<unknown>(signal, (resolve, reject) => {
        const own = new PendingUpdate(updater as Updater<unknown, unknown>, znode, resolve, reject);
        if (needsContext) own.captureContext();
        change = own;
        Updates.add(source, own);
        return () => {
          own.isOver = true;
          running.get(source)?.get(path)?.forget(own);
        };
      })) as T;
    } catch (error) {
      if (!change?.isSent || !(error instanceof ZabError) || error.code !== 'ABORTED') throw error;
      const message = `ABORTED ${path}: the update was sent and may still be applied`;
      throw new ZabError('ABORTED', message, 'unknown', path, { cause: error.cause });
    }
  });
}

/**
 * Applies updates to a contended value. Updates that arrive during a write are applied in sequence and written as one
 * batch, so many cost as much as one.
 *
 * A batch proceeds without a slow async function. Its result joins a later batch if the value is unchanged. Otherwise
 * the function is called again, and that batch waits twice as long as the function took.
 */
class Updates {
  readonly #source: Session | KeptSession;
  readonly #path: string;
  readonly #clock: Clock;
  readonly #waiting = new Set<PendingUpdate>();
  /** Aborted when no call is waiting. */
  #round = new AbortController();
  /** The async function that the batch is waiting for, and a way to skip it. */
  #awaited: { readonly change: PendingUpdate; readonly skip: () => void } | undefined;

  private constructor(source: Session | KeptSession, path: string, clock: Clock) {
    this.#source = source;
    this.#path = path;
    this.#clock = clock;
  }

  static add(source: Session | KeptSession, change: PendingUpdate): void {
    const { path, clock } = change.znode;
    const paths = getOrAdd(running, source, () => new Map<string, Updates>());
    const isNew = !paths.has(path);
    const updates = getOrAdd(paths, path, () => new Updates(source, path, clock));
    updates.#waiting.add(change);
    if (isNew) updates.#run();
  }

  get isAwaiting(): boolean {
    return this.#awaited !== undefined;
  }

  forget(change: PendingUpdate): void {
    if (this.#awaited?.change === change) this.#awaited.skip();
    this.#waiting.delete(change);
    if (this.#waiting.size === 0) this.#round.abort();
  }

  async #run(): Promise<void> {
    while (this.#waiting.size > 0) {
      this.#round = new AbortController();
      const { signal } = this.#round;
      try {
        await inSession(this.#source, signal, (session) =>
          compareAndSet(session, {
            queue: queueUnder(this.#path),
            signal,
            read: () => snapshotOf(session, this.#path, signal),
            write: (found) => this.#write(session, found, signal),
          }),
        );
      } catch (error) {
        // All calls of this round were aborted. Those now waiting arrived later.
        if (signal.aborted) continue;
        // Updates that were not part of a lost transaction go into the next one.
        for (const change of [...this.#waiting]) if (change.isSent || !isUnknown(error)) change.reject(error);
      }
    }
    running.get(this.#source)?.delete(this.#path);
  }

  /** Applies and writes the updates that are waiting. */
  async #write(session: Session, found: Snapshot, signal: AbortSignal): Promise<undefined | typeof CONFLICT> {
    const applied = await this.#applyAll(found);
    // Later results include the update of a caller that has since aborted.
    const gap = applied.findIndex(([change]) => change.isOver);
    if (gap >= 0) applied.length = gap;
    const last = applied.at(-1);
    if (last === undefined) return;
    // The first update was computed from its own initial value, if the znode is missing.
    const [[first]] = applied;
    for (const [change] of applied) change.isSent = true;
    try {
      if (await first.znode.write(session, last[1].data, found, signal)) {
        for (const [change, { value }] of applied) change.resolve(value);
        return;
      }
    } catch (error) {
      if (!(error instanceof ZabError) || error.outcome !== 'not-done') throw error;
      for (const [change] of applied) change.isSent = false;
      if (error.code !== 'BAD_ARGUMENTS' && error.code !== 'QUOTA_EXCEEDED') throw error;
      // A value that is too large must fail only the update that produced it.
      if (applied.length === 1) first.reject(error);
      else for (const [change] of applied) change.isAlone = true;
      return;
    }
    for (const [change] of applied) change.isSent = false;
    return CONFLICT;
  }

  /** Skips updates that fail or are slow. */
  async #applyAll({ data }: Snapshot): Promise<Applied[]> {
    const applied: Applied[] = [];
    let firstWait: number | undefined;
    for (const change of [...this.#waiting]) {
      if (applied.length > 0) {
        if (change.isAlone || applied[0][0].isAlone) break;
        if (firstWait !== undefined && this.#clock.now() - firstWait >= BATCH_TIMEOUT) break;
      }
      const outcome = change.apply(applied.length === 0 ? data : applied[applied.length - 1][1].data);
      let result = outcome instanceof Promise ? await outcome : outcome;
      if (result !== undefined && 'later' in result) {
        firstWait ??= this.#clock.now();
        result = await this.#inTime(change, result.later);
      }
      if (result !== undefined) applied.push([change, result]);
    }
    return applied;
  }

  /**
   * The result of an async function, or undefined if the batch proceeds without it. The update is then queued again
   * when the function returns.
   */
  #inTime(change: PendingUpdate, later: Promise<UpdateResult>): Promise<UpdateResult> {
    const clock = this.#clock;
    const begun = clock.now();
    return abortable<UpdateResult>(undefined, (resolve) => {
      const skip = (): void => {
        this.#waiting.delete(change);
        resolve(undefined);
      };
      const timer = clock.setTimer(Math.max(BATCH_TIMEOUT, 2 * change.took), skip);
      this.#awaited = { change, skip };
      later.then((result) => {
        change.took = Math.max(change.took, clock.now() - begun);
        if (this.#waiting.has(change)) resolve(result);
        else if (!change.isOver) Updates.add(this.#source, change);
      });
      if (change.isOver) skip();
      return () => {
        clock.clearTimer(timer);
        this.#awaited = undefined;
      };
    });
  }
}
