import { listenToAbort, unlistenToAbort } from '../async/abort.ts';
import { ZabError } from '../model/errors.ts';
import { brand } from '../util/brand.ts';

/** The reason with which a shutdown aborts work and rejects calls. */
export class ShutdownError extends ZabError {
  constructor() {
    super('NODE_STOPPED', 'NODE_STOPPED: the node is shutting down', 'not-done');
  }
}
brand(ShutdownError, 'ShutdownError');

/** Counts running work, so that a shutdown can tell it to end and then wait for it. */
export class Drain {
  readonly #started = new AbortController();
  readonly #waiters: (() => void)[] = [];
  #running = 0;

  /** Aborted by {@link start}. */
  get signal(): AbortSignal {
    return this.#started.signal;
  }

  /** Registers work. Call the returned function once, when the work has ended. */
  enter(): () => void {
    this.#running++;
    return () => {
      if (--this.#running === 0) for (const resolve of this.#waiters.splice(0)) resolve();
    };
  }

  /** Aborts the signal, and resolves when no work is running. */
  start(reason: unknown): Promise<void> {
    return new Promise((resolve) => {
      const leave = this.enter();
      this.#waiters.push(resolve);
      this.#started.abort(reason);
      leave();
    });
  }

  /** Makes `parent` start this drain and wait for it, until the returned function is called. */
  follow(parent: Drain | undefined): () => void {
    if (parent === undefined || parent === this) return () => {};
    const listener = { aborted: (): void => void this.start(parent.signal.reason).then(parent.enter()) };
    if (parent.signal.aborted) listener.aborted();
    else listenToAbort(parent.signal, listener);
    return () => unlistenToAbort(parent.signal, listener);
  }
}
