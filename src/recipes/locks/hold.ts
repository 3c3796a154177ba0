import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { gone } from '../changes.ts';
import { awaitCleanup } from '../cleanup.ts';
import { fencingToken } from '../fencing-token.ts';
import { onDoubt } from '../lease.ts';
import { type OwnZnode, remove } from '../own-znode.ts';
import { endOf, onEnd } from '../waits.ts';

/**
 * Something that one session has for a time. It ends by `release()`, with the session, or when its
 * znode is deleted.
 */
export interface Held extends AsyncDisposable {
  /**
   * Aborted as soon as the hold is in doubt: the session is suspended or being closed, the leader has
   * not confirmed it lately, or the hold is over. The reason is a `ZabError`. Work should stop then.
   */
  readonly signal: AbortSignal;
  /** Aborted when the hold is over for certain. After a short loss of the connection it may go on. */
  readonly lost: AbortSignal;
  /**
   * Lets the next one have it. Resolves when that is certain, or when the session has been suspended for its timeout.
   */
  release(): Promise<void>;
}

/** A lock, a lease or the lead, held by one session. */
export interface Hold extends Held {
  /**
   * A fencing token that only grows from one holder to the next. Give it to whatever the hold
   * protects, and let that refuse a token below one that it has seen: a process that was paused can
   * still believe that it holds.
   */
  readonly token: Long;
}

export class ZnodeHold implements Hold {
  readonly token: Long;
  readonly #doubt = new AbortController();
  readonly #loss = new AbortController();
  readonly #session: Session;
  readonly #path: string;
  readonly #leave: () => Promise<void>;
  readonly #stops: (() => void)[] = [];

  /** The session must just have been `confirmed`. `leave` deletes the znode. */
  constructor(session: Session, { path, czxid }: OwnZnode, leave: () => Promise<void> = () => remove(session, path)) {
    this.token = fencingToken(czxid);
    this.#session = session;
    this.#path = path;
    this.#leave = leave;
    this.#stops.push(onDoubt(session, path, (reason) => this.#doubt.abort(reason)));
    this.#stops.push(onEnd(session, () => this.#end(endOf(session))));
    gone(session, path, this.lost).then(
      () => this.#end(new ZabError('NO_NODE', `NO_NODE: ${path} was deleted`, 'not-done', path)),
      () => {},
    );
  }

  get signal(): AbortSignal {
    return this.#doubt.signal;
  }

  get lost(): AbortSignal {
    return this.#loss.signal;
  }

  async release(): Promise<void> {
    this.#end(new ZabError('NO_NODE', `NO_NODE: ${this.#path} was released`, 'not-done', this.#path));
    await awaitCleanup(this.#session, this.#leave());
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.release();
  }

  #end(reason: ZabError): void {
    for (const stop of this.#stops.splice(0)) stop();
    this.#doubt.abort(reason);
    this.#loss.abort(reason);
  }
}
