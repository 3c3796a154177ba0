import type Long from 'long';
import type { Role } from '../../api/node.ts';
import type { SnapshotSource, Txn } from '../../base/model/records.ts';
import { formatZxid } from '../../base/model/zxid.ts';
import type { Done, Recovered, RecoverySink, Storage, StorageOptions } from '../../seams/storage.ts';
import type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  Transport,
  TransportHandler,
  TransportOptions,
} from '../../seams/transport.ts';
import type { Engine } from '../../server/node/ensemble-node.ts';
import type { ReplicaHooks } from '../../server/replica/hooks.ts';
import type { TxnResult, ZnodeTree } from '../../tree/tree.ts';
import type { LogEntry } from '../../zab/entry.ts';
import { type ElectionMessage, Packet, type QuorumMessage } from '../../zab/messages.ts';
import type { SlowWalk } from '../slow-walk.ts';
import type { Kernel } from '../time/kernel.ts';
import { describeElection, describeMessage, describeTxn } from './describe.ts';
import type { Probe } from './probe.ts';

/**
 * Sees a quorum message before it is sent, and returns false to hold it back. `send` sends the
 * message. It may be called at any time and several times, so that a filter can delay, reorder or
 * repeat messages. For scripted scenarios.
 */
export type SendFilter = (from: number, to: number, message: QuorumMessage, send: () => void) => boolean;

/**
 * Like {@link SendFilter}, for election messages. A newer message to a server replaces one that is still waiting.
 * `send` accepts a different message, to simulate a server that remembers something else.
 */
export type VoteFilter = (
  from: number,
  to: number,
  message: ElectionMessage,
  send: (other?: ElectionMessage) => void,
) => boolean;

/** What the taps of one server need. */
export interface Tapped {
  readonly id: number;
  readonly kernel: Kernel;
  readonly probe: Probe;
  /** The id of the server on a host. Null in a fleet, where addresses change hands and a learner proves its id. */
  readonly idOfHost: ((host: string) => number) | null;
  readonly filter: () => SendFilter | null;
  readonly voteFilter: () => VoteFilter | null;
}

const nameOf = (remote: string): string => remote.slice(0, remote.lastIndexOf(':'));

/** Counts the ends of links. */
class Ends {
  #last = 0;
  next(): number {
    return ++this.#last;
  }
}

// ---- transport ----

/** A transport that reports what its server sends and receives. */
export function tapTransport(inner: Transport, tapped: Tapped): Transport {
  return {
    open(options: TransportOptions, handler: TransportHandler, done) {
      const ends = new Ends();
      inner.open(options, tapHandler(handler, tapped, ends), (error, open) => {
        if (error !== null || open === undefined) done(error, undefined);
        else done(null, new TappedTransport(open, options, tapped, ends));
      });
    },
  };
}

function tapHandler(handler: TransportHandler, tapped: Tapped, ends: Ends): TransportHandler {
  const { id, kernel, probe } = tapped;
  return {
    incoming(link) {
      const outer = new TappedLink(tapped, tapped.idOfHost?.(nameOf(link.remote)) ?? 0, ends.next());
      outer.link = link;
      outer.handler = handler.incoming(outer);
      return outer;
    },
    election(from, message) {
      const isHeartbeat = message.kind === 'notification' && message.extension?.heartbeat !== undefined;
      if (!isHeartbeat) kernel.detail(id, () => `server ${from} ${describeElection(message)}`);
      handler.election(from, message);
    },
    electionLink(peer, up) {
      kernel.note(id, `election link to server ${peer} is ${up ? 'up' : 'down'}`);
      probe.did(id, up ? 'electionLinkUp' : 'electionLinkDown');
      handler.electionLink(peer, up);
    },
  };
}

class TappedTransport implements OpenTransport {
  constructor(
    readonly open: OpenTransport,
    readonly options: TransportOptions,
    readonly tapped: Tapped,
    readonly ends: Ends,
  ) {}

  sendElection(peer: number, message: ElectionMessage): void {
    const { id, voteFilter } = this.tapped;
    const send = (other = message): void => this.open.sendElection(peer, other);
    if (voteFilter()?.(id, peer, message, send) !== false) send();
  }
  electionLinkUp(peer: number): boolean {
    return this.open.electionLinkUp(peer);
  }
  reconnectElection(only?: readonly number[]): void {
    this.open.reconnectElection(only);
  }
  dial(peer: number, handler: QuorumLinkHandler): QuorumLink {
    const outer = new TappedLink(this.tapped, peer, this.ends.next());
    outer.handler = handler;
    outer.link = this.open.dial(peer, outer);
    return outer;
  }
  backOffElection(peer: number): void {
    this.open.backOffElection?.(peer);
  }
  dropElection(peer: number): void {
    this.open.dropElection?.(peer);
  }
  get setServers(): OpenTransport['setServers'] {
    return this.open.setServers?.bind(this.open);
  }
  close(done: () => void): void {
    this.open.close(done);
  }
}

