import Long from 'long';
import { Err, Op } from '../../base/model/codes.ts';
import type {
  LeaderRequest,
  ReconfigRequest,
  Request,
  SnapshotHead,
  SnapshotSource,
  Txn,
  TxnHeader,
  WriteRequest,
  ZnodeRecord,
} from '../../base/model/records.ts';
import { compareZxid, epochOf, formatZxid, ZXID_NONE } from '../../base/model/zxid.ts';
import { assert, InvariantError } from '../../base/util/assert.ts';
import { octetsFromText, octetsToText } from '../../base/util/bytes.ts';
import { asError } from '../../base/util/exceptions.ts';
import { ByteBlocks } from '../../io/wire/byte-blocks.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import { decodeRequestBody } from '../../io/wire/requests.ts';
import { decodeTxn, encodeTxn, isValidSetData, txnTypeOf } from '../../io/wire/txn.ts';
import { ExactSnapshot } from '../../tree/exact-snapshot.ts';
import { findNextInLine } from '../../tree/next-in-line.ts';
import { CONFIG_PATH, EMBARGO_PATH } from '../../tree/paths.ts';
import { Preparer } from '../../tree/prepare.ts';
import { type TreeOptions, type TxnResult, ZnodeTree } from '../../tree/tree.ts';
import { TreeLoader } from '../../tree/tree-loader.ts';
import type { StateMachine } from '../../zab/context.ts';
import { type EnsembleConfig, versionOf } from '../../zab/ensemble-config.ts';
import { LogEntry } from '../../zab/entry.ts';
import type { Identity } from '../../zab/identity.ts';
import type { SessionTouch } from '../../zab/messages.ts';
import type { LinkToken } from '../../zab/outbox.ts';
import type { LearnerHandle } from '../../zab/roles/learner-handle.ts';
import { nextConfig } from '../membership/next-config.ts';
import type { ResolvedOptions } from '../options/resolve.ts';
import { Cleaner } from './cleaner.ts';
import { addEmbargo, EMBARGO_SESSION, Embargo, embargoRequests } from './embargo.ts';
import { REQUEST_OVERHEAD } from './fair-queue.ts';
import type { ReplicaReport } from './hooks.ts';
import { Procedures } from './procedures.ts';
import { markRestored } from './restored-state.ts';
import { RollbackCheck } from './rollback-check.ts';
import { SessionTracker } from './session-tracker.ts';
import { SizeRange } from './size-range.ts';
import { StallEstimate } from './stall-estimate.ts';
import { weightOfTxn } from './write-weight.ts';

/** The parts of the replica that its state uses. */
export interface StateHost {
  now(): number;
  /** While this server leads: the ensemble's time, in ms since 1970. */
  time(): number;
  liveSessions(): readonly SessionTouch[];
  /** While this server leads, its learners. */
  learners(): ReadonlyMap<LinkToken, LearnerHandle>;
  /** Whether a watch needs the full difference between the old and the new tree. */
  comparesTrees(): boolean;
  /** The memory budget in bytes, or Infinity. */
  readonly budget?: () => number;
}

/**
 * The replicated state, between the protocol and the tree. It turns requests into transactions while this server leads,
 * applies them on every server, and tracks session expiry on the leader. While a synchronisation replaces the tree, the
 * new one is built in `incoming` and becomes visible only at the end.
 */
export class ReplicaState implements StateMachine {
  tree: ZnodeTree;
  /** The tree that replaces the visible one at the end of the synchronisation; null if none is in progress. */
  incoming: ZnodeTree | null = null;
  /** While this server leads, the size of the transactions that are proposed but not yet applied. */
  uncommittedBytes = 0;
  #loader: TreeLoader | null = null;
  /** A snapshot that was received completely and does not replace the tree yet. */
  #received: ZnodeTree | null = null;
  snapshotFault = '';
  snapshotLacks: string | undefined;
  #rollback: RollbackCheck | undefined;
  /** What the last SNAP announced. */
  #announced = { zxid: ZXID_NONE, znodes: 0 };
  #preparer: Preparer | null = null;
  #tracker: SessionTracker | null = null;
  #cleaner: Cleaner | null = null;
  #embargo: Embargo | null = null;
  /** The last reconfiguration that this server has proposed. */
  #lastReconfig: Long = ZXID_NONE;
  readonly #proposals = new SizeRange();
  readonly #stalls: StallEstimate;
  readonly procedures: Procedures;
  /** Represents this process as the server through which a session sends its requests. */
  readonly #localOwner: LinkToken = {};
  readonly #writer = new JuteWriter(4096);
  readonly #blocks = new ByteBlocks();
  readonly #options: ResolvedOptions;
  readonly #ensemble: EnsembleConfig;
  readonly #host: StateHost;

