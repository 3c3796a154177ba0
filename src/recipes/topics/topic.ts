import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { TOPIC_INTERNALS, TOPIC_MESSAGE } from '../../base/model/recipe-names.ts';
import type { LongInput } from '../../base/model/zxid.ts';
import { clockOf } from '../../client/kept/session-state.ts';
import { checkOptions, type Usage } from '../../client/session/call-options.ts';
import { internalsOf } from '../../client/session/internals.ts';
import { markWrites } from '../../client/session/repeatable.ts';
import type { Clock } from '../../seams/clock.ts';
import { inner } from '../../tree/paths.ts';
import { checkOutsideMaps } from '../locks/outside-maps.ts';
import { errorAt } from '../runtime/errors.ts';
import { WRITE_OPTIONS, type WriteOptions } from '../runtime/fence.ts';
import { checkSession, recipePath } from '../runtime/options.ts';
import { roomForValue } from '../runtime/request-size.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';
import { type Codec, checkedCodec, encoded, octetsDecoder, type SchemaCodec } from '../values/codecs.ts';
import { TOPIC_PARTS, type TopicPart } from './messages.ts';
import { submitMessage } from './publisher.ts';
import { Subscription, type TopicMessage } from './subscription.ts';

const USAGES = {
  new: { call: 'Topic', takes: ['codec', 'clock'] },
  publish: { call: 'publish', takes: WRITE_OPTIONS },
  subscribe: {
    call: 'subscribe',
    takes: ['since', 'signal'],
    example: 'for await (const { value } of topic.subscribe())',
  },
} satisfies Record<string, Usage>;

const KIND = { name: 'a topic', home: '/topics' };

/** Options of {@link Topic}. */
export interface TopicOptions<T, Input = T> {
  /** How messages are encoded: `json()`, `text`, `bytes`, or your own. */
  readonly codec: Codec<T, Input>;
  /** @default the session's clock */
  readonly clock?: Clock | undefined;
}

/** Options of {@link Topic.subscribe}. */
export interface SubscribeOptions {
  /**
   * The subscription starts after this `position` of a message, which can come from any instance, or after this zxid.
   *
   * @default the last transaction that this replica has applied
   */
  readonly since?: LongInput | null | undefined;
  /** Ends the subscription when it aborts. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * A broadcast to all instances. Every subscriber gets every message once, and all get the same order. Messages are only
 * in the log, so they take no space in the tree, and a slow subscriber delays nobody.
 *
 * `T` is the type that is delivered, and `Input` the type that is published: see {@link Codec}.
 */
export class Topic<T, Input = T> {
  readonly #part: TopicPart;
  readonly #codec: Codec<T, Input>;
  readonly #clock: Clock;

  /** With a schema, which determines both types. */
  constructor(
    source: Session | KeptSession,
    path: string,
    options: Omit<TopicOptions<unknown>, 'codec'> & { readonly codec: SchemaCodec<T, Input> },
  );
  /** With any other codec, which has one type. */
  constructor(source: Session | KeptSession, path: string, options: TopicOptions<T>);
  constructor(source: Session | KeptSession, path: string, options: TopicOptions<T, Input>) {
    checkSession(source);
    const { codec, clock = clockOf(source) } = checkOptions(USAGES.new, options, path);
    const root = recipePath(path);
    this.#codec = checkedCodec(codec);
    this.#clock = clock;
    this.#part = {
      source,
      path: root,
      parent: childPath(root, TOPIC_INTERNALS),
      carrier: inner(root) + TOPIC_MESSAGE,
      messageOf: (value) => ({ topic: this.#part, data: encoded(codec, value as Input, root, roomForValue(source)) }),
      checkPlace: (session, signal) => checkOutsideMaps(source, session, root, signal, KIND),
    };
    TOPIC_PARTS.set(this, this.#part);
  }

  /**
   * Sends a message exactly once, after this session's earlier calls of `publish`, and resolves when it is committed. Concurrent
   * calls share a transaction. If the session ends before the reply, the call rejects with the outcome `unknown`.
   */
  async publish(value: Input, options?: WriteOptions): Promise<void> {
    checkOptions(USAGES.publish, options, this.#part.path);
    await submitMessage(this.#part.messageOf(value), this.#clock, options);
  }

  /**
   * The messages that are published after this call, or after `since`. Leaving the loop, the option `signal`, closing
   * the session or stopping the node ends the subscription. Throws UNIMPLEMENTED unless the topic has `node.session` or a
   * session of `node.openSession`.
   *
   * The loop throws EXPIRED_HISTORY if this replica's log lacks the transactions that come next. It throws
   * MARSHALLING_ERROR for a message that the codec rejects, and another loop can then continue after that message.
   */
  subscribe(options?: SubscribeOptions): AsyncIterableIterator<TopicMessage<T>, undefined> {
    const { source, path: topic } = this.#part;
    const { since, signal } = checkOptions(USAGES.subscribe, options, topic);
    const { readMessages, closing } = internalsOf(source);
    if (readMessages === undefined)
      throw errorAt(
        'UNIMPLEMENTED',
        topic,
        'subscribing needs a replica in this process: give the topic node.session, or a session of node.openSession() without keepSession',
      );
    const query = { topic, since: since ?? undefined, signals: [signal || undefined, closing] };
    return new Subscription(readMessages, query, octetsDecoder(this.#codec));
  }
}
markWrites(Topic.prototype, 'publish');
