import type { Session } from '../../api/session.ts';
import type { Clock } from '../../seams/clock.ts';
import { systemClock } from '../../seams/system-clock.ts';
import { badArgument, show } from '../../session/arguments.ts';
import { inSession } from '../in-session.ts';
import type { KeptSession } from '../kept-session.ts';
import { checkedOptions } from '../options.ts';
import { type Subject, type WaitOptions, within } from '../waits.ts';
import type { Codec } from './codecs.ts';
import { follow, type LiveValue } from './live-value.ts';
import { Updates } from './updates.ts';
import { ValueZnode, type Versioned } from './value-znode.ts';

export interface SharedValueOptions<T> {
  /** How the value is stored: `json()`, `text`, `int`, `long`, `decimal`, `bytes`, or your own. */
  readonly codec: Codec<T>;
  /** The value until one is set. All clients should give the same. */
  readonly initial: T;
  /** @default the clock of the host */
  readonly clock?: Clock;
}

/**
 * A value that clients share, in the data of the znode at `path`. Each change counts exactly once,
 * also when the connection is lost before its answer. When the session ends before that, the call
 * rejects with the outcome `unknown`.
 */
export class SharedValue<T> {
  readonly #source: Session | KeptSession;
  readonly #znode: ValueZnode<T>;
  readonly #updates: Updates<T>;
  readonly #subject: Subject;

  constructor(source: Session | KeptSession, path: string, options: SharedValueOptions<T>) {
    if (typeof source?.on !== 'function') throw badArgument('the first argument must be a session');
    const { codec, initial, clock = systemClock() } = checkedOptions(options, path);
    this.#source = source;
    this.#subject = { clock, source, path };
    this.#znode = new ValueZnode(path, codec, initial, clock);
    this.#updates = new Updates(source, this.#znode, clock);
  }

  /**
   * The value as the session's server has it, which may be a little behind. `session.sync()` before it makes it
   * current.
   */
  get(options?: WaitOptions): Promise<Versioned<T>> {
    return within(this.#subject, options, ({ signal }) =>
      inSession(this.#source, signal, (session) => this.#znode.read(session, signal)),
    );
  }

  /** Sets the value, whatever it was. */
  async set(value: T, options?: WaitOptions): Promise<void> {
    await this.#write(value, undefined, options);
  }

  /** Sets the value if it still has that version. Otherwise resolves to false. */
  trySet(value: T, version: number, options?: WaitOptions): Promise<boolean> {
    if (!Number.isInteger(version) || version < -1)
      throw badArgument(`the version must be that of a value, not ${show(version)}`);
    return this.#write(value, version, options);
  }

  /**
   * Makes a new value of the current one, and resolves to it. `change` is called again when another
   * client was faster, so it should have no side effects, and should not alter its argument. It may be async.
   */
  async update(change: (value: T) => T | PromiseLike<T>, options?: WaitOptions): Promise<T> {
    if (typeof change !== 'function') throw badArgument(`the change must be a function, not ${show(change)}`);
    return this.#updates.submit(change, options, true);
  }

  /** Follows the value. Resolves when the first one is known. The limits are for that only. */
  follow(options?: WaitOptions): Promise<LiveValue<T>> {
    return within(this.#subject, options, ({ signal }) => follow(this.#source, this.#znode, signal));
  }

  async #write(value: T, version: number | undefined, options: WaitOptions | undefined): Promise<boolean> {
    const data = this.#znode.encode(value);
    const write = (signal: AbortSignal) =>
      inSession(this.#source, signal, (session) => this.#znode.write(session, data, version, signal));
    return within(this.#subject, options, ({ signal }) => write(signal));
  }
}
