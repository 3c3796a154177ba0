import type Long from 'long';
import type { DataInput, Session } from '../../session/api.ts';
import { badArgument, checkedPath, show } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import type { KeptSession } from '../kept-session.ts';
import { ZnodeHold } from '../locks/hold.ts';
import { type OwnZnode, remove } from '../own-znode.ts';
import type { WaitOptions } from '../waits.ts';
import { type BarrierOptions, Calls } from './calls.ts';
import { Gathering } from './gathering.ts';

export interface DoubleBarrierOptions extends BarrierOptions {
  /** What others see of this member. @default '' */
  readonly label?: DataInput;
}

/** The part of one member in a round, from the entry of all to their exit. */
export interface Participation {
  /** Aborted as soon as it is in doubt: the session is suspended, or the participation is over. */
  readonly signal: AbortSignal;
  /** Aborted when it is over for certain. The others do not wait for this member then. */
  readonly lost: AbortSignal;
  /**
   * Leaves, and resolves when all others of the round have left or died. Also leaves if the wait is
   * given up.
   */
  leave(options?: WaitOptions): Promise<void>;
}

/**
 * Members enter together, as soon as `size` of them are there, and leave together. Those of
 * Curator's `DistributedDoubleBarrier` and kazoo's `DoubleBarrier` can take part in a round.
 */
export class DoubleBarrier {
  readonly #calls: Calls;
  readonly #path: string;
  readonly #size: number;
  readonly #label: DataInput;

  constructor(source: Session | KeptSession, path: string, size: number, { label, ...options }: DoubleBarrierOptions = {}) {
    this.#calls = new Calls(source, options);
    this.#path = checkedPath(path);
    if (!Number.isInteger(size) || size < 1) throw badArgument(`the size must be a whole number from 1, not ${show(size)}`, path);
    this.#size = size;
    this.#label = copyOfData(label ?? '');
  }

  /** Resolves when `size` members are there. During a round this waits for the next one. */
  enter(options?: WaitOptions): Promise<Participation> {
    return this.#calls.run(options, async (session, signal) => {
      const gathering = new Gathering(session, this.#path);
      const own = await gathering.join(this.#label, this.#calls.clock.wall(), signal);
      try {
        return this.#participation(session, own, await gathering.opening(own, this.#size, signal));
      } catch (error) {
        remove(session, own.path).catch(() => {});
        throw error;
      }
    });
  }

  /**
   * Enters, does the work and leaves. The limits hold for each of the two waits. If the work fails
   * this member leaves without waiting for the others.
   */
  async run<T>(work: (participation: Participation) => T | Promise<T>, options?: WaitOptions): Promise<T> {
    if (typeof work !== 'function') throw badArgument('the work must be a function');
    const participation = await this.enter(options);
    let result: T;
    try {
      result = await work(participation);
    } catch (error) {
      await participation.leave({ signal: AbortSignal.abort() }).catch(() => {});
      throw error;
    }
    await participation.leave(options);
    return result;
  }

  #participation(session: Session, own: OwnZnode, round: Long): Participation {
    const hold = new ZnodeHold(session, own);
    let leaving: Promise<void> | undefined;
    const leave = async (options?: WaitOptions): Promise<void> => {
      try {
        await this.#calls.run(options, (current, signal) => new Gathering(current, this.#path).leave(own, round, signal));
      } catch (error) {
        hold.release().catch(() => {});
        throw error;
      }
    };
    return { signal: hold.signal, lost: hold.lost, leave: (options) => (leaving ??= leave(options)) };
  }
}
