import type { KeptSession } from '../../api/kept-session.ts';
import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import type { TreeReader } from '../../api/tree.ts';
import { ZabError } from '../../base/model/errors.ts';
import { MultiError } from '../../client/session/results.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Delivery } from '../queues/delivery.ts';
import { notDone } from '../queues/generation.ts';
import { type PreparedPuts, preparePuts } from '../queues/transacted.ts';
import { fenceOf, guardError, guardsOf, type WriteOptions } from '../runtime/fence.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import type { WaitSubject } from '../runtime/waits.ts';
import { Batcher, type Target } from '../runtime/writer/batcher.ts';
import { CONFLICT, compareAndSet } from '../runtime/writer/compare-and-set.ts';
import { type Conditions, ExactlyOnce, type Incarnation } from '../runtime/writer/exactly-once.ts';
import type { Round } from '../runtime/writer/round.ts';
import { type Key, WriteCall } from '../runtime/writer/write-call.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import { Attempt, type Outcome } from './attempt.ts';
import type { MapParts } from './draft.ts';
import { explained } from './errors.ts';

/*
 * The writer turns the calls that change a map into transactions. The `Batcher` groups the calls into rounds
 * (writes/batcher.ts), and `#commit` makes one *attempt* for a round:
 *
 * 1. `#prepare` runs each call's function on the local copy of the map. A *draft* for each map involved records the
 *    reads and writes, and yields the changes together with checks that fail if a read was outdated.
 * 2. `#send` sends them as one multi. A failed check is a *conflict*: the copy catches up, and the functions run again.
 * 3. The calls settle once the local copy shows the transaction, so a caller reads its own write.
 *
 * A function can run many times, but its write is applied at most once. The transaction also updates a *marker* znode,
 * which shows after a lost reply whether it was applied (exactly-once.ts). Without the marker, an increment that is
 * sent again would fail its own version check, pass for a conflict, and be added a second time. A transaction that
 * completes a queue's element is sent by that queue, which gives the same guarantee.
 */

/** A transaction takes no further call beyond about this many bytes. */
const SHARED_BYTES = 128 * 1024;

/** One call that changes a map. */
export interface Write<Result> {
  /** Undefined for a transaction. */
  readonly key: Key;
  /** Whether the call normally reads nothing. */
  readonly isBlind?: boolean;
  readonly bytes?: number;
  /** Set if a shutdown need not wait for the call. */
  readonly isBackground?: boolean;
  readonly body: (attempt: Attempt) => Result;
}

class MapCall extends WriteCall {
  /** The value or the error that the call's function produced in the current attempt. */
  outcome: Outcome | undefined;

  constructor(
    readonly write: Write<unknown>,
    subject: WaitSubject,
    options: WriteOptions | undefined,
  ) {
    super(subject, options, write.key, write.isBlind === true, write.bytes);
  }

  settle(): void {
    const outcome = this.outcome as Outcome;
    // Leave the stage `applied`, in which `reject` would turn a ZabError from the call's function into "the write was
    // applied, but this map does not show it yet".
    if (this.stage === 'applied') this.stage = 'sent';
    if ('error' in outcome) this.reject(outcome.error);
    else this.resolve(outcome.value);
  }
}

/** An attempt with its calls, and the operations on its maps. `operations` is undefined if nothing changes. */
interface Prepared {
  readonly attempt: Attempt;
  readonly calls: readonly MapCall[];
  readonly operations: readonly MultiOperation[] | undefined;
  readonly incarnation: Incarnation | undefined;
}

export class Writer implements Target<MapCall> {
  readonly path: string;
  readonly clock: Clock;
  readonly #parts: MapParts<unknown, never>;
  readonly #subject: WaitSubject;
  readonly #tree: TreeReader | undefined;
  readonly #batcher = new Batcher<MapCall>(this);

  /** `tree` is that of the map's node, if it has one. */
  constructor(parts: MapParts<unknown, never>, subject: WaitSubject, tree: TreeReader | undefined) {
    this.path = parts.layout.path;
    this.clock = subject.clock;
    this.#parts = parts;
    this.#subject = subject;
    this.#tree = tree;
  }

