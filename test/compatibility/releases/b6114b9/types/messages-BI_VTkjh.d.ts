/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import Long from "long";
declare const octetsBrand: unique symbol;
type Octets = string & {
    readonly [octetsBrand]: true;
};
declare function octetsFromBytes(view: Uint8Array): Octets;
declare function octetsFromText(text: string): Octets;
declare const octetsToBytes: (octets: Octets) => Uint8Array;
declare function octetsToText(octets: Octets): string;
declare class EncodedZnode {
    #private;
    bytes: Uint8Array;
    path: number;
    data: number;
    pathLength: number;
    dataLength: number;
    read(bytes: Uint8Array, at: number, end: number): number;
    isChildOf(parent: string): boolean;
    get isAsCreated(): boolean;
    get aclKey(): number;
    putCreation(words: Int32Array, at: number): void;
}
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
type StoredStat = Omit<Stat, "dataLength" | "numChildren">;
interface ZnodeRecord extends StoredStat {
    readonly path: string;
    readonly data: Octets | null;
    readonly aclKey: number;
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
    encode?(bytes: Uint8Array, at: number, end: number): number;
    digest(): SnapshotDigest | null;
    close(): void;
}
interface SnapshotSink {
    begin(zxid: Long, head: SnapshotHead): void;
    expect?(znodes: number): void;
    nodes(batch: readonly ZnodeRecord[]): void;
    encoded?(znode: EncodedZnode): boolean;
    end(digest: SnapshotDigest | null): void;
}
declare class LogEntry {
    readonly zxid: Long;
    readonly bytes: Uint8Array;
    txn: unknown;
    constructor(zxid: Long, bytes: Uint8Array, txn?: unknown);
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
    readonly znodes?: number;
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
    readonly takesLeaderAcks?: boolean;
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
export { type Acl as A, EncodedZnode as E, type Id as I, LogEntry as L, type Notification as N, type Octets as O, Packet as P, type QuorumMessage as Q, type Request as R, type SnapshotHead as S, type Txn as T, type ZnodeRecord as Z, type Stat as a, type StoredStat as b, type TxnDigest as c, type SnapshotSource as d, type SnapshotDigest as e, type SnapshotSink as f, type ElectionMessage as g, PeerState as h, octetsFromText as i, octetsToBytes as j, octetsToText as k, octetsFromBytes as o };
