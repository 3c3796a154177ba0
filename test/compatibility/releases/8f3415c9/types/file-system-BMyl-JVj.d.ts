/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { a as SnapshotSink, L as LogEntry, b as SnapshotSource, I as Id, A as Acl, c as SnapshotHead, S as Stat, d as StoredStat, O as Octets, e as EncodedZnode, f as EventTypeCode, T as Txn, g as TxnDigest, h as SnapshotDigest } from "./messages-DCXd3kop.js";
import { T as TlsFault, C as Clock, L as Logger, S as ServerSpec, a as LongInput, b as Transport, R as Random, O as ObjectLogger, P as Procedure, c as Transaction, d as SessionOptions, Z as ZnodeData } from "./node-D648sTgo.js";
import Long from "long";
interface AuditEntry {
    readonly session?: string;
    readonly user: string;
    readonly ip?: string;
    readonly operation: "serverStart" | "serverStop" | "create" | "delete" | "setData" | "setAcl" | "multiOperation" | "reconfig" | "ephemeralZNodeDeletionOnSessionCloseOrExpire";
    readonly command?: "snapshot" | "restore";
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
declare class Summary {
    #private;
    count: number;
    sum: number;
    add(value: number, times?: number): void;
    get min(): number;
    get max(): number;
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
interface SocketHandler {
    opened(): void;
    data(chunk: Uint8Array): void;
    ended(): void;
    closed(reason: string, code?: TlsFault): void;
}
interface ByteSocket {
    readonly remote: string;
    readonly localAddress?: string;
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
    readonly port?: number;
    close(done: () => void): void;
}
interface Sockets {
    readonly handshakes?: {
        readonly underWay: number;
        readonly refused: number;
    };
    connect(host: string, port: number, handler: SocketHandler, name?: string, source?: string): ByteSocket;
    listen(host: string, port: number, accept: (socket: ByteSocket) => SocketHandler, done: (error: Error | null, listener?: Listener) => void, onError: (reason: string) => void): void;
    lookup(host: string, done: (error: Error | null, address?: string, all?: readonly string[]) => void): void;
}
type Done = (error: Error | null) => void;
interface Recovered {
    readonly lastZxid: Long;
    readonly snapshotZxid: Long;
    readonly snapshotTime?: number | undefined;
    readonly acceptedEpoch: number;
    readonly currentEpoch: number;
    readonly logFiles?: number | undefined;
    readonly identity?: string | undefined;
    readonly committed?: Long | undefined;
    readonly whenEmpty?: "wait" | "vote" | undefined;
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
    readonly flushed?: ((ms: number) => void) | undefined;
    readonly mayPurge?: boolean | undefined;
}
interface Storage {
    open(options: StorageOptions, done: (error: Error | null, config?: string) => void): void;
    recover(sink: RecoverySink, done: (error: Error | null, found?: Recovered) => void): void;
    append(entries: readonly LogEntry[], done: Done): void;
    truncate(zxid: Long, done: Done): void;
    setAcceptedEpoch(epoch: number, done: Done): void;
    setCurrentEpoch(epoch: number, done: Done): void;
    keepConfig?(text: string, done: Done): void;
    keepIdentity?(text: string, done: Done): void;
    markCommitted?(zxid: Long): void;
    quarantine?(reason: "corrupt" | "diverged", done: (error: Error | null, place?: string) => void): void;
    installSnapshot(source: SnapshotSource, done: Done): void;
    saveSnapshot(source: SnapshotSource, done: Done): void;
    readLog(after: Long, upTo: Long, maxBytes: number, sink: (entry: LogEntry) => boolean, done: Done, orSnapshot?: boolean): void;
    purge(keep: number, done: Done): void;
    usage?(done: (error: Error | null, usage?: DiskUsage) => void): void;
    readonly logBytesSinceSnapshot: number;
    readonly maxSnapSizeLimitInKb?: number;
    readonly maxTreeBytes?: number;
    readonly freeBytes?: number;
    close(done: () => void): void;
}
interface PortableNodeOptions {
    readonly id: number;
    readonly servers: readonly ServerSpec[];
    readonly configVersion?: LongInput | undefined;
    readonly reconfigEnabled?: boolean | undefined;
    readonly standalone?: boolean | undefined;
    readonly standaloneEnabled?: boolean | undefined;
    readonly transport: Transport;
    readonly storage: Storage;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger?: Logger | ObjectLogger | undefined;
    readonly tickTime?: number | undefined;
    readonly initLimit?: number | undefined;
    readonly syncLimit?: number | undefined;
    readonly leaderTimeout?: number | undefined;
    readonly election?: "fast" | "basic" | undefined;
    readonly finalizeWait?: number | undefined;
    readonly minSessionTimeout?: number | undefined;
    readonly maxSessionTimeout?: number | undefined;
    readonly snapCount?: number | undefined;
    readonly snapSizeLimitInKb?: number | undefined;
    readonly snapRetainCount?: number | undefined;
    readonly commitLogCount?: number | undefined;
    readonly maxRequestBytes?: number | undefined;
    readonly maxOutstanding?: number | undefined;
    readonly maxOutstandingBytes?: number | undefined;
    readonly maxLearnerBacklog?: number | undefined;
    readonly fsyncWarningThreshold?: number | undefined;
    readonly snapshotConcurrency?: number | undefined;
    readonly earlyCommit?: boolean | undefined;
    readonly selfRepair?: boolean | undefined;
    readonly autocreate?: boolean | undefined;
    readonly ensembleId?: string | undefined;
    readonly superDigest?: string | undefined;
    readonly digestAlg?: ((bytes: Uint8Array) => Uint8Array) | undefined;
    readonly skipAcl?: boolean | undefined;
    readonly saslUsers?: Readonly<Record<string, string>> | undefined;
    readonly allowSaslFailedClients?: boolean | undefined;
    readonly superUsers?: readonly Id[] | undefined;
    readonly enforceAuthSchemes?: readonly string[] | undefined;
    readonly clientSecret?: string | readonly (string | undefined)[] | undefined;
    readonly authProviders?: Readonly<Record<string, AuthProvider>> | undefined;
    readonly audit?: boolean | AuditLog | undefined;
    readonly extendedTypes?: boolean | undefined;
    readonly enforceQuota?: boolean | undefined;
    readonly memoryBudget?: number | undefined;
    readonly digest?: boolean | undefined;
    readonly containerCheckInterval?: number | undefined;
    readonly procedures?: Readonly<Record<string, Procedure<Transaction>>> | undefined;
    readonly procedureReads?: "all" | "caller" | undefined;
    readonly clientPort?: number | undefined;
    readonly clientHost?: string | undefined;
    readonly electionPortBindRetry?: number | undefined;
    readonly releaseTimeout?: number | undefined;
    readonly sockets?: Sockets | undefined;
    readonly secureClientPort?: number | undefined;
    readonly secureClientHost?: string | undefined;
    readonly secureSockets?: Sockets | undefined;
    readonly maxClientCnxns?: number | undefined;
    readonly maxCnxns?: number | undefined;
    readonly globalOutstandingLimit?: number | undefined;
    readonly fourLetterWords?: readonly string[] | undefined;
    readonly environment?: (() => Iterable<readonly [
        name: string,
        value: string
    ]>) | undefined;
    readonly processMeter?: ProcessMeter | undefined;
    readonly readOnlyMode?: boolean | undefined;
}
type EnsembleOptions = PortableNodeOptions;
interface SaslLogin {
    readonly username: string;
    readonly password: string;
}
interface Credential {
    readonly scheme: string;
    readonly credential: string | Uint8Array;
}
interface ConnectOptions extends SessionOptions {
    readonly sockets: Sockets;
    readonly clock: Clock;
    readonly random: Random;
    readonly logger?: Logger | ObjectLogger | undefined;
    readonly auth?: readonly Credential[] | undefined;
    readonly sasl?: SaslLogin | undefined;
    readonly secret?: string | undefined;
    readonly readOnly?: boolean | undefined;
    readonly followMembers?: boolean | undefined;
    readonly openTimeout?: number | undefined;
    readonly connectTimeout?: number | undefined;
    readonly backoff?: {
        readonly min?: number | undefined;
        readonly max?: number | undefined;
    } | undefined;
    readonly maxRequestBytes?: number | undefined;
    readonly maxReplyBytes?: number | undefined;
    readonly maxOutstanding?: number | undefined;
}
declare class LongMap<V> {
    #private;
    get size(): number;
    get(key: Long): V | undefined;
    has(key: Long): boolean;
    set(key: Long, value: V): void;
    delete(key: Long): boolean;
    clear(): void;
    values(): IterableIterator<V>;
}
declare class AclTable {
    #private;
    get size(): number;
    get bytes(): number;
    costOf(acl: readonly Acl[]): number;
    acquire(acl: readonly Acl[]): number;
    retain(key: number): void;
    release(key: number): void;
    load(key: number, acl: readonly Acl[]): void;
    dropUnused(): void;
    get(key: number): readonly Acl[] | undefined;
    worldPerms(key: number): number;
    uses(key: number): number;
    isOpen(key: number): boolean;
    entries(): SnapshotHead["acls"];
}
declare class Sum64 {
    high: number;
    low: number;
    add(n: number): void;
    subtract(n: number): void;
    copy(other: Sum64): void;
    toLong(): Long;
    equals(value: Long): boolean;
}
declare class StatTable {
    #private;
    page(row: number): Int32Array;
    at(row: number): number;
    add(words: Int32Array): number;
    remove(row: number): void;
}
declare class ZnodeTable {
    #private;
    readonly stats: StatTable;
    get bytes(): number;
    get size(): number;
    get end(): number;
    expectMany(): void;
    find(path: string): number;
    findParent(path: string): number;
    words(slot: number): Int32Array;
    copyStat(slot: number, words: Int32Array): number;
    read(slot: number): ZnodeData;
    stat(slot: number): Stat;
    page(slot: number): Int32Array;
    at(_slot: number): number;
    change(slot: number): number;
    setCreated(slot: number, zxid: Long, time: number, ownerHigh: number, ownerLow: number): void;
    setStat(slot: number, stat: StoredStat): void;
    isUsed(slot: number): boolean;
    get(slot: number, word: number): number;
    set(slot: number, word: number, value: number): void;
    path(slot: number): string;
    data(slot: number): Octets | null;
    dataLength(slot: number): number;
    encodeTexts(slot: number, target: DataView, at: number, end: number): number;
    setData(slot: number, data: Octets | null): void;
    insert(path: string, parent: number, data: Octets | null): number;
    insertEncoded(znode: EncodedZnode): number;
    countBelow(slot: number): number;
    get largeParents(): ReadonlySet<number>;
    get maxChildren(): number;
    bytesBelow(slot: number): number;
    remove(slot: number): void;
    childNames(slot: number): string[];
    walk(top: number, onEarly?: (slot: number) => void): Walk;
    step(walk: Walk): number;
    visitEarly(leaves: ReadonlySet<number>): void;
    close(walk: Walk): void;
    following(slot: number, top: number): number;
}
declare class Walk {
    readonly top: number;
    readonly onEarly?: ((slot: number) => void) | undefined;
    slot: number;
    constructor(top: number, onEarly?: ((slot: number) => void) | undefined);
}
declare class Owners {
    #private;
    get containers(): Set<number>;
    get ttls(): Set<number>;
    get sessionCount(): number;
    of(session: Long): ReadonlySet<number> | undefined;
    sets(): IterableIterator<ReadonlySet<number>>;
    disposable(): Generator<number, void>;
    add(table: ZnodeTable, slot: number): void;
    remove(table: ZnodeTable, slot: number): void;
}
interface QuotaUse {
    readonly count: number;
    readonly bytes: number;
    readonly path: string;
    readonly countLimit: number;
    readonly bytesLimit: number;
}
declare class Quotas {
    #private;
    readonly table: ZnodeTable;
    revision: number;
    constructor(table: ZnodeTable);
    get any(): boolean;
    created(slot: number, path?: string): void;
    deleted(path: string, bytes: number): void;
    adjust(path: string, bytes: number, count: number): void;
    rebuild(): void;
    exceeded(path: string, bytes: number, count: number, proposed?: Pick<QuotaUse, "count" | "bytes">): boolean;
    uses(): Generator<QuotaUse>;
    covering(path: string): string | null;
}
declare class TreeComparison {
    #private;
    constructor(before: ZnodeTable, after: ZnodeTable);
    static of(before: ZnodeTable, after: ZnodeTable): TreeComparison;
    look(path: string): void;
    tell(emit: (type: EventTypeCode, path: string) => void): void;
    readonly onEvent: (type: EventTypeCode, path: string) => void;
}
interface OpResult {
    readonly type: number;
    readonly err: number;
    readonly path: string | null;
    readonly stat: Stat | null;
}
interface TxnResult {
    readonly zxid: Long;
    readonly err: number;
    readonly path: string | null;
    readonly stat: Stat | null;
    readonly results: readonly OpResult[] | null;
}
interface SessionInfo {
    readonly id: Long;
    readonly timeout: number;
}
interface TreeOptions {
    readonly digest?: boolean;
    readonly blank?: boolean;
    readonly before?: ZnodeTree | null;
}
type TreeListener = (type: EventTypeCode, path: string, zxid: Long, acl: readonly Acl[]) => void;
declare class ZnodeTree {
    #private;
    readonly table: ZnodeTable;
    readonly acls: AclTable;
    readonly owners: Owners;
    readonly quotas: Quotas;
    readonly digestOn: boolean;
    readonly sum: Sum64;
    readonly sessions: LongMap<SessionInfo>;
    lastZxid: Long;
    appliedAt?: number;
    onEvent: TreeListener | null;
    comparison?: TreeComparison;
    onDigestMismatch: ((zxid: Long, expected: Long, actual: Long) => void) | null;
    digestMismatches: number;
    constructor(options?: TreeOptions);
    addMissingBuiltIns(): void;
    setConfig(text: Octets, version: Long, time: number): void;
    get nodeCount(): number;
    has(path: string): boolean;
    getData(path: string): ZnodeData | undefined;
    exists(path: string): Stat | undefined;
    stat(slot: number): Stat;
    getChildren(path: string): string[] | undefined;
    getAllChildrenNumber(path: string): number | undefined;
    getAcl(path: string): {
        acl: readonly Acl[];
        stat: Stat;
    } | undefined;
    aclOf(slot: number): readonly Acl[];
    getEphemerals(session: Long, prefix?: string | null): string[];
    orphanedSessions(): Long[];
    walk(path: string): Generator<[
        path: string,
        data: ZnodeData
    ]>;
    cleanupCandidates(now: number): string[];
    isCleanable(slot: number, now: number): boolean;
    apply(txn: Txn, wantResult: boolean): TxnResult | null;
    redigest(slot: number): void;
    digest(): Long;
    txnDigest(): TxnDigest | null;
    recomputeDigest(): Long;
    openSnapshot(): SnapshotSource;
    loaded(zxid: Long, digest: SnapshotDigest | null): void;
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
interface LockNotes {
    waiting(reason: string, abort: () => void): void;
    lost(error: Error): void;
}
interface FileSystem {
    open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void;
    readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void;
    stat(path: string, done: (error: Error | null, size?: number) => void): void;
    mtime?(path: string, done: (error: Error | null, time?: number) => void): void;
    space?(path: string, done: (error: Error | null, space?: {
        readonly free: number;
        readonly total: number;
        readonly device?: number;
    }) => void): void;
    rename(from: string, to: string, done: FileDone): void;
    unlink(path: string, done: FileDone): void;
    mkdir(path: string, done: FileDone): void;
    rmdir?(path: string, done: FileDone): void;
    fsyncDir(path: string, done: FileDone): void;
    lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void, notes?: LockNotes): void;
}
export { type AuditEntry as A, type ByteSocket as B, type ConnectOptions as C, type Done as D, type EnsembleOptions as E, type FileSystem as F, type Listener as L, type OpenMode as O, type PortableNodeOptions as P, type Recovered as R, type Storage as S, ZnodeTree as Z, type Sockets as a, type SaslLogin as b, type AuditLog as c, type AuthProvider as d, type ConnectedClient as e, type Credential as f, type ProcessMeter as g, type RecoverySink as h, type SocketHandler as i, type StorageOptions as j, type OpenFile as k, type FileDone as l };
