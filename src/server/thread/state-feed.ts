import type Long from 'long';
import type { Role } from '../../api/node.ts';
import type { SnapshotSource, Txn } from '../../base/model/records.ts';
import { ZXID_NONE } from '../../base/model/zxid.ts';
import { THRESHOLDS } from '../../base/util/thresholds.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import { encodeQuorumMessage } from '../../io/wire/quorum.ts';
import { encodeTxn } from '../../io/wire/txn.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import { CONFIG_PATH } from '../../tree/paths.ts';
import { LogEntry } from '../../zab/entry.ts';
import { Packet, type QuorumMessage } from '../../zab/messages.ts';
import { NO_BUDGET } from '../replica/budget.ts';
import type { ReplicaControl, ReplicaHooks } from '../replica/hooks.ts';
import { errorRecord } from './error-record.ts';
import type { ToApplication } from './link.ts';
import { PacketOutput } from './packet-output.ts';

/** Transactions that the application does not wait for wake its thread at most once in this time, in ms. */
const HOLD_TIME = 10;

interface RoleState {
  readonly role: Role;
  readonly leaderId: number | undefined;
  readonly epoch: number;
}

/**
 * Replicates the replica's state to the application's thread: first a snapshot in slices, then every transaction. If
 * the application leaves more bytes unread than `fits` allows, the feed stops, as if the replica had lost its quorum.
 * Once the application has caught up, it gets a new snapshot.
 */
export class StateFeed {
  /** Numbers the periods in which the replica serves the application. 0 while it does not. */
  generation = 0;
  /** Whether the application waits for the transactions of a session. */
  isAwaited: (sessionId: Long) => boolean = () => true;
  readonly #post: (message: ToApplication) => void;
  readonly #clock: Clock;
  readonly #fits: (unread: number) => boolean;
  readonly #control: () => ReplicaControl;
  readonly #packets: PacketOutput;
  readonly #writer = new JuteWriter(1024);
  #lastGeneration = 0;
  /** Bytes that the application has read since the beginning. */
  readBytes = 0;
  #sentBytes = 0;
  /** {@link allBytes} when the snapshot was complete. It does not count as unread, however large. */
  #snapshotEnd = 0;
  #tree: 'missing' | 'streaming' | 'shown' = 'missing';
  #snapshot: SnapshotSource | null = null;
  /** The packets of the transactions since the snapshot started. */
  #backlog: JuteWriter[] = [];
  #backlogBytes = 0;
  /** Whether the snapshot is paused until the application has read more. */
  #isPaused = false;
  #actual: RoleState = { role: 'stopped', leaderId: undefined, epoch: 0 };
  #reported: RoleState = this.#actual;
  #serving = false;
  #budget = NO_BUDGET;
  #configVersion: Long = ZXID_NONE;
  #sentAt = Number.NEGATIVE_INFINITY;
  /** Set while transactions are held back. */
  #holdTimer: TimerHandle | null = null;

  constructor(
    post: (message: ToApplication) => void,
    clock: Clock,
    fits: (unread: number) => boolean,
    control: () => ReplicaControl,
  ) {
    this.#post = post;
    this.#clock = clock;
    this.#fits = fits;
    this.#control = control;
    this.#packets = new PacketOutput((bytes) => this.#send(bytes));
  }

