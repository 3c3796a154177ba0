/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { C as Clock, R as Random, V as Role, E as EnsembleNode, i as Session, o as CreateMode, q as ErrorCode, u as MultiResult, j as ServerAddress, b as Transport, d as SessionOptions, a as LongInput, S as ServerSpec, r as Members, P as Procedure } from "../node-D648sTgo.js";
import { B as ByteSocket, i as SocketHandler, a as Sockets, R as Recovered, Z as ZnodeTree, C as ConnectOptions, S as Storage, F as FileSystem, O as OpenMode, k as OpenFile, l as FileDone, P as PortableNodeOptions } from "../file-system-BMyl-JVj.js";
import Long from "long";
import { L as LogEntry, Q as QuorumMessage, T as Txn, I as Id, S as Stat, O as Octets, E as ElectionMessage } from "../messages-DCXd3kop.js";
import "eventemitter3";
interface TraceLine {
    readonly at: number;
    readonly server: number;
    readonly text: string;
    readonly isDetail: boolean;
}
declare class Trace {
    #private;
    constructor(keep: number);
    get events(): number;
    get notes(): number;
    get digest(): string;
    event(at: number, server: number, kind: string, detail?: number): void;
    mix(value: number): void;
    mixText(text: string): void;
    mixBytes(bytes: Uint8Array): void;
    note(at: number, server: number, text: string | (() => string), isDetail?: boolean): void;
    lines(): TraceLine[];
}
interface Owner {
    readonly id: number;
    readonly life: number;
    readonly pausedUntil: number;
    readonly inScope?: (event: () => void) => void;
}
interface Scheduled {
    readonly at: number;
    readonly seq: number;
    readonly owner: Owner | null;
    readonly life: number;
    readonly kind: string;
    readonly detail: number;
    run: (() => void) | null;
}
declare class Kernel {
    #private;
    now: number;
    readonly trace: Trace;
    failure: Error | null;
    outside: (fn: () => void) => void;
    constructor(trace: Trace, maxEvents: number);
    after(delay: number, owner: Owner | null, kind: string, run: () => void, detail?: number): Scheduled;
    cancel(event: Scheduled): void;
    note(server: number, text: string | (() => string)): void;
    detail(server: number, text: () => string): void;
    fail(error: Error): void;
    supervise(onFailure: (error: Error) => void): void;
    close(): void;
    afterEvery(check: () => void): () => void;
    keepRunning<T>(promise: Promise<T>): Promise<T>;
    sleep(ms: number): Promise<void>;
    until(condition: () => boolean, ms: number, what: () => string): Promise<void>;
}
declare class Machine implements Owner {
    #private;
    readonly id: number;
    readonly kernel: Kernel;
    life: number;
    up: boolean;
    pausedUntil: number;
    inScope: ((event: () => void) => void) | undefined;
    readonly rates: {
        min: number;
        max: number;
    };
    readonly onKill: Set<() => void>;
    constructor(kernel: Kernel, id: number, base?: number);
    boot(): void;
    kill(): void;
    pause(ms: number): void;
    setClockRate(rate: number): void;
    jumpWall(ms: number): void;
    after(ms: number, kind: string, run: () => void, detail?: number): Scheduled;
    readonly clock: Clock;
    processClock(): Clock;
}
declare class ProcessDied extends Error {
    readonly server: number;
    readonly name: "ProcessDied";
    readonly code = "PROCESS_DIED";
    readonly outcome = "unknown";
    constructor(server: number);
}
declare class Chance implements Random {
    #private;
    constructor(seed: number, name: string);
    fork(name: string): Chance;
    below(bound: number): number;
    between(low: number, high: number): number;
    chance(p: number): boolean;
    pick<T>(list: readonly T[]): T;
    shuffle<T>(list: readonly T[]): T[];
}
interface Range {
    readonly min: number;
    readonly max: number;
}
interface PathSettings {
    latency: Range;
    bytesPerMs: number;
    loss: number;
}
interface NetworkSettings extends PathSettings {
    window: number;
    segment: number;
    tear: number;
    retransmit: Range;
    breakAfter: number;
    backoff: boolean;
}
interface NetworkCounts {
    connections: number;
    bytes: number;
    readonly faults: Map<string, number>;
}
interface Traveller {
    cut(): void;
    healed(): void;
    retimed(): void;
}
declare class Path {
    #private;
    readonly from: number;
    readonly to: number;
    readonly travellers: Set<Traveller>;
    constructor(from: number, to: number, defaults: PathSettings, isCut: boolean);
    get isCut(): boolean;
    get latency(): Range;
    get loss(): number;
    arrival(now: number, bytes: number, chance: Chance): number;
    override(settings: Partial<PathSettings>): void;
    setCut(isCut: boolean): void;
    heal(): void;
}
type SegmentKind = "syn" | "opened" | "accept" | "data" | "fin" | "rst";
interface Sink {
    readonly owner: Owner | null;
    take(kind: SegmentKind, bytes: Uint8Array): void;
}
interface Source {
    readonly machine: Machine;
    readonly isLive: boolean;
    finished(): void;
    timedOut(): void;
}
interface Medium {
    readonly kernel: Kernel;
    readonly settings: NetworkSettings;
    readonly traffic: NetworkCounts;
}
declare class Pipe {
    #private;
    constructor(medium: Medium, path: Path, number: number, chance: Chance, source: Source, sink: Sink | null, readRate: () => number);
    static pair(a: Pipe, b: Pipe): void;
    get pending(): number;
    get isFinished(): boolean;
    get inFlight(): number;
    get hasArrived(): boolean;
    open(): void;
    write(bytes: Uint8Array, taken: (() => void) | undefined): void;
    end(): void;
    dropQueue(): void;
    push(kind: SegmentKind, extraDelay?: number): void;
    truncate(options: {
        held: boolean;
    }): void;
    break(): void;
    setBlocked(isBlocked: boolean): void;
    cut(): void;
    healed(): void;
    retimed(): void;
    setSink(sink: Sink | null): void;
    abort(): void;
    hurry(): void;
    pause(): void;
    resume(): void;
    dispose(): void;
}
interface Station {
    readonly machine: Machine;
    readonly address: string;
    readonly isDown: boolean;
    readonly readRate: number;
    readonly blocked: ReadonlySet<number>;
}
interface Switchboard extends Medium {
    hasListener(connection: SimulatedConnection): boolean;
    accept(connection: SimulatedConnection): SocketHandler | null;
    over(connection: SimulatedConnection): void;
}
declare class End implements ByteSocket, Sink, Source {
    #private;
    readonly remote: string;
    readonly station: Station;
    readonly machine: Machine;
    readonly owner: Machine;
    out: Pipe;
    in: Pipe;
    handler: SocketHandler | null;
    state: "connecting" | "open" | "gone";
    constructor(connection: SimulatedConnection, station: Station, remote: string, handler: SocketHandler | null);
    get isLive(): boolean;
    get pending(): number;
    write(bytes: Uint8Array, taken?: () => void): void;
    end(): void;
    pause(): void;
    resume(): void;
    destroy(): void;
    take(kind: SegmentKind, bytes: Uint8Array): void;
    adopt(): void;
    finished(): void;
    timedOut(): void;
    giveUp(): void;
    crashed(): void;
    lostPower(): void;
}
declare class SimulatedConnection {
    #private;
    readonly number: number;
    readonly port: number;
    readonly client: End;
    readonly server: End;
    readonly chance: Chance;
    constructor(switchboard: Switchboard, number: number, port: number, clientPort: number, stations: {
        readonly client: Station;
        readonly server: Station;
    }, paths: {
        readonly there: Path;
        readonly back: Path;
    }, chance: Chance, handler: SocketHandler);
    get ends(): readonly [
        End,
        End
    ];
    get name(): string;
    get stands(): boolean;
    afterwards(end: End): Sink;
    accept(): SocketHandler | null;
    received(bytes: Uint8Array): void;
    timedOut(end: End): void;
    reset(): void;
    regainedPower(here: End): void;
    left(end: End): void;
    dispose(): void;
}
type CrashKind = "process" | "power";
interface ConnectionView {
    readonly number: number;
    readonly from: number;
    readonly to: number;
    readonly port: number;
    readonly stands: boolean;
    readonly inFlight: readonly [
        number,
        number
    ];
}
declare class SimNetwork implements Switchboard, NetworkSettings {
    #private;
    readonly kernel: Kernel;
    readonly traffic: NetworkCounts;
    latency: Range;
    bytesPerMs: number;
    loss: number;
    window: number;
    segment: number;
    tear: number;
    retransmit: Range;
    breakAfter: number;
    backoff: boolean;
    constructor(kernel: Kernel, chance: Chance);
    get settings(): NetworkSettings;
    attach(machine: Machine, hostName: string): Sockets;
    alias(name: string, ids: readonly number[]): void;
    serverAt(nameOrAddress: string): number;
    get counts(): ReadonlyMap<string, number>;
    connections(): ConnectionView[];
    cut(from: number, to: number): void;
    partition(groupA: readonly number[], groupB: readonly number[], options?: {
        oneWay?: boolean | undefined;
    }): void;
    isolate(id: number): void;
    block(id: number, port: number): void;
    heal(from?: number, to?: number): void;
    slow(from: number, to: number, settings: Partial<PathSettings> | null): void;
    slowReader(id: number, bytesPerMs: number | null): void;
    reset(a: number, b: number): number;
    failLookups(hostName: string, ms?: number): void;
    takePort(id: number, port: number, ms?: number): void;
    readdress(id: number, address: string): void;
    crashed(machine: Machine, how: CrashKind): void;
    hasListener(connection: SimulatedConnection): boolean;
    accept(connection: SimulatedConnection): SocketHandler | null;
    over(connection: SimulatedConnection): void;
}
interface ConnectRequest {
    readonly protocolVersion: number;
    readonly lastZxidSeen: Long;
    readonly timeout: number;
    readonly sessionId: Long;
    readonly password: Uint8Array | null;
    readonly readOnly: boolean | null;
}
interface ConnectResponse {
    readonly protocolVersion: number;
    readonly timeout: number;
    readonly sessionId: Long;
    readonly password: Uint8Array;
    readonly readOnly: boolean | null;
}
interface ReplyHeader {
    readonly xid: number;
    readonly zxid: Long;
    readonly err: number;
}
interface WatcherEvent {
    readonly type: number;
    readonly state: number;
    readonly path: string;
}
interface WireProbe {
    asks(server: number, request: ConnectRequest): void;
    answered(server: number, response: ConnectResponse): void;
    sent(xid: number, op: number): void;
    replied(op: number, header: ReplyHeader): void;
    told(event: WatcherEvent): void;
    ended(server: number): void;
}
declare const CLIENT_EVENTS: readonly [
    "client is killed",
    "client opens a session",
    "client goes on at the same server",
    "client moves to another server",
    "client gets no answer when it asks for its session",
    "client is told that its session does not exist",
    "client gives its session up by its own clock",
    "client is served without a quorum",
    "client has a quorum again",
    "client loses calls with a connection",
    "client is told an event",
    "client restores its watches",
    "client is told what it has missed"
];
declare const PORT_EVENTS: {
    readonly "no data received for": "port drops a connection that nothing comes from";
    readonly "Refusing session request: the client has seen zxid": "port turns away a client that has seen more";
    readonly "ZooKeeperServer not running": "port turns away a client, for it does not serve";
    readonly "Refusing session request for not-read-only client": "port turns away a client that wants to write, for it has no quorum";
    readonly "its client has reconnected": "port drops a connection whose client has come again";
    readonly "the session was resumed in process on this server": "port drops a connection whose session goes on in its process";
    readonly "the session has moved": "port drops a connection whose session has moved";
    readonly "the session has expired or was closed": "port drops a connection whose session is over";
    readonly "the server has lost its quorum": "port drops a connection when it loses its ensemble";
    readonly "the quorum is restored": "port drops a connection when it has a quorum again";
};
declare const THROTTLED = "port stops reading from a client";
type WireDeed = (typeof CLIENT_EVENTS)[number] | (typeof PORT_EVENTS)[keyof typeof PORT_EVENTS] | typeof THROTTLED | `client is answered: ${string}`;
interface Probe {
    booted(server: number): void;
    died(server: number): void;
    stopping(server: number): void;
    stopped(server: number, error: Error | null): void;
    recovered(server: number, found: Recovered): void;
    appending(server: number, entries: readonly LogEntry[]): void;
    truncating(server: number, zxid: Long): void;
    installing(server: number, zxid: Long): void;
    durable(server: number, zxid: Long): void;
    truncated(server: number, zxid: Long): void;
    installed(server: number, zxid: Long): void;
    saved(server: number, zxid: Long): void;
    epoch(server: number, which: "accepted" | "current", epoch: number): void;
    agreed(server: number, config: string): void;
    sent(from: number, to: number, link: number, message: QuorumMessage): void;
    received(from: number, to: number, link: number, message: QuorumMessage): void;
    role(server: number, role: Role, leaderId: number | undefined, epoch: number): void;
    serving(server: number, serving: boolean): void;
    applied(server: number, txn: Txn, tree: ZnodeTree): void;
    shown(server: number, tree: ZnodeTree): void;
    did(server: number, what: Deed): void;
}
type Deed = "snapshotWritten" | "logReadForLearner" | "logNotReadForLearner" | "electionLinkUp" | "electionLinkDown" | "quorumLinkLost" | "badInput" | WireDeed;
declare class NoopProbe implements Probe {
    booted(_server: number): void;
    died(_server: number): void;
    stopping(_server: number): void;
    stopped(_server: number, _error: Error | null): void;
    recovered(_server: number, _found: Recovered): void;
    appending(_server: number, _entries: readonly LogEntry[]): void;
    truncating(_server: number, _zxid: Long): void;
    installing(_server: number, _zxid: Long): void;
    durable(_server: number, _zxid: Long): void;
    truncated(_server: number, _zxid: Long): void;
    installed(_server: number, _zxid: Long): void;
    saved(_server: number, _zxid: Long): void;
    epoch(_server: number, _which: "accepted" | "current", _epoch: number): void;
    agreed(_server: number, _config: string): void;
    sent(_from: number, _to: number, _link: number, _message: QuorumMessage): void;
    received(_from: number, _to: number, _link: number, _message: QuorumMessage): void;
    role(_server: number, _role: Role, _leaderId: number | undefined, _epoch: number): void;
    serving(_server: number, _serving: boolean): void;
    applied(_server: number, _txn: Txn, _tree: ZnodeTree): void;
    shown(_server: number, _tree: ZnodeTree): void;
    did(_server: number, _what: Deed): void;
}
declare class Violation extends Error {
    readonly rule: string;
    readonly what: string;
    readonly name: "Violation";
    constructor(rule: string, what: string);
}
interface ProgramTools {
    readonly clock: Clock;
    sleep(ms: number): Promise<void>;
    readonly chance: Chance;
    note(text: string): void;
}
interface Program extends ProgramTools {
    readonly server: number;
    readonly node: EnsembleNode;
}
interface ClientOptions extends Omit<ConnectOptions, "sockets" | "clock" | "random"> {
    readonly servers?: readonly number[] | string | undefined;
    readonly chroot?: string | undefined;
    readonly wire?: WireProbe | undefined;
}
interface ClientProgram extends ProgramTools {
    readonly name: string;
    readonly client: number;
    readonly servers: readonly number[];
    connect(options?: ClientOptions): Promise<Session>;
}
interface ClientSetup {
    readonly name: string;
    readonly machine: Machine;
    readonly sockets: Sockets;
    readonly chance: Chance;
    readonly servers: readonly number[];
    readonly ensemble?: string | undefined;
    readonly addresses: (servers: readonly number[] | string) => string;
    readonly serverAt: (host: string) => number;
    readonly did: (event: Deed) => void;
    readonly crashed: (how: CrashKind) => void;
    readonly inScope: (program: () => void) => void;
    readonly failed: (error: unknown) => void;
}
declare class SimClient {
    #private;
    readonly name: string;
    readonly id: number;
    readonly machine: Machine;
    constructor(setup: ClientSetup);
    connect(options?: ClientOptions): Promise<Session>;
    spawn(program: (program: ClientProgram) => unknown): void;
    crash(options?: {
        power?: boolean | undefined;
    }): void;
    restart(): void;
}
interface Operation<S> {
    readonly name: string;
    readonly called: number;
    readonly returned: number;
    step(state: S): S | undefined;
}
interface SequentialModel<S> {
    readonly initial: S;
    key(state: S): string;
}
type Verdict = {
    readonly kind: "linearizable";
} | {
    readonly kind: "undecided";
} | {
    readonly kind: "violated";
    readonly at: string;
    readonly state: string;
};
declare function checkLinearizable<S>(model: SequentialModel<S>, operations: readonly Operation<S>[], maxSteps: number): Verdict;
interface Mix {
    readonly register: number;
    readonly multi: number;
    readonly ephemeral: number;
    readonly sequential: number;
    readonly container: number;
    readonly ttl: number;
    readonly acl: number;
    readonly read: number;
    readonly syncedRead: number;
    readonly watch: number;
    readonly nodeSync: number;
}
interface WorkloadPlan {
    readonly clientsPerServer: number;
    readonly pause: readonly [
        number,
        number
    ];
    readonly keys: number;
    readonly mix: Mix;
    readonly size: number;
    readonly largeSize: number;
    readonly large: number;
    readonly pipeline: number;
    readonly pipelined: number;
    readonly oneShot: number;
    readonly aborted: number;
    readonly sessionCalls: readonly [
        number,
        number
    ];
    readonly resumed: number;
    readonly left: number;
    readonly timeout: readonly [
        number,
        number
    ];
    readonly nodeWatch: number;
    readonly readOnly: number;
    readonly oneServer: number;
    readonly oneName: number;
    readonly transparentFailover?: number | undefined;
}
interface ProcessLife {
    readonly name: string;
    over: boolean;
}
type CallKind = "open" | "resume" | "close" | "detach" | "create" | "setData" | "delete" | "setAcl" | "multi" | "getData" | "exists" | "getChildren" | "sync" | "nodeSync";
interface Part {
    readonly type: "create" | "setData" | "delete" | "check" | "setAcl";
    readonly path: string;
    readonly data: string | null;
    readonly version: number;
    readonly mode: CreateMode;
}
interface CallResult {
    readonly stat?: Stat | null;
    readonly path?: string;
    readonly octets?: Octets | null;
    readonly children?: readonly string[];
    readonly results?: readonly MultiResult[];
    readonly zxid?: Long;
}
type CallOutcome = "open" | "ok" | "refused" | "not-sent" | "not-done" | "unknown" | "dead";
interface Call {
    readonly number: number;
    readonly client: string;
    readonly place: ProcessLife;
    readonly session: string;
    readonly kind: CallKind;
    readonly path: string;
    readonly parts: readonly Part[];
    readonly invokedAt: number;
    readonly invoked: number;
    readonly committedBefore: number;
    shownBefore: number;
    readonly connection: number;
    readonly ids: readonly Id[];
    outcome: CallOutcome;
    code: ErrorCode | null;
    returnedAt: number;
    returned: number;
    shownAfter: number;
    xid: number | null;
    shown: number | null;
    answer: CallResult;
    sync: Call | null;
}
type CallCounts = Partial<Record<CallKind, Partial<Record<CallOutcome, number>>>>;
declare class CallHistory {
    #private;
    readonly calls: Call[];
    constructor(now: () => number);
    begin(call: Omit<Call, "number" | "invokedAt" | "invoked" | "outcome" | "code" | "returnedAt" | "returned" | "shownAfter" | "xid" | "shown" | "answer">): Call;
    end(call: Call, outcome: CallOutcome, code: ErrorCode | null, answer: CallResult): void;
    counts(): CallCounts;
    lines(): string[];
}
interface LinearizabilityResult {
    readonly linearizable: number;
    readonly undecided: number;
    readonly operations: number;
    readonly violations: readonly string[];
}
declare class ProbeFanOut implements Probe {
    #private;
    constructor(members: readonly Partial<Probe>[]);
    add(probe: Partial<Probe>): void;
    get sides(): {
        readonly replica: Probe;
        readonly application: Probe;
    };
    readonly booted: Probe["booted"];
    readonly died: Probe["died"];
    readonly stopping: Probe["stopping"];
    readonly stopped: Probe["stopped"];
    readonly recovered: Probe["recovered"];
    readonly appending: Probe["appending"];
    readonly truncating: Probe["truncating"];
    readonly installing: Probe["installing"];
    readonly durable: Probe["durable"];
    readonly truncated: Probe["truncated"];
    readonly installed: Probe["installed"];
    readonly saved: Probe["saved"];
    readonly epoch: Probe["epoch"];
    readonly agreed: Probe["agreed"];
    readonly sent: Probe["sent"];
    readonly received: Probe["received"];
    readonly role: Probe["role"];
    readonly serving: Probe["serving"];
    readonly applied: Probe["applied"];
    readonly shown: Probe["shown"];
    readonly did: Probe["did"];
}
interface Bounds {
    readonly answer: number;
    readonly expiry: number;
    readonly alive: number;
}
interface WorkloadOptions {
    readonly chance: Chance;
    readonly now: () => number;
    readonly report: (violation: Violation) => void;
    readonly tickTime: number;
    readonly plan?: WorkloadPlan | undefined;
    readonly bounds?: Bounds | undefined;
    readonly maxSteps?: number | undefined;
}
interface WorkloadStatistics {
    readonly calls: CallCounts;
    readonly committed: number;
    readonly treesReplaced: number;
    readonly linearizability: LinearizabilityResult;
    readonly sessions: number;
    readonly resumed: number;
    readonly expired: number;
    readonly watchEvents: number;
    readonly untold: number;
}
declare class Workload {
    #private;
    readonly history: CallHistory;
    readonly plan: WorkloadPlan;
    constructor(options: WorkloadOptions);
    get probe(): Probe;
    boot(program: Program): Promise<void>;
    bootClient(program: ClientProgram): Promise<void>;
    ended(server: number): void;
    calm(since?: number): void;
    quiet(): void;
    finish(): WorkloadStatistics;
}
interface ConformanceCase {
    readonly name: string;
    run(context?: unknown): Promise<void>;
}
interface ClockHarness {
    readonly clock: Clock;
    drive?<T>(work: Promise<T>): Promise<T>;
}
declare function clockConformance(make: () => ClockHarness): readonly ConformanceCase[];
interface SocketsHarness {
    readonly near: Sockets;
    readonly far: Sockets;
    readonly address: string;
    readonly name: string;
    readonly unknownName: string;
    readonly foreignAddress: string;
    freePort(): Promise<number>;
    sleep(ms: number): Promise<void>;
    dispose(): Promise<void>;
}
declare function socketsConformance(make: () => Promise<SocketsHarness>): readonly ConformanceCase[];
interface StorageHarness {
    readonly storage: Storage;
    readonly clock: Clock;
    reopen(): Storage;
    dispose(): Promise<void>;
    crash?(): void;
    interceptWrites?(before: () => void): void;
    damageEntry?(zxid: Long): void | Promise<void>;
}
declare function storageConformance(make: () => Promise<StorageHarness>): readonly ConformanceCase[];
interface TransportHarness {
    readonly clock: Clock;
    addresses(ids: readonly number[]): Promise<readonly ServerAddress[]>;
    transport(server: number): Transport;
    until?(condition: () => boolean, what: string): Promise<void>;
    cut?(a: number, b: number): void;
    stall?(a: number, b: number): void;
    heal?(): void;
    dispose?(): Promise<void>;
}
interface TransportAbilities {
    readonly cuts?: boolean | undefined;
    readonly stalls?: boolean | undefined;
}
declare function transportConformance(make: () => Promise<TransportHarness>, abilities?: TransportAbilities): readonly ConformanceCase[];
interface FileImage {
    readonly size: number;
    readonly pages: ReadonlyMap<number, Uint8Array>;
}
type DiskFault = "EIO" | "ENOSPC";
type CrashMoment = "before" | "torn" | "after";
type StepPattern = RegExp | number;
interface DiskCounts {
    steps: number;
    bytesWritten: number;
    crashes: number;
    EIO: number;
    ENOSPC: number;
    torn: number;
    lost: number;
    lied: number;
    rot: number;
}
interface DiskHost {
    readonly id: number;
    readonly up: boolean;
    readonly life: number;
    readonly kernel: {
        readonly now: number;
        readonly trace: Trace;
        note(server: number, text: string): void;
    };
    after(ms: number, kind: string, run: () => void, detail?: number): unknown;
}
interface DiskImage {
    readonly files: ReadonlyMap<string, FileImage>;
    readonly folders: ReadonlySet<string>;
}
interface DiskLatency {
    readonly cached: readonly [
        min: number,
        max: number
    ];
    readonly durable: readonly [
        min: number,
        max: number
    ];
}
type Remains = "nothing" | "all" | "some";
declare class SimDisk implements FileSystem {
    #private;
    latency: DiskLatency;
    durableWrites: boolean;
    chainsWrites: boolean;
    full: boolean;
    lying: boolean;
    openFiles: number;
    readonly counts: DiskCounts;
    constructor(host: DiskHost, chance: Chance, image?: DiskImage);
    failOn(pattern: StepPattern, code: DiskFault, times?: number): void;
    failNext(code: DiskFault): void;
    crashAt(pattern: StepPattern, moment: CrashMoment, crash: () => void): void;
    onStep(listener: (line: string) => void): () => void;
    hang(pattern?: RegExp): void;
    resume(): void;
    heal(): void;
    crash(how: "process" | "power", remains?: Remains): void;
    rot(path?: string): {
        path: string;
        offset: number;
    } | undefined;
    image(remains?: Remains, chance?: Chance): DiskImage;
    put(path: string, bytes: Uint8Array): void;
    get(path: string): Uint8Array | undefined;
    remove(path: string): void;
    list(directory?: string): string[];
    open(path: string, mode: OpenMode, done: (error: Error | null, file?: OpenFile) => void): void;
    readdir(path: string, done: (error: Error | null, names?: readonly string[]) => void): void;
    stat(path: string, done: (error: Error | null, size?: number) => void): void;
    rename(from: string, to: string, done: FileDone): void;
    unlink(path: string, done: FileDone): void;
    mkdir(path: string, done: FileDone): void;
    rmdir(path: string, done: FileDone): void;
    fsyncDir(path: string, done: FileDone): void;
    lock(path: string, done: (error: Error | null, unlock?: (done: FileDone) => void) => void): void;
}
interface TestEnsembleOptions extends Omit<PortableNodeOptions, "id" | "servers" | "standalone" | "autocreate" | "transport" | "storage" | "clock" | "random" | "sockets" | "clientPort" | "clientHost" | "secureSockets" | "secureClientPort" | "secureClientHost"> {
    readonly fleet?: boolean | {
        readonly voters?: number | undefined;
    } | undefined;
    readonly size?: number | undefined;
    readonly observers?: number | undefined;
    readonly clientPorts?: boolean | undefined;
    readonly storage?: ((node: {
        readonly id: number;
        readonly clock: Clock;
    }) => Storage) | undefined;
    readonly transport?: ((node: {
        readonly id: number;
        readonly clock: Clock;
    }) => Transport) | undefined;
    readonly clock?: Clock | undefined;
    readonly random?: Random | undefined;
}
interface TestEnsemble<Procedures = any> extends AsyncDisposable {
    readonly nodes: readonly EnsembleNode<Procedures>[];
    readonly connectString: string;
    node(id: number): EnsembleNode<Procedures>;
    leader(): Promise<EnsembleNode<Procedures>>;
    followers(): Promise<EnsembleNode<Procedures>[]>;
    openSession(options?: SessionOptions): Promise<Session<Procedures>>;
    expire(session: Pick<Session, "id"> | LongInput | Uint8Array): Promise<void>;
    stop(id: number): Promise<void>;
    restart(id: number): Promise<EnsembleNode<Procedures>>;
    isolate(id: number): Promise<void>;
    heal(): Promise<void>;
    close(): Promise<void>;
}
declare function createTestEnsemble<Procedures = any>(options?: number | TestEnsembleOptions): Promise<TestEnsemble<Procedures>>;
type Report = (violation: Violation) => void;
declare class Checks extends ProbeFanOut {
    #private;
    constructor(servers: readonly Pick<ServerSpec, "id" | "role" | "weight" | "group">[], report: Report);
    founded(servers: readonly ServerSpec[]): void;
    forgot(server: number, maxLost?: number): void;
    preload(after: Long, entries: readonly LogEntry[]): void;
}
declare class DurableEnds extends NoopProbe {
    #private;
    of(server: number): Long;
    recovered(server: number, found: Recovered): void;
    durable(server: number, zxid: Long): void;
    truncated(server: number, zxid: Long): void;
    installed(server: number, zxid: Long): void;
}
type SendFilter = (from: number, to: number, message: QuorumMessage, send: () => void) => boolean;
type VoteFilter = (from: number, to: number, message: ElectionMessage, send: (other?: ElectionMessage) => void) => boolean;
interface SharedOptions extends Omit<PortableNodeOptions, "id" | "servers" | "configVersion" | "transport" | "storage" | "clock" | "random" | "logger" | "sockets"> {
    readonly configVersion?: Long | undefined;
}
type SimulatedServer = Pick<ServerSpec, "id" | "role" | "weight" | "group">;
interface SimulationOptions {
    readonly seed: number;
    readonly fleet?: boolean | {
        readonly voters?: number | undefined;
        readonly replaceAfter?: number | undefined;
    } | undefined;
    readonly servers?: number | readonly SimulatedServer[] | undefined;
    readonly observers?: number | undefined;
    readonly ensemble?: SharedOptions | undefined;
    readonly latency?: readonly [
        number,
        number
    ] | undefined;
    readonly diskLatency?: readonly [
        number,
        number
    ] | undefined;
    readonly snapshotPause?: number | undefined;
    readonly syncPause?: number | undefined;
    readonly threadLatency?: readonly [
        number,
        number
    ] | undefined;
    readonly preAllocSize?: number | undefined;
    readonly logSizeLimit?: number | undefined;
    readonly transport?: ((parts: ProcessParts) => Transport) | undefined;
    readonly storage?: ((parts: ProcessParts) => Storage) | undefined;
    readonly simulateGlobals?: boolean | undefined;
    readonly story?: number | undefined;
    readonly maxEvents?: number | undefined;
}
interface ProcessParts {
    readonly id: number;
    readonly clock: Clock;
    readonly sockets: Sockets;
    readonly fs: FileSystem;
    readonly chance: Chance;
}
interface PartitionOptions {
    readonly oneWay?: boolean | undefined;
}
declare class Simulation implements Disposable {
    #private;
    readonly seed: number;
    readonly kernel: Kernel;
    readonly network: SimNetwork;
    readonly participants: readonly number[];
    readonly specs: readonly ServerSpec[];
    readonly clock: Clock;
    readonly chance: Chance;
    readonly checks: Checks;
    readonly durable: DurableEnds;
    readonly tickTime: number;
    constructor(options: SimulationOptions);
    get servers(): readonly number[];
    addServer(server?: SimulatedServer): ServerSpec;
    removeServer(id: number): void;
    get now(): number;
    get digest(): string;
    get failure(): Error | null;
    note(text: string): void;
    story(lines?: number): string;
    isUp(id: number): boolean;
    node(id: number): EnsembleNode;
    errorOf(id: number): Error | null;
    get leader(): number | undefined;
    states(): string;
    treeOf(id: number): ZnodeTree;
    serves(id: number, leader: number): boolean;
    disk(id: number): SimDisk;
    machine(id: number): Machine;
    start(within?: number): Promise<void>;
    settled(within?: number): Promise<void>;
    advance(ms: number): Promise<void>;
    until(condition: () => boolean, within?: number): Promise<void>;
    run<T>(work: Promise<T> | (() => Promise<T>)): Promise<T>;
    openSession(id: number, options?: SessionOptions): Promise<Session>;
    connect(options?: ClientOptions): Promise<Session>;
    get clients(): readonly SimClient[];
    client(name?: string): SimClient;
    spawn(program: (program: Program) => unknown): void;
    spawn(id: number, program: (program: Program) => unknown): void;
    crash(id: number, options?: {
        power?: boolean | undefined;
        remains?: Remains | undefined;
    }): void;
    stop(id: number, options?: {
        node?: boolean | undefined;
    }): Promise<void>;
    shutdown(id: number, options?: {
        timeout?: number | undefined;
    }): Promise<void>;
    restart(id: number, options?: {
        node?: boolean | undefined;
    }): void;
    guide(id: number, { version, servers }: Members): void;
    pause(id: number, ms: number): void;
    partition(groupA: readonly number[], groupB: readonly number[], options?: PartitionOptions): void;
    isolate(id: number): void;
    heal(): void;
    filterSends(filter: SendFilter | null): void;
    filterVotes(filter: VoteFilter | null): void;
    always(rule: string, holds: () => boolean): () => void;
    addProbe(probe: Partial<Probe>): void;
    close(): void;
    [Symbol.dispose](): void;
}
declare function createSimulation(options: SimulationOptions): Simulation;
declare const FAULT_KINDS: readonly [
    "crash",
    "powerLoss",
    "crashAtStep",
    "crashAll",
    "restartNode",
    "pause",
    "partition",
    "oneWay",
    "isolate",
    "reset",
    "loss",
    "slowLink",
    "slowReader",
    "slowDisk",
    "diskError",
    "diskFull",
    "lyingDisk",
    "bitRot",
    "clockJump",
    "clockDrift",
    "lookupFailure"
];
type FaultKind = (typeof FAULT_KINDS)[number];
interface Fault {
    readonly at: number;
    readonly write?: number | undefined;
    readonly kind: FaultKind | "members" | "hungDisk" | "dnsOutage" | "deploy" | "scaleOut" | "scaleIn" | "lostDisk" | "machineLoss" | "newAddress";
    readonly servers: readonly number[];
    readonly ms?: number | undefined;
    readonly amount?: number | undefined;
    readonly how?: string | undefined;
}
interface WholeFault extends Required<Omit<Fault, "write">>, Pick<Fault, "write"> {
    readonly kind: FaultKind;
}
interface FaultMix {
    readonly kinds?: readonly Fault["kind"][] | undefined;
    readonly density?: number | undefined;
    readonly longest?: number | undefined;
    readonly clients?: number | undefined;
}
interface RunControl {
    readonly duration: number;
    calm(): void;
    calmExcept(dead: readonly number[]): void;
    readonly mayLose: boolean;
}
type Scenario = (sim: Simulation, control: RunControl) => Promise<unknown>;
interface RunOptions {
    readonly simulation?: Omit<SimulationOptions, "seed"> | ((seed: number) => Omit<SimulationOptions, "seed">) | undefined;
    readonly setup?: ((sim: Simulation) => Promise<unknown>) | undefined;
    readonly fleet?: SimulationOptions["fleet"] | undefined;
    readonly simulateGlobals?: boolean | undefined;
    readonly faults?: FaultMix | readonly Fault[] | false | undefined;
    readonly duration?: number | undefined;
    readonly scenario: Scenario;
}
interface RunResult {
    readonly seed: number;
    readonly failure: Error | null;
    readonly digest: string;
    readonly events: number;
    readonly simulatedMs: number;
    readonly faults: readonly WholeFault[];
    readonly injectedFaults: number;
    readonly injected: ReadonlyMap<string, number>;
    readonly transitions: ReadonlyMap<string, number>;
    readonly counts: ReadonlyMap<string, number>;
    readonly story: readonly TraceLine[];
}
declare function runSeed(seed: number, options: RunOptions): Promise<RunResult>;
interface ExploreOptions extends RunOptions {
    readonly seeds: number | Iterable<number>;
    readonly stopAtFirst?: boolean | undefined;
    readonly shrinkRuns?: number | undefined;
    readonly shrinkTimeout?: number | undefined;
    readonly print?: ((line: string) => void) | undefined;
    readonly player?: string | false | undefined;
    readonly onRun?: ((result: RunResult) => void) | undefined;
}
interface Exploration {
    readonly runs: number;
    readonly events: number;
    readonly simulatedMs: number;
    readonly plannedFaults: number;
    readonly injectedFaults: number;
    readonly failures: readonly RunResult[];
}
declare class ExplorationFailed extends Error {
    #private;
    readonly name: "ExplorationFailed";
    constructor(result: RunResult);
    get result(): RunResult;
}
declare function explore(options: ExploreOptions): Promise<Exploration>;
declare function replay(run: number | string, options: RunOptions): Promise<RunResult>;
declare function report(result: RunResult, lines?: number): string[];
declare function traceOf(result: RunResult): string;
declare function finale(sim: Simulation, within?: number): Promise<void>;
declare function shrink(failing: RunResult, options: RunOptions & {
    readonly shrinkTimeout?: number | undefined;
    readonly print?: ((line: string) => void) | undefined;
}, maxRuns?: number): Promise<RunResult>;
declare function drawOptions(seed: number): SimulationOptions & {
    readonly ensemble?: {
        readonly procedures?: Readonly<Record<string, Procedure>>;
    };
};
declare function playerOf(result: RunResult, options: RunOptions, keep?: number): Promise<string>;
export { Chance, type ClientOptions, type ClientProgram, type ClockHarness, type ConformanceCase, type ConnectionView, type CrashMoment, type Deed, type DiskCounts, type DiskFault, type DiskImage, type DiskLatency, type Exploration, ExplorationFailed, type ExploreOptions, FAULT_KINDS, type Fault, type FaultKind, type FaultMix, Machine, type NetworkCounts, type Operation, type PartitionOptions, type PathSettings, type Probe, ProcessDied, type ProcessParts, type Program, type ProgramTools, type Remains, type RunControl, type RunOptions, type RunResult, type Scenario, type SendFilter, type SequentialModel, type SharedOptions, SimClient, SimDisk, SimNetwork, type SimulatedServer, Simulation, type SimulationOptions, type SocketsHarness, type StepPattern, type StorageHarness, type TestEnsemble, type TestEnsembleOptions, type TraceLine, type TransportAbilities, type TransportHarness, type Verdict, Violation, type VoteFilter, type WholeFault, type WireDeed, type WireProbe, Workload, type WorkloadOptions, type WorkloadPlan, type WorkloadStatistics, checkLinearizable, clockConformance, createSimulation, createTestEnsemble, drawOptions, explore, finale, playerOf, replay, report, runSeed, shrink, socketsConformance, storageConformance, traceOf, transportConformance };
