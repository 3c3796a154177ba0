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
declare const Op: Readonly<{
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
}>;
declare const Err: Readonly<{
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
}>;
declare const Perms: Readonly<{
    readonly READ: 1;
    readonly WRITE: 2;
    readonly CREATE: 4;
    readonly DELETE: 8;
    readonly ADMIN: 16;
    readonly ALL: 31;
}>;
declare const CreateFlag: Readonly<{
    readonly persistent: 0;
    readonly ephemeral: 1;
    readonly persistentSequential: 2;
    readonly ephemeralSequential: 3;
    readonly container: 4;
    readonly persistentTtl: 5;
    readonly persistentSequentialTtl: 6;
}>;
declare const EventType: Readonly<{
    readonly nodeCreated: 1;
    readonly nodeDeleted: 2;
    readonly nodeDataChanged: 3;
    readonly nodeChildrenChanged: 4;
}>;
type EventTypeCode = (typeof EventType)[keyof typeof EventType];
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
    readonly op: typeof Op.create | typeof Op.create2 | typeof Op.createContainer | typeof Op.createTtl;
    readonly path: string;
    readonly data: Octets | null;
    readonly acl: readonly Acl[] | null;
    readonly flags: number;
    readonly ttl: number;
}
interface DeleteRequest {
    readonly op: typeof Op.delete;
    readonly path: string;
    readonly version: number;
}
interface SetDataRequest {
    readonly op: typeof Op.setData;
    readonly path: string;
    readonly data: Octets | null;
    readonly version: number;
}
interface SetAclRequest {
    readonly op: typeof Op.setAcl;
    readonly path: string;
    readonly acl: readonly Acl[] | null;
    readonly version: number;
}
interface CheckRequest {
    readonly op: typeof Op.check;
    readonly path: string;
    readonly version: number;
}
interface MultiRequest {
    readonly op: typeof Op.multi;
    readonly ops: readonly MultiOp[];
}
interface DeleteContainerRequest {
    readonly op: typeof Op.deleteContainer;
    readonly path: string;
}
interface CreateSessionRequest {
    readonly op: typeof Op.createSession;
    readonly timeout: number;
}
interface CloseSessionRequest {
    readonly op: typeof Op.closeSession;
}
interface InvalidRequest {
    readonly op: typeof Op.error;
    readonly err: number;
}
type MultiOp = CreateRequest | DeleteRequest | SetDataRequest | CheckRequest;
type WriteRequest = MultiOp | SetAclRequest | MultiRequest | DeleteContainerRequest | CreateSessionRequest | CloseSessionRequest | InvalidRequest;
interface SyncRequest {
    readonly op: typeof Op.sync;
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
    readonly type: typeof Op.create | typeof Op.create2 | typeof Op.createContainer | typeof Op.createTtl;
    readonly path: string;
    readonly data: Octets | null;
    readonly acl: readonly Acl[];
    readonly ephemeral: boolean;
    readonly parentCVersion: number;
    readonly ttl: number;
}
interface DeleteTxn {
    readonly type: typeof Op.delete | typeof Op.deleteContainer;
    readonly path: string;
}
interface SetDataTxn {
    readonly type: typeof Op.setData | typeof Op.reconfig;
    readonly path: string;
    readonly data: Octets | null;
    readonly version: number;
}
interface SetAclTxn {
    readonly type: typeof Op.setAcl;
    readonly path: string;
    readonly acl: readonly Acl[];
    readonly version: number;
}
interface CheckTxn {
    readonly type: typeof Op.check;
    readonly path: string;
    readonly version: number;
}
interface MultiTxn {
    readonly type: typeof Op.multi;
    readonly txns: readonly TxnBody[];
}
interface CreateSessionTxn {
    readonly type: typeof Op.createSession;
    readonly timeout: number;
}
interface CloseSessionTxn {
    readonly type: typeof Op.closeSession;
    readonly paths: readonly string[] | null;
}
interface ErrorTxn {
    readonly type: typeof Op.error;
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
type EmptyMode = "new" | "wait" | "vote" | "restored";
interface Extension {
    readonly ensemble?: string;
    readonly proposed?: string;
    readonly proposedEpoch?: number;
    readonly empty?: EmptyMode;
    readonly epoch?: number;
    readonly last?: string;
    readonly established?: boolean;
    readonly transfer?: boolean;
    readonly progress?: boolean;
    readonly leaderTimeout?: number;
    readonly heartbeat?: "request" | "reply";
    readonly suspects?: boolean;
    readonly sent?: number;
    readonly received?: number;
    readonly declines?: boolean;
    readonly configVersion?: string;
    readonly storesIdentity?: boolean;
    readonly sessionOrder?: boolean;
    readonly cumulativeCommits?: boolean;
    readonly previous?: string;
    readonly committed?: string;
    readonly canVerify?: boolean;
    readonly mismatchEpoch?: number;
    readonly free?: number;
    readonly leases?: boolean;
    readonly fingerprint?: string;
    readonly diverged?: string;
    readonly time?: number;
    readonly age?: number;
    readonly clock?: number;
    readonly leaving?: boolean;
    readonly entry?: string;
    readonly unreached?: readonly number[];
    readonly pauses?: number;
    readonly leaderRestarts?: number;
    readonly stalled?: boolean;
    readonly place?: {
        readonly zone?: string;
        readonly machine: string;
    };
    readonly budget?: number;
    readonly limiter?: {
        readonly id: number;
        readonly host?: string;
        readonly by?: "memory" | "disk" | "option";
    };
    readonly run?: number;
    readonly failuresTolerated?: number;
    readonly concentrated?: boolean;
    readonly released?: boolean;
    readonly decisions?: readonly Decision[];
    readonly inquiry?: number;
    readonly health?: FleetHealth;
}
type Problem = "down" | "synchronising" | "hung disk" | "lagging" | "flapping" | "cut off" | "shutting down";
interface InstanceDiagnosis {
    readonly id: number;
    readonly address: string | null;
    readonly role: "voter" | "observer" | "non-member";
    readonly isSpare: boolean;
    readonly problems: readonly Problem[];
    readonly cutOffFrom: readonly number[];
}
interface FleetHealth {
    readonly targetVoters: number;
    readonly failuresTolerated: number;
    readonly majorityIn?: string | null;
    readonly instances: readonly InstanceDiagnosis[];
}
interface Decision {
    readonly epoch: number;
    readonly step: number;
    readonly leaderId: number;
    readonly time: number;
    readonly text: string;
    readonly failure?: string;
}
declare const Packet: Readonly<{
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
}>;
interface SessionTouch {
    readonly sessionId: Long;
    readonly timeout: number;
}
interface Extensible {
    readonly extension?: Extension;
}
interface ZxidMessage extends Extensible {
    readonly type: typeof Packet.ACK | typeof Packet.COMMIT | typeof Packet.SYNC | typeof Packet.UPTODATE | typeof Packet.DIFF | typeof Packet.TRUNC | typeof Packet.SNAP;
    readonly zxid: Long;
    readonly znodes?: number;
}
interface RequestMessage {
    readonly type: typeof Packet.REQUEST;
    readonly request: Request;
}
interface EntryMessage {
    readonly type: typeof Packet.PROPOSAL | typeof Packet.INFORM;
    readonly entry: LogEntry;
}
interface PingMessage extends Extensible {
    readonly type: typeof Packet.PING;
    readonly zxid: Long;
    readonly touches: readonly SessionTouch[] | null;
}
interface RevalidateMessage {
    readonly type: typeof Packet.REVALIDATE;
    readonly sessionId: Long;
    readonly timeout?: number;
    readonly valid?: boolean;
}
interface CommitAndActivateMessage {
    readonly type: typeof Packet.COMMITANDACTIVATE;
    readonly zxid: Long;
    readonly designatedLeader: number;
}
interface InformAndActivateMessage {
    readonly type: typeof Packet.INFORMANDACTIVATE;
    readonly designatedLeader: number;
    readonly entry: LogEntry;
}
interface NewLeaderMessage extends Extensible {
    readonly type: typeof Packet.NEWLEADER;
    readonly zxid: Long;
    readonly config: string | null;
}
interface LearnerInfoMessage extends Extensible {
    readonly type: typeof Packet.FOLLOWERINFO | typeof Packet.OBSERVERINFO;
    readonly zxid: Long;
    readonly serverId: number;
    readonly protocolVersion: number;
    readonly configVersion: Long;
    readonly takesLeaderAcks?: boolean;
}
interface LeaderInfoMessage extends Extensible {
    readonly type: typeof Packet.LEADERINFO;
    readonly zxid: Long;
    readonly protocolVersion: number;
}
interface AckEpochMessage {
    readonly type: typeof Packet.ACKEPOCH;
    readonly zxid: Long;
    readonly currentEpoch: number;
}
interface SnapshotHeadMessage {
    readonly type: typeof Packet.SNAPSHOT_HEAD;
    readonly head: SnapshotHead;
}
interface SnapshotNodesMessage {
    readonly type: typeof Packet.SNAPSHOT_NODES;
    readonly nodes: readonly ZnodeRecord[];
}
interface SnapshotEndMessage {
    readonly type: typeof Packet.SNAPSHOT_END;
}
type QuorumMessage = ZxidMessage | RequestMessage | EntryMessage | PingMessage | RevalidateMessage | CommitAndActivateMessage | InformAndActivateMessage | NewLeaderMessage | LearnerInfoMessage | LeaderInfoMessage | AckEpochMessage | SnapshotHeadMessage | SnapshotNodesMessage | SnapshotEndMessage;
declare const PeerState: Readonly<{
    readonly LOOKING: 0;
    readonly FOLLOWING: 1;
    readonly LEADING: 2;
    readonly OBSERVING: 3;
}>;
type PeerStateCode = (typeof PeerState)[keyof typeof PeerState];
interface Notification extends Extensible {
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
export { type Acl as A, CreateFlag as C, type ElectionMessage as E, type Id as I, LogEntry as L, type Notification as N, type Octets as O, Packet as P, type QuorumMessage as Q, type Request as R, type Stat as S, type Txn as T, type ZnodeRecord as Z, type SnapshotSink as a, type SnapshotSource as b, type SnapshotHead as c, type StoredStat as d, EncodedZnode as e, type EventTypeCode as f, type TxnDigest as g, type SnapshotDigest as h, Err as i, EventType as j, Op as k, PeerState as l, Perms as m, octetsFromText as n, octetsFromBytes as o, octetsToBytes as p, octetsToText as q };