  /** Resolves when the map shows the write. Throws for invalid options, and if the write is not accepted. */
  submit<Result>(write: Write<Result>, options?: WriteOptions): Promise<Result> {
    const call = new MapCall(write, this.#subject, options);
    this.#parts.checkOpen();
    this.#batcher.submit(call, write.isBackground);
    return call.result as Promise<Result>;
  }

  close(reason: unknown): void {
    this.#batcher.cancelAll(reason);
  }

  /** Resolves when the maps show everything that was committed before the call. */
  async sync(session: Session, signal: AbortSignal, attempt?: Attempt): Promise<void> {
    await retried(session, signal, () => session.sync(this.path, { signal }));
    await this.#catchUp(session, signal, attempt);
  }

  // ---- as the target of its batcher ----

  source(): Session | KeptSession {
    return this.#parts.source();
  }

  isShareable(key: Key): boolean {
    return key !== undefined;
  }

  explain(error: unknown, { key }: MapCall): unknown {
    return explained(error, this.#parts.layout, typeof key === 'string' ? key : undefined);
  }

  async write(session: Session, round: Round<MapCall>): Promise<void> {
    const { signal } = round;
    if (round.isOptimistic) return this.#writeOptimistically(session, round);
    const [{ key }] = round.lanes;
    const write = async (): Promise<undefined | typeof CONFLICT> => {
      if (await this.#commit(session, round)) return undefined;
      this.#batcher.noteContention(key);
      return CONFLICT;
    };
    const read = async (): Promise<void> => this.#catchUp(session, signal);
    if (!round.isBlind) await compareAndSet(session, { queue: this.#queueOf(key), signal, read, write });
    else while ((await write()) === CONFLICT) await this.sync(session, signal);
  }

  async #writeOptimistically(session: Session, round: Round<MapCall>): Promise<void> {
    const { signal } = round;
    if (!round.isBlind) {
      // Take the keys for which sessions are queueing out of this round, so that they queue too. Otherwise a session
      // that always wins would starve the others.
      const queues = round.lanes.map(({ key }) => this.#queueOf(key));
      const tree = this.#tree;
      const exists = (queue: string) =>
        retried(session, signal, () => session.exists(queue, { signal })).catch(() => null);
      const stats =
        tree === undefined ? await Promise.all(queues.map(exists)) : queues.map((queue) => tree.exists(queue));
      this.#batcher.separate(
        round,
        round.lanes.filter((_, i) => stats[i]?.numChildren),
      );
      await this.#catchUp(session, signal);
    }
    if (await this.#commit(session, round)) return;
    await this.sync(session, signal);
    this.#batcher.conflicted(round);
  }

  #queueOf(key: Key): string {
    return this.#parts.layout.queueOf(key?.toString());
  }

  async #catchUp(session: Session, signal: AbortSignal, attempt?: Attempt): Promise<void> {
    await this.#parts.catchUp(session, signal);
    for (const parts of attempt?.drafts.keys() ?? []) if (parts !== this.#parts) await parts.catchUp(session, signal);
  }

  /** Settles the calls of one transaction. Resolves to false on a conflict. */
  async #commit(session: Session, round: Round<MapCall>): Promise<boolean> {
    const { signal } = round;
    let prepared = this.#prepare(session, round);
    if (prepared.calls.length === 0) return true;
    // An attempt without changes sends no transaction that would verify its reads, so sync and compare them.
    if (prepared.operations === undefined) {
      await this.sync(session, signal, prepared.attempt);
      if (![...prepared.attempt.drafts.values()].every(({ isValid }) => isValid)) {
        prepared = this.#prepare(session, round);
        // Report a conflict if the new reads span several maps, whose copies need not be at the same zxid.
        if (prepared.operations === undefined && prepared.attempt.drafts.size > 1) return false;
      }
    }
    if (prepared.operations !== undefined) {
      if (!(await this.#send(prepared, round))) {
        round.retract();
        // Sync the other maps here, because the caller brings only this map up to date.
        if (prepared.attempt.drafts.size > 1) await this.sync(session, signal, prepared.attempt);
        return false;
      }
      round.applied();
      await this.#catchUp(session, signal, prepared.attempt);
    }
    for (const call of prepared.calls) call.settle();
    return true;
  }

  #prepare(session: Session, round: Round<MapCall>): Prepared {
    const attempt = new Attempt(session);
    const calls: MapCall[] = [];
    let stalled: MapCall | undefined;
    for (const call of round.select(session)) {
      if (attempt.bytes > SHARED_BYTES || attempt.delivery !== undefined) break;
      if (call.isOver || (stalled !== undefined && call.key === stalled.key)) continue;
      call.outcome = attempt.run(call.write.body);
      if (call.outcome === undefined) stalled = call;
      else calls.push(call);
    }
    const finished = [...attempt.drafts.values()].map((draft) => draft.finish());
    const hasChanges =
      attempt.puts.size > 0 || attempt.delivery !== undefined || finished.some(({ changes }) => changes.length > 0);
    const operations = hasChanges ? finished.flatMap(({ checks, changes }) => [...checks, ...changes]) : undefined;
    return { attempt, calls, operations, incarnation: attempt.drafts.get(this.#parts)?.incarnation };
  }

  /** Resolves to false on a conflict. */
  async #send(prepared: Prepared, round: Round<MapCall>): Promise<boolean> {
    const { attempt, calls, operations = [], incarnation } = prepared;
    const { session, drafts, delivery } = attempt;
    const { signal } = round;
    // Prepare again if the function of one call has aborted an earlier call of this attempt.
    if (calls.some(({ isOver }) => isOver)) return false;
    const conditions = round.enlist(calls);
    const puts: PreparedPuts[] = [];
    // Create the `.map` znode of each map that lacks one. For this map, creating the marker does that, but a
    // transaction that completes a delivery does not use this map's marker.
    for (const { layout, contents } of drafts.keys())
      if (contents.incarnation === undefined && (layout !== this.#parts.layout || delivery !== undefined))
        await createParent(session, layout.internal, signal).catch(notDone);
    for (const [queue, batches] of attempt.puts)
      puts.push(await preparePuts(queue, batches, delivery, session, signal).catch(notDone));
    const all = puts.length === 0 ? operations : [...operations, ...puts.flatMap((part) => part.operations)];
    try {
      if (delivery !== undefined) await complete(delivery, all, conditions, signal);
      else
        await ExactlyOnce.of(session, this.#parts.layout.internal, this.clock)
          .under(conditions)
          .multi(all, signal, incarnation);
      return true;
    } catch (error) {
      if (!(error instanceof ZabError) || error.outcome !== 'not-done') throw error;
      round.unsent();
      // A queue that was missing is no conflict. Functions that ran again could name another one each time.
      if (error instanceof MultiError)
        for (const part of puts)
          if (await part.repair(error).catch(notDone)) return error.code === 'NO_NODE' && this.#send(prepared, round);
      if (error.code === 'BAD_VERSION') return false;
      if (!(error instanceof MultiError) || (error.code !== 'NO_NODE' && error.code !== 'NODE_EXISTS')) throw error;
      // The map omits a znode that the session may not read, so that conflict would recur forever.
      if (error.code === 'NODE_EXISTS') await checkReadable(session, error.path!, signal).catch(notDone);
      return false;
    }
  }
}

/** Completes a delivery together with `operations`, exactly once. The queue keeps the element if they fail. */
async function complete(
  delivery: Delivery<unknown>,
  operations: readonly MultiOperation[],
  { fences = [], sending }: Conditions,
  signal: AbortSignal,
): Promise<void> {
  // The delivery's own fence needs no guard: the transaction begins by deleting its claim, which fails if that is gone.
  const guards = guardsOf(fences.filter((fence) => fence !== fenceOf(delivery)));
  signal.throwIfAborted();
  sending?.();
  await delivery.done([...guards, ...operations]).catch((error: unknown) => {
    throw error instanceof MultiError ? (guardError(error.results.slice(0, guards.length)) ?? error) : error;
  });
}

async function checkReadable(session: Session, path: string, signal: AbortSignal): Promise<void> {
  try {
    await retried(session, signal, () => session.getData(path, { signal }));
  } catch (error) {
    if (!hasCode(error, 'NO_NODE')) throw error;
  }
}