class TappedLink implements QuorumLink, QuorumLinkHandler {
  link!: QuorumLink;
  handler!: QuorumLinkHandler;

  constructor(
    readonly tapped: Tapped,
    public peer: number,
    readonly end: number,
  ) {}

  get remote(): string {
    return this.link.remote;
  }
  get buffered(): number {
    return this.link.buffered;
  }
  get bytesSent(): number | undefined {
    return this.link.bytesSent;
  }
  get bytesReceived(): number | undefined {
    return this.link.bytesReceived;
  }
  send(message: QuorumMessage, isUrgent?: boolean): void {
    const { id, filter } = this.tapped;
    const send = (): void => this.#send(message, isUrgent);
    if (filter()?.(id, this.peer, message, send) !== false) send();
  }
  #send(message: QuorumMessage, isUrgent: boolean | undefined): void {
    const { id, probe } = this.tapped;
    probe.sent(id, this.peer, this.end, message);
    this.link.send(message, isUrgent);
  }
  close(reason: string): void {
    this.link.close(reason);
  }
  messages(batch: readonly QuorumMessage[]): void {
    const { id, kernel, probe } = this.tapped;
    for (const message of batch) {
      const isInfo = message.type === Packet.FOLLOWERINFO || message.type === Packet.OBSERVERINFO;
      if (isInfo && this.tapped.idOfHost === null) this.peer = message.serverId;
      if (message.type !== Packet.PING)
        kernel.detail(id, () => `gets ${describeMessage(message)} from server ${this.peer}`);
      probe.received(this.peer, id, this.end, message);
    }
    this.handler.messages(batch);
  }
  drained(): void {
    this.handler.drained();
  }
  closed(reason: string, code?: 'bad-input'): void {
    const { id, kernel, probe } = this.tapped;
    kernel.note(id, `link with server ${this.peer} is closed: ${reason}`);
    probe.did(id, 'quorumLinkLost');
    if (code === 'bad-input') probe.did(id, 'badInput');
    this.handler.closed(reason, code);
  }
}

// ---- storage ----

/** A storage that reports what it gets and what has become durable. */
export function tapStorage(inner: Storage, tapped: Tapped, walk: SlowWalk): Storage {
  return new TappedStorage(inner, tapped, walk);
}

class TappedStorage implements Storage {
  constructor(
    readonly inner: Storage,
    readonly tapped: Tapped,
    readonly walk: SlowWalk,
  ) {}