  constructor(options: ResolvedOptions, ensemble: EnsembleConfig, host: StateHost) {
    this.#options = options;
    this.#ensemble = ensemble;
    this.#host = host;
    this.#stalls = new StallEstimate(options.syncTime);
    this.procedures = new Procedures(options);
    this.tree = this.emptyTree();
  }

  emptyTree(): ZnodeTree {
    return new ZnodeTree(this.#treeOptions());
  }

  newLoader(): TreeLoader {
    return new TreeLoader(this.#treeOptions());
  }

  #treeOptions(): TreeOptions {
    return { digest: this.#options.digest, before: this.#host.comparesTrees() ? this.tree : null };
  }

  // ---- every server ----

  /**
   * Applies a committed entry, to the incoming tree if there is one. Returns the result for the
   * session's call if `applying` returns true.
   */
  apply(entry: LogEntry, applying: (header: TxnHeader) => boolean): { txn: Txn; result: TxnResult | null } {
    const txn = (entry.txn as Txn | undefined) ?? decodeTxn(entry.bytes);
    // The entry stays in the recent history and in backlogs, which count only its bytes.
    entry.txn = undefined;
    const { clientId, type } = txn.header;
    if (this.incoming !== null) {
      this.incoming.apply(txn, false);
      return { txn, result: null };
    }
    if (type === Op.closeSession) this.#stalls.closing(this.tree, clientId, this.#host.now());
    if (this.#tracker !== null) findNextInLine(this.tree, txn.body, this.#expedite);
    ExactSnapshot.beforeApply(this.tree, txn);
    const result = this.tree.apply(txn, applying(txn.header));
    if (this.#preparer !== null) {
      this.#preparer.applied(entry.zxid);
      this.uncommittedBytes -= REQUEST_OVERHEAD * weightOfTxn(txn.body) + entry.bytes.length;
      if (type === Op.closeSession) this.#tracker?.remove(clientId);
    }
    return { txn, result };
  }

  /** A lock would otherwise pass between observers only once per batch of INFORMs. */
  readonly #expedite = (sessionId: Long): void => {
    const link = this.#tracker?.ownerOf(sessionId);
    if (link) this.#host.learners().get(link)?.sendDeferred();
  };

  /** Makes the incoming tree visible and returns the one that it replaces; null if there is no incoming tree. */
  publishIncoming(): ZnodeTree | null {
    this.publishConfig();
    // An interrupted snapshot can be as large as the tree.
    this.#loader = null;
    this.#received = null;
    this.#rollback = undefined;
    if (this.incoming === null) return null;
    const old = this.tree;
    this.tree = this.incoming;
    this.incoming = null;
    return old;
  }

  /**
   * Writes the ensemble's configuration into the znode where clients read it. It sets no time, because each server's
   * own would make the trees differ. A standalone server has no configuration there.
   */
  publishConfig(): void {
    if (this.#options.standalone) return;
    const { text, version } = this.#ensemble;
    const shown = versionOf(this.configInTree);
    // A reconfig transaction has set the znode, with its own time. It might also be newer than everything that this
    // server knows to be committed, and must not be overwritten.
    if (shown !== undefined && compareZxid(shown, version) >= 0) return;
    (this.incoming ?? this.tree).setConfig(octetsFromText(text), version, 0);
  }

  get configInTree(): string {
    return configIn(this.incoming ?? this.tree) ?? '';
  }

  longestStall(): number {
    return this.#stalls.longest(this.incoming ?? this.tree, this.#host.now());
  }

  /** The tree with all committed transactions, visible or not, for a snapshot. */
  openSnapshot(): SnapshotSource {
    return (this.incoming ?? this.tree).openSnapshot();
  }

  // ---- learner ----

  touches(): readonly SessionTouch[] {
    return this.#host.liveSessions();
  }

  beginSnapshot(zxid: Long, znodes = 0, committed?: Long): void {
    this.#rollback = committed && new RollbackCheck(this.incoming ?? this.tree, committed);
    this.#loader = this.newLoader();
    this.#received = null;
    this.#announced = { zxid, znodes };
    this.snapshotFault = '';
  }

  snapshotHead(head: SnapshotHead): boolean {
    return this.#load((loader) => {
      loader.begin(this.#announced.zxid, head);
      loader.expect(this.#announced.znodes);
    });
  }

  snapshotNodes(nodes: readonly ZnodeRecord[]): boolean {
    this.#rollback?.compare(nodes);
    return this.#load((loader) => loader.nodes(nodes));
  }

  endSnapshot(): boolean {
    const ended = this.#load((loader) => loader.end(null));
    if (ended) this.#received = this.#loader?.tree ?? null;
    this.#loader = null;
    this.snapshotLacks = this.#rollback?.missing;
    this.#rollback = undefined;
    return ended && this.#received !== null;
  }

  advanceSnapshot(entry: LogEntry): void {
    assert(this.#received !== null, 'no snapshot was received');
    this.#received.apply(txnOf(entry), false);
  }

  /** Adopts the last received snapshot as the new state. */
  adoptSnapshot(): void {
    assert(this.#received !== null, 'no snapshot was received');
    this.incoming = this.#received;
    this.#received = null;
  }

  /** Stages a state from a backup like a received snapshot, as the change `zxid`. The current membership is kept. */
  stageRestored(tree: ZnodeTree, zxid: Long): void {
    markRestored(tree, zxid);
    // A follower that commits early can have granted a hold whose znode is only proposed here.
    const holders = this.#tracker!.all().filter(
      ({ id }) => this.tree.owners.of(id) !== undefined || this.#preparer!.createsEphemerals(id),
    );
    addEmbargo(tree, holders, zxid);
    const text = this.configInTree;
    tree.setConfig(octetsFromText(text), versionOf(text) ?? ZXID_NONE, 0);
    this.#received = tree;
  }

  /**
   * A snapshot comes from another server, so an error in it ends the synchronisation and nothing
   * else.
   */
  #load(step: (loader: TreeLoader) => unknown): boolean {
    if (this.#loader === null) return false;
    try {
      step(this.#loader);
      return true;
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      this.snapshotFault = asError(error).message;
      this.#loader = null;
      return false;
    }
  }

  get snapshotConfig(): string | null {
    return this.#received && configIn(this.#received);
  }

  configOf(entry: LogEntry): string | null {
    if (txnTypeOf(entry.bytes) !== Op.reconfig) return null;
    const { body } = txnOf(entry);
    return body.type === Op.reconfig && body.data !== null ? octetsToText(body.data) : null;
  }

  readable(entry: LogEntry): boolean {
    // The most frequent type is decoded only when it is applied, so that its objects die young.
    if (isValidSetData(entry.bytes)) return true;
    try {
      txnOf(entry);
      return true;
    } catch (error) {
      if (error instanceof InvariantError) throw error;
      return false;
    }
  }

  // ---- leader ----

  get znodes(): number {
    return (this.incoming ?? this.tree).nodeCount;
  }

  /**
   * This server starts leading: every session gets its full timeout again (docs/internals/protocol/sessions.md).
   * Returns the requests that must precede all others.
   */
  startLeading(identity: Pick<Identity, 'isForcedAfter'>): Request[] {
    const options = this.#options;
    const now = this.#host.now();
    this.#preparer = new Preparer(this.tree, {
      extendedTypes: options.extendedTypes,
      keepWrittenContainers: options.keepWrittenContainers,
      enforceQuota: options.enforceQuota,
      budget: this.#host.budget,
      skipAcl: options.skipAcl,
      aclRules: options.auth,
      digest: options.digest,
      maxData: options.maxRequestBytes,
      procedures: this.procedures,
      reconfigure: (request, zxid) => this.#reconfigure(request, zxid),
    });
    this.uncommittedBytes = 0;
    this.#tracker = new SessionTracker(options.tickTime);
    for (const { id, timeout } of this.tree.sessions.values()) this.#tracker.touch(id, timeout, now);
    this.#cleaner = new Cleaner(this.tree, options.containerCheckInterval, now, options.keepWrittenContainers);
    const isForced = identity.isForcedAfter(epochOf(this.tree.lastZxid));
    this.#embargo = isForced || !this.tree.has(EMBARGO_PATH) ? null : new Embargo(this.tree);
    // A lease lasts half of its session's timeout, which the options of another server can have set.
    let longest = Math.max(options.maxSessionTimeout, options.sessionTimeout);
    if (isForced) for (const { timeout } of this.tree.sessions.values()) longest = Math.max(longest, timeout);
    const requests = embargoRequests(this.tree, isForced, Math.ceil(longest / 2));
    if (requests.length > 0 || this.#embargo !== null)
      options.logger('info', `new locks and jobs wait until ${EMBARGO_PATH} is deleted`, { server: options.id });
    return requests.map((record) => own(EMBARGO_SESSION, record));
  }

  stopLeading(): void {
    this.#preparer = null;
    this.#tracker = null;
    this.#cleaner = null;
    this.#embargo = null;
  }

  prepare(request: Request, zxid: Long, from: LinkToken | null): LogEntry {
    assert(this.#preparer !== null && this.#tracker !== null, 'proposal before the leader is established');
    const { sessionId, cxid, auth } = request;
    const txn = this.#preparer.prepare(sessionId, cxid, auth, this.#checked(request, from), zxid, this.#host.time());
    const w = this.#writer;
    w.reset();
    encodeTxn(w, txn);
    this.#proposals.add(w.pos);
    this.uncommittedBytes += REQUEST_OVERHEAD * weightOfTxn(txn.body) + w.pos;
    if (txn.header.type === Op.reconfig) this.#lastReconfig = zxid;
    return new LogEntry(zxid, this.#blocks.copy(w.buf, 0, w.pos), txn);
  }

  /** The configuration text that results from a request, or the error code. */
  #reconfigure(request: ReconfigRequest, zxid: Long): string | number {
    const { id, reconfigEnabled, standalone, standaloneEnabled, logger } = this.#options;
    const { text, version, servers } = this.#ensemble;
    // A server that was demoted to observer might not know it yet. Once it does, it acknowledges nothing.
    const observers = new Set(servers.filter(({ role }) => role === 'observer').map((server) => server.id));
    const present = [id];
    for (const { serverId, isParticipant, phase } of this.#host.learners().values()) {
      if (isParticipant && phase === 'active' && !observers.has(serverId as number)) present.push(serverId as number);
    }
    const isInProgress = compareZxid(this.#lastReconfig, this.tree.lastZxid) > 0;
    const minParticipants = standaloneEnabled ? 2 : 1;
    const terms = { reconfigEnabled, standalone, isInProgress, text, version, minParticipants, present };
    const next = nextConfig(request, terms, zxid);
    if ('text' in next) return next.text;
    logger('info', `reconfiguration rejected: ${next.cause}`, { server: id });
    return next.err;
  }

  /** The request's record, or the error that replaces it. */
  #checked(request: Request, from: LinkToken | null): LeaderRequest {
    const tracker = this.#tracker as SessionTracker;
    const record = recordOf(request);
    if (record.op === Op.createSession) {
      tracker.touch(request.sessionId, record.timeout, this.#host.now());
      tracker.setOwner(request.sessionId, from ?? this.#localOwner);
    } else if (mustOwn(request) && !tracker.checkOwner(request.sessionId, from ?? this.#localOwner)) {
      return { op: Op.error, err: Err.sessionMoved };
    }
    return record;
  }

  touch(touches: readonly SessionTouch[]): void {
    const now = this.#host.now();
    for (const { sessionId, timeout } of touches) this.#touchKnown(sessionId, timeout, now);
  }

  /** `now` must not be earlier than the arrival of the request. */
  promise(sessionId: Long, from: LinkToken | null, now: number): void {
    this.#tracker?.promise(sessionId, from ?? this.#localOwner, now);
  }

  revalidate(sessionId: Long, timeout: number, from: LinkToken | null): boolean {
    if (from !== null) this.#options.metrics.revalidations.add();
    this.#embargo?.revalidated(sessionId);
    if (!this.#touchKnown(sessionId, timeout, this.#host.now())) return false;
    this.#tracker?.setOwner(sessionId, from ?? this.#localOwner);
    return true;
  }

  /** A touch never revives an expired session. */
  #touchKnown(sessionId: Long, timeout: number, now: number): boolean {
    const tracker = this.#tracker;
    return tracker?.has(sessionId) === true && tracker.touch(sessionId, timeout, now);
  }

  report(): Pick<ReplicaReport, 'expiries' | 'proposals'> {
    const now = this.#host.now();
    const tracker = this.#tracker;
    return {
      expiries:
        tracker === null ? null : [...tracker.buckets()].map(({ deadline, ids }) => ({ within: deadline - now, ids })),
      proposals: this.#proposals,
    };
  }

  /**
   * The leader's own requests that are due: closing expired sessions, and removing empty containers
   * and expired TTL znodes.
   */
  maintenanceRequests(): Request[] {
    const tracker = this.#tracker;
    if (tracker === null) return [];
    const now = this.#host.now();
    this.touch(this.#host.liveSessions());
    const requests = tracker.expired(now).map(({ id, timeout }): Request => {
      const { logger, metrics, id: server } = this.#options;
      metrics.expiredSessions.add();
      logger('info', `Expiring session ${formatZxid(id)}, timeout of ${timeout}ms exceeded`, { server });
      return own(id, { op: Op.closeSession });
    });
    if (this.#embargo?.canEndEarly) {
      this.#embargo = null;
      requests.push(own(EMBARGO_SESSION, { op: Op.closeSession }));
    }
    const isDeleted = (path: string): boolean => this.#preparer?.isDeleted(path) === true;
    for (const path of this.#cleaner?.next(now, this.#host.time(), isDeleted) ?? []) {
      requests.push(own(Long.UZERO, { op: Op.deleteContainer, path }));
    }
    return requests;
  }
}

/**
 * The configuration in a tree, which a reconfig transaction changes. Data that a client has written there is ignored;
 * the znode's mzxid reveals that case.
 */
export function configIn(tree: ZnodeTree): string | null {
  const znode = tree.getData(CONFIG_PATH);
  const text = znode?.text() ?? '';
  return versionOf(text)?.equals(znode!.stat.mzxid) === true ? text : null;
}

/** The decoded form of an entry, which is cached in it. Throws JuteError if the bytes cannot be decoded. */
export function txnOf(entry: LogEntry): Txn {
  if (entry.txn === undefined) entry.txn = decodeTxn(entry.bytes);
  return entry.txn as Txn;
}

function own(sessionId: Long, record: WriteRequest): Request {
  return { sessionId, cxid: 0, op: record.op, auth: [], record, body: null };
}

/** As with ZooKeeper, a session may also be closed through a server that it has moved away from. */
const mustOwn = ({ sessionId, cxid, op }: Request): boolean =>
  !sessionId.isZero() && cxid !== 0 && op !== Op.closeSession;

/**
 * A request's record. One that cannot be decoded becomes a failing write
 * (docs/internals/protocol/znodes.md#checks-of-a-request): it consumes a zxid and gets MARSHALLING_ERROR.
 */
function recordOf(request: Request): LeaderRequest {
  if (request.record !== null && request.record.op !== Op.sync) return request.record;
  try {
    const record = decodeRequestBody(request.op, request.body ?? new Uint8Array(0));
    if (record.op !== Op.sync) return record;
  } catch (error) {
    // The body comes from a client, so an error in it only fails the request.
    if (error instanceof InvariantError) throw error;
  }
  return { op: Op.error, err: Err.marshallingError };
}
