import { EventEmitter } from "eventemitter3";
import Long from "long";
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
type ErrorCode = keyof typeof NUMBER_OF_CODE | "NODE_STOPPED" | "OVERLOADED" | "ABORTED" | "BAD_OPTIONS";
declare class ZabError extends Error {
    readonly code: ErrorCode;
    readonly outcome: Outcome;
    readonly path?: string | undefined;
    readonly name = "ZabError";
    constructor(code: ErrorCode, message: string, outcome?: Outcome, path?: string | undefined, options?: ErrorOptions);
    get number(): number | undefined;
    static fromNumber(err: number, path?: string): ZabError;
}
declare const octetsBrand: unique symbol;
type Octets = string & {
    readonly [octetsBrand]: true;
};
declare function octetsFromBytes(view: Uint8Array): Octets;
declare function octetsFromText(text: string): Octets;
declare const octetsToBytes: (octets: Octets) => Uint8Array;
declare function octetsToText(octets: Octets): string;
interface Id {
    readonly scheme: string;
    readonly id: string;
}
interface Acl extends Id {
    readonly perms: number;
}
interface Stat {
    readonly czxid: Long;
    readonly mzxid: Long;
    readonly ctime: number;
    readonly mtime: number;
    readonly version: number;
    readonly cversion: number;
    readonly aversion: number;
    readonly ephemeralOwner: Long;
    readonly dataLength: number;
    readonly numChildren: number;
    readonly pzxid: Long;
}
interface CreateRequest {
    readonly op: 1 | 15 | 19 | 21;
    readonly path: string;
    readonly data: Octets | null;
    readonly acl: readonly Acl[] | null;
    readonly flags: number;
    readonly ttl: number;
}
interface DeleteRequest {
    readonly op: 2;
    readonly path: string;
    readonly version: number;
}
interface SetDataRequest {
    readonly op: 5;
    readonly path: string;
    readonly data: Octets | null;
    readonly version: number;
}
interface SetAclRequest {
    readonly op: 7;
    readonly path: string;
    readonly acl: readonly Acl[] | null;
    readonly version: number;
}
interface CheckRequest {
    readonly op: 13;
    readonly path: string;
    readonly version: number;
}
interface MultiRequest {
    readonly op: 14;
    readonly ops: readonly MultiOp[];
}
interface DeleteContainerRequest {
    readonly op: 20;
    readonly path: string;
}
interface CreateSessionRequest {
    readonly op: -10;
    readonly timeout: number;
}
interface CloseSessionRequest {
    readonly op: -11;
}
interface InvalidRequest {
    readonly op: -1;
    readonly err: number;
}
type MultiOp = CreateRequest | DeleteRequest | SetDataRequest | CheckRequest;
type WriteRequest = MultiOp | SetAclRequest | MultiRequest | DeleteContainerRequest | CreateSessionRequest | CloseSessionRequest | InvalidRequest;
interface SyncRequest {
    readonly op: 9;
    readonly path: string;
}
interface Request {
    readonly sessionId: Long;
    readonly cxid: number;
    readonly op: number;
    readonly auth: readonly Id[];
    readonly record: WriteRequest | SyncRequest | null;
    readonly body: Uint8Array | null;
}
interface TxnHeader {
    readonly clientId: Long;
    readonly cxid: number;
    readonly zxid: Long;
    readonly time: number;
    readonly type: number;
}
interface CreateTxn {
    readonly type: 1 | 15 | 19 | 21;
    readonly path: string;
    readonly data: Octets | null;
    readonly acl: readonly Acl[];
    readonly ephemeral: boolean;
    readonly parentCVersion: number;
    readonly ttl: number;
}
interface DeleteTxn {
    readonly type: 2 | 20;
    readonly path: string;
}
interface SetDataTxn {
    readonly type: 5 | 16;
    readonly path: string;
    readonly data: Octets | null;
    readonly version: number;
}
interface SetAclTxn {
    readonly type: 7;
    readonly path: string;
    readonly acl: readonly Acl[];
    readonly version: number;
}
interface CheckTxn {
    readonly type: 13;
    readonly path: string;
    readonly version: number;
}
interface MultiTxn {
    readonly type: 14;
    readonly txns: readonly TxnBody[];
}
interface CreateSessionTxn {
    readonly type: -10;
    readonly timeout: number;
}
interface CloseSessionTxn {
    readonly type: -11;
    readonly paths: readonly string[] | null;
}
interface ErrorTxn {
    readonly type: -1;
    readonly err: number;
}
type TxnBody = CreateTxn | DeleteTxn | SetDataTxn | SetAclTxn | CheckTxn | MultiTxn | CreateSessionTxn | CloseSessionTxn | ErrorTxn;
interface TxnDigest {
    readonly version: number;
    readonly value: Long;
}
interface Txn {
    readonly header: TxnHeader;
    readonly body: TxnBody;
    readonly digest: TxnDigest | null;
}
interface ZnodeRecord {
    readonly path: string;
    readonly data: Octets | null;
    readonly aclKey: number;
    readonly czxid: Long;
    readonly mzxid: Long;
    readonly ctime: number;
    readonly mtime: number;
    readonly version: number;
    readonly cversion: number;
    readonly aversion: number;
    readonly ephemeralOwner: Long;
    readonly pzxid: Long;
}
interface SnapshotHead {
    readonly sessions: readonly {
        readonly id: Long;
        readonly timeout: number;
    }[];
    readonly acls: readonly {
        readonly key: number;
        readonly acl: readonly Acl[];
    }[];
}
interface SnapshotDigest extends TxnDigest {
    readonly zxid: Long;
}
interface SnapshotSource {
    readonly zxid: Long;
    readonly head: SnapshotHead;
    next(limit: number): readonly ZnodeRecord[];
    digest(): SnapshotDigest | null;
    close(): void;
}
interface SnapshotSink {
    begin(zxid: Long, head: SnapshotHead): void;
    nodes(batch: readonly ZnodeRecord[]): void;
    end(digest: SnapshotDigest | null): void;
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
interface Random {
    below(bound: number): number;
}
interface SocketHandler {
    opened(): void;
    data(chunk: Uint8Array): void;
    ended(): void;
    closed(reason: string): void;
}
interface ByteSocket {
    readonly remote: string;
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
    connect(host: string, port: number, handler: SocketHandler): ByteSocket;
    listen(host: string, port: number, accept: (socket: ByteSocket) => SocketHandler, done: (error: Error | null, listener?: Listener) => void, trouble: (reason: string) => void): void;
    lookup(host: string, done: (error: Error | null, address?: string) => void): void;
}
declare class LogEntry {
    readonly zxid: Long;
    readonly bytes: Uint8Array;
    txn: unknown;
    constructor(zxid: Long, bytes: Uint8Array, txn?: unknown);
}
type Done = (error: Error | null) => void;
interface Recovered {
    readonly lastZxid: Long;
    readonly snapshotZxid: Long;
    readonly acceptedEpoch: number;
    readonly currentEpoch: number;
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
}
interface Storage {
    open(options: StorageOptions, done: Done): void;
    recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
    append(entries: readonly LogEntry[], done: Done): void;
    truncate(zxid: Long, done: Done): void;
    setAcceptedEpoch(epoch: number, done: Done): void;
    setCurrentEpoch(epoch: number, done: Done): void;
    installSnapshot(source: SnapshotSource, done: Done): void;
    saveSnapshot(source: SnapshotSource, done: Done): void;
    readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done): void;
    purge(keep: number, done: Done): void;
    usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
    readonly logBytesSinceSnapshot: number;
    close(done: () => void): void;
}
declare const Packet: {
    readonly REQUEST: 1;
    readonly PROPOSAL: 2;
    readonly ACK: 3;
    readonly COMMIT: 4;
    readonly PING: 5;
    readonly REVALIDATE: 6;
    readonly SYNC: 7;
    readonly INFORM: 8;
    readonly COMMITANDACTIVATE: 9;
    readonly NEWLEADER: 10;
    readonly FOLLOWERINFO: 11;
    readonly UPTODATE: 12;
    readonly DIFF: 13;
    readonly TRUNC: 14;
    readonly SNAP: 15;
    readonly OBSERVERINFO: 16;
    readonly LEADERINFO: 17;
    readonly ACKEPOCH: 18;
    readonly INFORMANDACTIVATE: 19;
    readonly SNAPSHOT_HEAD: -1;
    readonly SNAPSHOT_NODES: -2;
    readonly SNAPSHOT_END: -3;
};
interface SessionTouch {
    readonly sessionId: Long;
    readonly timeout: number;
}
interface ZxidMessage {
    readonly type: 3 | 4 | 7 | 12 | 13 | 14 | 15;
    readonly zxid: Long;
}
interface RequestMessage {
    readonly type: 1;
    readonly request: Request;
}
interface EntryMessage {
    readonly type: 2 | 8;
    readonly entry: LogEntry;
}
interface PingMessage {
    readonly type: 5;
    readonly zxid: Long;
    readonly touches: readonly SessionTouch[] | null;
}
interface RevalidateMessage {
    readonly type: 6;
    readonly sessionId: Long;
    readonly timeout?: number;
    readonly valid?: boolean;
}
interface CommitAndActivateMessage {
    readonly type: 9;
    readonly zxid: Long;
    readonly designatedLeader: number;
}
interface InformAndActivateMessage {
    readonly type: 19;
    readonly designatedLeader: number;
    readonly entry: LogEntry;
}
interface NewLeaderMessage {
    readonly type: 10;
    readonly zxid: Long;
    readonly config: string | null;
}
interface LearnerInfoMessage {
    readonly type: 11 | 16;
    readonly zxid: Long;
    readonly serverId: number;
    readonly protocolVersion: number;
    readonly configVersion: Long;
}
interface LeaderInfoMessage {
    readonly type: 17;
    readonly zxid: Long;
    readonly protocolVersion: number;
}
interface AckEpochMessage {
    readonly type: 18;
    readonly zxid: Long;
    readonly currentEpoch: number;
}
interface SnapshotHeadMessage {
    readonly type: -1;
    readonly head: SnapshotHead;
}
interface SnapshotNodesMessage {
    readonly type: -2;
    readonly nodes: readonly ZnodeRecord[];
}
interface SnapshotEndMessage {
    readonly type: -3;
}
type QuorumMessage = ZxidMessage | RequestMessage | EntryMessage | PingMessage | RevalidateMessage | CommitAndActivateMessage | InformAndActivateMessage | NewLeaderMessage | LearnerInfoMessage | LeaderInfoMessage | AckEpochMessage | SnapshotHeadMessage | SnapshotNodesMessage | SnapshotEndMessage;
declare const PeerState: {
    readonly LOOKING: 0;
    readonly FOLLOWING: 1;
    readonly LEADING: 2;
    readonly OBSERVING: 3;
};
type PeerStateCode = (typeof PeerState)[keyof typeof PeerState];
interface Notification {
    readonly kind: "notification";
    readonly state: PeerStateCode;
    readonly leader: number;
    readonly zxid: Long;
    readonly electionEpoch: number;
    readonly peerEpoch: number | undefined;
    readonly version: number;
    readonly config: string | null;
}
interface VoteRequest {
    readonly kind: "voteRequest";
    readonly xid: number;
}
interface VoteResponse {
    readonly kind: "voteResponse";
    readonly xid: number;
    readonly id: number;
    readonly leader: number;
    readonly zxid: Long;
}
type ElectionMessage = Notification | VoteRequest | VoteResponse;
interface ServerAddress {
    readonly id: number;
    readonly host: string;
    readonly quorumPort: number;
    readonly electionPort: number;
}
interface QuorumLink {
    readonly remote: string;
    send(message: QuorumMessage): void;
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
    readonly maxPacket: number;
}
interface OpenTransport {
    sendElection(peer: number, message: ElectionMessage): void;
    electionLinkUp(peer: number): boolean;
    reconnectElection(): void;
    dial(peer: number, handler: QuorumLinkHandler): QuorumLink;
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
interface ServerSpec extends ServerAddress {
    readonly role?: "participant" | "observer";
    readonly weight?: number;
    readonly group?: number;
    readonly client?: {
        readonly host: string;
        readonly port: number;
    };
}
interface EnsembleOptions {
    readonly id: number;
    readonly servers: readonly ServerSpec[];
    readonly configVersion?: Long;
    readonly standalone?: boolean;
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
    readonly snapshotConcurrency?: number;
    readonly superDigest?: string;
    readonly skipAcl?: boolean;
    readonly extendedTypes?: boolean;
    readonly enforceQuota?: boolean;
    readonly digest?: boolean;
    readonly containerCheckInterval?: number;
    readonly clientPort?: number;
    readonly clientHost?: string;
    readonly sockets?: Sockets;
    readonly maxClientCnxns?: number;
    readonly maxCnxns?: number;
    readonly globalOutstandingLimit?: number;
    readonly fourLetterWords?: readonly string[];
    readonly environment?: () => Iterable<readonly [
        name: string,
        value: string
    ]>;
    readonly readOnlyMode?: boolean;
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
    fatal: [
        error: Error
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
    reached(zxid: Long, options?: {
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
    readonly closed: Promise<void>;
    start(): Promise<void>;
    stop(): Promise<void>;
    sync(options?: {
        signal?: AbortSignal;
    }): Promise<Long>;
    openSession(options?: SessionOptions): Promise<Session>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    metrics(): Readonly<Record<string, number>>;
}
type SessionState = "connected" | "suspended" | "expired" | "closed";
interface SessionOptions {
    readonly timeout?: number;
    readonly resume?: {
        readonly id: Long;
        readonly password: Uint8Array;
    };
    readonly signal?: AbortSignal;
}
interface SessionEvents {
    state: [
        state: SessionState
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
    create(path: string, data?: DataInput, options?: CreateOptions & CallOptions): Promise<{
        path: string;
        stat: Stat;
    }>;
    delete(path: string, options?: VersionOptions): Promise<void>;
    setData(path: string, data: DataInput, options?: VersionOptions): Promise<Stat>;
    setAcl(path: string, acl: readonly Acl[], options?: VersionOptions): Promise<Stat>;
    multi(operations: readonly MultiOperation[], options?: CallOptions): Promise<MultiResult[]>;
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
    addAuth(scheme: string, credential: string | Uint8Array): Promise<void>;
    whoAmI(): Promise<Id[]>;
    watch(path: string, listener: (event: WatchEvent) => void, options?: WatchOptions): () => void;
    watch(path: string, options?: WatchOptions): AsyncIterableIterator<WatchEvent>;
    removeWatches(path: string, kind?: WatchKind): Promise<void>;
    close(): Promise<void>;
}
interface Credential {
    readonly scheme: string;
    readonly credential: string | Uint8Array;
}
interface ConnectOptions extends SessionOptions {
    readonly sockets: Sockets;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger?: Logger;
    readonly auth?: readonly Credential[];
    readonly readOnly?: boolean;
    readonly openTimeout?: number;
    readonly connectTimeout?: number;
    readonly backoff?: {
        readonly min?: number;
        readonly max?: number;
    };
    readonly maxRequestBytes?: number;
    readonly maxReplyBytes?: number;
    readonly maxOutstanding?: number;
}
type FileDone = (error: Error | null) => void;
type OpenMode = "read" | "create" | "createDurable" | "modify";
interface OpenFile {
    readonly durableWrites: boolean;
    read(into: Uint8Array, at: number, length: number, position: number, done: (error: Error | null, count: number) => void): void;
    write(bytes: Uint8Array, length: number, position: number, done: FileDone): void;
    truncate(size: number, done: FileDone): void;
    datasync(done: FileDone): void;
    close(done: FileDone): void;
}
interface FileSystem {
    open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void;
    readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void;
    stat(path: string, done: (error: Error | null, size?: number) => void): void;
    rename(from: string, to: string, done: FileDone): void;
    unlink(path: string, done: FileDone): void;
    mkdir(path: string, done: FileDone): void;
    fsyncDir(path: string, done: FileDone): void;
    lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void): void;
}
declare const Op: {
    readonly notification: 0;
    readonly create: 1;
    readonly delete: 2;
    readonly exists: 3;
    readonly getData: 4;
    readonly setData: 5;
    readonly getAcl: 6;
    readonly setAcl: 7;
    readonly getChildren: 8;
    readonly sync: 9;
    readonly ping: 11;
    readonly getChildren2: 12;
    readonly check: 13;
    readonly multi: 14;
    readonly create2: 15;
    readonly reconfig: 16;
    readonly checkWatches: 17;
    readonly removeWatches: 18;
    readonly createContainer: 19;
    readonly deleteContainer: 20;
    readonly createTtl: 21;
    readonly multiRead: 22;
    readonly auth: 100;
    readonly setWatches: 101;
    readonly sasl: 102;
    readonly getEphemerals: 103;
    readonly getAllChildrenNumber: 104;
    readonly setWatches2: 105;
    readonly addWatch: 106;
    readonly whoAmI: 107;
    readonly createSession: -10;
    readonly closeSession: -11;
    readonly error: -1;
};
declare const Err: {
    readonly ok: 0;
    readonly systemError: -1;
    readonly runtimeInconsistency: -2;
    readonly dataInconsistency: -3;
    readonly marshallingError: -5;
    readonly unimplemented: -6;
    readonly badArguments: -8;
    readonly unknownSession: -12;
    readonly newConfigNoQuorum: -13;
    readonly reconfigInProgress: -14;
    readonly noNode: -101;
    readonly noAuth: -102;
    readonly badVersion: -103;
    readonly noChildrenForEphemerals: -108;
    readonly nodeExists: -110;
    readonly notEmpty: -111;
    readonly sessionExpired: -112;
    readonly invalidAcl: -114;
    readonly authFailed: -115;
    readonly sessionMoved: -118;
    readonly notReadOnly: -119;
    readonly ephemeralOnLocalSession: -120;
    readonly noWatcher: -121;
    readonly requestTimeout: -122;
    readonly reconfigDisabled: -123;
    readonly sessionClosedRequireSaslAuth: -124;
    readonly quotaExceeded: -125;
    readonly throttledOp: -127;
};
declare const Perms: {
    readonly READ: 1;
    readonly WRITE: 2;
    readonly CREATE: 4;
    readonly DELETE: 8;
    readonly ADMIN: 16;
    readonly ALL: 31;
};
declare const CreateFlag: {
    readonly persistent: 0;
    readonly ephemeral: 1;
    readonly persistentSequential: 2;
    readonly ephemeralSequential: 3;
    readonly container: 4;
    readonly persistentTtl: 5;
    readonly persistentSequentialTtl: 6;
};
declare const EventType: {
    readonly nodeCreated: 1;
    readonly nodeDeleted: 2;
    readonly nodeDataChanged: 3;
    readonly nodeChildrenChanged: 4;
};
type EventTypeCode = (typeof EventType)[keyof typeof EventType];
export { type ServerAddress as $, type Acl as A, type ByteSocket as B, type ConnectOptions as C, type DataInput as D, type EnsembleOptions as E, type FileSystem as F, Perms as G, type QuorumLink as H, type Id as I, type QuorumLinkHandler as J, type ReadOperation as K, type Listener as L, type MultiErrorResults as M, type NodeEvents as N, type Octets as O, Packet as P, type QuorumMessage as Q, type Random as R, type Sockets as S, type Transport as T, type ReadOptions as U, type ReadResult as V, type Recovered as W, type RecoverySink as X, type Request as Y, ZabError as Z, type Role as _, type Session as a, type SessionEvents as a0, type SessionOptions as a1, type SessionState as a2, type SnapshotDigest as a3, type SnapshotHead as a4, type SnapshotSink as a5, type SnapshotSource as a6, type SocketHandler as a7, type Stat as a8, type StorageOptions as a9, type TimerHandle as aa, type TransportHandler as ab, type TransportOptions as ac, type TreeReader as ad, type TxnDigest as ae, type VersionOptions as af, type WatchEvent as ag, type WatchKind as ah, type WatchOptions as ai, type Watcher as aj, ZnodeData as ak, type ZnodeRecord as al, octetsFromBytes as am, octetsFromText as an, octetsToBytes as ao, octetsToText as ap, type Txn as aq, type OpenMode as ar, type OpenFile as as, type FileDone as at, type ServerSpec as b, type EnsembleNode as c, type Clock as d, type Storage as e, type ElectionMessage as f, type CallOptions as g, CreateFlag as h, type CreateMode as i, type CreateOptions as j, type Credential as k, type Done as l, Err as m, type ErrorCode as n, EventType as o, type EventTypeCode as p, LogEntry as q, type LogLevel as r, type Logger as s, type MultiOperation as t, type MultiResult as u, type Notification as v, Op as w, type OpenTransport as x, type Outcome as y, PeerState as z };