  get logBytesSinceSnapshot(): number {
    return this.inner.logBytesSinceSnapshot;
  }
  get maxSnapSizeLimitInKb(): number | undefined {
    return this.inner.maxSnapSizeLimitInKb;
  }
  get maxTreeBytes(): number | undefined {
    return this.inner.maxTreeBytes;
  }
  get freeBytes(): number | undefined {
    return this.inner.freeBytes;
  }
  open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void {
    this.inner.open(options, done);
  }
  keepConfig(text: string, done: Done): void {
    this.tapped.probe.agreed(this.tapped.id, text);
    if (this.inner.keepConfig === undefined) done(null);
    else this.inner.keepConfig(text, done);
  }
  markCommitted(zxid: Long): void {
    this.inner.markCommitted?.(zxid);
  }
  get keepIdentity(): Storage['keepIdentity'] {
    return this.inner.keepIdentity?.bind(this.inner);
  }
  get quarantine(): Storage['quarantine'] {
    const { inner, walk } = this;
    if (inner.quarantine === undefined) return undefined;
    return (reason, done) => {
      walk.end();
      inner.quarantine?.(reason, done);
    };
  }
  recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void {
    this.walk.end();
    this.inner.recover(sink, (error, found) => {
      if (found !== undefined) this.tapped.probe.recovered(this.tapped.id, found);
      done(error, found);
    });
  }
  append(entries: readonly LogEntry[], done: Done): void {
    const { id, probe } = this.tapped;
    probe.appending(id, entries);
    const last = entries.at(-1);
    this.inner.append(
      entries,
      this.#onSuccess(done, () => last !== undefined && probe.durable(id, last.zxid)),
    );
  }
  truncate(zxid: Long, done: Done): void {
    const { id, kernel, probe } = this.tapped;
    const report = (): void => {
      kernel.note(id, `log is truncated after ${formatZxid(zxid)}`);
      probe.truncated(id, zxid);
    };
    this.walk.end();
    probe.truncating(id, zxid);
    this.inner.truncate(zxid, this.#onSuccess(done, report));
  }
  setAcceptedEpoch(epoch: number, done: Done): void {
    this.inner.setAcceptedEpoch(epoch, this.#epoch('accepted', epoch, done));
  }
  setCurrentEpoch(epoch: number, done: Done): void {
    this.inner.setCurrentEpoch(epoch, this.#epoch('current', epoch, done));
  }
  installSnapshot(source: SnapshotSource, done: Done): void {
    const { id, kernel, probe } = this.tapped;
    const { zxid } = source;
    const report = (): void => {
      kernel.note(id, `history is replaced by the snapshot ${formatZxid(zxid)}`);
      probe.installed(id, zxid);
    };
    this.walk.end();
    probe.installing(id, zxid);
    this.inner.installSnapshot(source, this.#onSuccess(done, report));
  }
  saveSnapshot(source: SnapshotSource, done: Done): void {
    const { id, kernel, probe } = this.tapped;
    const { zxid } = source;
    const report = (): void => {
      kernel.note(id, 'snapshot written');
      probe.saved(id, zxid);
      probe.did(id, 'snapshotWritten');
    };
    this.walk.begin(source, (walked) => this.inner.saveSnapshot(walked, this.#onSuccess(done, report)), done);
  }
  readLog(
    after: Long,
    upTo: Long,
    maxBytes: number,
    sink: (entry: LogEntry) => boolean,
    done: Done,
    orSnapshot?: boolean,
  ): void {
    const { id, probe } = this.tapped;
    if (orSnapshot) return this.inner.readLog(after, upTo, maxBytes, sink, done, true);
    this.inner.readLog(after, upTo, maxBytes, sink, (error) => {
      probe.did(id, error === null ? 'logReadForLearner' : 'logNotReadForLearner');
      done(error);
    });
  }
  purge(keep: number, done: Done): void {
    this.inner.purge(keep, done);
  }
  close(done: () => void): void {
    this.walk.end();
    this.inner.close(done);
  }

  #epoch(which: 'accepted' | 'current', epoch: number, done: Done): Done {
    const { id, kernel, probe } = this.tapped;
    return this.#onSuccess(done, () => {
      kernel.note(id, `${which} epoch is ${epoch} on disk`);
      probe.epoch(id, which, epoch);
    });
  }

  #onSuccess(done: Done, notify: () => void): Done {
    return (error) => {
      if (error === null) notify();
      else this.tapped.kernel.note(this.tapped.id, `the storage failed: ${error.message}`);
      done(error);
    };
  }
}

// ---- the replica ----

/**
 * Hooks that report what a replica shows. `engine` returns the replica, which is created after its
 * hooks.
 */
export function tapHooks(hooks: ReplicaHooks, tapped: Tapped, engine: () => Engine): ReplicaHooks {
  const { id, kernel, probe } = tapped;
  let hasServed = false;
  return {
    ...hooks,
    roleChanged(role: Role, leaderId: number | undefined, epoch: number) {
      kernel.note(id, `is ${role}${leaderId === undefined ? '' : `, leader ${leaderId}`}, epoch ${epoch}`);
      probe.role(id, role, leaderId, epoch);
      hooks.roleChanged(role, leaderId, epoch);
    },
    servingChanged(serving: boolean) {
      if (serving && !hasServed) probe.shown(id, engine().tree);
      hasServed ||= serving;
      probe.serving(id, serving);
      hooks.servingChanged(serving);
    },
    applied(txn: Txn, result: TxnResult | null) {
      kernel.detail(id, () => `applies ${describeTxn(txn)}`);
      // An application in another thread can receive its tree before its server serves. Changes until then are part of
      // recovery, and no watch reports them.
      if (hasServed) probe.applied(id, txn, engine().tree);
      hooks.applied(txn, result);
    },
    treeReplaced(oldTree: ZnodeTree, newTree: ZnodeTree) {
      if (hasServed) probe.shown(id, newTree);
      hooks.treeReplaced(oldTree, newTree);
    },
  };
}
