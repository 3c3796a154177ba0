/**
 * The main entry point. Start with {@link createEnsembleNode} or {@link connect}.
 *
 * @module zab-ensemble
 */

// To read the source, start with assembly/assemble.ts, which wires a transport, a storage and a clock into the roles.
// server/options/plan.ts checks the options before that, and docs/internals/architecture.md describes the folders.

export { default as Long } from 'long';
export type { AuditEntry, AuditLog } from './api/audit.ts';
export type { AuthProvider, ConnectedClient } from './api/auth-provider.ts';
export type { BackupStore } from './api/backups.ts';
export type { ChangeSet, ChangesOptions, ZnodeChange } from './api/changes.ts';
export type { EnsembleNodeOptions, ThreadOptions } from './api/ensemble-node-options.ts';
export type { FleetOptions, SingleServerOptions } from './api/fleet-options.ts';
export type { JoinOptions } from './api/join-options.ts';
export type { NodeSession } from './api/kept-session.ts';
export type { Members, MembersChange, ReconfigureOptions, ServerSpec } from './api/members.ts';
export type { EnsembleNode, NodeEvents, Readiness, ReadinessState, Role } from './api/node.ts';
export type { PortableNodeOptions } from './api/node-options.ts';
export type {
  CallOptions,
  CreateMode,
  CreateOptions,
  DataInput,
  MultiErrorResults,
  MultiOperation,
  MultiResult,
  ReadOperation,
  ReadOptions,
  ReadResult,
  VersionOptions,
} from './api/operations.ts';
export type {
  JsonOf,
  Procedure,
  ProcedureCaller,
  ProcedureResult,
  SessionCall,
  Transaction,
} from './api/procedures.ts';
export type { BytesInput, SavedSession, Session, SessionEvents, SessionOptions, SessionState } from './api/session.ts';
export type { TreeReader } from './api/tree.ts';
export type { WatchEvent, Watcher, WatchKind, WatchOptions } from './api/watches.ts';
export { createNode } from './assembly/create-node.ts';
export { Perms } from './base/model/codes.ts';
export { DataError, type ErrorCode, type Outcome, TlsError, type TlsFault, ZabError } from './base/model/errors.ts';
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
} from './base/model/records.ts';
export { type LongInput, makeZxid, ZXID_NONE, type Zxid } from './base/model/zxid.ts';
export { InvariantError } from './base/util/assert.ts';
export type { Credential } from './client/remote/options.ts';
export { CREATOR_ALL_ACL } from './client/session/acl.ts';
export { ProcedureError } from './client/session/procedures.ts';
export { compareZxid, counterOf, epochOf, formatZxid, zxidEquals, zxidHex } from './client/session/public-zxid.ts';
export { MultiError } from './client/session/results.ts';
export type { SaslLogin } from './io/auth/sasl-client.ts';
export { memoryStorage } from './io/storage/memory-storage.ts';
export { type CutOptions, type DelayRule, MemoryNetwork } from './io/transport/memory.ts';
export {
  type ArchiveOptions,
  type BackupOptions,
  backup,
  type HistoryOptions,
  history,
  openAt,
  restore,
} from './nodejs/archive.ts';
export { type ConnectOptions, connect } from './nodejs/connect.ts';
export { createEnsembleNode } from './nodejs/create-ensemble-node.ts';
export { digestId } from './nodejs/digest.ts';
export { type FileStorageOptions, fileStorage } from './nodejs/file-storage.ts';
export type { NodeSocketsOptions } from './nodejs/net/sockets.ts';
export { nodeSockets, type TcpTransportOptions, tcpTransport } from './nodejs/tcp-transport.ts';
export { keepMembers } from './nodejs/zoo-cfg/dynamic-file.ts';
export { configFromZooCfg, type ZooCfgFile } from './nodejs/zoo-cfg/zoo-cfg-file.ts';
export type { Backup } from './operations/archive/backup.ts';
export { type Moment, PastTree } from './operations/archive/past-tree.ts';
export type { ZooCfgOptions } from './operations/zoo-cfg/draft.ts';
export type { Clock, TimerHandle } from './seams/clock.ts';
export type { AdminOptions, HttpAddress, PrometheusOptions } from './seams/http.ts';
export type { Logger, LogLevel, ObjectLogger } from './seams/logger.ts';
export type { ProcessMeter } from './seams/process-meter.ts';
export type { QuorumSaslOptions, QuorumSecurity, QuorumTlsOptions } from './seams/quorum-security.ts';
export type { Random } from './seams/random.ts';
export type { ByteSocket, Listener, SocketHandler, Sockets } from './seams/sockets.ts';
export type { Done, Recovered, RecoverySink, Storage, StorageOptions } from './seams/storage.ts';
export { systemClock, systemRandom } from './seams/system-clock.ts';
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
export { type LineLoggerOptions, lineLogger } from './server/node/line-logger.ts';
export { OPEN_ACL, READ_ACL } from './tree/acl.ts';
export { ZnodeData } from './tree/znode-data.ts';
export { LogEntry } from './zab/entry.ts';
export type { ElectionMessage, QuorumMessage } from './zab/messages.ts';
