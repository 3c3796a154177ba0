/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { EventEmitter } from "eventemitter3";
import Long from "long";
import { A as Acl, Q as QuorumMessage, E as ElectionMessage, O as Octets, S as Stat, I as Id } from "./messages-DCXd3kop.js";
type Zxid = Long;
type LongInput = Long | bigint | string | {
    low: number;
    high: number;
    unsigned: boolean;
};
declare const ZXID_NONE: Long;
declare function makeZxid(epoch: number, counter: number): Long;
declare function parseZxidHex(text: string): Long | undefined;
interface ZnodeChange {
    readonly type: "found" | "created" | "dataChanged" | "aclChanged" | "deleted";
    readonly path: string;
    readonly zxid: Long;
    readonly time: number;
    readonly session: Long | undefined;
    readonly data?: Uint8Array | null;
    readonly acl?: readonly Acl[];
    readonly unconfirmed?: true;
}
interface ChangeSet {
    readonly zxid: Long;
    readonly position: string;
    readonly isCopy: boolean;
    readonly changes: readonly ZnodeChange[];
}
interface ChangesOptions {
    readonly since?: LongInput | null | undefined;
    readonly copyIfLost?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
}
type TimerHandle = unknown;
interface Clock {
    now(): number;
    wall(): number;
    setTimer(ms: number, fn: () => void): TimerHandle;
    clearTimer(handle: TimerHandle): void;
    defer(fn: () => void): void;
}
type LogLevel = "debug" | "info" | "warn" | "error";
type Logger = (level: LogLevel, message: string, fields?: Readonly<Record<string, unknown>>) => void;
type ObjectLogger = Readonly<Record<LogLevel, (fields: object, message: string) => void>>;
interface Random {
    below(bound: number): number;
}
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
type ErrorCode = keyof typeof NUMBER_OF_CODE | "NODE_STOPPED" | "OVERLOADED" | "ABORTED" | "EXPIRED_HISTORY" | "ENDED_HOLD" | "EXPLICIT_REFUSAL" | "BAD_OPTIONS" | "PORT_UNAVAILABLE" | "DIRECTORY_LOCKED" | "STORAGE_FAILED" | "CORRUPT" | "DIVERGED" | "FOREIGN" | `E${Uppercase<string>}`;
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
declare class DataError extends ZabError {
    readonly code: "CORRUPT" | "DIVERGED" | "FOREIGN";
    constructor(code: DataError["code"], message: string, options?: ErrorOptions);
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
    readonly bytesSent?: number;
    readonly bytesReceived?: number;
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
    readonly acceptsOthers?: boolean | undefined;
    readonly electionPortBindRetry?: number | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly maxPacket: number;
}
interface OpenTransport {
    sendElection(peer: number, message: ElectionMessage): void;
    electionLinkUp(peer: number): boolean;
    reconnectElection(only?: readonly number[]): void;
    backOffElection?(peer: number): void;
    dropElection?(peer: number): void;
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
interface WatchEvent {
    readonly type: "created" | "deleted" | "dataChanged" | "childrenChanged" | "overflow";
    readonly path: string;
    readonly zxid: Long;
}
interface WatchOptions {
    readonly recursive?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
    readonly capacity?: number | undefined;
}
type Watcher = (event: WatchEvent) => void;
type WatchKind = "children" | "data" | "any";
type DataInput = Uint8Array | string | null;
type CreateMode = "persistent" | "ephemeral" | "persistentSequential" | "ephemeralSequential" | "container" | "persistentTtl" | "persistentSequentialTtl";
interface CreateOptions {
    readonly mode?: CreateMode | undefined;
    readonly acl?: readonly Acl[] | undefined;
    readonly ttl?: number | undefined;
}
interface CallOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeout?: number | undefined;
}
interface VersionOptions extends CallOptions {
    readonly version?: number | undefined;
}
interface ReadOptions extends CallOptions {
    readonly watch?: Watcher | undefined;
}
type MultiOperation = ({
    readonly type: "create";
    readonly path: string;
    readonly data?: DataInput | undefined;
} & CreateOptions) | {
    readonly type: "delete";
    readonly path: string;
    readonly version?: number | undefined;
} | {
    readonly type: "setData";
    readonly path: string;
    readonly data: DataInput;
    readonly version?: number | undefined;
} | {
    readonly type: "check";
    readonly path: string;
    readonly version?: number | undefined;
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
interface ServerSpec extends ServerAddress {
    readonly role?: "participant" | "observer" | undefined;
    readonly weight?: number | undefined;
    readonly group?: number | undefined;
    readonly client?: {
        readonly host: string;
        readonly port: number;
    } | undefined;
}
interface Members {
    readonly version: Long;
    readonly servers: readonly ServerSpec[];
}
interface MembersChange {
    readonly servers?: readonly ServerSpec[] | undefined;
    readonly remove?: readonly number[] | undefined;
    readonly add?: readonly ServerSpec[] | undefined;
}
interface ReconfigureOptions extends CallOptions {
    readonly version?: LongInput | undefined;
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
    reached(zxid: LongInput, options?: CallOptions): Promise<void>;
}
type ProcedureTree = Pick<TreeReader, "getData" | "exists" | "getChildren" | "getAcl" | "getAllChildrenNumber" | "walk">;
interface Transaction extends ProcedureTree {
    set(path: string, data: DataInput, options?: CreateOptions): {
        created: boolean;
    };
    create(path: string, data?: DataInput, options?: CreateOptions): {
        path: string;
    };
    delete(path: string): boolean;
    deleteTree(path: string): boolean;
    refuse(reason: string, details?: unknown): never;
}
interface ProcedureCaller {
    readonly session: Long;
    readonly identities: readonly Id[];
    readonly time: number;
}
type ProcedureReturn = readonly MultiOperation[] | {
    readonly operations: readonly MultiOperation[];
    readonly result?: unknown;
};
interface ProcedureForm<Tree> {
    run(tree: Tree, args: unknown, caller: ProcedureCaller): Tree extends Transaction ? ProcedureReturn | {
        readonly result: unknown;
    } | void : ProcedureReturn;
}
type Procedure<Tree extends ProcedureTree = ProcedureTree> = ProcedureForm<Tree>["run"];
interface ProcedureResult<Result = unknown> {
    readonly results: readonly MultiResult[];
    readonly result: Result;
    readonly zxid?: Long;
}
type JsonOf<T, Omitted = undefined> = unknown extends T ? T : T extends string | number | boolean | null ? T : T extends bigint ? never : T extends void | symbol | ((...args: never) => unknown) ? Omitted : T extends Record<"toJSON", (...args: never) => infer Replacement> ? JsonOf<Replacement, Omitted> : T extends Uint8Array ? Record<string, number> | {
    type: "Buffer";
    data: number[];
} : T extends ReadonlyMap<unknown, unknown> | ReadonlySet<unknown> | RegExp | ArrayBuffer ? Record<string, never> : T extends readonly (infer Element)[] ? Element[] extends T ? T extends unknown[] ? JsonOf<Element, null>[] : readonly JsonOf<Element, null>[] : {
    [Index in keyof T]: JsonOf<T[Index], null>;
} : {
    [Key in keyof T as Key extends symbol ? never : T[Key] extends (...args: never) => unknown ? never : Key]: JsonOf<T[Key]>;
};
type SessionCall<Procedures> = string extends (unknown extends Procedures ? string : keyof Procedures) ? {
    call<Result = unknown>(procedure: string, args?: unknown, options?: CallOptions): Promise<ProcedureResult<Result>>;
}["call"] : (<Name extends keyof Procedures & string>(procedure: Name, ...rest: Procedures[Name] extends (...parameters: infer Parameters) => unknown ? [
    JsonOf<Parameters[1]>
] extends [
    Parameters[1]
] ? undefined extends Parameters[1] ? [
    args?: JsonOf<Parameters[1]>,
    options?: CallOptions
] : [
    args: JsonOf<Parameters[1]>,
    options?: CallOptions
] : [
    args: {
        "JSON does not preserve the type of these arguments": never;
    },
    options?: CallOptions
] : never) => Promise<ProcedureResult<Procedures[Name] extends (...parameters: never) => infer Returned ? Returned extends unknown ? "result" extends keyof Returned ? JsonOf<Returned["result"]> : undefined : never : never>>) & {
    readonly "~procedures"?: Procedures;
};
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
    readonly timeout?: number | undefined;
    readonly resume?: SavedSession | undefined;
    readonly defaultAcl?: readonly Acl[] | undefined;
    readonly transparentFailover?: boolean | undefined;
    readonly signal?: AbortSignal | undefined;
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
interface Session<Procedures = any> extends EventEmitter<SessionEvents>, AsyncDisposable {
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
    set(path: string, data: DataInput, options?: CreateOptions & CallOptions): Promise<{
        created: boolean;
    }>;
    setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat>;
    setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
    createPath(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{
        path: string;
    }>;
    deleteTree(path: string, options?: CallOptions): Promise<void>;
    multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]>;
    call: SessionCall<Procedures>;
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
    addAuth(scheme: string, credential: string | Uint8Array, options?: CallOptions): Promise<void>;
    whoAmI(options?: CallOptions): Promise<Id[]>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    removeWatches(path: string, kind?: WatchKind, options?: CallOptions): Promise<void>;
    close(options?: CallOptions): Promise<void>;
    detach(options?: CallOptions): Promise<void>;
}
interface WaitOptions {
    readonly signal?: AbortSignal | undefined;
    readonly timeout?: number | undefined;
}
interface KeptSessionEvents<Procedures = any> {
    session: [
        session: Session<Procedures>
    ];
    lost: [
        session: Session<Procedures>
    ];
    failed: [
        error: unknown
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface KeptSession<Procedures = any> extends EventEmitter<KeptSessionEvents<Procedures>>, AsyncDisposable {
    readonly current: Session<Procedures> | undefined;
    ready(options?: WaitOptions): Promise<Session<Procedures>>;
    close(): Promise<void>;
}
interface NodeSession<Procedures = any> extends Pick<KeptSession<Procedures> & Session<Procedures>, keyof KeptSession | keyof Session> {
}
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
    dataError: [
        error: DataError
    ];
    failuresTolerated: [
        count: number
    ];
    fatal: [
        error: Error
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface EnsembleNode<Procedures = any> extends EventEmitter<NodeEvents>, AsyncDisposable {
    readonly id: number;
    readonly role: Role;
    readonly leaderId: number | undefined;
    readonly epoch: number;
    readonly serving: boolean;
    readonly tree: TreeReader;
    readonly session: NodeSession<Procedures>;
    readonly members: Members;
    readonly ensembleId: string | undefined;
    readonly ports: Readonly<Partial<Record<"client" | "secureClient" | "admin" | "prometheus", number>>>;
    readonly closed: Promise<void>;
    start(): Promise<void>;
    ready(options?: CallOptions): Promise<void>;
    stop(): Promise<void>;
    shutdown(options?: {
        readonly timeout?: number | undefined;
    }): Promise<void>;
    sync(options?: CallOptions): Promise<Long>;
    reconfigure(change: MembersChange, options?: ReconfigureOptions): Promise<Members>;
    leave(options?: CallOptions): Promise<void>;
    openSession(options?: SessionOptions): Promise<Session<Procedures>>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    changes(path: string, options?: ChangesOptions): AsyncIterableIterator<ChangeSet>;
    metrics(): Readonly<Record<string, number>>;
}
export { type TimerHandle as $, type ProcedureReturn as A, type BytesInput as B, type Clock as C, DataError as D, type EnsembleNode as E, type ProcedureTree as F, type QuorumLinkHandler as G, type ReadOperation as H, type ReadOptions as I, type JsonOf as J, type ReadResult as K, type Logger as L, type MultiErrorResults as M, type NodeEvents as N, type ObjectLogger as O, type Procedure as P, type QuorumLink as Q, type Random as R, type ServerSpec as S, type TlsFault as T, type ReconfigureOptions as U, type Role as V, type SavedSession as W, type SessionCall as X, type SessionEvents as Y, ZnodeData as Z, type SessionState as _, type LongInput as a, TlsError as a0, type TransportHandler as a1, type TransportOptions as a2, type VersionOptions as a3, type WatchEvent as a4, type WatchKind as a5, type WatchOptions as a6, type Watcher as a7, ZXID_NONE as a8, type Zxid as a9, makeZxid as aa, parseZxidHex as ab, type WaitOptions as ac, type KeptSession as ad, type KeptSessionEvents as ae, type Transport as b, type Transaction as c, type SessionOptions as d, ZabError as e, type TreeReader as f, type CreateOptions as g, type ZnodeChange as h, type Session as i, type ServerAddress as j, type LogLevel as k, type CallOptions as l, type ChangeSet as m, type ChangesOptions as n, type CreateMode as o, type DataInput as p, type ErrorCode as q, type Members as r, type MembersChange as s, type MultiOperation as t, type MultiResult as u, type NodeSession as v, type OpenTransport as w, type Outcome as x, type ProcedureCaller as y, type ProcedureResult as z };
