import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { warnOfUnknown } from '../../base/util/unknown-options.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { WRITE_OPTIONS } from '../runtime/waits.ts';
import { Batcher, type Target } from '../runtime/writer/batcher.ts';
import { CONFLICT, compareAndSet, queueUnder } from '../runtime/writer/compare-and-set.ts';
import type { Round } from '../runtime/writer/round.ts';
import type { Stored } from './codecs.ts';
import { type Change, PendingUpdate, type UpdateResult } from './pending-update.ts';
import { type Snapshot, snapshotOf, type ValueZnode } from './value-znode.ts';

/** The value after a change. */
type Applied = readonly [change: PendingUpdate, result: Stored<unknown>];

/** How long a batch waits for async functions, in ms. */
const BATCH_TIMEOUT = 250;

/** The paths that have writes in progress. All recipe objects of a session or kept session share them. */
const running = new WeakMap<Session | KeptSession, Map<string, Updates>>();

/** Resolves to the value after an update, and otherwise to whether the data was written. */
export async function submitChange<T, Input>(
  source: Session | KeptSession,
  znode: ValueZnode<T, Input>,
  change: Change<T, Input>,
  options: WriteOptions | undefined,
): Promise<unknown> {
  const { path, clock } = znode;
  warnOfUnknown('A write of a value', options, WRITE_OPTIONS);
  const paths = getOrAdd(running, source, () => new Map<string, Updates>());
  const updates = paths.get(path) ?? new Updates(source, path, clock);
  const call = new PendingUpdate(
    znode,
    change as Change<unknown, unknown>,
    { clock, source, path },
    options,
    updates.isAwaiting,
  );
  updates.batcher.submit(call);
  if (!call.isOver) paths.set(path, updates);
  return call.result;
}

/**
 * The writes of one value. Those of a batch are applied in sequence, and only the last result is stored.
 *
 * A batch proceeds without a slow async function. Its result joins a later batch if the value is unchanged. Otherwise
 * the function is called again, and that batch waits twice as long as the function took.
 */
class Updates implements Target<PendingUpdate> {
  readonly batcher = new Batcher<PendingUpdate>(this);
  readonly #source: Session | KeptSession;
  #isAwaiting = false;

  constructor(
    source: Session | KeptSession,
    readonly path: string,
    readonly clock: Clock,
  ) {
    this.#source = source;
  }

  /** Whether the batch is waiting for an async function. */
  readonly isAwaiting = (): boolean => this.#isAwaiting;

  source(): Session | KeptSession {
    return this.#source;
  }

  isShareable(): boolean {
    return false;
  }

  explain(error: unknown): unknown {
    return error;
  }

  idle(): void {
    const paths = running.get(this.#source);
    if (paths?.get(this.path) === this) paths.delete(this.path);
  }

  write(session: Session, round: Round<PendingUpdate>): Promise<unknown> {
    const { signal } = round;
    if (round.isBlind) return this.#send(session, round, undefined);
    return compareAndSet(session, {
      queue: queueUnder(this.path),
      signal,
      read: () => snapshotOf(session, this.path, signal),
      write: (found) => this.#send(session, round, found),
    });
  }

  async #send(
    session: Session,
    round: Round<PendingUpdate>,
    found: Snapshot | undefined,
  ): Promise<undefined | typeof CONFLICT> {
    const applied = await this.#applyAll(round.select(session), found);
    // Later results include the update of a caller that has since aborted.
    const gap = applied.findIndex(([change]) => change.isOver);
    if (gap >= 0) applied.length = gap;
    const last = applied.at(-1);
    if (last === undefined) return;
    // The first update was computed from its own initial value, if the znode is missing.
    const [[first]] = applied;
    const conditions = round.enlist(applied.map(([change]) => change));
    if (await first.znode.write(session, last[1].data, first.version ?? found, round.signal, conditions)) {
      round.applied();
      for (const [change, { value }] of applied) change.resolve(value);
      return;
    }
    round.retract();
    return first.version === undefined ? CONFLICT : void first.resolve(false);
  }

  /** Skips updates that fail or are slow. */
  async #applyAll(changes: readonly PendingUpdate[], found: Snapshot | undefined): Promise<Applied[]> {
    const applied: Applied[] = [];
    let firstWait: number | undefined;
    for (const change of changes) {
      if (applied.length > 0 && firstWait !== undefined && this.clock.now() - firstWait >= BATCH_TIMEOUT) break;
      let result = change.apply(applied.at(-1)?.[1].data ?? found?.data ?? null);
      if (result !== undefined && 'later' in result) {
        firstWait ??= this.clock.now();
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
    const { clock, batcher } = this;
    const begun = clock.now();
    return abortable<UpdateResult>(undefined, (resolve) => {
      let isSkipped = false;
      const skip = (): void => {
        isSkipped = true;
        batcher.withdraw(change);
        resolve(undefined);
      };
      const timer = clock.setTimer(Math.max(BATCH_TIMEOUT, 2 * change.took), skip);
      this.#isAwaiting = true;
      void later.then((result) => {
        change.took = Math.max(change.took, clock.now() - begun);
        if (!isSkipped) resolve(result);
        else if (!change.isOver) batcher.requeue(change);
      });
      change.result.catch(() => resolve(undefined));
      return () => {
        clock.clearTimer(timer);
        this.#isAwaiting = false;
      };
    });
  }
}
