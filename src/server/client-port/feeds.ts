import { EventType, type EventTypeCode, Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import type { Access } from '../../client/session/access.ts';
import { FeedEvent, type FeedRecord } from '../../io/wire/feed.ts';
import { inner, outer, parentOf } from '../../tree/paths.ts';
import type { ZnodeTree } from '../../tree/tree.ts';
import { WatchTable } from '../../tree/watches.ts';
import type { Client } from './client.ts';
import { FeedFlow } from './feed-flow.ts';

/** What the current transaction has done to a znode. */
interface Change {
  readonly path: string;
  readonly clients: readonly Client[];
  /** Whether it was created or deleted, which changes the Stat of its parent. */
  changesParent: boolean;
  /** The ACL that it had at its first deletion. */
  lastAcl: readonly Acl[] | undefined;
}

/** The clients that the current transaction concerns, with the parents whose Stat they need. */
type Served = Map<Client, Set<string>>;

/**
 * The feeds of the port's clients (docs/internals/protocol/watches.md#feeds). It notes the znodes that a transaction
 * changes, and sends their state when the transaction is complete.
 */
export class Feeds {
  readonly table = new WatchTable<Client>();
  readonly #source: { readonly tree: ZnodeTree };
  readonly #access: Access;
  readonly #pool: { readonly isCongested: boolean };
  readonly #flows = new WeakMap<Client, FeedFlow>();
  #changes = new Map<string, Change>();

  constructor(source: { readonly tree: ZnodeTree }, access: Access, pool: { readonly isCongested: boolean }) {
    this.#source = source;
    this.#access = access;
    this.#pool = pool;
  }

  changed(type: EventTypeCode, path: string, acl: readonly Acl[]): void {
    const clients = this.table.fire(type, path);
    if (clients.length === 0) return;
    const change = this.#changes.getOrInsert(path, { path, clients, changesParent: false, lastAcl: undefined });
    change.changesParent ||= type !== EventType.nodeDataChanged;
    if (type === EventType.nodeDeleted) change.lastAcl ??= acl;
  }

  /** Sends the records of the last transaction. Must be called before any reply that reflects it. */
  applied(): void {
    if (this.#changes.size === 0) return;
    const { tree } = this.#source;
    const served: Served = new Map();
    for (const change of this.#changes.values()) this.#sendChange(tree, change, served);
    this.#changes = new Map();
    for (const [client, parents] of served) {
      const flow = this.#flowOf(client);
      for (const path of parents) if (!flow.held.has(path)) this.#sendState(tree, path, client, FeedEvent.stat);
      flow.end(tree.lastZxid);
    }
  }

  /**
   * The client has answered a probe. It gets the znodes that were held back even if it is still behind, and so has a
   * whole state in each round trip.
   */
  acknowledged(client: Client): void {
    const flow = this.#flows.get(client);
    flow?.acknowledged();
    if (flow === undefined || flow.held.size === 0) return;
    const { tree } = this.#source;
    for (const path of [...flow.held.keys()]) this.#sendState(tree, path, client, FeedEvent.written);
    flow.end(tree.lastZxid);
  }

  /** The bytes that {@link acknowledged} would send. */
  heldBytes(client: Client): number {
    return (this.#flows.get(client)?.held.values() ?? [].values()).reduce((sum, bytes) => sum + bytes, 0);
  }

  #sendChange(tree: ZnodeTree, { path, clients, changesParent, lastAcl }: Change, served: Served): void {
    const slot = tree.table.find(inner(path));
    const bytes = slot === 0 ? 0 : tree.table.dataLength(slot);
    const isLarge = bytes > THRESHOLDS.portSmallDataBytes;
    let written: FeedRecord | undefined;
    for (const client of clients) {
      const flow = this.#flowOf(client);
      if (slot !== 0 && this.#access.permitsSlot(slot, Perms.READ, client.auth)) {
        if (isLarge ? flow.isBehind || this.#pool.isCongested : flow.isBehind && flow.hasRoomFor(path))
          flow.held.set(path, bytes);
        else {
          written ??= { type: FeedEvent.written, path, data: tree.table.data(slot), stat: tree.stat(slot) };
          flow.send(written, tree.lastZxid);
        }
      } else if (lastAcl !== undefined && (flow.held.has(path) || this.#mayRead(client, lastAcl)))
        flow.send({ type: FeedEvent.deleted, path }, tree.lastZxid);
      else continue;
      const parents = served.getOrInsertComputed(client, () => new Set());
      if (changesParent) parents.add(outer(parentOf(path)));
    }
  }

  /** The client may know the name of this znode, from an earlier ACL or from the path of a readable child. */
  #sendState(
    tree: ZnodeTree,
    path: string,
    client: Client,
    type: typeof FeedEvent.written | typeof FeedEvent.stat,
  ): void {
    const slot = tree.table.find(inner(path));
    if (slot === 0) return;
    let record: FeedRecord;
    if (!this.#access.permitsSlot(slot, Perms.READ, client.auth)) record = { type: FeedEvent.forbidden, path };
    else if (type === FeedEvent.stat) record = { type, path, stat: tree.stat(slot) };
    else record = { type, path, data: tree.table.data(slot), stat: tree.stat(slot) };
    this.#flowOf(client).send(record, tree.lastZxid);
  }

  #mayRead(client: Client, acl: readonly Acl[]): boolean {
    return this.#access.permitsBy(acl, Perms.READ, client.auth);
  }

  #flowOf(client: Client): FeedFlow {
    return this.#flows.getOrInsertComputed(client, () => new FeedFlow(client));
  }
}
