/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { ac as WaitOptions, C as Clock, i as Session, ad as KeptSession, p as DataInput, Z as ZnodeData, R as Random, e as ZabError, f as TreeReader, t as MultiOperation, E as EnsembleNode } from "../node-D648sTgo.js";
export { ae as KeptSessionEvents } from "../node-D648sTgo.js";
import Long from "long";
import { EventEmitter } from "eventemitter3";
import "../messages-DCXd3kop.js";
interface WriteOptions extends WaitOptions {
    readonly fence?: {
        readonly token: Long;
    } | {
        readonly tokens: ReadonlyMap<string, Long>;
    } | undefined;
}
interface BarrierOptions {
    readonly clock?: Clock | undefined;
}
interface SetBarrierOptions extends WriteOptions {
    readonly ephemeral?: boolean | undefined;
}
declare class Barrier {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: BarrierOptions);
    set(options?: SetBarrierOptions): Promise<void>;
    remove(options?: WriteOptions): Promise<void>;
    wait(options?: WaitOptions): Promise<void>;
}
interface CountOptions extends WriteOptions {
    readonly name?: string | undefined;
}
declare class CountdownLatch {
    #private;
    constructor(source: Session | KeptSession, path: string, count: number, options?: BarrierOptions);
    countDown(options?: CountOptions): Promise<number>;
    left(options?: WaitOptions): Promise<number>;
    wait(options?: WaitOptions): Promise<void>;
}
interface DoubleBarrierOptions extends BarrierOptions {
    readonly label?: DataInput | undefined;
}
interface Participation {
    readonly signal: AbortSignal;
    readonly lost: AbortSignal;
    leave(options?: WaitOptions): Promise<void>;
}
declare class DoubleBarrier {
    #private;
    constructor(source: Session | KeptSession, path: string, size: number, options?: DoubleBarrierOptions);
    enter(options?: WaitOptions): Promise<Participation>;
    run<T>(work: (participation: Participation) => T | Promise<T>, options?: WaitOptions): Promise<T>;
}
type ServiceType = "DYNAMIC" | "STATIC" | "PERMANENT" | "DYNAMIC_SEQUENTIAL";
interface ServiceDetails<Payload = unknown> {
    readonly address?: string | null | undefined;
    readonly port?: number | null | undefined;
    readonly sslPort?: number | null | undefined;
    readonly payload?: Payload | null | undefined;
    readonly uriSpec?: string | null | undefined;
    readonly enabled?: boolean | undefined;
}
interface ServiceInstance<Payload = unknown> extends Required<ServiceDetails<Payload>> {
    readonly name: string;
    readonly id: string;
    readonly registrationTimeUTC: number;
    readonly serviceType: ServiceType;
}
declare function uriOf(instance: ServiceInstance, fields?: Readonly<Record<string, string | number>>): string;
type Choice<Payload = unknown> = (instances: readonly ServiceInstance<Payload>[]) => ServiceInstance<Payload>;
type ChoiceName = "round-robin" | "random" | "sticky";
type ListenerErrors = (error: unknown, listener: string) => void;
interface GuardedEvents {
    listenerError: [
        error: unknown,
        listener: string
    ];
}
type Name<Events extends object> = EventEmitter.EventNames<Events>;
type Listener<Events extends object, Event extends Name<Events>> = EventEmitter.EventListener<Events, Event>;
declare class GuardedEmitter<Events extends GuardedEvents> extends EventEmitter<Events> {
    #private;
    constructor(unhandled: ListenerErrors);
    readonly listenerFailed: ListenerErrors;
    on<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this;
    addListener<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this;
    once<Event extends Name<Events>>(event: Event, fn: Listener<Events, Event>, context?: unknown): this;
    off<Event extends Name<Events>>(event: Event, fn?: Listener<Events, Event>, context?: unknown, once?: boolean): this;
    removeListener<Event extends Name<Events>>(event: Event, fn?: Listener<Events, Event>, context?: unknown, once?: boolean): this;
    listeners<Event extends Name<Events>>(event: Event): Listener<Events, Event>[];
}
interface LiveListEvents<Item> {
    change: [
        items: readonly Item[],
        before: readonly Item[]
    ];
    unreadable: [
        path: string,
        error: unknown
    ];
    failed: [
        error: unknown
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
declare abstract class LiveList<Item extends {
    readonly id: string;
}> extends GuardedEmitter<LiveListEvents<Item>> implements AsyncDisposable {
    #private;
    readonly folder: string;
    protected readonly clock: Clock;
    protected constructor(source: Session | KeptSession, parent: string, clock?: Clock);
    protected abstract read(name: string, znode: ZnodeData): Item | undefined;
    protected get items(): readonly Item[];
    get isCurrent(): boolean;
    when(accept: (items: readonly Item[]) => boolean | Promise<boolean>, options?: WaitOptions): Promise<readonly Item[]>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
type RegistrationState = "absent" | "registered" | "doubtful" | "closed";
interface RegistrationEvents {
    state: [
        state: RegistrationState,
        reason: unknown
    ];
    failed: [
        error: unknown
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface RegistrationOptions {
    readonly clock?: Clock | undefined;
}
declare abstract class KeptZnode extends GuardedEmitter<RegistrationEvents> implements AsyncDisposable {
    #private;
    protected constructor(source: Session | KeptSession, path: (session: Session) => string, data: DataInput, clock?: Clock, place?: {
        readonly path: string;
        readonly hasContainers?: boolean;
    });
    get state(): RegistrationState;
    ready(options?: WaitOptions): Promise<void>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
    protected write(data: DataInput, options?: WaitOptions): Promise<void>;
}
type GroupLayout = "curator" | "kazoo" | "kazoo-shallow";
interface MembershipOptions extends RegistrationOptions {
    readonly data?: DataInput | undefined;
    readonly layout?: GroupLayout | undefined;
}
declare class Membership extends KeptZnode {
    readonly id: string;
    constructor(source: Session | KeptSession, path: string, id: string, options?: MembershipOptions);
    update(data: DataInput, options?: WaitOptions): Promise<void>;
}
interface Member {
    readonly id: string;
    readonly znode: ZnodeData;
}
interface GroupOptions extends Omit<MembershipOptions, "data"> {
}
declare class Group extends LiveList<Member> {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: GroupOptions);
    get members(): readonly Member[];
    join(id: string, data?: MembershipOptions["data"]): Membership;
    protected read(name: string, znode: ZnodeData): Member | undefined;
}
declare class Registration extends KeptZnode {
    readonly path: string;
    constructor(source: Session | KeptSession, path: string, data?: DataInput, options?: RegistrationOptions);
    update(data: DataInput, options?: WaitOptions): Promise<void>;
}
interface ServiceInstancesOptions<Payload = unknown> extends RegistrationOptions {
    readonly choice?: ChoiceName | Choice<Payload> | undefined;
    readonly random?: Random | undefined;
}
declare class ServiceInstances<Payload = unknown> extends LiveList<ServiceInstance<Payload>> {
    #private;
    readonly name: string;
    constructor(source: Session | KeptSession, basePath: string, name: string, options?: ServiceInstancesOptions<Payload>);
    get instances(): readonly ServiceInstance<Payload>[];
    choose(): ServiceInstance<Payload> | undefined;
    avoid(instance: ServiceInstance<Payload>, ms?: number): void;
    protected read(name: string, znode: ZnodeData): ServiceInstance<Payload>;
}
interface NewService<Payload = unknown> extends ServiceDetails<Payload> {
    readonly name: string;
    readonly id: string;
}
declare class ServiceRegistration<Payload = unknown> extends KeptZnode {
    #private;
    constructor(source: Session | KeptSession, basePath: string, service: NewService<Payload>, options?: RegistrationOptions);
    get instance(): ServiceInstance<Payload>;
    update(changes: ServiceDetails<Payload>, options?: WaitOptions): Promise<void>;
}
interface ServiceDiscoveryOptions extends Omit<ServiceInstancesOptions, "choice"> {
}
declare class ServiceDiscovery<Payload = unknown> {
    #private;
    constructor(source: Session | KeptSession, basePath: string, options?: ServiceDiscoveryOptions);
    register(service: NewService<Payload>): ServiceRegistration<Payload>;
    instancesOf(name: string, choice?: ServiceInstancesOptions<Payload>["choice"]): ServiceInstances<Payload>;
    names(options?: WaitOptions): Promise<string[]>;
}
interface EntryKind {
    readonly mark: string;
    readonly waitsFor: readonly string[];
}
interface Contender {
    readonly label: string;
    readonly holds: boolean;
    readonly token: Long;
    readonly session: Long;
}
interface Held extends AsyncDisposable {
    readonly signal: AbortSignal;
    readonly lost: AbortSignal;
    release(): Promise<void>;
}
interface Hold extends Held {
    readonly token: Long;
}
type Report = (cause: () => string) => void;
declare abstract class Acquirable<H extends Held = Hold> {
    #private;
    protected readonly source: Session | KeptSession;
    protected readonly clock: Clock;
    protected constructor(source: Session | KeptSession, clock?: Clock, path?: string);
    acquire(options?: WriteOptions): Promise<H>;
    tryAcquire(options?: WriteOptions): Promise<H | undefined>;
    run<T>(work: (hold: H) => T | Promise<T>, options?: WriteOptions): Promise<T>;
    contenders(options?: WaitOptions): Promise<Contender[]>;
    protected get queueName(): string;
    protected abstract list(session: Session, signal: AbortSignal): Promise<Contender[]>;
    protected abstract enter(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<H | undefined>;
}
type Layout = "curator" | "kazoo";
interface Leadership {
    readonly leader: Contender | undefined;
    readonly isCurrent: boolean;
}
interface LockOptions {
    readonly label?: DataInput | undefined;
    readonly layout?: Layout | undefined;
    readonly clock?: Clock | undefined;
}
interface ElectionOptions extends Omit<LockOptions, "layout"> {
    readonly layout?: Layout | "curator-selector" | undefined;
}
type Term = Pick<Hold, "token" | "signal" | "lost">;
declare class Election {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: ElectionOptions);
    lead<T>(work: (term: Term) => T | Promise<T>, options?: WriteOptions): Promise<T>;
    candidates(options?: WaitOptions): Promise<Contender[]>;
    observe(options?: WaitOptions): AsyncIterableIterator<Leadership>;
}
declare function holdZnode(source: Session | KeptSession, path: string, options?: WriteOptions): Promise<Hold>;
declare class QueuedLock extends Acquirable {
    #private;
    constructor(source: Session | KeptSession, path: string, options: LockOptions, kind: EntryKind, kinds?: readonly EntryKind[]);
    protected enter(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<Hold | undefined>;
    protected list(session: Session, signal: AbortSignal): Promise<Contender[]>;
}
declare class Lock extends QueuedLock {
    constructor(source: Session | KeptSession, path: string, options?: LockOptions);
}
declare class ReadWriteLock {
    readonly read: Acquirable;
    readonly write: Acquirable;
    constructor(source: Session | KeptSession, path: string, options?: LockOptions);
}
interface MultiHold extends Held {
    readonly tokens: ReadonlyMap<string, Long>;
}
declare class MultiLock extends Acquirable<MultiHold> {
    #private;
    constructor(source: Session | KeptSession, paths: readonly string[], options?: LockOptions);
    protected get queueName(): string;
    protected enter(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<MultiHold | undefined>;
    protected list(session: Session, signal: AbortSignal): Promise<Contender[]>;
}
declare class Semaphore extends Acquirable {
    #private;
    constructor(source: Session | KeptSession, path: string, limit: number, options?: LockOptions);
    protected enter(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<Hold | undefined>;
    protected list(session: Session, signal: AbortSignal): Promise<Contender[]>;
}
interface MirrorChange {
    readonly type: "created" | "dataChanged" | "deleted";
    readonly path: string;
}
type SubtreeReader = Omit<TreeReader, "getAcl">;
interface MirrorEvents {
    change: [
        change: MirrorChange
    ];
    current: [
        isCurrent: boolean
    ];
    following: [
        isFollowing: boolean
    ];
    unreadable: [
        error: ZabError
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface TreeMirror extends SubtreeReader, EventEmitter<MirrorEvents>, AsyncDisposable {
    readonly path: string;
    readonly isCurrent: boolean;
    readonly staleness: number;
    readonly following: boolean;
    ready(options?: WaitOptions): Promise<void>;
    close(): Promise<void>;
}
interface StandardSchema<Output, Input = Output> {
    readonly "~standard": {
        readonly version: 1;
        readonly validate: (value: unknown) => unknown;
        readonly types?: {
            readonly input: Input;
            readonly output: Output;
        } | undefined;
    };
}
interface Codec<T, Input = T> {
    encode(value: Input): Uint8Array | string;
    decode(data: Uint8Array): T;
}
interface SchemaCodec<T, Input = T> extends Codec<T, Input> {
    readonly standardSchema: StandardSchema<T, Input>;
}
declare const bytes: Codec<Uint8Array>;
declare const text: Codec<string>;
declare function json<T, Input = T>(schema: StandardSchema<T, Input>): SchemaCodec<T, Input>;
declare function json<T>(check?: (value: unknown) => T): Codec<T>;
declare const decimal: Codec<number>;
declare const int: Codec<number>;
declare const long: Codec<number>;
interface MapChange<T> {
    readonly key: string;
    readonly value: T | undefined;
    readonly previous: T | undefined;
}
interface Delivery<T> extends Hold {
    readonly value: T;
    readonly id: string;
    readonly callerId?: string;
    done(operations?: readonly MultiOperation[]): Promise<void>;
    release(options?: {
        readonly delay?: number | undefined;
    }): Promise<void>;
    setAside(): Promise<void>;
}
interface DeadLetter<T> {
    readonly id: string;
    readonly callerId?: string;
    readonly value: T | undefined;
    readonly data: Uint8Array;
    readonly attempts: number;
    readonly error: string | undefined;
    readonly stack?: string;
    readonly time: Date;
}
interface WorkOptions {
    readonly signal?: AbortSignal | undefined;
    readonly concurrency?: number | undefined;
    readonly attempts?: number | undefined;
    readonly backoff?: ((attempt: number, error: unknown) => number | Promise<number>) | undefined;
    readonly timeout?: number | undefined;
}
interface QueueOptions<T, Input = T> {
    readonly codec: Codec<T, Input>;
    readonly limit?: number | undefined;
    readonly unreadableTimeout?: number | undefined;
    readonly label?: DataInput | undefined;
    readonly clock?: Clock | undefined;
}
interface PutOptions {
    readonly priority?: number | undefined;
    readonly delay?: number | undefined;
}
interface PutWithIdOptions extends PutOptions {
    readonly id: string;
    readonly keepId?: number | undefined;
}
interface QueueEvents {
    unreadable: [
        error: ZabError
    ];
    failed: [
        error: unknown,
        element: {
            readonly id: string;
            readonly callerId?: string;
            readonly attempt: number;
        }
    ];
    deadLetter: [
        letter: {
            readonly id: string;
            readonly callerId?: string;
            readonly attempts: number;
            readonly error: string;
        }
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface QueueCounts {
    readonly entries: number;
    readonly taken: number;
    readonly delayed: number;
    readonly setAside: number;
}
declare class Queue<T, Input = T> extends GuardedEmitter<QueueEvents> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: Omit<QueueOptions<unknown>, "codec"> & {
        readonly codec: SchemaCodec<T, Input>;
    });
    constructor(source: Session | KeptSession, path: string, options: QueueOptions<T>);
    put(element: Input, options: PutWithIdOptions & WriteOptions): Promise<boolean>;
    put(element: Input, options?: Partial<PutWithIdOptions> & WriteOptions): Promise<void>;
    putAll(elements: readonly Input[], options?: PutOptions & WriteOptions): Promise<void>;
    tryPut(element: Input, options?: Partial<PutWithIdOptions> & WriteOptions): Promise<boolean>;
    remove(id: string, options?: WriteOptions): Promise<boolean>;
    take(options?: WaitOptions): Promise<Delivery<T>>;
    takeAll(most: number, options?: WaitOptions): Promise<Delivery<T>[]>;
    tryTake(options?: WaitOptions): Promise<Delivery<T> | undefined>;
    run<R>(work: (delivery: Delivery<T>) => R | Promise<R>, options?: WaitOptions): Promise<R>;
    work(handler: (delivery: Delivery<T>, attempt: number) => unknown, options?: WorkOptions): Promise<void>;
    deadLetters(options?: WaitOptions): AsyncIterableIterator<DeadLetter<T>>;
    retry(id: string, options?: WriteOptions): Promise<boolean>;
    discard(id: string, options?: WriteOptions): Promise<boolean>;
    restore(options?: WriteOptions): Promise<number>;
    counts(options?: WaitOptions): Promise<QueueCounts>;
}
interface MapWriteOptions extends WriteOptions {
    readonly ttl?: number | undefined;
    readonly keepTtl?: boolean | undefined;
}
interface MapTransaction<T, Input = T> {
    get(key: string): T | undefined;
    has(key: string): boolean;
    versionOf(key: string): string | undefined;
    ttlOf(key: string): number | undefined;
    set(key: string, value: Input, options?: Pick<MapWriteOptions, "ttl" | "keepTtl">): void;
    expire(key: string, ttl: number): boolean;
    delete(key: string): boolean;
    in<Other, OtherInput>(map: {
        transaction(body: (tx: MapTransaction<Other, OtherInput>) => void): unknown;
    }): MapTransaction<Other, OtherInput>;
    put<Element, ElementInput>(queue: Queue<Element, ElementInput>, element: [
        ElementInput
    ][ElementInput extends unknown ? 0 : never], options: PutWithIdOptions): any;
    put<Element, ElementInput>(queue: Queue<Element, ElementInput>, element: [
        ElementInput
    ][ElementInput extends unknown ? 0 : never], options?: Partial<PutWithIdOptions>): void;
    done(delivery: Delivery<unknown>): void;
}
interface SharedMapOptions<T, Input = T> extends WaitOptions {
    readonly codec: Codec<T, Input>;
    readonly clock?: Clock | undefined;
}
interface SharedMapEvents<T> {
    change: [
        change: MapChange<T>
    ];
    unreadable: [
        error: ZabError,
        key: string
    ];
    current: [
        isCurrent: boolean
    ];
    failed: [
        error: unknown
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
declare class SharedMap<T, Input = T> extends GuardedEmitter<SharedMapEvents<T>> implements AsyncDisposable {
    #private;
    readonly path: string;
    private constructor();
    static open<T, Input = T>(source: EnsembleNode | Session | KeptSession, path: string, options: SharedMapOptions<T, Input>): Promise<SharedMap<T, Input>>;
    get(key: string): T | undefined;
    has(key: string): boolean;
    get size(): number;
    keys(): ReturnType<Map<string, T>["keys"]>;
    values(): ReturnType<Map<string, T>["values"]>;
    entries(): ReturnType<Map<string, T>["entries"]>;
    [Symbol.iterator](): ReturnType<Map<string, T>["entries"]>;
    forEach(callback: (value: T, key: string, map: this) => void, thisArg?: unknown): void;
    versionOf(key: string): string | undefined;
    ttlOf(key: string): number | undefined;
    get unreadable(): ReadonlyMap<string, ZabError>;
    get isCurrent(): boolean;
    get staleness(): number;
    sync(options?: WaitOptions): Promise<void>;
    set(key: string, value: Input, options?: MapWriteOptions): Promise<void>;
    delete(key: string, options?: WriteOptions): Promise<boolean>;
    expire(key: string, ttl: number, options?: WriteOptions): Promise<boolean>;
    trySet(key: string, value: Input, version: string | undefined, options?: MapWriteOptions): Promise<boolean>;
    update(key: string, change: (value: T | undefined) => Input, options?: MapWriteOptions): Promise<T>;
    update(key: string, change: (value: T | undefined) => Input | undefined, options?: MapWriteOptions): Promise<T | undefined>;
    transaction<Result>(body: (tx: MapTransaction<T, Input>) => Result, options?: WriteOptions): Promise<Result>;
    close(): Promise<void>;
    [Symbol.asyncDispose](): Promise<void>;
}
interface MirrorOptions {
    readonly maxDelay?: number | undefined;
    readonly clock?: Clock | undefined;
}
declare function mirrorTree(source: EnsembleNode | Session | KeptSession, path: string, options?: MirrorOptions): TreeMirror;
interface PartitionerOptions {
    readonly id?: string | undefined;
    readonly clock?: Clock | undefined;
}
declare class Partitioner {
    #private;
    constructor(source: Session | KeptSession, path: string, items: readonly string[], options?: PartitionerOptions);
    run(work: (item: string, term: Term) => unknown, options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
}
interface KeepOptions {
    readonly backoff?: {
        readonly min?: number | undefined;
        readonly max?: number | undefined;
    } | undefined;
    readonly clock?: Clock | undefined;
}
declare function keepSession<Procedures = any>(open: (signal: AbortSignal) => Promise<Session<Procedures>>, options?: KeepOptions): KeptSession<Procedures>;
interface Occurrence extends Term {
    readonly due: Date;
}
interface ScheduledRun {
    readonly status: "done" | "failed" | "interrupted" | "missed" | "unknown" | "running" | "retrying";
    readonly due: Date;
    readonly lastDue: Date;
    readonly attempts: number;
    readonly label: string | undefined;
    readonly started: Date | undefined;
    readonly ended: Date | undefined;
    readonly error: string | undefined;
    readonly stack?: string;
}
interface ScheduleOptions {
    readonly every: number;
    readonly offset?: number | undefined;
    readonly attempts?: number | undefined;
    readonly backoff?: ((attempt: number, error: unknown) => number | Promise<number>) | undefined;
    readonly timeout?: number | undefined;
    readonly keep?: number | undefined;
    readonly label?: string | undefined;
    readonly clock?: Clock | undefined;
}
interface CronScheduleOptions extends Omit<ScheduleOptions, "every" | "offset"> {
    readonly cron: string;
    readonly timeZone?: string | undefined;
}
interface ScheduleEvents {
    failed: [
        error: unknown,
        due: Date,
        attempt: number
    ];
    interrupted: [
        run: ScheduledRun
    ];
    missed: [
        run: ScheduledRun
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
declare class Schedule extends GuardedEmitter<ScheduleEvents> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: ScheduleOptions | CronScheduleOptions);
    run(job: (occurrence: Occurrence, attempt: number) => unknown, options?: {
        readonly signal?: AbortSignal | undefined;
    }): Promise<void>;
    history(options?: WaitOptions): Promise<ScheduledRun[]>;
    lastRun(options?: WaitOptions): Promise<ScheduledRun | undefined>;
    nextRun(options?: WaitOptions): Promise<Date | undefined>;
}
interface CounterOptions {
    readonly codec?: Codec<number> | undefined;
    readonly initial?: number | undefined;
    readonly clock?: Clock | undefined;
}
declare class Counter {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: CounterOptions);
    get(options?: WaitOptions): Promise<number>;
    add(amount?: number, options?: WriteOptions): Promise<number>;
}
interface IdAllocatorOptions {
    readonly block?: number | undefined;
    readonly codec?: Codec<number> | undefined;
    readonly clock?: Clock | undefined;
}
declare class IdAllocator {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: IdAllocatorOptions);
    next(options?: WaitOptions): Promise<number>;
}
interface Versioned<T> {
    readonly value: T;
    readonly version: number;
    readonly zxid: Long;
}
interface LiveValueEvents<T> {
    change: [
        now: Versioned<T>
    ];
    unreadable: [
        error: ZabError
    ];
    end: [
        error: unknown
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
interface LiveValue<T> extends EventEmitter<LiveValueEvents<T>>, AsyncDisposable {
    readonly current: Versioned<T>;
    readonly isCurrent: boolean;
    readonly isStale: boolean;
    close(): Promise<void>;
}
interface SharedValueOptions<T, Input = T> {
    readonly codec: Codec<T, Input>;
    readonly initial: Input;
    readonly clock?: Clock | undefined;
}
declare class SharedValue<T, Input = T> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: Omit<SharedValueOptions<[
        Input
    ][Input extends unknown ? 0 : never]>, "codec"> & {
        readonly codec: SchemaCodec<T, Input>;
    });
    constructor(source: Session | KeptSession, path: string, options: SharedValueOptions<T> & {
        readonly codec: {
            readonly standardSchema?: undefined;
        };
    });
    get(options?: WaitOptions): Promise<Versioned<T>>;
    set(value: Input, options?: WriteOptions): Promise<void>;
    trySet(value: Input, version: number, options?: WriteOptions): Promise<boolean>;
    update(change: (value: T) => Input | PromiseLike<Input>, options?: WriteOptions): Promise<T>;
    follow(options?: WaitOptions): Promise<LiveValue<T>>;
}
export { Acquirable, Barrier, type BarrierOptions, type Choice, type ChoiceName, type Codec, type Contender, type CountOptions, CountdownLatch, Counter, type CounterOptions, type CronScheduleOptions, type DeadLetter, type Delivery, DoubleBarrier, type DoubleBarrierOptions, Election, type ElectionOptions, Group, type GroupLayout, type GroupOptions, type Held, type Hold, IdAllocator, type IdAllocatorOptions, type KeepOptions, KeptSession, KeptZnode, type Layout, type Leadership, LiveList, type LiveListEvents, type LiveValue, type LiveValueEvents, Lock, type LockOptions, type MapChange, type MapTransaction, type MapWriteOptions, type Member, Membership, type MembershipOptions, type MirrorChange, type MirrorEvents, type MirrorOptions, type MultiHold, MultiLock, type NewService, type Occurrence, type Participation, Partitioner, type PartitionerOptions, type PutOptions, type PutWithIdOptions, Queue, type QueueCounts, type QueueEvents, type QueueOptions, ReadWriteLock, Registration, type RegistrationEvents, type RegistrationOptions, type RegistrationState, Schedule, type ScheduleEvents, type ScheduleOptions, type ScheduledRun, type SchemaCodec, Semaphore, type ServiceDetails, ServiceDiscovery, type ServiceDiscoveryOptions, type ServiceInstance, ServiceInstances, type ServiceInstancesOptions, ServiceRegistration, type ServiceType, type SetBarrierOptions, SharedMap, type SharedMapEvents, type SharedMapOptions, SharedValue, type SharedValueOptions, type StandardSchema, type SubtreeReader, type Term, type TreeMirror, type Versioned, WaitOptions, type WorkOptions, type WriteOptions, bytes, decimal, holdZnode, int, json, keepSession, long, mirrorTree, text, uriOf };
