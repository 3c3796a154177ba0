import type Long from 'long';
import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { DataInput } from '../../api/operations.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { PLAIN_WAIT } from '../../client/kept/wait.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions } from '../../client/session/call-options.ts';
import { copyOfData } from '../../client/session/copies.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import { ZnodeHold } from '../locks/hold.ts';
import { cleanUpInBackground } from '../runtime/background-cleanup.ts';
import { recipePath } from '../runtime/options.ts';
import { DeletedError, ZnodePresence } from '../runtime/watches/presence.ts';
import type { OwnZnode } from '../runtime/znodes/own-znode.ts';
import { BarrierRound } from './barrier-round.ts';
import { BarrierCalls, type BarrierOptions } from './calls.ts';

/** Options of {@link DoubleBarrier}. */
export interface DoubleBarrierOptions extends BarrierOptions {
  /** The data of this member's znode, which other clients can read. @default '' */
  readonly label?: DataInput | undefined;
}

/** One member's participation in a round, from entering the barrier to leaving it. */
export interface Participation {
  /** Aborted as soon as the participation is in doubt, like the signal of a hold, or has ended. */
  readonly signal: AbortSignal;
  /** Aborted when the participation has definitely ended. The other members then no longer wait for this one. */
  readonly lost: AbortSignal;
  /**
   * Leaves the barrier, and resolves when all other members of the round have left or crashed. The member also leaves
   * if the wait is aborted or times out.
   */
  leave(options?: WaitOptions): Promise<void>;
}

/**
 * A barrier that `size` members enter together and leave together. Clients of Curator's `DistributedDoubleBarrier` and
 * kazoo's `DoubleBarrier` can take part in a round.
 */
export class DoubleBarrier {
  readonly #calls: BarrierCalls;
  readonly #path: string;
  readonly #size: number;
  readonly #label: DataInput;

  constructor(source: Session | KeptSession, path: string, size: number, options: DoubleBarrierOptions = {}) {
    this.#calls = new BarrierCalls(source, path, options, ['label', 'clock']);
    this.#path = recipePath(path);
    if (!Number.isInteger(size) || size < 1)
      throw badArgument(`the size must be a positive integer, not ${show(size)}`, path);
    this.#size = size;
    this.#label = copyOfData(options?.label ?? '');
  }

  /** Resolves when `size` members have arrived. If a round is in progress, waits for the next one. */
  enter(options?: WaitOptions): Promise<Participation> {
    let gathering: BarrierRound | undefined;
    const enter = async (session: Session, signal: AbortSignal): Promise<Participation> => {
      const current = (gathering = new BarrierRound(session, this.#path));
      for (;;) {
        const own = await current.join(this.#label, this.#calls.clock.wall(), signal);
        using presence = new ZnodePresence(session, own.path);
        try {
          const round = await presence.during(signal, (limit) => current.opening(own, this.#size, limit));
          await presence.confirm(signal);
          return this.#participation(session, own, round);
        } catch (error) {
          cleanUpInBackground(session, current.withdraw(own));
          if (!(error instanceof DeletedError)) throw error;
        }
      }
    };
    return this.#calls.run(options, enter, () => gathering?.waitingFor);
  }

  /**
   * Enters, runs `work` and leaves. `options` apply to each of the two waits. If `work` fails, this member leaves
   * without waiting for the others.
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
    const hold = new ZnodeHold(session, own, () => new BarrierRound(session, this.#path).withdraw(own));
    let gathering: BarrierRound | undefined;
    let leaving: Promise<void> | undefined;
    const leaveIn = (current: Session, signal: AbortSignal): Promise<void> =>
      (gathering = new BarrierRound(current, this.#path)).leave(own, round, signal);
    const leave = async (options?: WaitOptions): Promise<void> => {
      checkOptions(PLAIN_WAIT, options, this.#path);
      leaving ??= this.#calls
        .run(options, leaveIn, () => gathering?.waitingFor)
        .catch((error: unknown) => {
          cleanUpInBackground(session, hold.release());
          throw error;
        });
      await leaving;
    };
    return { signal: hold.signal, lost: hold.lost, leave };
  }
}
markWrites(DoubleBarrier.prototype, 'enter', 'run');