  #send(bytes: Uint8Array): void {
    this.#sentBytes += bytes.length;
    this.#sentAt = this.#clock.now();
    this.#endHold();
    this.#post({ kind: 'packets', bytes, generation: this.generation });
  }

  #endHold(): void {
    if (this.#holdTimer !== null) this.#clock.clearTimer(this.#holdTimer);
    this.#holdTimer = null;
  }

  /** Sends the transactions that are held back. */
  flush(): void {
    this.#packets.flush();
  }

  /** The total bytes for the application, including those not sent yet. */
  get allBytes(): number {
    return this.#sentBytes + this.#packets.waiting;
  }

  /** Whether the application has read everything. */
  get isRead(): boolean {
    return this.allBytes === this.readBytes;
  }

  /** Wraps the hooks of the replica's node so that they also notify the application. */
  hooks(inner: ReplicaHooks): ReplicaHooks {
    return {
      ...inner,
      roleChanged: (role, leaderId, epoch) => {
        inner.roleChanged(role, leaderId, epoch);
        this.#actual = { role, leaderId, epoch };
        this.#update();
      },
      servingChanged: (serving) => {
        inner.servingChanged(serving);
        this.#serving = serving;
        this.#update();
      },
      applied: (txn, result) => {
        this.#applied(txn);
        inner.applied(txn, result);
      },
      treeReplaced: (oldTree, newTree) => {
        inner.treeReplaced(oldTree, newTree);
        this.#dropTree();
        this.#update();
      },
      identified: (ensembleId) => {
        inner.identified(ensembleId);
        this.notify({ kind: 'identified', ensembleId });
      },
      dataError: (error) => {
        inner.dataError(error);
        this.notify({ kind: 'dataError', error: errorRecord(error) });
      },
      configChanged: (version, servers) => {
        inner.configChanged(version, servers);
        this.notify({ kind: 'config', version, servers });
        if (this.generation !== 0) this.#notifyConfigZnode();
      },
    };
  }

  /** Sends a message after all buffered packets. */
  notify(message: ToApplication): void {
    this.#packets.flush();
    this.#post(message);
  }

  /** Sends the budget if it has changed. The application needs it before a transaction that it must warn about. */
  sendBudget(): void {
    const { budget = NO_BUDGET } = this.#control();
    if (budget === this.#budget) return;
    this.#budget = budget;
    this.notify({ kind: 'budget', budget });
  }

  /** Sends a response to the application, ordered after the preceding transactions. */
  respond(message: QuorumMessage): void {
    if (this.generation !== 0) this.#packets.add(message);
  }

  /** The application has read `bytes` more bytes. */
  read(bytes: number): void {
    this.readBytes += bytes;
    if (this.#isPaused && this.#sentBytes - this.readBytes <= THRESHOLDS.feedHighWater) this.#continue();
    else if (this.#tree === 'missing') this.#update();
  }

  /** Nothing more is sent. */
  end(): void {
    this.#serving = false;
    this.#dropTree();
    this.#packets.clear();
    this.#endHold();
  }

  #update(): void {
    if (this.#serving && this.#tree === 'missing' && this.isRead) this.#begin();
    const isShown = this.#tree === 'shown';
    const serves = this.#serving && isShown;
    if (!serves && this.generation !== 0) this.#notifyServing(0);
    // Until its tree is complete, the application sees a server that is still synchronising.
    const shown: RoleState =
      isShown || this.#actual.role === 'stopped'
        ? this.#actual
        : { role: 'looking', leaderId: undefined, epoch: this.#reported.epoch };
    if (
      shown.role !== this.#reported.role ||
      shown.leaderId !== this.#reported.leaderId ||
      shown.epoch !== this.#reported.epoch
    ) {
      this.#reported = shown;
      this.notify({ kind: 'role', ...shown });
    }
    if (!serves || this.generation !== 0) return;
    this.#notifyConfigZnode();
    this.sendBudget();
    this.#notifyServing(++this.#lastGeneration);
  }

  #notifyServing(generation: number): void {
    const { hasLeases, contact } = this.#control();
    this.notify({ kind: 'serving', generation, hasLeases, staleness: contact?.staleness });
    this.generation = generation;
  }

  #applied(txn: Txn): void {
    if (this.#tree === 'missing') return;
    const { zxid } = txn.header;
    const writer = this.#writer;
    writer.reset();
    encodeTxn(writer, txn);
    const inform: QuorumMessage = { type: Packet.INFORM, entry: new LogEntry(zxid, writer.view()) };
    if (this.#tree === 'shown') {
      this.sendBudget();
      this.#inform(inform, txn.header.clientId);
    } else {
      encodeQuorumMessage(this.#backlogChunk(), inform);
      this.#backlogBytes += writer.pos;
    }
    // A snapshot has its own backpressure, so its bytes do not count.
    const waiting =
      this.#tree === 'shown' ? this.allBytes - Math.max(this.readBytes, this.#snapshotEnd) : this.#backlogBytes;
    if (this.#fits(waiting)) return;
    this.#dropTree();
    this.#update();
  }

  #inform(inform: QuorumMessage, sessionId: Long): void {
    if (this.isAwaited(sessionId) || this.#packets.waiting >= THRESHOLDS.feedHeldBytes)
      return this.#packets.add(inform);
    if (this.#holdTimer === null) {
      const wait = this.#sentAt + HOLD_TIME - this.#clock.now();
      if (wait <= 0) return this.#packets.add(inform);
      this.#holdTimer = this.#clock.setTimer(wait, () => this.flush());
    }
    this.#packets.hold(inform);
  }

  #backlogChunk(): JuteWriter {
    const last = this.#backlog.at(-1);
    if (last !== undefined && last.pos < THRESHOLDS.feedPieceBytes) return last;
    const piece = new JuteWriter(THRESHOLDS.feedPieceBytes + 4096);
    this.#backlog.push(piece);
    return piece;
  }

  /** The application's tree no longer matches the replica's. */
  #dropTree(): void {
    this.#snapshot?.close();
    this.#snapshot = null;
    this.#isPaused = false;
    this.#backlog = [];
    this.#backlogBytes = 0;
    this.#tree = 'missing';
  }

  #begin(): void {
    const { tree } = this.#control();
    const snapshot = tree.openSnapshot();
    this.#snapshot = snapshot;
    this.#tree = 'streaming';
    this.notify({ kind: 'treeBegins' });
    this.#packets.add({ type: Packet.SNAP, zxid: snapshot.zxid, znodes: tree.nodeCount });
    this.#packets.add({ type: Packet.SNAPSHOT_HEAD, head: snapshot.head });
    this.#backlog = [];
    this.#continueLater(snapshot);
  }

  #continueLater(snapshot: SnapshotSource): void {
    this.#clock.defer(() => {
      if (this.#snapshot === snapshot) this.#continue();
    });
  }

  #continue(): void {
    const snapshot = this.#snapshot!;
    this.#isPaused = this.#sentBytes - this.readBytes > THRESHOLDS.feedHighWater;
    if (this.#isPaused) return;
    const nodes = snapshot.next(THRESHOLDS.feedSliceZnodes);
    if (nodes.length > 0) {
      this.#packets.add({ type: Packet.SNAPSHOT_NODES, nodes });
      return this.#continueLater(snapshot);
    }
    snapshot.close();
    this.#snapshot = null;
    this.#packets.add({ type: Packet.SNAPSHOT_END });
    this.#packets.flush();
    for (const piece of this.#backlog) this.#send(piece.view());
    this.#backlog = [];
    this.#backlogBytes = 0;
    this.#snapshotEnd = this.allBytes;
    this.#tree = 'shown';
    this.notify({ kind: 'treeIsComplete' });
    this.#update();
  }

  /** The replica writes this znode without a transaction when its members change. */
  #notifyConfigZnode(): void {
    const znode = this.#control().tree.getData(CONFIG_PATH);
    if (znode === undefined || znode.octets === null || znode.stat.mzxid.equals(this.#configVersion)) return;
    this.#configVersion = znode.stat.mzxid;
    this.notify({ kind: 'configZnode', data: znode.octets, version: znode.stat.mzxid, time: znode.stat.mtime });
  }
}
