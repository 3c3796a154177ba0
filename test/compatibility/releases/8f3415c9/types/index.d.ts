/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import Long from "long";
export { default as Long } from "long";
import { P as PortableNodeOptions, S as Storage, Z as ZnodeTree, F as FileSystem, C as ConnectOptions$1, a as Sockets, b as SaslLogin } from "./file-system-BMyl-JVj.js";
export { A as AuditEntry, c as AuditLog, d as AuthProvider, B as ByteSocket, e as ConnectedClient, f as Credential, D as Done, E as EnsembleOptions, L as Listener, g as ProcessMeter, R as Recovered, h as RecoverySink, i as SocketHandler, j as StorageOptions } from "./file-system-BMyl-JVj.js";
import { S as ServerSpec, E as EnsembleNode, e as ZabError, M as MultiErrorResults, a as LongInput, C as Clock, b as Transport, f as TreeReader, Z as ZnodeData, g as CreateOptions, h as ZnodeChange, i as Session, R as Random, j as ServerAddress, P as Procedure, k as LogLevel, L as Logger } from "./node-D648sTgo.js";
export { B as BytesInput, l as CallOptions, m as ChangeSet, n as ChangesOptions, o as CreateMode, D as DataError, p as DataInput, q as ErrorCode, J as JsonOf, r as Members, s as MembersChange, t as MultiOperation, u as MultiResult, N as NodeEvents, v as NodeSession, O as ObjectLogger, w as OpenTransport, x as Outcome, y as ProcedureCaller, z as ProcedureResult, A as ProcedureReturn, F as ProcedureTree, Q as QuorumLink, G as QuorumLinkHandler, H as ReadOperation, I as ReadOptions, K as ReadResult, U as ReconfigureOptions, V as Role, W as SavedSession, X as SessionCall, Y as SessionEvents, d as SessionOptions, _ as SessionState, $ as TimerHandle, a0 as TlsError, T as TlsFault, c as Transaction, a1 as TransportHandler, a2 as TransportOptions, a3 as VersionOptions, a4 as WatchEvent, a5 as WatchKind, a6 as WatchOptions, a7 as Watcher, a8 as ZXID_NONE, a9 as Zxid, aa as makeZxid, ab as parseZxidHex } from "./node-D648sTgo.js";
import { A as Acl } from "./messages-DCXd3kop.js";
export { C as CreateFlag, E as ElectionMessage, i as Err, j as EventType, f as EventTypeCode, I as Id, L as LogEntry, N as Notification, O as Octets, k as Op, P as Packet, l as PeerState, m as Perms, Q as QuorumMessage, R as Request, h as SnapshotDigest, c as SnapshotHead, a as SnapshotSink, b as SnapshotSource, S as Stat, g as TxnDigest, Z as ZnodeRecord, o as octetsFromBytes, n as octetsFromText, p as octetsToBytes, q as octetsToText } from "./messages-DCXd3kop.js";
import { ElectionAlgorithm as ElectionAlgorithm$1, ElectionDecoder as ElectionDecoder$1, ElectionHeader as ElectionHeader$1, JuteError as JuteError$1, JuteReader as JuteReader$1, JuteUnderflow as JuteUnderflow$1, JuteWriter as JuteWriter$1, QuorumDecoder as QuorumDecoder$1, encodeElectionHeader as encodeElectionHeader$1, encodeElectionMessage as encodeElectionMessage$1, encodeQuorumMessage as encodeQuorumMessage$1, readElectionHeader as readElectionHeader$1 } from "./wire/index.js";
import "eventemitter3";
interface BackupStore {
    list(): Promise<readonly string[]>;
    write(name: string, data: AsyncIterable<Uint8Array>): Promise<unknown>;
    read(name: string): AsyncIterable<Uint8Array> | Promise<AsyncIterable<Uint8Array>>;
    remove(name: string): Promise<unknown>;
}
interface ShownCertificate {
    readonly raw: Uint8Array;
    readonly subjectaltname?: string;
}
type Pem = string | Uint8Array;
interface TlsOptions {
    readonly cert?: Pem | undefined;
    readonly key?: Pem | undefined;
    readonly pfx?: Uint8Array | undefined;
    readonly passphrase?: string | undefined;
    readonly ca?: Pem | readonly Pem[] | undefined;
    readonly crl?: Pem | readonly Pem[] | undefined;
    readonly ciphers?: string | undefined;
    readonly minVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
    readonly maxVersion?: "TLSv1.2" | "TLSv1.3" | undefined;
}
interface TlsClientOptions extends TlsOptions {
    readonly servername?: string | undefined;
    checkServerIdentity?(host: string, certificate: ShownCertificate): Error | undefined;
    readonly rejectUnauthorized?: boolean | undefined;
}
interface TlsServerOptions extends TlsOptions {
    readonly clientAuth?: "need" | "want" | "none" | undefined;
    checkClientIdentity?(address: string, certificate: ShownCertificate): Error | undefined;
}
type Renewable<T> = T | (() => T);
interface ClientSecurity {
    readonly clientTls?: Renewable<TlsServerOptions> | undefined;
    readonly clientPortUnification?: boolean | undefined;
}
interface HttpAddress {
    readonly port: number;
    readonly host?: string | undefined;
    readonly idleTimeout?: number | undefined;
    readonly tls?: Renewable<TlsServerOptions> | undefined;
    readonly portUnification?: boolean | undefined;
}
interface AdminOptions extends HttpAddress {
    readonly commandUrl?: string | undefined;
    readonly allowedHosts?: readonly string[] | undefined;
    readonly snapshot?: boolean | undefined;
    readonly pageChanges?: boolean | undefined;
    readonly restore?: boolean | undefined;
    readonly restoreInterval?: number | undefined;
}
interface PrometheusOptions extends HttpAddress {
    readonly processMetrics?: boolean | undefined;
}
interface QuorumTlsOptions extends TlsServerOptions {
    checkServerIdentity?: TlsClientOptions["checkServerIdentity"] | undefined;
    readonly servername?: string | undefined;
}
interface QuorumSaslOptions {
    readonly username: string;
    readonly password: string;
    readonly users?: Readonly<Record<string, string>> | undefined;
    readonly learnerRequireSasl?: boolean | undefined;
    readonly serverRequireSasl?: boolean | undefined;
}
interface QuorumSecurity {
    readonly quorumTls?: Renewable<QuorumTlsOptions> | undefined;
    readonly sslQuorum?: boolean | undefined;
    readonly portUnification?: boolean | undefined;
    readonly quorumSasl?: QuorumSaslOptions | undefined;
}
interface EnsembleNodeOptions extends Omit<PortableNodeOptions, "transport" | "storage" | "clock" | "random" | "sockets" | "secureSockets" | "digestAlg">, QuorumSecurity, ClientSecurity {
    readonly dataDir?: string | undefined;
    readonly dataLogDir?: string | undefined;
    readonly fileMode?: number | undefined;
    readonly listenHost?: string | undefined;
    readonly transport?: PortableNodeOptions["transport"] | undefined;
    readonly storage?: PortableNodeOptions["storage"] | undefined;
    readonly clock?: PortableNodeOptions["clock"] | undefined;
    readonly random?: PortableNodeOptions["random"] | undefined;
    readonly sockets?: PortableNodeOptions["sockets"] | undefined;
    readonly thread?: boolean | ThreadOptions | undefined;
    readonly digestAlg?: string | PortableNodeOptions["digestAlg"] | undefined;
    readonly admin?: AdminOptions | undefined;
    readonly prometheus?: PrometheusOptions | undefined;
}
type NodeOptions = EnsembleNodeOptions;
interface ThreadOptions {
    readonly module?: string | {
        readonly href: string;
    } | undefined;
    readonly hangTimeout?: number | undefined;
}
type DiscoveredOptions = "id" | "servers" | "configVersion" | "reconfigEnabled" | "standalone" | "standaloneEnabled" | "election";
interface JoinSettings {
    readonly join: string;
    readonly self: Omit<ServerSpec, "id">;
    readonly id?: number | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface JoinOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions>, JoinSettings {
}
interface FleetOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions | "dataDir" | "transport" | "quorumSasl" | "autocreate"> {
    readonly discover: string | readonly string[] | (() => string | readonly string[] | Promise<string | readonly string[]>);
    readonly name?: string | undefined;
    readonly voters?: number | undefined;
    readonly secret?: string | readonly (string | undefined)[] | undefined;
    readonly allowPlaintext?: boolean | undefined;
    readonly dataDir: string;
    readonly host?: string | undefined;
    readonly port?: number | undefined;
    readonly zone?: string | undefined;
    readonly replaceAfter?: number | undefined;
    readonly backups?: {
        readonly to: string | BackupStore;
        readonly every?: number | undefined;
        readonly keep?: number | undefined;
        readonly restore?: boolean | undefined;
        readonly readOnly?: boolean | undefined;
    } | undefined;
    readonly signal?: AbortSignal | undefined;
}
interface SingleServerOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions | "transport"> {
    readonly servers?: undefined;
    readonly discover?: undefined;
}
declare function createNode<Procedures = any>(options: PortableNodeOptions): EnsembleNode<Procedures>;
declare class InvariantError extends Error {
    readonly name: "InvariantError";
}
declare const CREATOR_ALL_ACL: readonly Acl[];
declare class MultiError extends ZabError implements MultiErrorResults {
    readonly results: readonly (ZabError | null)[];
    constructor(error: ZabError, part: number, results: readonly (ZabError | null)[], of?: string);
}
declare class ProcedureError extends ZabError {
    readonly procedure: string;
    readonly reason?: string;
    readonly details?: unknown;
    constructor(code: "UNIMPLEMENTED" | "SYSTEM_ERROR" | "EXPLICIT_REFUSAL", procedure: string, problem: string);
}
declare const compareZxid: (a: LongInput, b: LongInput) => number;
declare const zxidEquals: (a: LongInput, b: LongInput) => boolean;
declare const epochOf: (zxid: LongInput) => number;
declare const counterOf: (zxid: LongInput) => number;
declare const zxidHex: (zxid: LongInput) => string;
declare const formatZxid: (zxid: LongInput) => string;
declare function memoryStorage(): Storage;
type DelayRule = (from: number, to: number) => number;
interface CutOptions {
    readonly oneWay?: boolean | undefined;
    readonly stall?: boolean | undefined;
}
declare class MemoryNetwork {
    #private;
    constructor(clock: Clock);
    transport(): Transport;
    setDelay(delay: number | DelayRule): void;
    cut(a: number, b: number, options?: CutOptions): void;
    partition(groupA: readonly number[], groupB: readonly number[], options?: CutOptions): void;
    isolate(id: number, options?: CutOptions): void;
    heal(): void;
}
declare const ElectionDecoder: typeof ElectionDecoder$1;
type ElectionDecoder = ElectionDecoder$1;
declare const JuteError: typeof JuteError$1;
type JuteError = JuteError$1;
declare const JuteReader: typeof JuteReader$1;
type JuteReader = JuteReader$1;
declare const JuteUnderflow: typeof JuteUnderflow$1;
type JuteUnderflow = JuteUnderflow$1;
declare const JuteWriter: typeof JuteWriter$1;
type JuteWriter = JuteWriter$1;
declare const QuorumDecoder: typeof QuorumDecoder$1;
type QuorumDecoder = QuorumDecoder$1;
declare const encodeElectionHeader: typeof encodeElectionHeader$1;
declare const encodeElectionMessage: typeof encodeElectionMessage$1;
declare const readElectionHeader: typeof readElectionHeader$1;
declare const encodeQuorumMessage: typeof encodeQuorumMessage$1;
type ElectionAlgorithm = ElectionAlgorithm$1;
type ElectionHeader = ElectionHeader$1;
declare class TreeView implements Omit<TreeReader, "reached"> {
    #private;
    constructor(source: {
        readonly tree: ZnodeTree;
    });
    get lastZxid(): Long;
    get nodeCount(): number;
    getData(path: string): ZnodeData | undefined;
    exists(path: string): ReturnType<ZnodeTree["exists"]>;
    getChildren(path: string): string[] | undefined;
    getAcl(path: string): ReturnType<ZnodeTree["getAcl"]>;
    getAllChildrenNumber(path: string): number | undefined;
    walk(path: string): Iterable<[
        path: string,
        node: ZnodeData
    ]>;
}
interface Gunzip {
    push(chunk: Uint8Array, done: (error: Error | null) => void): void;
    end(done: (error: Error | null) => void): void;
    close(): void;
}
type NewGunzip = (take: (chunk: Uint8Array) => void) => Gunzip;
interface ArchiveOptions$1 {
    readonly dataLogDir?: string | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly fs: FileSystem;
    readonly gunzip?: NewGunzip | undefined;
    readonly clock: Clock;
    readonly applied?: Long | undefined;
}
type Moment = {
    readonly zxid: LongInput;
} | {
    readonly time: Date | number;
};
declare class PastTree extends TreeView {
    #private;
    readonly damage: string | undefined;
    readonly unconfirmed: boolean;
    readonly unconfirmedAfter: Long | undefined;
    constructor(tree: ZnodeTree, damage: string | undefined, unconfirmedAfter?: Long);
    getMode(path: string): Pick<CreateOptions, "mode" | "ttl"> | undefined;
}
interface Backup {
    readonly file: string;
    readonly zxid: Long;
    readonly digest: Long;
    readonly znodes: number;
    readonly sessions: number;
    readonly unconfirmedAfter?: Long;
    readonly time?: Date;
}
interface BackupOptions$1 extends ArchiveOptions$1 {
    readonly moment?: Moment | undefined;
}
interface HistoryOptions$1 extends ArchiveOptions$1 {
    readonly recursive?: boolean | undefined;
}
interface ArchiveOptions extends Omit<ArchiveOptions$1, HostParts> {
    readonly onProgress?: ((read: number, written: number) => void) | undefined;
    readonly fileMode?: number | undefined;
}
declare function openAt(dataDir: string, moment: Moment, options?: ArchiveOptions): Promise<PastTree>;
interface HistoryOptions extends Omit<HistoryOptions$1, HostParts>, ArchiveOptions {
}
declare function history(dataDir: string, path: string, options?: HistoryOptions): AsyncGenerator<ZnodeChange, void, undefined>;
interface BackupOptions extends Omit<BackupOptions$1, HostParts>, ArchiveOptions {
}
declare function backup(dataDir: string, target: string, options?: BackupOptions): Promise<Backup>;
declare function restore(source: string, dataDir: string, options?: ArchiveOptions): Promise<Backup>;
type HostParts = "fs" | "gunzip" | "clock" | "applied";
interface ConnectOptions extends Omit<ConnectOptions$1, "sockets" | "clock" | "random"> {
    readonly tls?: Renewable<TlsClientOptions> | undefined;
    readonly sockets?: Sockets | undefined;
    readonly clock?: ConnectOptions$1["clock"] | undefined;
    readonly random?: ConnectOptions$1["random"] | undefined;
}
declare function connect<Procedures = any>(servers: string, options?: ConnectOptions): Promise<Session<Procedures>>;
declare function connectSession<Procedures = any>(servers: string, options: ConnectOptions$1): Promise<Session<Procedures>>;
declare function createEnsembleNode<Procedures = any>(options: EnsembleNodeOptions): EnsembleNode<Procedures>;
declare function createEnsembleNode<Procedures = any>(options: FleetOptions | SingleServerOptions): Promise<EnsembleNode<Procedures>>;
declare function createEnsembleNode<Procedures = any>(options: JoinOptions): Promise<EnsembleNode<Procedures>>;
declare function digestId(userPassword: string, digestAlg: string): string;
declare function digestId(userPassword: string): string;
interface FileStorageOptions$1 {
    readonly dataDir: string;
    readonly dataLogDir?: string | undefined;
    readonly preAllocSize?: number | undefined;
    readonly logSizeLimit?: number | undefined;
    readonly fsync?: boolean | undefined;
    readonly fs: FileSystem;
    readonly gunzip?: NewGunzip | undefined;
}
interface FileStorageOptions extends Omit<FileStorageOptions$1, "fs" | "gunzip"> {
    readonly fs?: FileStorageOptions$1["fs"] | undefined;
    readonly fileMode?: number | undefined;
}
declare function fileStorage(options: FileStorageOptions): Storage;
type LookupFunction = (hostname: string, options: {
    readonly all?: boolean;
    readonly family?: number | "IPv4" | "IPv6";
    readonly hints?: number;
    readonly order?: "ipv4first" | "ipv6first" | "verbatim";
    readonly verbatim?: boolean;
}, callback: (error: Error | null, address: string | {
    address: string;
    family: number;
}[], family?: number) => void) => void;
interface NodeSocketsOptions {
    readonly lookup?: LookupFunction | undefined;
    readonly connectTls?: Renewable<TlsClientOptions> | undefined;
    readonly listenTls?: Renewable<TlsServerOptions> | undefined;
    readonly portUnification?: boolean | undefined;
}
type AcceptedPasswords = ReadonlyMap<string, string | readonly string[]>;
interface QuorumAuth {
    readonly login: SaslLogin | null;
    readonly loginTo?: ((server: number) => SaslLogin) | undefined;
    readonly rejection?: string | undefined;
    readonly users: AcceptedPasswords;
    readonly isRequired: boolean;
    readonly random: Random;
}
interface TcpTransportOptions$1 {
    readonly listenHost?: string | undefined;
    readonly sockets: Sockets;
    readonly logins?: QuorumAuth | null | undefined;
    readonly setMembers?: ((members: readonly ServerAddress[]) => void) | undefined;
}
interface TcpTransportOptions extends Pick<TcpTransportOptions$1, "listenHost">, Pick<NodeSocketsOptions, "lookup">, QuorumSecurity {
    readonly sockets?: Sockets | undefined;
}
declare function tcpTransport(options?: TcpTransportOptions): Transport;
declare function nodeSockets(options?: NodeSocketsOptions): Sockets;
declare function keepMembers(path: string, version: LongInput, servers: readonly ServerSpec[], id?: number): Promise<string | undefined>;
interface ZooCfgOptions extends Omit<PortableNodeOptions, "transport" | "storage" | "clock" | "random" | "sockets" | "secureSockets" | "logger" | "configVersion" | "digestAlg">, QuorumSecurity, ClientSecurity {
    readonly procedures?: Readonly<Record<string, Procedure>> | undefined;
    readonly configVersion?: Long | undefined;
    readonly digestAlg?: string | undefined;
    readonly dataDir: string;
    readonly dataLogDir?: string | undefined;
    readonly fileMode?: number | undefined;
    readonly listenHost?: string | undefined;
    readonly admin?: AdminOptions | undefined;
    readonly prometheus?: PrometheusOptions | undefined;
}
interface ZooCfgFile {
    readonly options: ZooCfgOptions;
    readonly warnings: string[];
}
declare function configFromZooCfg(path: string): Promise<ZooCfgFile>;
declare function systemClock(): Clock;
declare function systemRandom(): Random;
interface LineLoggerOptions {
    readonly level?: LogLevel | undefined;
    readonly format?: "text" | "json" | undefined;
    readonly write?: ((line: string, level: LogLevel) => void) | undefined;
}
declare function lineLogger(options?: LineLoggerOptions): Logger;
declare const OPEN_ACL: readonly Acl[];
declare const READ_ACL: readonly Acl[];
export { Acl, type AdminOptions, type ArchiveOptions, type Backup, type BackupOptions, type BackupStore, CREATOR_ALL_ACL, Clock, type ConnectOptions, CreateOptions, type CutOptions, type DelayRule, type ElectionAlgorithm, ElectionDecoder, type ElectionHeader, EnsembleNode, type EnsembleNodeOptions, type FileStorageOptions, type FleetOptions, type HistoryOptions, type HttpAddress, InvariantError, type JoinOptions, JuteError, JuteReader, JuteUnderflow, JuteWriter, type LineLoggerOptions, LogLevel, Logger, LongInput, MemoryNetwork, type Moment, MultiError, MultiErrorResults, type NodeOptions, type NodeSocketsOptions, OPEN_ACL, PastTree, PortableNodeOptions, Procedure, ProcedureError, type PrometheusOptions, QuorumDecoder, type QuorumSaslOptions, type QuorumSecurity, type QuorumTlsOptions, READ_ACL, Random, type Renewable, SaslLogin, ServerAddress, ServerSpec, Session, type ShownCertificate, type SingleServerOptions, Sockets, Storage, type TcpTransportOptions, type ThreadOptions, type TlsClientOptions, type TlsOptions, type TlsServerOptions, Transport, TreeReader, ZabError, ZnodeChange, ZnodeData, type ZooCfgFile, type ZooCfgOptions, backup, compareZxid, configFromZooCfg, connect, connectSession, counterOf, createEnsembleNode, createNode, digestId, encodeElectionHeader, encodeElectionMessage, encodeQuorumMessage, epochOf, fileStorage, formatZxid, history, keepMembers, lineLogger, memoryStorage, nodeSockets, openAt, readElectionHeader, restore, systemClock, systemRandom, tcpTransport, zxidEquals, zxidHex };
