import { F as FileSystem, S as Sockets, C as ConnectOptions$1, a as Session, b as ServerSpec, E as EnsembleOptions, A as Acl, Z as ZabError, M as MultiErrorResults, c as EnsembleNode, d as Clock, R as Random, e as Storage, T as Transport, O as Octets, f as ElectionMessage, Q as QuorumMessage } from "./codes-B8mvoQYh.js";
export { B as ByteSocket, g as CallOptions, h as CreateFlag, i as CreateMode, j as CreateOptions, k as Credential, D as DataInput, l as Done, m as Err, n as ErrorCode, o as EventType, p as EventTypeCode, I as Id, L as Listener, q as LogEntry, r as LogLevel, s as Logger, t as MultiOperation, u as MultiResult, N as NodeEvents, v as Notification, w as Op, x as OpenTransport, y as Outcome, P as Packet, z as PeerState, G as Perms, H as QuorumLink, J as QuorumLinkHandler, K as ReadOperation, U as ReadOptions, V as ReadResult, W as Recovered, X as RecoverySink, Y as Request, _ as Role, $ as ServerAddress, a0 as SessionEvents, a1 as SessionOptions, a2 as SessionState, a3 as SnapshotDigest, a4 as SnapshotHead, a5 as SnapshotSink, a6 as SnapshotSource, a7 as SocketHandler, a8 as Stat, a9 as StorageOptions, aa as TimerHandle, ab as TransportHandler, ac as TransportOptions, ad as TreeReader, ae as TxnDigest, af as VersionOptions, ag as WatchEvent, ah as WatchKind, ai as WatchOptions, aj as Watcher, ak as ZnodeData, al as ZnodeRecord, am as octetsFromBytes, an as octetsFromText, ao as octetsToBytes, ap as octetsToText } from "./codes-B8mvoQYh.js";
import { LookupFunction } from "node:net";
import Long from "long";
import "eventemitter3";
interface Gunzip {
    push(chunk: Uint8Array, done: (error: Error | null) => void): void;
    end(done: (error: Error | null) => void): void;
    close(): void;
}
type NewGunzip = (take: (chunk: Uint8Array) => void) => Gunzip;
interface FileStorageOptions$1 {
    readonly dataDir: string;
    readonly dataLogDir?: string;
    readonly preAllocSize?: number;
    readonly logSizeLimit?: number;
    readonly fsync?: boolean;
    readonly fs: FileSystem;
    readonly gunzip?: NewGunzip;
}
interface NodeSocketsOptions {
    readonly lookup?: LookupFunction;
}
declare function nodeSockets(options?: NodeSocketsOptions): Sockets;
interface TcpTransportOptions$1 {
    readonly listenHost?: string;
    readonly sockets: Sockets;
}
declare function connectSession(servers: string, options: ConnectOptions$1): Promise<Session>;
declare function keepMembers(path: string, version: Long, servers: readonly ServerSpec[]): Promise<string | undefined>;
interface ZooCfgOptions extends Omit<EnsembleOptions, "transport" | "storage" | "clock" | "random" | "sockets" | "logger"> {
    readonly dataDir: string;
    readonly dataLogDir?: string;
    readonly listenHost?: string;
}
interface ZooCfgFile {
    readonly options: ZooCfgOptions;
    readonly warnings: string[];
}
declare function configFromZooCfg(path: string): Promise<ZooCfgFile>;
declare const ZXID_NONE: Long;
declare function makeZxid(epoch: number, counter: number): Long;
declare const epochOf: (zxid: Long) => number;
declare const counterOf: (zxid: Long) => number;
declare function compareZxid(a: Long, b: Long): number;
declare const zxidEquals: (a: Long, b: Long) => boolean;
declare const formatZxid: (zxid: Long) => string;
declare function zxidHex(zxid: Long): string;
declare function parseZxidHex(text: string): Long | undefined;
declare const CREATOR_ALL_ACL: readonly Acl[];
declare class MultiError extends ZabError implements MultiErrorResults {
    readonly results: readonly (ZabError | null)[];
    constructor(error: ZabError, part: number, results: readonly (ZabError | null)[]);
}
declare function createNode(options: EnsembleOptions): EnsembleNode;
declare function systemClock(): Clock;
declare function systemRandom(): Random;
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
    readonly name = "InvariantError";
}
declare class JuteError extends Error {
    readonly offset: number;
    readonly name = "JuteError";
    constructor(message: string, offset: number);
}
declare class JuteUnderflow extends JuteError {
}
declare class JuteWriter {
    buf: Uint8Array;
    pos: number;
    constructor(capacity?: number);
    reserve(n: number): void;
    byte(v: number): void;
    bool(v: boolean): void;
    int(v: number): void;
    setInt(at: number, v: number): void;
    long(v: Long): void;
    longNumber(v: number): void;
    octets(v: Octets | null): void;
    bytes(v: Uint8Array | null): void;
    raw(v: Uint8Array): void;
    string(v: string | null): void;
    vector<T>(items: readonly T[] | null, write: (w: JuteWriter, item: T) => void): void;
    view(): Uint8Array;
    copy(): Uint8Array;
    reset(): void;
}
declare class JuteReader {
    #private;
    readonly maxLength: number;
    buf: Uint8Array;
    pos: number;
    end: number;
    constructor(buf: Uint8Array, pos?: number, end?: number, maxLength?: number);
    get remaining(): number;
    byte(): number;
    bool(): boolean;
    int(): number;
    long(): Long;
    longNumber(): number;
    length(): number;
    octets(): Octets | null;
    bytes(): Uint8Array | null;
    bytesView(): Uint8Array | null;
    string(): string | null;
    text(): string;
    vector<T>(read: (r: JuteReader) => T): T[] | null;
}
type ElectionAlgorithm = "fast" | "basic";
interface ElectionHeader {
    readonly sid: number;
    readonly addresses: readonly string[];
}
declare function encodeElectionHeader(header: ElectionHeader): Uint8Array;
declare function readElectionHeader(r: JuteReader): ElectionHeader;
declare function encodeElectionMessage(w: JuteWriter, m: ElectionMessage): void;
declare class ElectionDecoder {
    #private;
    constructor(options: {
        readonly header: boolean;
        readonly algorithm: ElectionAlgorithm;
    });
    get header(): ElectionHeader | null;
    get ignored(): number;
    push(chunk: Uint8Array, out: ElectionMessage[]): void;
}
declare function encodeQuorumMessage(w: JuteWriter, m: QuorumMessage): void;
declare class QuorumDecoder {
    #private;
    constructor(side: "leader" | "learner", maxPacket: number);
    push(chunk: Uint8Array, out: QuorumMessage[]): void;
}
interface NodeOptions extends Omit<EnsembleOptions, "transport" | "storage" | "clock" | "random" | "sockets"> {
    readonly dataDir?: string;
    readonly dataLogDir?: string;
    readonly listenHost?: string;
    readonly transport?: EnsembleOptions["transport"];
    readonly storage?: EnsembleOptions["storage"];
    readonly clock?: EnsembleOptions["clock"];
    readonly random?: EnsembleOptions["random"];
    readonly sockets?: EnsembleOptions["sockets"];
}
declare function createEnsembleNode(options: NodeOptions): EnsembleNode;
interface ConnectOptions extends Omit<ConnectOptions$1, "sockets" | "clock" | "random"> {
    readonly sockets?: Sockets;
    readonly clock?: ConnectOptions$1["clock"];
    readonly random?: ConnectOptions$1["random"];
}
declare function connect(servers: string, options?: ConnectOptions): Promise<Session>;
interface FileStorageOptions extends Omit<FileStorageOptions$1, "fs" | "gunzip"> {
    readonly fs?: FileStorageOptions$1["fs"];
}
declare function fileStorage({ fs, ...rest }: FileStorageOptions): Storage;
interface TcpTransportOptions extends Omit<TcpTransportOptions$1, "sockets">, NodeSocketsOptions {
    readonly sockets?: Sockets;
}
declare function tcpTransport(options?: TcpTransportOptions): Transport;
export { Acl, CREATOR_ALL_ACL, Clock, type ConnectOptions, type CutOptions, type DelayRule, type ElectionAlgorithm, ElectionDecoder, type ElectionHeader, ElectionMessage, EnsembleNode, EnsembleOptions, type FileStorageOptions, InvariantError, JuteError, JuteReader, JuteUnderflow, JuteWriter, MemoryNetwork, MultiError, MultiErrorResults, type NodeOptions, type NodeSocketsOptions, OPEN_ACL, Octets, QuorumDecoder, QuorumMessage, READ_ACL, Random, ServerSpec, Session, Sockets, Storage, type TcpTransportOptions, Transport, ZXID_NONE, ZabError, type ZooCfgFile, type ZooCfgOptions, compareZxid, configFromZooCfg, connect, connectSession, counterOf, createEnsembleNode, createNode, digestId, encodeElectionHeader, encodeElectionMessage, encodeQuorumMessage, epochOf, fileStorage, formatZxid, keepMembers, makeZxid, memoryStorage, nodeSockets, parseZxidHex, readElectionHeader, systemClock, systemRandom, tcpTransport, zxidEquals, zxidHex };
