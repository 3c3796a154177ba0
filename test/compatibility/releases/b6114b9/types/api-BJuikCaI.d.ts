/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { EventEmitter } from "eventemitter3";
import Long from "long";
import { f as SnapshotSink, L as LogEntry, d as SnapshotSource, Q as QuorumMessage, g as ElectionMessage, O as Octets, a as Stat, A as Acl, I as Id } from "./messages-BI_VTkjh.js";
type TimerHandle = unknown;
interface Clock {
    now(): number;
    wall(): number;
    setTimer(ms: number, fn: () => void): TimerHandle;
    clearTimer(handle: TimerHandle): void;
    defer(fn: () => void): void;
}
type Zxid = Long;
type LongInput = Long | bigint | string | {
    low: number;
    high: number;
    unsigned: boolean;
};
declare const ZXID_NONE: Long;
declare function makeZxid(epoch: number, counter: number): Long;
declare const epochOf: (zxid: Long) => number;
declare const counterOf: (zxid: Long) => number;
declare function compareZxid(a: Long, b: Long): number;
declare const zxidEquals: (a: Long, b: Long) => boolean;
declare const formatZxid: (zxid: Long) => string;
declare function zxidHex(zxid: Long): string;
declare function parseZxidHex(text: string): Long | undefined;
type Outcome = "not-done" | "unknown";
declare const NUMBER_OF_CODE: {
    readonly SYSTEM_ERROR: -1;
    readonly RUNTIME_INCONSISTENCY: -2;
    readonly DATA_INCONSISTENCY: -3;
    readonly MARSHALLING_ERROR: -5;
    readonly UNIMPLEMENTED: -6;
    readonly BAD_ARGUMENTS: -8;
    readonly UNKNOWN_SESSION: -12;
    readonly NEW_CONFIG_NO_QUORUM: -13;
    readonly RECONFIG_IN_PROGRESS: -14;
    readonly NO_NODE: -101;
    readonly NO_AUTH: -102;
    readonly BAD_VERSION: -103;
    readonly NO_CHILDREN_FOR_EPHEMERALS: -108;
    readonly NODE_EXISTS: -110;
    readonly NOT_EMPTY: -111;
    readonly SESSION_EXPIRED: -112;
    readonly INVALID_ACL: -114;
    readonly AUTH_FAILED: -115;
    readonly SESSION_MOVED: -118;
    readonly NOT_READ_ONLY: -119;
    readonly EPHEMERAL_ON_LOCAL_SESSION: -120;
    readonly NO_WATCHER: -121;
    readonly REQUEST_TIMEOUT: -122;
    readonly RECONFIG_DISABLED: -123;
    readonly SESSION_CLOSED_REQUIRE_SASL_AUTH: -124;
    readonly QUOTA_EXCEEDED: -125;
    readonly THROTTLED_OP: -127;
    readonly CONNECTION_LOSS: -4;
    readonly OPERATION_TIMEOUT: -7;
};
type TlsFault = "TLS_CERTIFICATE_EXPIRED" | "TLS_WRONG_NAME" | "TLS_UNKNOWN_AUTHORITY" | "TLS_PLAIN_PORT" | "TLS_CERTIFICATE_REQUIRED" | "TLS_CERTIFICATE_REFUSED" | "TLS_FAILED";
type ErrorCode = keyof typeof NUMBER_OF_CODE | "NODE_STOPPED" | "OVERLOADED" | "ABORTED" | "BAD_OPTIONS";
declare class ZabError extends Error {
    readonly code: ErrorCode;
    readonly outcome: Outcome;
    readonly path?: string | undefined;
    readonly name = "ZabError";
    constructor(code: ErrorCode, message: string, outcome?: Outcome, path?: string | undefined, options?: ErrorOptions);
    get number(): number | undefined;
    static fromNumber(err: number, path?: string, chroot?: string, why?: string): ZabError;
}
declare class TlsError extends ZabError {
    readonly fault: TlsFault;
    constructor(fault: TlsFault, problem: string, outcome?: Outcome);
}
type LogLevel = "debug" | "info" | "warn" | "error";
type Logger = (level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>) => void;
declare class Summary {
    #private;
    count: number;
    sum: number;
    add(value: number, times?: number): void;
    get min(): number;
    get max(): number;
    get average(): number;
    reset(): void;
}
type Labels = Readonly<Record<string, string>>;
type Family = {
    readonly name: string;
    readonly kind: "gauge" | "counter";
    readonly values: readonly (readonly [
        Labels,
        number
    ])[];
} | {
    readonly name: string;
    readonly kind: "summary";
    readonly values: readonly (readonly [
        Labels,
        Summary
    ])[];
};
interface ProcessMeter {
    start(blocked: (ms: number) => void): void;
    stop(): void;
    gauges(): Iterable<Family>;
    families(): Iterable<Family>;
}
interface Random {
    below(bound: number): number;
}
interface SocketHandler {
    opened(): void;
    data(chunk: Uint8Array): void;
    ended(): void;
    closed(reason: string, code?: TlsFault): void;
}
interface ByteSocket {
    readonly remote: string;
    readonly isSecure?: boolean;
    readonly peerCertificate?: Uint8Array;
    readonly pending: number;
    write(bytes: Uint8Array, taken?: () => void): void;
    end(): void;
    pause(): void;
    resume(): void;
    destroy(): void;
}
interface Listener {
    close(done: () => void): void;
}
interface Sockets {
    readonly handshakes?: {
        readonly underWay: number;
        readonly refused: number;
    };
    connect(host: string, port: number, handler: SocketHandler, name?: string): ByteSocket;
    listen(host: string, port: number, accept: (socket: ByteSocket) => SocketHandler, done: (error: Error | null, listener?: Listener) => void, trouble: (reason: string) => void): void;
    lookup(host: string, done: (error: Error | null, address?: string, all?: readonly string[]) => void): void;
}
type Done = (error: Error | null) => void;
interface Recovered {
    readonly lastZxid: Long;
    readonly snapshotZxid: Long;
    readonly acceptedEpoch: number;
    readonly currentEpoch: number;
    readonly logFiles?: number;
}
interface RecoverySink extends SnapshotSink {
    entry(entry: LogEntry): void;
}
interface DiskUsage {
    readonly dataDir: string;
    readonly dataBytes: number;
    readonly logDir: string;
    readonly logBytes: number;
}
interface StorageOptions {
    readonly serverId: number;
    readonly clock: Clock;
    readonly logger: Logger;
    readonly flushed?: (ms: number) => void;
}
interface Storage {
    open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void;
    recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
    append(entries: readonly LogEntry[], done: Done): void;
    truncate(zxid: Long, done: Done): void;
    setAcceptedEpoch(epoch: number, done: Done): void;
    setCurrentEpoch(epoch: number, done: Done): void;
    keepConfig?(text: string, done: Done): void;
    installSnapshot(source: SnapshotSource, done: Done): void;
    saveSnapshot(source: SnapshotSource, done: Done): void;
    readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done): void;
    purge(keep: number, done: Done): void;
    usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
    readonly logBytesSinceSnapshot: number;
    close(done: () => void): void;
}
interface ServerAddress {
    readonly id: number;
    readonly host: string;
    readonly quorumPort: number;
    readonly electionPort: number;
}
interface QuorumLink {
    readonly remote: string;
    send(message: QuorumMessage, isUrgent?: boolean): void;
    readonly buffered: number;
    close(reason: string): void;
}
interface QuorumLinkHandler {
    messages(batch: readonly QuorumMessage[]): void;
    drained(): void;
    closed(reason: string): void;
}
interface TransportHandler {
    incoming(link: QuorumLink): QuorumLinkHandler;
    election(from: number, message: ElectionMessage): void;
    electionLink(peer: number, up: boolean): void;
}
interface TransportOptions {
    readonly self: ServerAddress;
    readonly servers: readonly ServerAddress[];
    readonly clock: Clock;
    readonly logger: Logger;
    readonly election: "fast" | "basic";
    readonly connectTimeout: number;
    readonly acceptsOthers?: boolean;
    readonly electionPortBindRetry?: number;
    readonly signal?: AbortSignal;
    readonly maxPacket: number;
}
interface OpenTransport {
    sendElection(peer: number, message: ElectionMessage): void;
    electionLinkUp(peer: number): boolean;
    reconnectElection(): void;
    dial(peer: number, handler: QuorumLinkHandler): QuorumLink;
    setServers?(servers: readonly ServerAddress[], self: ServerAddress): void;
    close(done: () => void): void;
}
interface Transport {
    open(options: TransportOptions, handler: TransportHandler, done: (error: Error | null, open?: OpenTransport) => void): void;
}
declare class ZnodeData {
    #private;
    readonly octets: Octets | null;
    constructor(octets: Octets | null, words: Int32Array, at: number, children: number);
    static of(octets: Octets | null, stat: Stat): ZnodeData;
    get stat(): Stat;
    get data(): Uint8Array | null;
    text(): string;
    json(): unknown;
}
interface AuditEntry {
    readonly session?: string;
    readonly user: string;
    readonly ip?: string;
    readonly operation: "serverStart" | "serverStop" | "create" | "delete" | "setData" | "setAcl" | "multiOperation" | "reconfig" | "ephemeralZNodeDeletionOnSessionCloseOrExpire";
    readonly znode?: string;
    readonly znode_type?: string;
    readonly acl?: string;
    readonly result: "success" | "failure" | "invoked";
}
type AuditLog = (line: string, entry: AuditEntry) => void;
interface ConnectedClient {
    readonly address: string;
    readonly isSecure?: boolean;
    readonly peerCertificate?: Uint8Array;
}
interface AuthProvider {
    authenticate(credential: Uint8Array, client: ConnectedClient): string | null;
    isValid?(aclId: string): boolean;
    matches?(id: string, aclId: string): boolean;
}
interface ServerSpec extends ServerAddress {
    readonly role?: "participant" | "observer";
    readonly weight?: number;
    readonly group?: number;
    readonly client?: {
        readonly host: string;
        readonly port: number;
    };
}
interface PortableNodeOptions {
    readonly id: number;
    readonly servers: readonly ServerSpec[];
    readonly configVersion?: LongInput;
    readonly reconfigEnabled?: boolean;
    readonly standalone?: boolean;
    readonly standaloneEnabled?: boolean;
    readonly transport: Transport;
    readonly storage: Storage;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger?: Logger;
    readonly tickTime?: number;
    readonly initLimit?: number;
    readonly syncLimit?: number;
    readonly election?: "fast" | "basic";
    readonly finalizeWait?: number;
    readonly minSessionTimeout?: number;
    readonly maxSessionTimeout?: number;
    readonly snapCount?: number;
    readonly snapRetainCount?: number;
    readonly commitLogCount?: number;
    readonly maxRequestBytes?: number;
    readonly maxOutstanding?: number;
    readonly maxLearnerBacklog?: number;
    readonly fsyncWarningThreshold?: number;
    readonly snapshotConcurrency?: number;
    readonly earlyCommit?: boolean;
    readonly superDigest?: string;
    readonly skipAcl?: boolean;
    readonly saslUsers?: Readonly<Record<string, string>>;
    readonly allowSaslFailedClients?: boolean;
    readonly superUsers?: readonly Id[];
    readonly enforceAuthSchemes?: readonly string[];
    readonly authProviders?: Readonly<Record<string, AuthProvider>>;
    readonly audit?: boolean | AuditLog;
    readonly extendedTypes?: boolean;
    readonly enforceQuota?: boolean;
    readonly digest?: boolean;
    readonly containerCheckInterval?: number;
    readonly procedures?: Readonly<Record<string, Procedure>>;
    readonly clientPort?: number;
    readonly clientHost?: string;
    readonly electionPortBindRetry?: number;
    readonly sockets?: Sockets;
    readonly secureClientPort?: number;
    readonly secureClientHost?: string;
    readonly secureSockets?: Sockets;
    readonly maxClientCnxns?: number;
    readonly maxCnxns?: number;
    readonly globalOutstandingLimit?: number;
    readonly fourLetterWords?: readonly string[];
    readonly environment?: () => Iterable<readonly [
        name: string,
        value: string
    ]>;
    readonly processMeter?: ProcessMeter;
    readonly readOnlyMode?: boolean;
}
type EnsembleOptions = PortableNodeOptions;
type Role = "stopped" | "looking" | "leading" | "following" | "observing";
interface NodeEvents {
    role: [
        role: Role
    ];
    leader: [
        leaderId: number | undefined,
        epoch: number
    ];
    serving: [
        serving: boolean
    ];
    session: [
        sessionId: Long,
        state: SessionState
    ];
    config: [
        version: Long,
        servers: readonly ServerSpec[]
    ];
    fatal: [
        error: Error
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface TreeReader {
    readonly lastZxid: Long;
    readonly nodeCount: number;
    getData(path: string): ZnodeData | undefined;
    exists(path: string): Stat | undefined;
    getChildren(path: string): string[] | undefined;
    getAcl(path: string): {
        acl: readonly Acl[];
        stat: Stat;
    } | undefined;
    getAllChildrenNumber(path: string): number | undefined;
    walk(path: string): Iterable<[
        path: string,
        node: ZnodeData
    ]>;
    reached(zxid: LongInput, options?: {
        signal?: AbortSignal;
    }): Promise<void>;
}
interface WatchEvent {
    readonly type: "created" | "deleted" | "dataChanged" | "childrenChanged" | "overflow";
    readonly path: string;
    readonly zxid: Long;
}
interface WatchOptions {
    readonly recursive?: boolean;
    readonly signal?: AbortSignal;
    readonly capacity?: number;
}
interface EnsembleNode extends EventEmitter<NodeEvents>, AsyncDisposable {
    readonly id: number;
    readonly role: Role;
    readonly leaderId: number | undefined;
    readonly epoch: number;
    readonly serving: boolean;
    readonly tree: TreeReader;
    readonly members: Members;
    readonly closed: Promise<void>;
    start(): Promise<void>;
    ready(options?: CallOptions): Promise<void>;
    stop(): Promise<void>;
    sync(options?: {
        signal?: AbortSignal;
    }): Promise<Long>;
    reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;
    leave(options?: CallOptions): Promise<void>;
    openSession(options?: SessionOptions): Promise<Session>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    metrics(): Readonly<Record<string, number>>;
}
type SessionState = "connected" | "suspended" | "expired" | "closed";
type BytesInput = Uint8Array | Readonly<Record<string, number>> | {
    readonly type: "Buffer";
    readonly data: readonly number[];
};
interface SavedSession {
    readonly id: LongInput;
    readonly password: BytesInput;
}
interface SessionOptions {
    readonly timeout?: number;
    readonly resume?: SavedSession;
    readonly signal?: AbortSignal;
}
interface SessionEvents {
    state: [
        state: SessionState
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
type DataInput = Uint8Array | string | null;
type CreateMode = "persistent" | "ephemeral" | "persistentSequential" | "ephemeralSequential" | "container" | "persistentTtl" | "persistentSequentialTtl";
interface CreateOptions {
    readonly mode?: CreateMode;
    readonly acl?: readonly Acl[];
    readonly ttl?: number;
}
interface CallOptions {
    readonly signal?: AbortSignal;
}
interface VersionOptions extends CallOptions {
    readonly version?: number;
}
type Watcher = (event: WatchEvent) => void;
interface ReadOptions extends CallOptions {
    readonly watch?: Watcher;
}
type MultiOperation = ({
    readonly type: "create";
    readonly path: string;
    readonly data?: DataInput;
} & CreateOptions) | {
    readonly type: "delete";
    readonly path: string;
    readonly version?: number;
} | {
    readonly type: "setData";
    readonly path: string;
    readonly data: DataInput;
    readonly version?: number;
} | {
    readonly type: "check";
    readonly path: string;
    readonly version?: number;
};
type MultiResult = {
    readonly type: "create";
    readonly path: string;
    readonly stat: Stat | null;
} | {
    readonly type: "delete" | "check";
} | {
    readonly type: "setData";
    readonly stat: Stat;
};
type ProcedureTree = Pick<TreeReader, "getData" | "exists" | "getChildren" | "getAcl" | "getAllChildrenNumber" | "walk">;
interface ProcedureCaller {
    readonly session: Long;
    readonly identities: readonly Id[];
    readonly time: number;
}
type ProcedureReturn = readonly MultiOperation[] | {
    readonly operations: readonly MultiOperation[];
    readonly result?: unknown;
};
interface ProcedureForm {
    run(tree: ProcedureTree, args: unknown, caller: ProcedureCaller): ProcedureReturn;
}
type Procedure = ProcedureForm["run"];
interface ProcedureResult<Result = unknown> {
    readonly results: readonly MultiResult[];
    readonly result: Result;
}
interface Members {
    readonly version: Long;
    readonly servers: readonly ServerSpec[];
}
interface MembersChange {
    readonly servers?: readonly ServerSpec[];
    readonly remove?: readonly number[];
    readonly add?: readonly ServerSpec[];
}
interface ReconfigureOptions extends CallOptions {
    readonly version?: LongInput;
}
type ReadOperation = {
    readonly type: "getData" | "getChildren";
    readonly path: string;
};
type ReadResult = {
    readonly type: "getData";
    readonly value: ZnodeData;
} | {
    readonly type: "getChildren";
    readonly children: string[];
} | {
    readonly type: "error";
    readonly error: ZabError;
};
interface MultiErrorResults {
    readonly results: readonly (ZabError | null)[];
}
type WatchKind = "children" | "data" | "any";
interface Session extends EventEmitter<SessionEvents>, AsyncDisposable {
    readonly id: Long;
    readonly password: Uint8Array;
    readonly timeout: number;
    readonly state: SessionState;
    readonly readOnly: boolean;
    readonly lastZxid: Long;
    ready(options?: CallOptions): Promise<void>;
    create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{
        path: string;
        stat: Stat;
    }>;
    delete(path: string, options?: VersionOptions): Promise<void>;
    setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat>;
    setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
    createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{
        path: string;
    }>;
    deleteTree(path: string, options?: CallOptions): Promise<void>;
    multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]>;
    call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>>;
    exists(path: string, options?: ReadOptions): Promise<Stat | null>;
    getData(path: string, options?: ReadOptions): Promise<ZnodeData>;
    getChildren(path: string, options?: ReadOptions): Promise<{
        children: string[];
        stat: Stat;
    }>;
    getAllChildrenNumber(path: string, options?: CallOptions): Promise<number>;
    getEphemerals(prefix?: string, options?: CallOptions): Promise<string[]>;
    getAcl(path: string, options?: CallOptions): Promise<{
        acl: readonly Acl[];
        stat: Stat;
    }>;
    multiRead(operations: readonly ReadOperation[], options?: CallOptions): Promise<ReadResult[]>;
    sync(path?: string, options?: CallOptions): Promise<void>;
    getConfig(options?: CallOptions): Promise<Members>;
    reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;
    addAuth(scheme: string, credential: string | Uint8Array): Promise<void>;
    whoAmI(): Promise<Id[]>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    removeWatches(path: string, kind?: WatchKind): Promise<void>;
    close(): Promise<void>;
    detach(): Promise<void>;
}
export { type Role as $, type AuditEntry as A, type ByteSocket as B, type Clock as C, type DataInput as D, type EnsembleNode as E, type ProcedureCaller as F, type ProcedureResult as G, type ProcedureReturn as H, type ProcedureTree as I, type ProcessMeter as J, type QuorumLinkHandler as K, type Logger as L, type MultiErrorResults as M, type NodeEvents as N, type OpenTransport as O, type PortableNodeOptions as P, type QuorumLink as Q, type Random as R, type SessionOptions as S, type TreeReader as T, type ReadOperation as U, type ReadOptions as V, type ReadResult as W, type ReconfigureOptions as X, type Recovered as Y, ZnodeData as Z, type RecoverySink as _, type Sockets as a, type SavedSession as a0, type SessionEvents as a1, type SessionState as a2, type SocketHandler as a3, type StorageOptions as a4, type TimerHandle as a5, TlsError as a6, type TlsFault as a7, type TransportHandler as a8, type TransportOptions as a9, type VersionOptions as aa, type WatchEvent as ab, type WatchKind as ac, type WatchOptions as ad, type Watcher as ae, ZXID_NONE as af, type Zxid as ag, compareZxid as ah, counterOf as ai, epochOf as aj, formatZxid as ak, makeZxid as al, parseZxidHex as am, zxidEquals as an, zxidHex as ao, type LongInput as b, type ServerSpec as c, type ServerAddress as d, type Storage as e, type Transport as f, type Session as g, type LogLevel as h, ZabError as i, type AuditLog as j, type AuthProvider as k, type BytesInput as l, type CallOptions as m, type ConnectedClient as n, type CreateMode as o, type CreateOptions as p, type Done as q, type EnsembleOptions as r, type ErrorCode as s, type Listener as t, type Members as u, type MembersChange as v, type MultiOperation as w, type MultiResult as x, type Outcome as y, type Procedure as z };
