import type Long from 'long';
import type { ChangeSet, ChangesOptions } from '../../../api/changes.ts';
import { Op } from '../../../base/model/codes.ts';
import { TOPIC_MESSAGE } from '../../../base/model/recipe-names.ts';
import type { Txn, TxnHeader } from '../../../base/model/records.ts';
import { ZXID_NONE } from '../../../base/model/zxid.ts';
import { SteadyMap } from '../../../base/util/steady-map.ts';
import { show } from '../../../base/validation/values.ts';
import { badArgument, checkedPath } from '../../../client/session/arguments.ts';
import { checkOptions } from '../../../client/session/call-options.ts';
import { stoppedError } from '../../../client/session/calls.ts';
import type { ReadMessages } from '../../../client/session/topic-messages.ts';
import { USAGES } from '../../../client/session/usages.ts';
import { decodeTxn } from '../../../io/wire/txn.ts';
import { listedIn } from '../../../tree/closed-paths.ts';
import { inner, outer } from '../../../tree/paths.ts';
import { txnsIn } from '../../replica/log-batches.ts';
import { ChangeStream, type StreamHost, type StreamRegistry } from './change-stream.ts';
import { changeSets, topicMessages } from './formats.ts';
import { selectionOf } from './live-buffer.ts';
import { MessageReader, messageWrites, type ReadLog } from './message-reader.ts';
import { StreamPacer } from './pacer.ts';
import { checkedMessagePosition, checkedPosition } from './position.ts';

const NONE: readonly string[] = [];

type Streams = Set<ChangeStream<unknown>>;

/** The change streams and the subscriptions of a node, and the events of the replica that they need. */
export class ChangeStreams {
  readonly #host: StreamHost;
  readonly #pacer: StreamPacer;
  readonly #messages: MessageReader;
  /** The streams that are being read, and the change streams among them. */
  readonly #all: Streams = new Set();
  readonly #ofSubtrees: Streams = new Set();
  /** The subscriptions by the path of their messages. They get no other transactions, so their number costs nothing. */
  readonly #ofTopics = new SteadyMap<string, Streams>();
  /** The last transaction that the replica has applied while serving, or before it resumed. */
  #last: Long = ZXID_NONE;
  /** Where a subscription begins that was made before the node first served. Undefined afterwards. */
  #first: { zxid: Long; ensembleId: undefined } | undefined = { zxid: ZXID_NONE, ensembleId: undefined };
  /** The ephemeral znodes of the session that is being closed. */
  #ephemerals = NONE;

  constructor(host: StreamHost) {
    this.#host = host;
    this.#pacer = new StreamPacer(host.options.clock);
    this.#messages = new MessageReader(host.replica, this.#pacer);
  }

  get size(): number {
    return this.#all.size;
  }

  open(path: string, options: ChangesOptions | undefined): AsyncIterableIterator<ChangeSet> {
    const root = outer(checkedPath(path));
    // With another name for `since`, a consumer would get a copy at each start and never notice.
    checkOptions(USAGES.changes, options, path);
    const { since = null, copyIfLost = null } = options ?? {};
    if (copyIfLost !== null && typeof copyIfLost !== 'boolean')
      throw badArgument(`copyIfLost must be true or false, not ${show(copyIfLost)}`, path);
    return new ChangeStream(this.#host, this.#registry(), root, {
      format: changeSets(this.#host.node, root),
      since: since === null ? null : checkedPosition(since, path),
      copyIfLost: copyIfLost === true,
      signals: [options?.signal || undefined],
    });
  }

  readonly readMessages: ReadMessages = (query) => {
    const { node, replica, ended } = this.#host;
    const { topic, since: given, signals } = query;
    const end = ended();
    if (end !== null) throw stoppedError('not-done', end.cause, topic);
    const now = this.#first ?? { zxid: replica.tree.lastZxid, ensembleId: node.ensembleId };
    const since = given === undefined ? now : checkedMessagePosition(given, topic);
    const [path, format] = [inner(topic) + TOPIC_MESSAGE, topicMessages(node, query, since)];
    return new ChangeStream(this.#host, this.#registry(path), path, { format, since, copyIfLost: false, signals });
  };

  readonly #readSubtree: ReadLog = (query, done) =>
    this.#host.replica.readBatch(query, (error, batch) =>
      done(error, batch && { ...batch, after: query.after, txns: txnsIn(batch).map(decodeTxn) }),
    );

  /** `path` is that of a topic's messages. */
  #registry(path?: string): StreamRegistry {
    const group = (): Streams =>
      path === undefined ? this.#ofSubtrees : this.#ofTopics.getOrInsertComputed(path, () => new Set());
    return {
      pacer: this.#pacer,
      read: path === undefined ? this.#readSubtree : this.#messages.read,
      count: () => ({ streams: this.#all.size, buffers: this.#ofSubtrees.size + this.#ofTopics.size }),
      add: (stream) => {
        this.#all.add(stream);
        group().add(stream);
      },
      delete: (stream) => {
        if (!this.#all.delete(stream)) return;
        group().delete(stream);
        if (path !== undefined && group().size === 0) this.#ofTopics.delete(path);
      },
    };
  }

  applying({ type, clientId }: TxnHeader): void {
    if (this.#ofSubtrees.size > 0 && type === Op.closeSession)
      this.#ephemerals = this.#host.replica.tree.getEphemerals(clientId);
  }

  /** A replica that catches up can skip transactions or replace its tree, so streams read that part from the log. */
  applied(txn: Txn): void {
    if (!this.#host.node.serving) return;
    const closed = txn.body.type === Op.closeSession && this.#ofSubtrees.size > 0 ? this.#closed(txn.body.paths) : NONE;
    for (const stream of this.#ofSubtrees) stream.applied(txn, closed);
    if (this.#ofTopics.size > 0) this.#publish(txn);
    this.#last = txn.header.zxid;
  }

  #publish(txn: Txn): void {
    for (const [path, writes] of messageWrites(txn) ?? []) {
      const selection = selectionOf(txn.header, this.#last, writes);
      for (const stream of this.#ofTopics.get(path) ?? []) stream.selected(selection);
    }
  }

  /** The deleted znodes, in the order in which the tree deletes them. */
  #closed(list: readonly string[] | null): string[] {
    const closed = new Set([...listedIn(list), ...this.#ephemerals.toSorted()]);
    this.#ephemerals = NONE;
    return [...closed];
  }

  /** The replica has resumed serving. */
  resume(): void {
    for (const stream of this.#all) {
      stream.skipTo(this.#last);
      stream.resume();
    }
    this.#last = this.#host.replica.tree.lastZxid;
    if (this.#first !== undefined) this.#first.zxid = this.#last;
    this.#first = undefined;
  }

  /** The ensemble does not have transactions that this replica has applied, and might use their zxids again. */
  diverged(): void {
    for (const stream of this.#all) stream.diverged();
  }

  /** The node has stopped. */
  end(): void {
    for (const stream of this.#all) stream.wake();
  }
}
