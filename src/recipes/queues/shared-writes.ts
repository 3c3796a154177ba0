import type { MultiOperation } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../base/model/errors.ts';
import { detached } from '../../base/util/detached.ts';
import { getOrAdd } from '../../base/util/get-or-add.ts';
import { abortError } from '../../client/session/calls.ts';
import { type Abortable, LightSignal, listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';
import { type QueueContext, transactions } from './context.ts';

/** The limits on the writes of one transaction, and on their estimated size. */
const MAX_WRITES = 128;
const MAX_BYTES = 64 * 1024;
/** The estimated size of an operation, apart from its path and its data. */
const OPERATION_BYTES = 100;

/** A write on one claimed element. */
export interface ElementWrite {
  readonly operations: readonly MultiOperation[];
  readonly signal: AbortSignal | undefined;
  /** Whether the write is still wanted. */
  isValid(): boolean;
  /** Makes the write in a transaction of its own, and deals with the reasons for which that can be refused. */
  alone(): Promise<void>;
  /**
   * Called when the write joins a shared transaction, which can be sent again until `settled` resolves, even if the
   * call is aborted.
   */
  shared(settled: Promise<unknown>): void;
}

interface Member extends Abortable {
  readonly write: ElementWrite;
  readonly resolve: (result: undefined | Promise<void>) => void;
  readonly reject: (error: unknown) => void;
}

/** The shared transaction in progress. */
interface Flight {
  readonly members: Set<Member>;
  readonly cancel: LightSignal;
  isSent: boolean;
}

/** The instances that have pending writes, by session and by the path of their generation. */
const active = new WeakMap<Session, Map<string, SharedWrites>>();

/**
 * Lets a session's consumers count and complete their elements in shared transactions. One is in flight at a time, and
 * the writes that arrive meanwhile share the next. If it is refused, each write is made alone and gets its own result.
 */
export class SharedWrites {
  readonly #context: QueueContext;
  readonly #generation: string;
  readonly #waiting = new Set<Member>();
  #flight: Flight | undefined;

  private constructor(context: QueueContext, generation: string) {
    this.#context = context;
    this.#generation = generation;
  }

  /** `generation` is the path of the znode that the transaction must check. */
  static write(context: QueueContext, generation: string, write: ElementWrite): Promise<void> {
    if (write.signal?.aborted) return write.alone();
    const all = getOrAdd(active, context.session, () => new Map<string, SharedWrites>());
    const writes = getOrAdd(all, generation, () => {
      const created = new SharedWrites(context, generation);
      // The loop works for all callers, so it has the async context of none.
      detached(() => void created.#run(() => all.delete(generation)));
      return created;
    });
    return new Promise((resolve, reject) => {
      const member: Member = { write, resolve, reject, aborted: () => writes.#abort(member) };
      writes.#waiting.add(member);
      listenToAbort(write.signal, member);
    });
  }

  #abort(member: Member): void {
    const flight = this.#flight;
    const isInFlight = flight?.members.delete(member) === true;
    const isSent = isInFlight && flight.isSent;
    this.#waiting.delete(member);
    unlistenToAbort(member.write.signal, member);
    member.reject(abortError(member.write.signal!, this.#context.parents.entries, isSent ? 'unknown' : 'not-done'));
    if (isInFlight && (!isSent || flight.members.size === 0)) flight.cancel.abort(member.write.signal?.reason);
  }

  async #run(ended: () => void): Promise<void> {
    // Batch the writes of the same tick.
    await Promise.resolve();
    while (this.#waiting.size > 0) {
      const members = this.#select();
      await (members.length > 1 ? this.#share(members) : this.#separate(members));
    }
    ended();
  }

  #select(): Member[] {
    const members: Member[] = [];
    let bytes = 0;
    for (const member of this.#waiting) {
      for (const operation of member.write.operations)
        bytes += OPERATION_BYTES + operation.path.length + (('data' in operation && operation.data?.length) || 0);
      if (members.length === MAX_WRITES || (members.length > 0 && bytes > MAX_BYTES)) break;
      this.#waiting.delete(member);
      if (member.write.isValid()) members.push(member);
      else void this.#separate([member]);
    }
    return members;
  }

  async #share(members: readonly Member[]): Promise<void> {
    const flight: Flight = { members: new Set(members), cancel: new LightSignal(), isSent: false };
    this.#flight = flight;
    const operations = members.flatMap(({ write }) => write.operations);
    const sending = transactions(this.#context)
      .under({ sending: () => (flight.isSent = true) })
      .multi([{ type: 'check', path: this.#generation }, ...operations], flight.cancel.signal)
      .then(
        () => undefined,
        (error: unknown) => ({ error }),
      );
    for (const { write } of members) write.shared(sending);
    const failure = await sending;
    this.#flight = undefined;
    if (failure?.error instanceof ZabError && failure.error.outcome === 'not-done')
      return void this.#separate([...flight.members]);
    for (const member of flight.members) {
      unlistenToAbort(member.write.signal, member);
      if (failure === undefined) member.resolve(undefined);
      else member.reject(failure.error);
    }
  }

  #separate(members: readonly Member[]): Promise<unknown> {
    return Promise.allSettled(
      members.map((member) => {
        unlistenToAbort(member.write.signal, member);
        const writing = member.write.alone();
        member.resolve(writing);
        return writing;
      }),
    );
  }
}
