import type Long from 'long';
import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { compareZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { orUndefined } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import type { WaitSubject } from '../../client/kept/wait.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { abortable } from '../../io/async/waits.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../runtime/call.ts';
import { checkSession } from '../runtime/options.ts';
import { isUnknown, retried } from '../runtime/retry.ts';
import { CONFLICT, queueUnder } from '../runtime/writer/compare-and-set.ts';
import type { Plan } from '../runtime/writer/plan.ts';
import type { Planner } from '../runtime/writer/round.ts';
import { WriteCall } from '../runtime/writer/write-call.ts';
import { Writer } from '../runtime/writer/writer.ts';
import { type Codec, decimal } from './codecs.ts';
import { MISSING, type Reading, ValueZnode } from './value-znode.ts';

const USAGE: Usage = { call: 'IdAllocator', takes: ['block', 'codec', 'clock'] };

/** After a restore, ids continue at the wall-clock time in this unit, which no allocator outruns. */
const IDS_PER_MS = 1000;

/** Options of {@link IdAllocator}. */
export interface IdAllocatorOptions {
  /** How many ids one request reserves. Unused ones are lost when the process exits. @default 1000 */
  readonly block?: number | undefined;
  /** How the last reserved id is stored. @default decimal */
  readonly codec?: Codec<number> | undefined;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** The last reserved id, or what takes its place after a restore. */
interface LastId extends Reading<number> {
  readonly isRaised?: boolean;
}

/** Reserved ids that have not been allocated yet. */
interface Block {
  next: number;
  readonly last: number;
}

/** A call of `next` that has found no id. */
interface Waiter {
  readonly resolve: (id: number) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Allocates unique ids, starting at 1, that never repeat even after crashes. It reserves a block of ids per request,
 * and prefetches the next block before the current one runs out.
 *
 * A backup does not show which ids were issued after it. In a restored ensemble the ids therefore jump to the current
 * time in microseconds, unless the znode has been set since the restore.
 */
export class IdAllocator {
  readonly #writer: Writer<WriteCall>;
  readonly #znode: ValueZnode<number>;
  readonly #size: number;
  readonly #subject: WaitSubject;
  #block: Block = { next: 1, last: 0 };
  #spare: Block | undefined;
  #isReserving = false;
  readonly #waiters = new Set<Waiter>();
  /** The highest id known to be reserved, and the czxid of the znode that reported it. */
  #highest = Number.NEGATIVE_INFINITY;
  #czxid: Long | undefined;
  #lastRestore: Long = ZXID_NONE;
  /** A loss of the znode that has not been reported to a caller yet. */
  #loss: ZabError | undefined;

  constructor(source: Session | KeptSession, path: string, options: IdAllocatorOptions = {}) {
    checkSession(source);
    const { block = 1000, codec = decimal, clock = clockOf(source) } = checkOptions(USAGE, options, path);
    if (!Number.isSafeInteger(block) || block < 1)
      throw badArgument(`option block must be a positive integer, not ${show(block)}`, path);
    this.#znode = new ValueZnode(path, codec, 0, clock);
    this.#size = block;
    this.#subject = { clock, source, path };
    const planner: Planner<WriteCall, LastId> = {
      path: this.#znode.path,
      clock: this.#znode.clock,
      markers: this.#znode.markers,
      source: () => source,
      turnsOf: () => [queueUnder(this.#znode.path)],
      read: ({ session }) => this.#read(session),
      plan: ({ calls }, found) => this.#plan(calls, found!),
    };
    this.#writer = new Writer<WriteCall>(() => planner);
  }

  /**
   * Resolves to a unique id. The ids of one process increase. Rejects with DATA_INCONSISTENCY if the znode was deleted
   * or reset, because ids could then repeat.
   */
  next(options?: WaitOptions): Promise<number> {
    // A shutdown finishes the call however many blocks it takes, but an id that is at hand needs no write.
    const isWrite = this.#block.next > this.#block.last && this.#spare === undefined;
    return withWaitOptions(
      { ...this.#subject, isWrite },
      options,
      async (wait) => this.#take() ?? this.#wait(wait.signal),
    );
  }

  #wait(signal: AbortSignal): Promise<number> {
    return abortable<number>(signal, (resolve, reject) => {
      const waiter = { resolve, reject };
      this.#waiters.add(waiter);
      if (!this.#isReserving) this.#serve();
      return () => this.#waiters.delete(waiter);
    });
  }

  /** Answers the waiters in order, up to the first that needs another block. */
  #serve(): void {
    for (const { resolve, reject } of this.#waiters) {
      const id = this.#take();
      if (id !== undefined) resolve(id);
      else if (this.#loss === undefined) return void this.#reserve();
      else {
        reject(this.#loss);
        this.#loss = undefined;
      }
    }
  }

  #take(): number | undefined {
    if (this.#block.next > this.#block.last && this.#spare !== undefined) {
      this.#block = this.#spare;
      this.#spare = undefined;
    }
    const { next, last } = this.#block;
    if (next > last) return undefined;
    this.#block.next++;
    if (last - next < this.#size / 2 && this.#spare === undefined && this.#loss === undefined) void this.#reserve();
    return next;
  }

  /** After a lost reply the block might be reserved, so the next reservation takes another. */
  async #reserve(): Promise<void> {
    if (this.#isReserving) return;
    this.#isReserving = true;
    try {
      this.#reserved(await this.#writer.submit<Reading<number>>(new WriteCall({ isBackground: true }, this.#subject)));
    } catch (error) {
      // An error that no call waits for is dropped. The call that finds no id left makes another attempt.
      if (!isUnknown(error)) {
        for (const { reject } of this.#waiters) reject(error);
        this.#waiters.clear();
      }
    }
    this.#isReserving = false;
    this.#serve();
  }

  /** Creates the znode unless it was lost. */
  async #read(session: Session): Promise<LastId> {
    const { lastRestore = () => ZXID_NONE } = internalsOf(session);
    const restore = await retried(session, undefined, async () => lastRestore());
    // The backup might be older than the znode.
    if (!restore.equals(this.#lastRestore)) [this.#lastRestore, this.#czxid] = [restore, undefined];
    for (;;) {
      const found = this.#pastRestore(await this.#znode.inspect(session));
      if (found.version !== MISSING || this.#lossIn(found) !== undefined) return found;
      await this.#znode.create(session);
    }
  }

  /** Raises a value that the last restore might have rolled back. An allocator creates a missing znode with 0. */
  #pastRestore(found: Reading<number>): LastId {
    const isSetSince = found.value !== 0 && compareZxid(found.zxid, this.#lastRestore) > 0;
    if (this.#lastRestore.isZero() || isSetSince) return found;
    const value = Math.floor(this.#znode.clock.wall()) * IDS_PER_MS;
    if (value > found.value && orUndefined(() => this.#znode.encode(value)) !== undefined)
      return { ...found, value, isRaised: true };
    throw this.#mayRepeat(`the ensemble was restored, and its value ${found.value} cannot jump to ${value}`);
  }

  #plan(calls: readonly WriteCall[], found: LastId): Plan<WriteCall> {
    calls[0].answer = { value: found };
    if (this.#lossIn(found) !== undefined) return { calls, operations: [] };
    this.#czxid = found.czxid;
    // A raised value is not reserved yet, and another process might win with a lower one.
    if (!found.isRaised) this.#highest = found.value;
    const data = this.#znode.encode(found.value + this.#size);
    return {
      calls,
      operations: [{ type: 'setData', path: this.#znode.path, data, version: found.version }],
      incarnation: found,
      refused: (error) => (error.code === 'BAD_VERSION' ? CONFLICT : Promise.reject(error)),
    };
  }

  /** Takes the block that follows `found`, unless the znode was lost. */
  #reserved(found: Reading<number>): void {
    this.#loss = this.#lossIn(found);
    if (this.#loss !== undefined) {
      this.#czxid = undefined;
      return;
    }
    this.#highest = found.value + this.#size;
    this.#spare = { next: found.value + 1, last: this.#highest };
  }

  /** The allocator cannot repair the znode itself: other processes might have reserved ids that it has not seen. */
  #lossIn({ value, czxid }: Reading<number>): ZabError | undefined {
    const isBehind = value < this.#highest;
    if (!isBehind && (this.#czxid?.equals(czxid) ?? true)) return undefined;
    const facts = `Its value is ${value}, and ids up to at least ${this.#highest} were reserved. `;
    return this.#mayRepeat(`the znode was ${isBehind ? 'deleted or reset' : 'deleted and recreated'}`, facts);
  }

  #mayRepeat(cause: string, facts = ''): ZabError {
    const { path } = this.#znode;
    const message = `DATA_INCONSISTENCY ${path}: ${cause}, so ids may repeat. ${facts}Set it above every id in use`;
    return new ZabError('DATA_INCONSISTENCY', message, 'not-done', path);
  }
}
