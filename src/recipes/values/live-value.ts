import type { EventEmitter } from 'eventemitter3';
import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import type { ZabError } from '../../base/model/errors.ts';
import { isLive } from '../../client/kept/session-state.ts';
import { GuardedEmitter, listenerErrorsOf } from '../../client/session/listeners.ts';
import { anySignal, until } from '../../io/async/waits.ts';
import type { RecipeEvents } from '../runtime/events.ts';
import { inSession } from '../runtime/in-session.ts';
import { lossOf, lostError } from '../runtime/loss.ts';
import { hasCode } from '../runtime/retry.ts';
import { failWhenStopped } from '../runtime/stopped.ts';
import { warnOfUnheard } from '../runtime/warnings.ts';
import { ChangeDetector } from '../runtime/watches/change-detector.ts';
import type { ValueZnode, Versioned } from './value-znode.ts';

/** Events of a {@link LiveValue}. */
export interface LiveValueEvents<T> extends RecipeEvents {
  /** The value changed. Rapid changes can be coalesced into the last one. */
  change: [now: Versioned<T>];
  /** The codec cannot decode the data. `current` keeps its value, and `isCurrent` is false, until it can again. */
  unreadable: [error: ZabError];
  /** Updates have stopped, for example because the session has ended and no other will follow. */
  end: [error: unknown];
}

/** A value that a watch keeps up to date until `close()`. */
export interface LiveValue<T> extends EventEmitter<LiveValueEvents<T>>, AsyncDisposable {
  /** After `end` it throws with the code of the cause, unless the application has closed the session or the node. */
  readonly current: Versioned<T>;
  /** Whether `current` is the stored value: a session has read and decoded it, and is neither suspended nor cut off. */
  readonly isCurrent: boolean;
  /** Stops watching. `current` keeps its last value. */
  close(): Promise<void>;
}

type Readable<T> = Pick<ValueZnode<T>, 'path' | 'read'>;

/** Resolves when the first value is known. */
export async function follow<T>(
  source: Session | KeptSession,
  znode: Readable<T>,
  signal: AbortSignal,
): Promise<LiveValue<T>> {
  let watcher: ValueWatcher<T> | undefined;
  const first = new Promise<void>((resolve, reject) => {
    watcher = new ValueWatcher(source, znode, resolve, reject);
  });
  try {
    await until(signal, first);
    return watcher!;
  } catch (error) {
    watcher!.close().catch(() => {});
    throw error;
  }
}

class ValueWatcher<T> extends GuardedEmitter<LiveValueEvents<T>> implements LiveValue<T> {
  readonly #source: Session | KeptSession;
  readonly #znode: Readable<T>;
  readonly #begun: () => void;
  readonly #failed: (error: unknown) => void;
  readonly #closing = new AbortController();
  readonly #done: Promise<void>;
  /** The session that has read and decoded the value, and watches it. */
  #session: Session | undefined;
  #current: Versioned<T> | undefined;
  /** Why the value is lost (runtime/loss.ts), if it is. */
  #loss: unknown;

  constructor(source: Session | KeptSession, znode: Readable<T>, begun: () => void, failed: (error: unknown) => void) {
    super(listenerErrorsOf(source));
    this.#source = source;
    this.#znode = znode;
    this.#begun = begun;
    this.#failed = failed;
    this.#done = this.#run(source);
  }

  get current(): Versioned<T> {
    if (this.#loss !== undefined) throw lostError('live value', this.#znode.path, this.#loss);
    return this.#current!;
  }

  get isCurrent(): boolean {
    return !this.#closing.signal.aborted && isLive(this.#session);
  }

  async close(): Promise<void> {
    this.#closing.abort();
    await this.#done;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #run(source: Session | KeptSession): Promise<void> {
    const { signal } = this.#closing;
    try {
      await inSession(source, signal, (session) => this.#follow(session, signal));
    } catch (error) {
      this.#session = undefined;
      if (signal.aborted) return;
      if (this.#current === undefined) return this.#failed(error);
      const loss = lossOf(source, error);
      // A node reports its own failure.
      if (!this.emit('end', error) && loss !== undefined && !hasCode(error, 'NODE_STOPPED'))
        warnOfUnheard(source, this.#znode.path, 'end', 'the live value is no longer updated', error);
      this.#loss = loss;
    }
  }

  /** Runs until it fails. */
  async #follow(session: Session, signal: AbortSignal): Promise<never> {
    using changed = new ChangeDetector(session, [this.#znode.path], ['created', 'deleted', 'dataChanged']);
    // The session of a node that has stopped does not end.
    const over = new AbortController();
    const either = anySignal([signal, over.signal]);
    const refreshing = async (): Promise<never> => {
      for (;;) {
        await this.#refresh(session, either.signal);
        await changed.next(either.signal);
      }
    };
    try {
      return await Promise.race([refreshing(), failWhenStopped(session, either.signal)]);
    } finally {
      over.abort();
      either.unsubscribe();
    }
  }

  async #refresh(session: Session, signal: AbortSignal): Promise<void> {
    try {
      const now = await this.#znode.read(session, signal);
      const before = this.#current;
      this.#session = session;
      this.#current = now;
      if (before === undefined) this.#begun();
      else if (!before.zxid.equals(now.zxid)) this.emit('change', now);
    } catch (error) {
      if (this.#current === undefined || !hasCode(error, 'MARSHALLING_ERROR')) throw error;
      this.#session = undefined;
      if (!this.emit('unreadable', error as ZabError))
        warnOfUnheard(this.#source, this.#znode.path, 'unreadable', 'the live value keeps its last value', error);
    }
  }
}
