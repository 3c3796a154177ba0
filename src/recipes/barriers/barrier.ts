import type Long from 'long';
import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { checkedTarget } from '../../client/session/arguments.ts';
import { inWorks } from '../../client/session/late-work.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { fencedMulti, fenceOf, type WriteOptions, worksOf } from '../runtime/fence.ts';
import { checkedLength } from '../runtime/options.ts';
import { ignoring, retried, synced } from '../runtime/retry.ts';
import { znodeWhen } from '../runtime/watches/watched-state.ts';
import { split } from '../runtime/znodes/own-znode.ts';
import { withParent } from '../runtime/znodes/parents.ts';
import { unlessMissing } from '../runtime/znodes/reads.ts';
import { BarrierCalls, type BarrierOptions } from './calls.ts';

/** Options of {@link Barrier.set}. */
export interface SetBarrierOptions extends WriteOptions {
  /**
   * Whether the barrier is removed when the session that set it ends, so that a crashed process does not block the
   * others.
   *
   * @default false
   */
  readonly ephemeral?: boolean | undefined;
}

/**
 * Blocks clients while it is set, and releases all of them when it is removed. The barrier is a znode at `path`, as in
 * Curator's `DistributedBarrier` and kazoo's `Barrier`.
 */
export class Barrier {
  readonly #calls: BarrierCalls;
  readonly #path: string;

  constructor(source: Session | KeptSession, path: string, options: BarrierOptions = {}) {
    this.#calls = new BarrierCalls(source, path, options);
    this.#path = checkedTarget(checkedLength('a path', path));
  }

  /** Sets the barrier. Has no effect if it is already set. */
  async set(options: SetBarrierOptions = {}): Promise<void> {
    const mode = options?.ephemeral ? 'ephemeral' : 'persistent';
    const fence = fenceOf(options?.fence, this.#path);
    const works = worksOf(fence);
    const set = async (session: Session, signal: AbortSignal): Promise<void> => {
      const create = (): Promise<unknown> =>
        fence === undefined
          ? session.createPath(this.#path, null, { mode, signal })
          : fencedMulti(session, fence, [{ type: 'create', path: this.#path, mode }], signal);
      const send = (): Promise<unknown> => retried(session, signal, () => inWorks(works, create));
      await (fence === undefined ? send() : withParent(session, split(this.#path)[0], send, signal));
    };
    return this.#calls.write(options, (...args) => set(...args).catch(ignoring('NODE_EXISTS')), 'ephemeral');
  }

  /** Releases all waiting clients. Has no effect if the barrier is not set. */
  async remove(options?: WriteOptions): Promise<void> {
    const fence = fenceOf(options?.fence, this.#path);
    const works = worksOf(fence);
    return this.#calls.write(options, async (session, signal) => {
      const remove = (): Promise<void> =>
        inWorks(works, () => fencedMulti(session, fence, [{ type: 'delete', path: this.#path }], signal));
      await unlessMissing(retried(session, signal, remove));
    });
  }

  /** Resolves when the barrier is not set, or has been removed since this call. */
  wait(options?: WaitOptions): Promise<void> {
    let first: Long | undefined;
    const pass = async (session: Session, signal: AbortSignal): Promise<void> => {
      // A lagging server might not have the barrier yet.
      await synced(session, this.#path, signal);
      const wasRemoved = (czxid: Long): boolean => compareZxid(czxid, (first ??= czxid)) > 0;
      // A newer znode at the path is a different barrier.
      await znodeWhen(session, this.#path, (znode) => znode === null || wasRemoved(znode.stat.czxid), signal);
    };
    return this.#calls.run(options, pass, () => first && 'the barrier is set');
  }
}
markWrites(Barrier.prototype, 'set', 'remove');
