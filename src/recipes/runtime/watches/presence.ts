import type { Session } from '../../../api/session.ts';
import { ZabError } from '../../../base/model/errors.ts';
import { onState } from '../../../client/kept/session-state.ts';
import { LightSignal } from '../../../io/async/abort.ts';
import { anySignal } from '../../../io/async/waits.ts';
import { mayHold } from '../lease.ts';
import { synced } from '../retry.ts';
import { statAt } from '../znodes/reads.ts';
import { znodeWhen } from './watched-state.ts';

/** A waiter's znode was deleted by another client. The waiter must start over. */
export class DeletedError extends ZabError {
  constructor(path: string) {
    super('NO_NODE', `NO_NODE: ${path} was deleted during the wait`, 'not-done', path);
  }
}

/**
 * Watches a waiter's own znode. Events and replies arrive in order, so the watch reports a deletion before anything
 * that happened later, and no request is needed to rule one out. That does not hold across a reconnect, or among the
 * events of one transaction.
 */
export class ZnodePresence implements Disposable {
  /** Aborted with a {@link DeletedError} when the znode is deleted. */
  readonly deletion = new LightSignal();
  readonly #session: Session;
  readonly #path: string;
  readonly #stop: () => void;
  #isDisposed = false;
  #mustRead = false;
  #mustSync = false;

  /** `whenGone` is called when the znode is gone, whichever client deleted it. */
  constructor(session: Session, path: string, whenGone?: () => void) {
    this.#session = session;
    this.#path = path;
    this.#stop = onState(session, () => {
      this.#mustSync = this.#mustRead = true;
    });
    // This watch ends with the znode, which its owner always deletes eventually.
    znodeWhen(session, path, (znode) => {
      if (znode !== null) return false;
      this.#deleted();
      whenGone?.();
      return true;
    }).catch(() => {});
  }

  /** Whether the znode exists, as far as the session can know without a request. */
  get isCertain(): boolean {
    return !this.#mustRead && !this.deletion.signal.aborted;
  }

  /** Requires a new read, because the last event came from a transaction that might have deleted this znode too. */
  recheck(): void {
    this.#mustRead = true;
  }

  /** Runs a wait that is aborted with a {@link DeletedError} when the znode is deleted. */
  async during<T>(signal: AbortSignal | undefined, wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const either = anySignal([signal, this.deletion.signal], new LightSignal());
    try {
      return await wait(either.signal);
    } catch (error) {
      if (!signal?.aborted) this.deletion.signal.throwIfAborted();
      throw error;
    } finally {
      either.unsubscribe();
    }
  }

  /** Resolves when a hold can start: the znode exists and the session `mayHold`. */
  async confirm(signal: AbortSignal | undefined): Promise<void> {
    const [session, path] = [this.#session, this.#path];
    for (;;) {
      await mayHold(session, signal);
      this.deletion.signal.throwIfAborted();
      if (!this.#mustRead) return;
      const mustSync = this.#mustSync;
      this.#mustSync = this.#mustRead = false;
      // The new server might lag behind the events that the old one sent.
      if (mustSync) await synced(session, path, signal);
      const stat = await statAt(session, path, signal);
      if (stat === null) this.#deleted();
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#stop();
  }

  #deleted(): void {
    if (!this.#isDisposed) this.deletion.abort(new DeletedError(this.#path));
  }
}
