import type Long from 'long';
import { Op } from '../../base/model/codes.ts';
import { compareZxid } from '../../base/model/zxid.ts';
import { SteadyMap, SteadySet } from '../../base/util/steady-map.ts';
import { FEED_ACK_PATH, FEED_PATH, type FeedRecord } from '../../io/wire/feed.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';
import type { FeedListener, SubtreeFeed } from '../session/subtree-feed.ts';
import type { WatchHost } from './remote-watches.ts';

/** One listener's feed. */
interface Subscription {
  readonly path: string;
  readonly listener: FeedListener;
  isOpen: boolean;
  /** The zxid up to which it has missed nothing, while it waits for a connection after it was open. */
  since: Long | undefined;
}

/** The feeds of one network session. Paths are relative to the chroot. */
export class RemoteFeeds {
  readonly #host: WatchHost;
  readonly #byPath = new SteadyMap<string, SteadySet<Subscription>>();
  /** Stands for the current connection, if there is one. */
  #connection: object | undefined;
  /** The records of a transaction whose end has not arrived. Null stands for a record that was too large. */
  #records: (FeedRecord | null)[] = [];
  /** The session's zxid when the server began to hold records back, until it has ended them. */
  #delayedSince: Long | undefined;

  constructor(host: WatchHost) {
    this.#host = host;
  }

  open(path: string, listener: FeedListener): SubtreeFeed {
    const subscription: Subscription = { path, listener, isOpen: false, since: undefined };
    this.#byPath.getOrInsertComputed(path, () => new SteadySet()).add(subscription);
    this.#request(subscription);
    const isDelayed = (): boolean => this.#delayedSince !== undefined;
    return {
      get isOpen() {
        return subscription.isOpen;
      },
      get isDelayed() {
        return isDelayed();
      },
      close: () => this.#close(subscription),
    };
  }

  #close(subscription: Subscription): void {
    const { path } = subscription;
    const others = this.#byPath.get(path);
    if (!others?.delete(subscription)) return;
    subscription.isOpen = false;
    if (others.size > 0) return;
    this.#byPath.delete(path);
    this.#send(path, false, () => {});
  }

  #request(subscription: Subscription): void {
    const connection = this.#connection;
    this.#send(subscription.path, true, (answer) => {
      if (connection !== this.#connection || !this.#byPath.get(subscription.path)?.has(subscription)) return;
      const { since } = subscription;
      const isOpen = !(answer instanceof Error);
      subscription.since = undefined;
      subscription.isOpen = isOpen;
      subscription.listener.answered(isOpen, isOpen && since !== undefined && compareZxid(answer, since) > 0);
    });
  }

  #send(path: string, watch: boolean, done: (answer: Long | Error) => void): void {
    const host = this.#host;
    host.sendRequest({ op: Op.getChildren, path: FEED_PATH + inner(host.chroot.toServer(path)), watch }, done);
  }

  *#all(): Generator<Subscription> {
    for (const subscriptions of this.#byPath.values()) yield* subscriptions;
  }

  // ---- the connection ----

  /** Requests all feeds on a new connection. */
  restore(): void {
    this.#connection = {};
    for (const subscription of this.#all()) this.#request(subscription);
  }

  /** The connection has ended, and the server has dropped its feeds. */
  lost(): void {
    this.#connection = undefined;
    this.#records = [];
    for (const subscription of this.#all()) {
      if (subscription.isOpen) subscription.since = this.#delayedSince ?? this.#host.lastZxid;
      subscription.isOpen = false;
    }
    this.#delayedSince = undefined;
  }

  // ---- events ----

  record(record: FeedRecord | null): void {
    this.#records.push(record);
  }

  probed(): void {
    this.#host.sendRequest({ op: Op.getChildren, path: FEED_ACK_PATH, watch: false }, () => {});
  }

  delayed(): void {
    for (const subscription of [...this.#all()]) if (subscription.isOpen) subscription.listener.delaying();
    this.#delayedSince = this.#host.lastZxid;
  }

  /** Passes the records to the feeds that cover them. `before` is the session's zxid before their end. */
  ended(before: Long): void {
    const [records, delayedSince] = [this.#records, this.#delayedSince];
    this.#records = [];
    this.#delayedSince = undefined;
    if (records.includes(null)) {
      for (const { listener, isOpen } of [...this.#all()]) if (isOpen) listener.overflowed();
      return;
    }
    const shares = new Map<Subscription, FeedRecord[]>();
    if (delayedSince !== undefined) for (const subscription of this.#all()) shares.set(subscription, []);
    for (const record of records) this.#share(record!, shares);
    // A listener can close another feed.
    for (const [subscription, share] of shares)
      if (subscription.isOpen) subscription.listener.received(share, delayedSince ?? before);
  }

  #share(sent: FeedRecord, shares: Map<Subscription, FeedRecord[]>): void {
    const path = this.#host.chroot.toClient(sent.path);
    if (path === undefined) return;
    const record = path === sent.path ? sent : { ...sent, path };
    for (let at = path; ; at = outer(parentOf(at))) {
      for (const subscription of this.#byPath.get(at) ?? []) shares.getOrInsert(subscription, []).push(record);
      if (at === '/') return;
    }
  }
}
