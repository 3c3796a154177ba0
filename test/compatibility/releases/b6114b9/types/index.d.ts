/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import Long from "long";
export { default as Long } from "long";
import { C as Clock, T as TreeReader, Z as ZnodeData, b as LongInput, c as ServerSpec, a as Sockets, R as Random, d as ServerAddress, P as PortableNodeOptions, e as Storage, f as Transport, g as Session, E as EnsembleNode, h as LogLevel, L as Logger, i as ZabError, M as MultiErrorResults } from "./api-BJuikCaI.js";
export { A as AuditEntry, j as AuditLog, k as AuthProvider, B as ByteSocket, l as BytesInput, m as CallOptions, n as ConnectedClient, o as CreateMode, p as CreateOptions, D as DataInput, q as Done, r as EnsembleOptions, s as ErrorCode, t as Listener, u as Members, v as MembersChange, w as MultiOperation, x as MultiResult, N as NodeEvents, O as OpenTransport, y as Outcome, z as Procedure, F as ProcedureCaller, G as ProcedureResult, H as ProcedureReturn, I as ProcedureTree, J as ProcessMeter, Q as QuorumLink, K as QuorumLinkHandler, U as ReadOperation, V as ReadOptions, W as ReadResult, X as ReconfigureOptions, Y as Recovered, _ as RecoverySink, $ as Role, a0 as SavedSession, a1 as SessionEvents, S as SessionOptions, a2 as SessionState, a3 as SocketHandler, a4 as StorageOptions, a5 as TimerHandle, a6 as TlsError, a7 as TlsFault, a8 as TransportHandler, a9 as TransportOptions, aa as VersionOptions, ab as WatchEvent, ac as WatchKind, ad as WatchOptions, ae as Watcher, af as ZXID_NONE, ag as Zxid, ah as compareZxid, ai as counterOf, aj as epochOf, ak as formatZxid, al as makeZxid, am as parseZxidHex, an as zxidEquals, ao as zxidHex } from "./api-BJuikCaI.js";
import { F as FileSystem, Z as ZnodeTree, S as SaslLogin, C as ConnectOptions$1 } from "./options-DwJESiDx.js";
export { a as Credential } from "./options-DwJESiDx.js";
import { A as Acl } from "./messages-BI_VTkjh.js";
export { g as ElectionMessage, I as Id, L as LogEntry, N as Notification, O as Octets, P as Packet, h as PeerState, Q as QuorumMessage, R as Request, e as SnapshotDigest, S as SnapshotHead, f as SnapshotSink, d as SnapshotSource, a as Stat, c as TxnDigest, Z as ZnodeRecord, o as octetsFromBytes, i as octetsFromText, j as octetsToBytes, k as octetsToText } from "./messages-BI_VTkjh.js";
export { C as CreateFlag, a as Err, b as EventType, E as EventTypeCode, O as Op, P as Perms } from "./codes-Fro_dfzf.js";
export { ElectionAlgorithm, ElectionDecoder, ElectionHeader, JuteError, JuteReader, JuteUnderflow, JuteWriter, QuorumDecoder, encodeElectionHeader, encodeElectionMessage, encodeQuorumMessage, readElectionHeader } from "./wire/index.js";
import "eventemitter3";
interface Gunzip {
    push(chunk: Uint8Array, done: (error: Error | null) => void): void;
    end(done: (error: Error | null) => void): void;
    close(): void;
}
type NewGunzip = (take: (chunk: Uint8Array) => void) => Gunzip;
interface ArchiveOptions$1 {
    readonly dataLogDir?: string;
    readonly signal?: AbortSignal;
    readonly fs: FileSystem;
    readonly gunzip?: NewGunzip;
    readonly clock: Clock;
}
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
type Moment = {
    readonly zxid: LongInput;
} | {
    readonly time: Date | number;
};
declare class PastTree extends TreeView {
    readonly damage: string | undefined;
    constructor(tree: ZnodeTree, damage: string | undefined);
}
interface Backup {
    readonly file: string;
    readonly zxid: Long;
    readonly digest: Long;
    readonly znodes: number;
    readonly sessions: number;
}
interface BackupOptions$1 extends ArchiveOptions$1 {
    readonly moment?: Moment;
}
interface ZnodeChange {
    readonly type: "found" | "created" | "dataChanged" | "aclChanged" | "deleted";
    readonly path: string;
    readonly zxid: Long;
    readonly time: number;
    readonly session: Long | undefined;
    readonly data?: Uint8Array | null;
    readonly acl?: readonly Acl[];
}
interface HistoryOptions$1 extends ArchiveOptions$1 {
    readonly recursive?: boolean;
}
type LearntOptions = "id" | "servers" | "configVersion" | "reconfigEnabled" | "standalone" | "standaloneEnabled" | "election";
interface JoinPlace {
    readonly join: string;
    readonly self: Omit<ServerSpec, "id">;
    readonly id?: number;
    readonly signal?: AbortSignal;
}
type SaslUsers = ReadonlyMap<string, string>;
interface HttpAddress {
    readonly port: number;
    readonly host?: string;
    readonly idleTimeout?: number;
}
interface AdminOptions extends HttpAddress {
    readonly commandUrl?: string;
    readonly pageChanges?: boolean;
    readonly restore?: boolean;
    readonly restoreInterval?: number;
}
interface PrometheusOptions extends HttpAddress {
    readonly processMetrics?: boolean;
}
interface ShownCertificate {
    readonly raw: Uint8Array;
    readonly subjectaltname?: string;
}
type Pem = string | Uint8Array;
interface TlsOptions {
    readonly cert?: Pem;
    readonly key?: Pem;
    readonly pfx?: Uint8Array;
    readonly passphrase?: string;
    readonly ca?: Pem | readonly Pem[];
    readonly crl?: Pem | readonly Pem[];
    readonly ciphers?: string;
    readonly minVersion?: "TLSv1.2" | "TLSv1.3";
    readonly maxVersion?: "TLSv1.2" | "TLSv1.3";
}
interface TlsClientOptions extends TlsOptions {
    readonly servername?: string;
    checkServerIdentity?(host: string, certificate: ShownCertificate): Error | undefined;
    readonly rejectUnauthorized?: boolean;
}
interface TlsServerOptions extends TlsOptions {
    readonly clientAuth?: "need" | "want" | "none";
    checkClientIdentity?(address: string, certificate: ShownCertificate): Error | undefined;
}
type Renewable<T> = T | (() => T);
interface ClientSecurity {
    readonly clientTls?: Renewable<TlsServerOptions>;
    readonly clientPortUnification?: boolean;
}
interface QuorumTlsOptions extends TlsServerOptions, Pick<TlsClientOptions, "checkServerIdentity"> {
}
interface QuorumSaslOptions {
    readonly username: string;
    readonly password: string;
    readonly users?: Readonly<Record<string, string>>;
    readonly learnerRequireSasl?: boolean;
    readonly serverRequireSasl?: boolean;
}
interface QuorumSecurity {
    readonly quorumTls?: Renewable<QuorumTlsOptions>;
    readonly sslQuorum?: boolean;
    readonly portUnification?: boolean;
    readonly quorumSasl?: QuorumSaslOptions;
}
interface FileStorageOptions$1 {
    readonly dataDir: string;
    readonly dataLogDir?: string;
    readonly preAllocSize?: number;
    readonly logSizeLimit?: number;
    readonly fsync?: boolean;
    readonly fs: FileSystem;
    readonly gunzip?: NewGunzip;
}
interface ThreadOptions {
    readonly module?: string | {
        readonly href: string;
    };
}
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
    readonly lookup?: LookupFunction;
    readonly connectTls?: Renewable<TlsClientOptions>;
    readonly listenTls?: Renewable<TlsServerOptions>;
    readonly portUnification?: boolean;
}
declare function nodeSockets(options?: NodeSocketsOptions): Sockets;
interface QuorumLogins {
    readonly login: SaslLogin | null;
    readonly users: SaslUsers;
    readonly isRequired: boolean;
    readonly random: Random;
}
interface TcpTransportOptions$1 {
    readonly listenHost?: string;
    readonly sockets: Sockets;
    readonly logins?: QuorumLogins | null;
    readonly setMembers?: (members: readonly ServerAddress[]) => void;
}
interface EnsembleNodeOptions extends Omit<PortableNodeOptions, "transport" | "storage" | "clock" | "random" | "sockets" | "secureSockets">, QuorumSecurity, ClientSecurity {
    readonly dataDir?: string;
    readonly dataLogDir?: string;
    readonly listenHost?: string;
    readonly transport?: PortableNodeOptions["transport"];
    readonly storage?: PortableNodeOptions["storage"];
    readonly clock?: PortableNodeOptions["clock"];
    readonly random?: PortableNodeOptions["random"];
    readonly sockets?: PortableNodeOptions["sockets"];
    readonly thread?: boolean | ThreadOptions;
    readonly admin?: AdminOptions;
    readonly prometheus?: PrometheusOptions;
}
type HostParts = "fs" | "gunzip" | "clock";
interface FileStorageOptions extends Omit<FileStorageOptions$1, "fs" | "gunzip"> {
    readonly fs?: FileStorageOptions$1["fs"];
}
declare function fileStorage({ fs, ...rest }: FileStorageOptions): Storage;
interface TcpTransportOptions extends Pick<TcpTransportOptions$1, "listenHost">, Pick<NodeSocketsOptions, "lookup">, QuorumSecurity {
    readonly sockets?: Sockets;
}
declare function tcpTransport(options?: TcpTransportOptions): Transport;
declare function connectSession(servers: string, options: ConnectOptions$1): Promise<Session>;
interface ZooCfgOptions extends Omit<PortableNodeOptions, "transport" | "storage" | "clock" | "random" | "sockets" | "secureSockets" | "logger" | "configVersion">, QuorumSecurity, ClientSecurity {
    readonly configVersion?: Long;
    readonly dataDir: string;
    readonly dataLogDir?: string;
    readonly listenHost?: string;
    readonly admin?: AdminOptions;
    readonly prometheus?: PrometheusOptions;
}
declare function keepMembers(path: string, version: LongInput, servers: readonly ServerSpec[], id?: number): Promise<string | undefined>;
interface ZooCfgFile {
    readonly options: ZooCfgOptions;
    readonly warnings: string[];
}
declare function configFromZooCfg(path: string): Promise<ZooCfgFile>;
declare function createNode(options: PortableNodeOptions): EnsembleNode;
interface LineLoggerOptions {
    readonly level?: LogLevel;
    readonly format?: "text" | "json";
    readonly write?: (line: string, level: LogLevel) => void;
}
declare function lineLogger({ level: lowest, format, write }?: LineLoggerOptions): Logger;
declare function systemClock(): Clock;
declare function systemRandom(): Random;
declare const CREATOR_ALL_ACL: readonly Acl[];
declare class MultiError extends ZabError implements MultiErrorResults {
    readonly results: readonly (ZabError | null)[];
    constructor(error: ZabError, part: number, results: readonly (ZabError | null)[], of?: string);
}
declare class ProcedureError extends ZabError {
    readonly procedure: string;
    constructor(code: "UNIMPLEMENTED" | "SYSTEM_ERROR", procedure: string, problem: string);
}
declare function memoryStorage(): Storage;
type DelayRule = (from: number, to: number) => number;
interface CutOptions {
    readonly oneWay?: boolean;
    readonly stall?: boolean;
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
declare const OPEN_ACL: readonly Acl[];
declare const READ_ACL: readonly Acl[];
declare function digestId(userPassword: string): string;
declare class InvariantError extends Error {
    readonly name: "InvariantError";
}
type NodeOptions = EnsembleNodeOptions;
interface JoinOptions extends Omit<EnsembleNodeOptions, LearntOptions>, JoinPlace {
}
declare function createEnsembleNode(options: EnsembleNodeOptions): EnsembleNode;
declare function createEnsembleNode(options: JoinOptions): Promise<EnsembleNode>;
interface ConnectOptions extends Omit<ConnectOptions$1, "sockets" | "clock" | "random"> {
    readonly tls?: Renewable<TlsClientOptions>;
    readonly sockets?: Sockets;
    readonly clock?: ConnectOptions$1["clock"];
    readonly random?: ConnectOptions$1["random"];
}
declare function connect(servers: string, options?: ConnectOptions): Promise<Session>;
interface ArchiveOptions extends Omit<ArchiveOptions$1, HostParts> {
}
declare function openAt(dataDir: string, moment: Moment, options?: ArchiveOptions): Promise<PastTree>;
interface HistoryOptions extends Omit<HistoryOptions$1, HostParts> {
}
declare function history(dataDir: string, path: string, options?: HistoryOptions): AsyncGenerator<ZnodeChange, void, undefined>;
interface BackupOptions extends Omit<BackupOptions$1, HostParts> {
}
declare function backup(dataDir: string, target: string, options?: BackupOptions): Promise<Backup>;
declare function restore(source: string, dataDir: string, options?: ArchiveOptions): Promise<Backup>;
export { Acl, type AdminOptions, type ArchiveOptions, type Backup, type BackupOptions, CREATOR_ALL_ACL, Clock, type ConnectOptions, type CutOptions, type DelayRule, EnsembleNode, type EnsembleNodeOptions, type FileStorageOptions, type HistoryOptions, type HttpAddress, InvariantError, type JoinOptions, type LineLoggerOptions, LogLevel, Logger, LongInput, MemoryNetwork, type Moment, MultiError, MultiErrorResults, type NodeOptions, type NodeSocketsOptions, OPEN_ACL, PastTree, PortableNodeOptions, ProcedureError, type PrometheusOptions, type QuorumSaslOptions, type QuorumSecurity, type QuorumTlsOptions, READ_ACL, Random, type Renewable, SaslLogin, ServerAddress, ServerSpec, Session, type ShownCertificate, Sockets, Storage, type TcpTransportOptions, type ThreadOptions, type TlsClientOptions, type TlsOptions, type TlsServerOptions, Transport, TreeReader, ZabError, type ZnodeChange, ZnodeData, type ZooCfgFile, type ZooCfgOptions, backup, configFromZooCfg, connect, connectSession, createEnsembleNode, createNode, digestId, fileStorage, history, keepMembers, lineLogger, memoryStorage, nodeSockets, openAt, restore, systemClock, systemRandom, tcpTransport };
