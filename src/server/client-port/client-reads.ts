import type Long from 'long';
import type { Summary } from '../../base/metrics/instruments.ts';
import type { ServerMetrics } from '../../base/metrics/server-metrics.ts';
import { Err, EventType, type EventTypeCode, Op, Perms } from '../../base/model/codes.ts';
import type { Id } from '../../base/model/records.ts';
import type { Access } from '../../client/session/access.ts';
import type { TreeEvents, TreeWatcher } from '../../client/session/tree-events.ts';
import { writeNames } from '../../io/wire/client-replies.ts';
import type { ReadRequest, SetWatchesRequest, WatchingReadRequest } from '../../io/wire/client-requests.ts';
import { FEED_ACK_PATH, FEED_PATH } from '../../io/wire/feed.ts';
import type { JuteWriter } from '../../io/wire/jute.ts';
import { inner } from '../../tree/paths.ts';
import { CHILDREN, FIRST_CHILD } from '../../tree/store/znode-table.ts';
import { WatchKind, WatchTable } from '../../tree/watches.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import type { ReplicaControl } from '../replica/hooks.ts';
import type { Client, ReadService } from './client.ts';
import { Feeds } from './feeds.ts';
import type { OutputPool } from './output.ts';
import { Reads } from './reads.ts';

/** The weight of a read is its bytes, and this much for each name or path, which takes far longer than a copy. */
const NAME_WEIGHT = 100;

/**
 * Serves client reads from the local tree, and sends clients their watch events (docs/internals/protocol/watches.md).
 */
export class ClientReads implements ReadService, TreeWatcher {
  readonly feeds: Feeds;
  /** The tables of the ordinary watches and of the feeds. */
  readonly tables: readonly WatchTable<Client>[];
  readonly #watches = new WatchTable<Client>();
  /** The number of events sent. */
  events = 0;
  readonly #control: ReplicaControl;
  readonly #access: Access;
  readonly #tree: TreeEvents;
  readonly #reads: Reads<Client>;
  readonly #metrics: ServerMetrics;
  #wasWatching = false;

  constructor(
    control: ReplicaControl,
    access: Access,
    tree: TreeEvents,
    pool: OutputPool,
    { metrics, account }: ResolvedOptions,
  ) {
    this.#metrics = metrics;
    this.#control = control;
    this.#access = access;
    this.#tree = tree;
    this.#reads = new Reads(() => control.tree, access, this.#watches, account.share('listings'));
    this.feeds = new Feeds(control, access, pool);
    this.tables = [this.#watches, this.feeds.table];
    tree.add(this);
  }

  answer(client: Client, record: ReadRequest, auth: readonly Id[], w: JuteWriter): number {
    const isFeed = record.op === Op.getChildren && record.path.startsWith(FEED_PATH);
    const err = isFeed ? this.#setFeed(client, record, w) : this.#reads.answer(client, record, auth, w);
    this.update();
    return err;
  }

  beforeListing(client: Client, path: string): void {
    if (path === FEED_ACK_PATH) this.feeds.acknowledged(client);
  }

  #setFeed(client: Client, { path, watch }: WatchingReadRequest, w: JuteWriter): number {
    const root = path.slice(FEED_PATH.length);
    if (watch) this.feeds.table.addPersistent(root, client, true);
    else this.feeds.table.remove(root, WatchKind.any, client);
    writeNames(w, []);
    return Err.ok;
  }

  get watchCount(): number {
    return this.#watches.watchCount + this.feeds.table.watchCount;
  }

  weightOf(client: Client, record: ReadRequest, leastData: number): number {
    switch (record.op) {
      case Op.getData:
      case Op.getChildren:
      case Op.getChildren2:
        return record.path === FEED_ACK_PATH ? this.feeds.heldBytes(client) : this.#weightAt(record, leastData);
      case Op.multiRead:
        return record.ops.reduce((sum, part) => sum + NAME_WEIGHT + this.#weightAt(part, leastData), 0);
      case Op.getEphemerals:
        return NAME_WEIGHT * (this.#control.tree.owners.of(client.sessionId)?.size ?? 0);
      case Op.setWatches:
      case Op.setWatches2:
        return NAME_WEIGHT * Object.values(record.lists).reduce((sum, paths) => sum + paths.length, 0);
      default:
        return 0;
    }
  }

  #weightAt({ op, path }: { readonly op: number; readonly path: string }, leastData: number): number {
    const { table } = this.#control.tree;
    const slot = table.find(inner(path));
    if (op === Op.getData) return Math.max(leastData, slot === 0 ? 0 : table.dataLength(slot));
    const children = slot === 0 ? 0 : table.get(slot, CHILDREN);
    // The newest child stands for all.
    return children === 0 ? 0 : children * (NAME_WEIGHT + table.path(table.get(slot, FIRST_CHILD)).length);
  }

  restoreWatches(client: Client, { since, lists }: SetWatchesRequest): void {
    this.#watches.catchUp(this.#control.tree, since, lists, client, (_, type, path) => {
      // Undefined for a deleted znode. It no longer has an ACL, so every client can learn of its deletion.
      if (this.#access.permits(path, Perms.READ, client.auth) !== false) this.#deliver(client, type, path, null);
    });
    this.#listen();
  }

  /**
   * Whether there were watches at the last {@link update}. The live value would toggle the tree's events whenever a
   * watch fires and is set again within the turn.
   */
  get isWatching(): boolean {
    return this.#wasWatching;
  }

  /**
   * A client gets no event for a znode that it cannot read, not even through a watch on a parent, because the name
   * alone can be a secret (ZOOKEEPER-4799). The event still consumes a one-shot watch.
   */
  readonly onEvent: TreeWatcher['onEvent'] = (type, path, zxid, acl) => {
    let fired = 0;
    this.#watches.trigger(type, path, (client) => {
      fired++;
      if (this.#access.permitsBy(acl, Perms.READ, client.auth)) this.#deliver(client, type, path, zxid);
    });
    this.feeds.changed(type, path, acl);
    if (fired > 0) this.#firedBy(type).add(fired);
  };

  #firedBy(type: EventTypeCode): Summary {
    const { createdWatches, deletedWatches, changedWatches, childrenWatches } = this.#metrics;
    if (type === EventType.nodeCreated) return createdWatches;
    if (type === EventType.nodeDeleted) return deletedWatches;
    return type === EventType.nodeDataChanged ? changedWatches : childrenWatches;
  }

  /**
   * Enables or disables the tree's events. Must not be called while a watch fires, because the tree is then in the
   * middle of a change.
   */
  update(): void {
    if (this.#hasAny !== this.#wasWatching) this.#listen();
  }

  #deliver(client: Client, type: number, path: string, zxid: Long | null): void {
    this.events++;
    client.event(type, path, zxid);
  }

  get #hasAny(): boolean {
    return this.#watches.hasAny || this.feeds.table.hasAny;
  }

  #listen(): void {
    this.#wasWatching = this.#hasAny;
    this.#tree.changed();
  }
}
