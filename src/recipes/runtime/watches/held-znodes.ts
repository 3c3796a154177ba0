import type Long from 'long';
import type { Session } from '../../../api/session.ts';
import { Listeners } from '../../../base/util/chain.ts';
import { clockOf } from '../../../client/kept/session-state.ts';
import { internalsOf } from '../../../client/session/internals.ts';
import type { Clock, TimerHandle } from '../../../seams/clock.ts';
import type { ZnodeData } from '../../../tree/znode-data.ts';
import { runtimeOf } from '../runtime.ts';
import { onZnode } from './watched-state.ts';

/** How long the znodes of a hold stay unwatched at most, in ms. A deleted one must not delay a shutdown, for example. */
const DELAY = 100;

export interface HeldZnode {
  readonly path: string;
  /** Set if another znode can take the path. */
  readonly czxid?: Long;
}

const isReplaced = ({ czxid }: HeldZnode, found: ZnodeData | undefined): boolean =>
  czxid !== undefined && found !== undefined && !found.stat.czxid.equals(czxid);

/** The unwatched holds of a session, which share one timer. */
class Unwatched {
  readonly #clock: Clock;
  readonly #starts = new Listeners();
  #timer: TimerHandle | undefined;

  constructor(session: Session) {
    this.#clock = clockOf(session);
  }

  /** `start` must call the returned function, which cancels it. */
  add(start: () => void): () => void {
    const remove = this.#starts.add(start);
    this.#timer ??= this.#clock.setTimer(DELAY, () => {
      this.#timer = undefined;
      this.#starts.notify();
    });
    return () => {
      if (!remove() || this.#starts.size > 0 || this.#timer === undefined) return;
      this.#clock.clearTimer(this.#timer);
      this.#timer = undefined;
    };
  }
}

/**
 * Reports the deletion of the znodes on which a lock or a claim rests. Most holds are short, and nothing listens to
 * their signals. A session in the process of a replica can look at the tree instead, so its watches start on first use.
 */
export class HeldZnodes {
  readonly #session: Session;
  readonly #znodes: readonly HeldZnode[];
  readonly #gone: (path: string, error?: unknown) => void;
  #stops: (() => void)[] = [];
  #isUnwatched = true;

  /** `gone` can be called repeatedly. It gets an error if the znode cannot be read. */
  constructor(session: Session, znodes: readonly HeldZnode[], gone: (path: string, error?: unknown) => void) {
    this.#session = session;
    this.#znodes = znodes;
    this.#gone = gone;
    if (internalsOf(session).peek === undefined) this.watch();
    else
      this.#stops = [
        runtimeOf(session)
          .one(Unwatched)
          .add(() => this.watch()),
      ];
  }

  /** Reports now what a watch would have reported so far. */
  poll(): void {
    const { hasZnode, peek } = internalsOf(this.#session);
    if (!this.#isUnwatched || peek === undefined) return;
    for (const znode of this.#znodes)
      if (!hasZnode!(znode.path) || (znode.czxid && isReplaced(znode, peek(znode.path)))) return this.#gone(znode.path);
  }

  watch(): void {
    this.poll();
    if (!this.#isUnwatched) return;
    this.stop();
    this.#stops = this.#znodes.map((znode) => {
      const changed = (found: ZnodeData | null): void => {
        if (found === null || isReplaced(znode, found)) void Promise.resolve().then(() => this.#gone(znode.path));
      };
      return onZnode(this.#session, znode.path, changed, (error) => this.#gone(znode.path, error));
    });
  }

  stop(): void {
    this.#isUnwatched = false;
    for (const stop of this.#stops) stop();
  }
}
