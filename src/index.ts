import { type Backup, type BackupOptions as PortableBackupOptions, backup as portableBackup } from './archive/backup.ts';
import { type HistoryOptions as PortableHistoryOptions, history as portableHistory } from './archive/changes.ts';
import type { ArchiveOptions as PortableArchiveOptions } from './archive/data-files.ts';
import { type Moment, type PastTree, openAt as portableOpenAt } from './archive/past-tree.ts';
import type { ZnodeChange } from './archive/path-search.ts';
import { restore as portableRestore } from './archive/restore.ts';
import { connectSession as uncheckedConnect } from './client/connect.ts';
import type { ConnectOptions as PortableConnectOptions } from './client/options.ts';
import { keptMembers } from './config/node-kept-members.ts';
import {
  checkedNodeOptions,
  type EnsembleNodeOptions,
  type HostParts,
  hostParts,
  servicesOf,
  withDefaults,
  withoutModuleParts,
} from './defaults.ts';
import { createServedNode } from './node/create.ts';
import { LocalNode } from './node/ensemble-node.ts';
import { type JoinPlace, joinEnsemble, type LearntOptions } from './node/join.ts';
import { type FoundEnsemble, MemberSearch, type SearchTarget } from './node/member-search.ts';
import { CONNECT_RULES, CONNECT_SESSION_RULES } from './node/option-tables.ts';
import { systemClock, systemRandom } from './node/system-clock.ts';
import { resolveOptions } from './replica/options.ts';
import type { Sockets } from './seams/sockets.ts';
import type { Renewable, TlsClientOptions } from './seams/tls.ts';
import type { EnsembleNode, PortableNodeOptions, Session } from './session/api.ts';
import { checkOptions } from './session/arguments.ts';
import { checkedOptions, type Warn, warnerOf, warnIneffective } from './session/option-rules.ts';
import { applicationOptions } from './thread/application-options.ts';
import { searchInThread } from './thread/node-search-thread.ts';
import { startThread, threadStart } from './thread/node-thread.ts';
import { RemoteReplica } from './thread/remote-replica.ts';
import { nodeSockets } from './transport/node-sockets.ts';

/** Another name for {@link EnsembleNodeOptions}. */
export type NodeOptions = EnsembleNodeOptions;

/** Options of {@link createEnsembleNode} for a server that joins a running ensemble. */
export interface JoinOptions extends Omit<EnsembleNodeOptions, LearntOptions>, JoinPlace {}

/**
 * Creates a replica of an ensemble in this process. It does nothing before its `start()`. Throws a
 * ZabError with code BAD_OPTIONS if an option is not valid, and warns of one that is unknown.
 */
export function createEnsembleNode(options: EnsembleNodeOptions): EnsembleNode;
/**
 * Starts a replica that joins a running ensemble, and resolves when it is a member. Called again
 * with the same options, it starts the member that it is. While no member answers it waits, and
 * never begins an ensemble of its own. Every server needs `reconfigEnabled`.
 *
 * Rejects with BAD_OPTIONS, with ABORTED when the signal aborts, with RECONFIG_DISABLED, with
 * AUTH_FAILED or a {@link TlsError} if the login or TLS fails at every member that it asks, and with a
 * {@link DataError} if the data directory belongs to another ensemble.
 */
export function createEnsembleNode(options: JoinOptions): Promise<EnsembleNode>;
export function createEnsembleNode(options: JoinOptions | EnsembleNodeOptions): Promise<EnsembleNode> | EnsembleNode {
  const warn = warnerOf(options);
  if (isJoining(options)) return join(options, warn);
  const checked = checkedNodeOptions(options, warn);
  const { standalone, thread = false } = checked;
  return thread === false ? createServedNode(withDefaults(checked, standalone === true), servicesOf(checked)) : threadedNode(checked, warn);
}

const isJoining = (options: JoinOptions | EnsembleNodeOptions): options is JoinOptions => (options as JoinOptions)?.join !== undefined;

/** A node whose replica gets a thread of its own when it starts. */
function threadedNode(options: EnsembleNodeOptions, warn: Warn): EnsembleNode {
  const start = threadStart(options);
  const { id, standalone, audit } = options;
  const local = start.module === null ? options : withoutModuleParts(options);
  const own = applicationOptions(resolveOptions(withDefaults(local, standalone === true)));
  // Reports a wrong option of the HTTP ports now, and not at the start.
  servicesOf(options);
  const parts = { open: () => startThread(`replica ${id}`, start, warn), audit: typeof audit === 'function' ? audit : undefined };
  return new LocalNode(own, (hooks) => new RemoteReplica(own, hooks, parts));
}

