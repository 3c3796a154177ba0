/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import Long from "long";
import { E as EventTypeCode } from "./codes-Fro_dfzf.js";
import { A as Acl, S as SnapshotHead, a as Stat, b as StoredStat, O as Octets, E as EncodedZnode, T as Txn, c as TxnDigest, d as SnapshotSource, e as SnapshotDigest } from "./messages-BI_VTkjh.js";
import { Z as ZnodeData, S as SessionOptions, a as Sockets, C as Clock, R as Random, L as Logger } from "./api-BJuikCaI.js";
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
    waiting(reason: string, giveUp: () => void): void;
    lost(error: Error): void;
}
interface FileSystem {
    open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void;
    readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void;
    stat(path: string, done: (error: Error | null, size?: number) => void): void;
    rename(from: string, to: string, done: FileDone): void;
    unlink(path: string, done: FileDone): void;
    mkdir(path: string, done: FileDone): void;
    fsyncDir(path: string, done: FileDone): void;
    lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void, notes?: LockNotes): void;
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
    acquire(acl: readonly Acl[]): number;
    retain(key: number): void;
    release(key: number): void;
    load(key: number, acl: readonly Acl[]): void;
    dropUnused(): void;
    get(key: number): readonly Acl[] | undefined;
    worldPerms(key: number): number;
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
    bytesBelow(slot: number): number;
    remove(slot: number): void;
    childNames(slot: number): string[];
    walk(top: number): Walk;
    step(walk: Walk): number;
    close(walk: Walk): void;
    following(slot: number, top: number): number;
}
declare class Walk {
    readonly top: number;
    slot: number;
    constructor(top: number);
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
    readonly path: string;
    readonly count: number;
    readonly bytes: number;
    readonly countLimit: number;
    readonly bytesLimit: number;
}
declare class Quotas {
    #private;
    readonly table: ZnodeTable;
    constructor(table: ZnodeTable);
    get any(): boolean;
    created(slot: number, path?: string): void;
    deleted(path: string, bytes: number): void;
    adjust(path: string, bytes: number, count: number): void;
    rebuild(): void;
    exceeded(path: string, bytes: number, count: number): boolean;
    uses(): Generator<QuotaUse>;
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
    readonly logger?: Logger;
    readonly auth?: readonly Credential[];
    readonly sasl?: SaslLogin;
    readonly readOnly?: boolean;
    readonly followMembers?: boolean;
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
export { type ConnectOptions as C, type FileSystem as F, type OpenMode as O, type SaslLogin as S, ZnodeTree as Z, type Credential as a, type OpenFile as b, type FileDone as c };
