import type { Session } from '../api/session.ts';
import { ZabError } from '../model/errors.ts';
import { znodeWhen } from './changes.ts';
import { confirmed } from './lease.ts';
import { firstOf, onState, steadily } from './waits.ts';

/** Somebody has deleted the znode with which a client waits. The client must start again. */
export class DeletedError extends ZabError {
  constructor(path: string) {
    super('NO_NODE', `NO_NODE: ${path} was deleted while it waited`, 'not-done', path);
  }
}

/**
 * Watches the znode with which a client waits. Events and answers arrive in order, so the watch
 * reports a deletion before anything that happened later, and no request is needed to rule one out.
 * That does not hold across a reconnect, or among the events of one transaction.
 */
export class Presence implements Disposable {
  readonly #session: Session;
  readonly #path: string;
  readonly #deletion = new AbortController();
  readonly #stop: () => void;
  #isDisposed = false;
  #mustRead = false;
  #mustSync = false;

  /** `whenGone` is called when the znode is gone, whoever has deleted it. */
  constructor(session: Session, path: string, whenGone?: () => void) {
    this.#session = session;
    this.#path = path;
    this.#stop = onState(session, () => {
      this.#mustSync = this.#mustRead = true;
    });
    // The wait ends with the znode, which its client deletes in any case.
    znodeWhen(session, path, (znode) => {
      if (znode !== null) return false;
      this.#deleted();
      whenGone?.();
      return true;
    }).catch(() => {});
  }

  /** Whether the znode exists, as far as the session can know without a request. */
  get isCertain(): boolean {
    return !this.#mustRead && !this.#deletion.signal.aborted;
  }

  /** The last event came from a transaction that may have deleted this znode too. */
  recheck(): void {
    this.#mustRead = true;
  }

  /** Runs a wait that is given up, with a {@link DeletedError}, when the znode is deleted. */
  async during<T>(signal: AbortSignal | undefined, wait: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const either = firstOf([signal, this.#deletion.signal]);
    try {
      return await wait(either.signal);
    } catch (error) {
      if (!signal?.aborted) this.#deletion.signal.throwIfAborted();
      throw error;
    } finally {
      either.forget();
    }
  }

  /** Resolves when a hold may begin: the znode exists and the session is `confirmed`. */
  async confirm(signal: AbortSignal | undefined): Promise<void> {
    const [session, path] = [this.#session, this.#path];
    for (;;) {
      await confirmed(session, signal);
      this.#deletion.signal.throwIfAborted();
      if (!this.#mustRead) return;
      const stat = await steadily(session, signal, async () => {
        const mustSync = this.#mustSync;
        this.#mustSync = this.#mustRead = false;
        // The new server may be behind the events that the old one has sent.
        if (mustSync) await session.sync(path, { signal });
        return session.exists(path, { signal });
      });
      if (stat === null) this.#deleted();
    }
  }

  [Symbol.dispose](): void {
    this.#isDisposed = true;
    this.#stop();
  }

  #deleted(): void {
    if (!this.#isDisposed) this.#deletion.abort(new DeletedError(this.#path));
  }
}
