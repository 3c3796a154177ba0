import type { KeptSession, WaitOptions } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { show } from '../../base/validation/values.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import type { WaitSubject } from '../../client/kept/wait.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { markWrites, repeatable } from '../../client/session/repeatable.ts';
import type { Clock } from '../../seams/clock.ts';
import { withWaitOptions } from '../runtime/call.ts';
import type { WriteOptions } from '../runtime/fence.ts';
import { inSession } from '../runtime/in-session.ts';
import { checkSession } from '../runtime/options.ts';
import { roomForValue } from '../runtime/request-size.ts';
import type { Codec, SchemaCodec } from './codecs.ts';
import { follow, type LiveValue } from './live-value.ts';
import { submitChange } from './updates.ts';
import { ValueZnode, type Versioned } from './value-znode.ts';

const USAGE: Usage = { call: 'SharedValue', takes: ['codec', 'initial', 'clock'] };

/** Options of {@link SharedValue}. */
export interface SharedValueOptions<T, Input = T> {
  /** How the value is stored: `json()`, `text`, `int`, `long`, `decimal`, `bytes`, or your own. */
  readonly codec: Codec<T, Input>;
  /** The value until one is set. All clients should pass the same. */
  readonly initial: Input;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/**
 * A value shared between clients, stored as the data of the znode at `path`. Each update is applied exactly once, even
 * if the connection is lost before its reply. If the session ends before the reply, the call rejects with the outcome
 * `unknown`.
 *
 * `T` is the type that is read, and `Input` the type that is written: see {@link Codec}.
 */
export class SharedValue<T, Input = T> {
  readonly #source: Session | KeptSession;
  readonly #znode: ValueZnode<T, Input>;
  readonly #subject: WaitSubject;

  /** With a schema, which alone determines both types. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: Omit<SharedValueOptions<[Input][Input extends unknown ? 0 : never]>, 'codec'> & {
      readonly codec: SchemaCodec<T, Input>;
    },
  );
  /** With any other codec. One type is inferred from the codec and the initial value together. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: SharedValueOptions<T> & { readonly codec: { readonly standardSchema?: undefined } },
  );
  constructor(source: Session | KeptSession, path: string, options: SharedValueOptions<T, Input>) {
    checkSession(source);
    const { codec, initial, clock = clockOf(source) } = checkOptions(USAGE, options, path);
    this.#source = source;
    this.#subject = { clock, source, path };
    this.#znode = new ValueZnode(path, codec, initial, clock);
  }

  /**
   * Reads the value from the session's server, which can lag slightly. Call `session.sync()` first for an up-to-date
   * read.
   */
  get(options?: WaitOptions): Promise<Versioned<T>> {
    return withWaitOptions(this.#subject, options, ({ signal }) =>
      inSession(this.#source, signal, (session) => this.#znode.read(session, signal)),
    );
  }

  /** Sets the value unconditionally. */
  async set(value: Input, options?: WriteOptions): Promise<void> {
    await this.#write(value, undefined, options);
  }

  /** Compare-and-set: sets the value if it still has this version, and otherwise resolves to false. */
  trySet(value: Input, version: number, options?: WriteOptions): Promise<boolean> {
    if (!Number.isInteger(version) || version < -1)
      throw badArgument(`the version must be an integer of at least -1, not ${show(version)}`);
    return this.#write(value, version, options);
  }

  /**
   * Atomically replaces the value with `change(value)`, and resolves to the result. `change` gets a copy, and can be
   * async. It is called again after a conflict with another client, so it should have no side effects, and a write that
   * it starts before its first `await` fails the call. After a later write, a conflict does. A field that it only copies
   * keeps its stored form, and stored fields that the schema ignores are retained.
   */
  async update(change: (value: T) => Input | PromiseLike<Input>, options?: WriteOptions): Promise<T> {
    if (typeof change !== 'function') throw badArgument(`the change must be a function, not ${show(change)}`);
    return submitChange(
      this.#source,
      this.#znode,
      this.#znode.updaterFor(change, repeatable(this.#znode.path, change, true)),
      options,
    );
  }

  /** Watches the value. Resolves after the first read; `options` apply only to that. */
  follow(options?: WaitOptions): Promise<LiveValue<T>> {
    return withWaitOptions(this.#subject, options, ({ signal }) => follow(this.#source, this.#znode, signal));
  }

  async #write(value: Input, version: number | undefined, options: WriteOptions | undefined): Promise<boolean> {
    const data = this.#znode.encode(value, roomForValue(this.#source));
    return submitChange(this.#source, this.#znode, { data, version }, options);
  }
}
markWrites(SharedValue.prototype, 'set', 'trySet', 'update');