async function join(given: JoinOptions, warn: Warn): Promise<EnsembleNode> {
  const options = checkedNodeOptions(given, warn);
  const { join: _join, self: _self, signal: _signal, ...own } = options;
  const { dataDir, thread = false } = own;
  const start = thread === false ? null : threadStart(own);
  const services = servicesOf(options);
  const parts = withDefaults(start?.module ? withoutModuleParts(options) : options, false);
  const search = (target: SearchTarget): Promise<FoundEnsemble> =>
    start?.module ? searchInThread(start, target, parts, warn) : new MemberSearch(target, parts).found;
  const create = (learnt: PortableNodeOptions): EnsembleNode => {
    const { id, servers, configVersion, reconfigEnabled, ensembleId } = learnt;
    if (thread === false) return createServedNode(learnt, services);
    return threadedNode({ ...own, id, servers, configVersion, reconfigEnabled, ensembleId }, warn);
  };
  return joinEnsemble(parts, { memory: dataDir === undefined ? null : keptMembers(dataDir), search, create });
}

/** Options of {@link connect}. */
export interface ConnectOptions extends Omit<PortableConnectOptions, 'sockets' | 'clock' | 'random'> {
  /** Connects over TLS. `{}` trusts the public authorities that Node knows. @default no TLS */
  readonly tls?: Renewable<TlsClientOptions>;
  /** @default `nodeSockets({ connectTls: tls })` */
  readonly sockets?: Sockets;
  /** @default `systemClock()` */
  readonly clock?: PortableConnectOptions['clock'];
  /** @default `systemRandom()` */
  readonly random?: PortableConnectOptions['random'];
}

/**
 * Opens a session at any ZooKeeper ensemble over TCP, or resumes one. It is the same kind of {@link
 * Session} as `openSession` gives in process. `servers` is a list such as `host:2181,host2:2181`,
 * tried in random order. A path at its end (`/app`) must exist: all paths of the session are
 * relative to it.
 *
 * Rejects with CONNECTION_LOSS when no server has opened the session within `openTimeout`, with a
 * TlsError as soon as TLS has failed at every server, with SESSION_EXPIRED when
 * the session to resume does not exist, with AUTH_FAILED, with ABORTED when the signal aborts, and
 * with BAD_OPTIONS.
 */
export async function connect(servers: string, options: ConnectOptions = {}): Promise<Session> {
  checkOptions('connect', options);
  const warn = warnerOf(options);
  const checked = checkedOptions(options ?? {}, CONNECT_RULES, warn);
  if (checked.sockets) warnIneffective(checked, ['tls'], 'with the option sockets: pass it to nodeSockets as connectTls', warn);
  const { tls, sockets = nodeSockets({ connectTls: tls }), clock = systemClock(), random = systemRandom(), ...rest } = checked;
  return uncheckedConnect(servers, { ...rest, sockets, clock, random });
}

/** {@link connect} with given sockets, clock and random numbers, for hosts other than Node and for tests. */
export async function connectSession(servers: string, options: PortableConnectOptions): Promise<Session> {
  checkOptions('connect', options);
  return uncheckedConnect(servers, checkedOptions(options, CONNECT_SESSION_RULES, warnerOf(options), ['sockets', 'clock', 'random']));
}

/** Options of {@link openAt}. */
export interface ArchiveOptions extends Omit<PortableArchiveOptions, HostParts> {}

/**
 * Reads a data directory as it was after the transaction `zxid`, or at `time`, which is before the
 * first transaction with a later time. A moment after the end of the log gives the latest tree. The
 * files are only read, so a server may be using them, Apache ZooKeeper's too.
 *
 * Rejects with BAD_ARGUMENTS if the files begin later, or are those of no server.
 */
export function openAt(dataDir: string, moment: Moment, options: ArchiveOptions = {}): Promise<PastTree> {
  return portableOpenAt(dataDir, moment, { ...options, ...hostParts() });
}

/** Options of {@link history}. */
export interface HistoryOptions extends Omit<PortableHistoryOptions, HostParts> {}

/**
 * Every change of a znode since the oldest log in a data directory, in order. The files are only
 * read, one piece after the other, so a server may be using them, and the history may be longer than
 * the memory.
 *
 * Throws BAD_ARGUMENTS for a path that no znode can have and for files of no server. Where the log is
 * damaged it throws after the last change before that.
 */
export function history(dataDir: string, path: string, options: HistoryOptions = {}): AsyncGenerator<ZnodeChange, void, undefined> {
  return portableHistory(dataDir, path, { ...options, ...hostParts() });
}

/** Options of {@link backup}. */
export interface BackupOptions extends Omit<PortableBackupOptions, HostParts> {}

/**
 * Writes the state in a data directory to the folder `target`, as `snapshot.<zxid>`, and reads it
 * again. The data directory is only read, so a server may be using it, Apache ZooKeeper's too. It
 * takes as much memory as the tree of a server.
 *
 * Rejects with BAD_ARGUMENTS for files of no server, and with a DataError if data is corrupt or missing.
 */
export function backup(dataDir: string, target: string, options: BackupOptions = {}): Promise<Backup> {
  return portableBackup(dataDir, target, { ...options, ...hostParts() });
}

