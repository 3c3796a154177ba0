import { ZabError } from '../../base/model/errors.ts';
import type { Octets } from '../../base/util/bytes.ts';
import type { MessageQuery, RawMessage, ReadMessages } from '../../client/session/topic-messages.ts';
import { undecodable } from '../values/codecs.ts';

/** What a subscriber of a {@link Topic} gets. */
export interface TopicMessage<T> {
  /** The subscriber's own copy. */
  readonly value: T;
  /** Pass it as `since` to continue after this message. It is unique in its topic, and the same on every instance. */
  readonly position: string;
}

type Next<T> = IteratorResult<TopicMessage<T>, undefined>;

const DONE = Object.freeze({ done: true, value: undefined } as const);

/** Decodes the messages of a stream one at a time. It is no generator, because it outlasts a message that is invalid. */
export class Subscription<T> implements AsyncIterableIterator<TopicMessage<T>, undefined> {
  readonly #query: MessageQuery;
  readonly #stream: ReturnType<ReadMessages>;
  readonly #decode: (data: Octets) => T;
  /** The rest of the current transaction. */
  #messages: Iterator<RawMessage, void> | undefined;
  #reading: Promise<void> | undefined;
  #isDone = false;

  constructor(read: ReadMessages, query: MessageQuery, decode: (data: Octets) => T) {
    this.#query = query;
    this.#stream = read(query);
    this.#decode = decode;
  }

  async next(): Promise<Next<T>> {
    let raw = this.#messages?.next().value;
    for (; !raw && !this.#isDone; raw = this.#messages?.next().value) await (this.#reading ??= this.#read());
    if (!raw || this.#isDone || this.#query.signals.some(isAborted)) return this.return();
    const { data, position } = raw;
    try {
      return { done: false, value: { value: this.#decode(data), position } };
    } catch (cause) {
      const { code, message, path } = undecodable(this.#query.topic, cause);
      const advice = `Iterate the subscription again to continue after that message, whose position is ${position}`;
      throw new ZabError(code, `${message}. ${advice}`, 'not-done', path, { cause });
    }
  }

  /** Also ends a `next` that is waiting. */
  async return(): Promise<Next<T>> {
    this.#isDone = true;
    this.#messages = undefined;
    await this.#stream.return!();
    return DONE;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async #read(): Promise<void> {
    try {
      const { done, value } = await this.#stream.next();
      if (done) this.#isDone = true;
      else this.#messages = value;
    } finally {
      this.#reading = undefined;
    }
  }
}

const isAborted = (signal: AbortSignal | undefined): boolean => signal?.aborted === true;
