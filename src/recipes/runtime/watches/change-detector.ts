import type { Session } from '../../../api/session.ts';
import type { WatchEvent } from '../../../api/watches.ts';
import { onEnd, sessionEndedError } from '../../../client/kept/session-state.ts';
import { abortable } from '../../../io/async/waits.ts';

/**
 * Detects whether any of several znodes changed since the last call. It uses persistent watches, so nothing has to be
 * read to set them again. Disposing of it removes the watches.
 */
export class ChangeDetector implements Disposable {
  readonly #session: Session;
  readonly #stops: readonly (() => void)[];
  #hasChanged = false;
  #notify: (() => void) | undefined;

  constructor(session: Session, paths: readonly string[], types: readonly WatchEvent['type'][]) {
    this.#session = session;
    const listener = ({ type }: WatchEvent): void => {
      // An overflow can hide any event.
      if (type !== 'overflow' && !types.includes(type)) return;
      this.#hasChanged = true;
      this.#notify?.();
    };
    this.#stops = paths.map((path) => session.watch(path, listener));
  }

  /**
   * Resolves when a change has occurred since the last call, or since the watches were set. Rejects with
   * SESSION_EXPIRED when the session ends.
   */
  async next(signal?: AbortSignal): Promise<void> {
    await abortable<void>(signal, (resolve, reject) => {
      this.#notify = resolve;
      const unsubscribe = onEnd(this.#session, () => reject(sessionEndedError(this.#session)));
      if (this.#hasChanged) resolve();
      return () => {
        this.#notify = undefined;
        unsubscribe();
      };
    });
    this.#hasChanged = false;
  }

  [Symbol.dispose](): void {
    for (const stop of this.#stops) stop();
  }
}