/**
 * Puts a backup into the empty data directory of a new server. `source` is a file of any name, a
 * directory whose newest backup is taken, or a data directory with its log. Every server of a new
 * ensemble needs it before any of them starts. Old sessions end, and zxids continue beyond those of
 * the lost ensemble. The result describes the backup, and its `file` is the new snapshot.
 *
 * Rejects with BAD_ARGUMENTS if the directory is not empty or `source` is no backup, and with an
 * error that names the process if the directory is in use.
 */
export function restore(source: string, dataDir: string, options: ArchiveOptions = {}): Promise<Backup> {
  return portableRestore(source, dataDir, { ...options, ...hostParts() });
}

export { default as Long } from 'long';
export type { Backup } from './archive/backup.ts';
export { type Moment, PastTree } from './archive/past-tree.ts';
export type { ZnodeChange } from './archive/path-search.ts';
export type { SaslLogin } from './auth/sasl-client.ts';
export type { Credential } from './client/options.ts';
export type { ZooCfgOptions } from './config/draft.ts';
export { digestId } from './config/node-digest.ts';
export { keepMembers } from './config/node-dynamic-file.ts';
// A server from a configuration file.
export { configFromZooCfg, type ZooCfgFile } from './config/node-zoo-cfg-file.ts';
export {
  type EnsembleNodeOptions,
  type FileStorageOptions,
  fileStorage,
  nodeSockets,
  type TcpTransportOptions,
  tcpTransport,
} from './defaults.ts';
// Errors, values and their helpers.
export { DataError, type ErrorCode, type Outcome, TlsError, type TlsFault, ZabError } from './model/errors.ts';
export type {
  Acl,
  Id,
  Request,
  SnapshotDigest,
  SnapshotHead,
  SnapshotSink,
  SnapshotSource,
  Stat,
  TxnDigest,
  ZnodeRecord,
} from './model/records.ts';
export {
  compareZxid,
  counterOf,
  epochOf,
  formatZxid,
  type LongInput,
  makeZxid,
  parseZxidHex,
  ZXID_NONE,
  type Zxid,
  zxidEquals,
  zxidHex,
} from './model/zxid.ts';
export { createNode } from './node/create.ts';
export { type LineLoggerOptions, lineLogger } from './node/line-logger.ts';
export { systemClock, systemRandom } from './node/system-clock.ts';
// The seams and their implementations.
export type { Clock, TimerHandle } from './seams/clock.ts';
export type { AdminOptions, HttpAddress, PrometheusOptions } from './seams/http.ts';
export type { Logger, LogLevel } from './seams/logger.ts';
export type { ProcessMeter } from './seams/process-meter.ts';
export type { QuorumSaslOptions, QuorumSecurity, QuorumTlsOptions } from './seams/quorum-security.ts';
export type { Random } from './seams/random.ts';
export type { ByteSocket, Listener, SocketHandler, Sockets } from './seams/sockets.ts';
export type { Done, Recovered, RecoverySink, Storage, StorageOptions } from './seams/storage.ts';
export type {
  Renewable,
  ShownCertificate,
  TlsClientOptions,
  TlsOptions,
  TlsServerOptions,
} from './seams/tls.ts';
export type {
  OpenTransport,
  QuorumLink,
  QuorumLinkHandler,
  ServerAddress,
  Transport,
  TransportHandler,
  TransportOptions,
} from './seams/transport.ts';
export { CREATOR_ALL_ACL } from './session/acl.ts';
export { MultiError } from './session/answers.ts';
// The node and its sessions.
export type {
  BytesInput,
  CallOptions,
  CreateMode,
  CreateOptions,
  DataInput,
  EnsembleNode,
  EnsembleOptions,
  Members,
  MembersChange,
  MultiErrorResults,
  MultiOperation,
  MultiResult,
  NodeEvents,
  PortableNodeOptions,
  Procedure,
  ProcedureCaller,
  ProcedureResult,
  ProcedureReturn,
  ProcedureTree,
  ReadOperation,
  ReadOptions,
  ReadResult,
  ReconfigureOptions,
  Role,
  SavedSession,
  ServerSpec,
  Session,
  SessionEvents,
  SessionOptions,
  SessionState,
  TreeReader,
  VersionOptions,
  WatchEvent,
  Watcher,
  WatchKind,
  WatchOptions,
} from './session/api.ts';
export type { AuditEntry, AuditLog } from './session/audit-entry.ts';
export type { AuthProvider, ConnectedClient } from './session/auth-provider.ts';
export { ProcedureError } from './session/procedures.ts';
export { memoryStorage } from './storage/memory-storage.ts';
export type { ThreadOptions } from './thread/sendable-options.ts';
export { type CutOptions, type DelayRule, MemoryNetwork } from './transport/memory.ts';
export type { NodeSocketsOptions } from './transport/node-sockets.ts';
export { OPEN_ACL, READ_ACL } from './tree/acl.ts';
export { ZnodeData } from './tree/znode-data.ts';
export { InvariantError } from './util/assert.ts';

// Also `zab-ensemble/wire`.
export * from './wire/index.ts';
