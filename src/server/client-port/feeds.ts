import type Long from 'long';
import { EventType, type EventTypeCode, Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Access } from '../../client/session/access.ts';
import { FeedEvent, type FeedRecord } from '../../io/wire/feed.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { WatchTable } from '../../tree/watches.ts';
import type { Client } from './client.ts';

/** What the current transaction has done to a znode. */
interface Change {
  readonly path: string;
  readonly clients: readonly Client[];
  /** Whether it was created or deleted, which changes the Stat of its parent. */
  changesParent: boolean;
  /** The ACL that it had at its first deletion. */
  lastAcl: readonly Acl[] | undefined;
}

/** The clients that have got a record of the current transaction, with the parents whose Stat they need. */
type Served = Map<Client, Set<string>>;

/**
 * The feeds of the port's clients (docs/internals/protocol/watches.md#feeds). It notes the znodes that a transaction
 * changes, and sends their state when the transaction is complete.
 */
export class Feeds {
  readonly table = new WatchTable<Client>();
  readonly #access: Access;
  #changes = new Map<string, Change>();

  constructor(access: Access) {
    this.#access = access;
  }

  changed(type: EventTypeCode, path: string, acl: readonly Acl[]): void {
    const clients = this.table.fire(type, path);
    if (clients.length === 0) return;
    const change = this.#changes.getOrInsert(path, { path, clients, changesParent: false, lastAcl: undefined });
    change.changesParent ||= type !== EventType.nodeDataChanged;
    if (type === EventType.nodeDeleted) change.lastAcl ??= acl;
  }

  /** Sends the records of a transaction. Must be called before any reply that reflects it. */
  applied(tree: ZnodeTree, zxid: Long): void {
    if (this.#changes.size === 0) return;
    const served: Served = new Map();
    for (const change of this.#changes.values()) this.#sendChange(tree, zxid, change, served);
    for (const [client, parents] of served) {
      for (const path of parents) this.#sendParent(tree, zxid, path, client);
      client.event(FeedEvent.end, '', zxid);
    }
    this.#changes = new Map();
  }

  #sendChange(tree: ZnodeTree, zxid: Long, { path, clients, changesParent, lastAcl }: Change, served: Served): void {
    const slot = tree.table.find(inner(path));
    const written =
      slot === 0 ? undefined : { type: FeedEvent.written, path, data: tree.table.data(slot), stat: tree.stat(slot) };
    for (const client of clients) {
      let record: FeedRecord;
      if (written !== undefined && this.#access.permitsSlot(slot, Perms.READ, client.auth)) {
        // A client that is behind reads large data itself, so it skips the states that its connection cannot carry.
        const omitsData = written.stat.dataLength > THRESHOLDS.portSmallDataBytes && client.isBehind;
        record = omitsData ? { type: FeedEvent.stat, path, stat: written.stat } : written;
      } else if (lastAcl !== undefined && this.#access.permitsBy(lastAcl, Perms.READ, client.auth))
        record = { type: FeedEvent.deleted, path };
      else continue;
      client.event(record.type, path, zxid, record);
      const parents = served.getOrInsertComputed(client, () => new Set());
      if (changesParent) parents.add(outer(parentOf(path)));
    }
  }

  /** The path of a readable child has already revealed the name of a forbidden parent. */
  #sendParent(tree: ZnodeTree, zxid: Long, path: string, client: Client): void {
    const slot = tree.table.find(inner(path));
    if (slot === 0) return;
    const record: FeedRecord = this.#access.permitsSlot(slot, Perms.READ, client.auth)
      ? { type: FeedEvent.stat, path, stat: tree.stat(slot) }
      : { type: FeedEvent.forbidden, path };
    client.event(record.type, path, zxid, record);
  }
}
