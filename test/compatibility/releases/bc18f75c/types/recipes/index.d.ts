/// <reference lib="esnext.disposable" />
declare global {
    interface AbortSignal {
    }
}
import { C as Clock, f as Session, a7 as KeptSession, a8 as WaitOptions, l as DataInput, Z as ZnodeData, R as Random, i as ZabError, d as TreeReader, E as EnsembleNode, p as MultiOperation } from "../random-DJc15ulD.js";
export { a9 as KeptSessionEvents } from "../random-DJc15ulD.js";
import { EventEmitter } from "eventemitter3";
import Long from "long";
import "../messages-2Y0AY64R.js";
interface BarrierOptions {
    readonly clock?: Clock;
}
interface SetBarrierOptions extends WaitOptions {
    readonly ephemeral?: boolean;
}
declare class Barrier {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: BarrierOptions);
    set(options?: SetBarrierOptions): Promise<void>;
    remove(options?: WaitOptions): Promise<void>;
    wait(options?: WaitOptions): Promise<void>;
}
interface CountOptions extends WaitOptions {
    readonly name?: string;
}
declare class CountdownLatch {
    #private;
    constructor(source: Session | KeptSession, path: string, count: number, options?: BarrierOptions);
    countDown(options?: CountOptions): Promise<number>;
    left(options?: WaitOptions): Promise<number>;
    wait(options?: WaitOptions): Promise<void>;
}
interface DoubleBarrierOptions extends BarrierOptions {
    readonly label?: DataInput;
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
    readonly address?: string | null;
    readonly port?: number | null;
    readonly sslPort?: number | null;
    readonly payload?: Payload | null;
    readonly uriSpec?: string | null;
    readonly enabled?: boolean;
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
    readonly clock?: Clock;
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
    readonly data?: DataInput;
    readonly layout?: GroupLayout;
}
declare class Membership extends KeptZnode {
    readonly id: string;
    constructor(source: Session | KeptSession, path: string, id: string, { data, layout, clock }?: MembershipOptions);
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
    constructor(source: Session | KeptSession, path: string, data?: DataInput, { clock }?: RegistrationOptions);
    update(data: DataInput, options?: WaitOptions): Promise<void>;
}
interface ServiceInstancesOptions<Payload = unknown> extends RegistrationOptions {
    readonly choice?: ChoiceName | Choice<Payload>;
    readonly random?: Random;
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
    constructor(source: Session | KeptSession, basePath: string, service: NewService<Payload>, { clock }?: RegistrationOptions);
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
interface KeepOptions {
    readonly backoff?: {
        readonly min?: number;
        readonly max?: number;
    };
    readonly clock?: Clock;
}
declare function keepSession<Procedures = any>(open: (signal: AbortSignal) => Promise<Session<Procedures>>, options?: KeepOptions): KeptSession<Procedures>;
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
    acquire(options?: WaitOptions): Promise<H>;
    tryAcquire(options?: WaitOptions): Promise<H | undefined>;
    run<T>(work: (hold: H) => T | Promise<T>, options?: WaitOptions): Promise<T>;
    contenders(options?: WaitOptions): Promise<Contender[]>;
    protected abstract list(session: Session, signal: AbortSignal): Promise<Contender[]>;
    protected abstract enter(session: Session, signal: AbortSignal, isBlocking: boolean, report?: Report): Promise<H | undefined>;
}
type Layout = "curator" | "kazoo";
interface Leadership {
    readonly leader: Contender | undefined;
    readonly isCurrent: boolean;
}
interface LockOptions {
    readonly label?: DataInput;
    readonly layout?: Layout;
    readonly clock?: Clock;
}
interface ElectionOptions extends Omit<LockOptions, "layout"> {
    readonly layout?: Layout | "curator-selector";
}
type Term = Pick<Hold, "token" | "signal" | "lost">;
declare class Election {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: ElectionOptions);
    lead<T>(work: (term: Term) => T | Promise<T>, options?: WaitOptions): Promise<T>;
    candidates(options?: WaitOptions): Promise<Contender[]>;
    observe(options?: WaitOptions): AsyncIterableIterator<Leadership>;
}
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
    readonly following: boolean;
    ready(options?: WaitOptions): Promise<void>;
    close(): Promise<void>;
}
interface MirrorOptions {
    readonly maxDelay?: number;
    readonly clock?: Clock;
}
declare function mirrorTree(source: EnsembleNode | Session | KeptSession, path: string, options?: MirrorOptions): TreeMirror;
interface DeadLetter<T> {
    readonly id: string;
    readonly value: T | undefined;
    readonly data: Uint8Array;
    readonly attempts: number;
    readonly error: string | undefined;
    readonly time: Date;
}
interface Delivery<T> extends Hold {
    readonly value: T;
    readonly id: string;
    done(operations?: readonly MultiOperation[]): Promise<void>;
    release(options?: {
        readonly delay?: number;
    }): Promise<void>;
    setAside(): Promise<void>;
}
interface Codec<T> {
    encode(value: T): Uint8Array | string;
    decode(data: Uint8Array): T;
}
declare const bytes: Codec<Uint8Array>;
declare const text: Codec<string>;
declare function json<T>(check?: (value: unknown) => T): Codec<T>;
declare const decimal: Codec<number>;
declare const int: Codec<number>;
declare const long: Codec<number>;
interface WorkOptions {
    readonly signal?: AbortSignal;
    readonly concurrency?: number;
    readonly attempts?: number;
    readonly backoff?: (attempt: number, error: unknown) => number | Promise<number>;
}
interface QueueOptions<T> {
    readonly codec: Codec<T>;
    readonly limit?: number;
    readonly label?: DataInput;
    readonly clock?: Clock;
}
interface PutOptions {
    readonly priority?: number;
    readonly delay?: number;
}
interface QueueEvents {
    unreadable: [
        error: ZabError
    ];
    failed: [
        error: unknown,
        element: {
            readonly id: string;
            readonly attempt: number;
        }
    ];
    deadLetter: [
        letter: {
            readonly id: string;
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
declare class Queue<T> extends GuardedEmitter<QueueEvents> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: QueueOptions<T>);
    put(element: T, options?: PutOptions & WaitOptions): Promise<void>;
    putAll(elements: readonly T[], options?: PutOptions & WaitOptions): Promise<void>;
    tryPut(element: T, options?: PutOptions & WaitOptions): Promise<boolean>;
    take(options?: WaitOptions): Promise<Delivery<T>>;
    takeAll(most: number, options?: WaitOptions): Promise<Delivery<T>[]>;
    tryTake(options?: WaitOptions): Promise<Delivery<T> | undefined>;
    run<R>(work: (delivery: Delivery<T>) => R | Promise<R>, options?: WaitOptions): Promise<R>;
    work(handler: (delivery: Delivery<T>, attempt: number) => unknown, options?: WorkOptions): Promise<void>;
    deadLetters(options?: WaitOptions): AsyncIterableIterator<DeadLetter<T>>;
    retry(id: string, options?: WaitOptions): Promise<boolean>;
    discard(id: string, options?: WaitOptions): Promise<boolean>;
    restore(options?: WaitOptions): Promise<number>;
    counts(options?: WaitOptions): Promise<QueueCounts>;
}
interface PartitionerOptions {
    readonly id?: string;
    readonly clock?: Clock;
}
declare class Partitioner {
    #private;
    constructor(source: Session | KeptSession, path: string, items: readonly string[], options?: PartitionerOptions);
    run(work: (item: string, term: Term) => unknown, options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
}
interface ScheduleOptions {
    readonly every: number;
    readonly offset?: number;
    readonly label?: string;
    readonly clock?: Clock;
}
interface CronScheduleOptions extends Omit<ScheduleOptions, "every" | "offset"> {
    readonly cron: string;
    readonly timeZone?: string;
}
interface Occurrence extends Term {
    readonly due: Date;
}
interface ScheduleEvents {
    failed: [
        error: unknown,
        due: Date
    ];
    listenerError: [
        error: unknown,
        listener: string
    ];
}
declare class Schedule extends GuardedEmitter<ScheduleEvents> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: ScheduleOptions | CronScheduleOptions);
    run(job: (occurrence: Occurrence) => unknown, options?: {
        readonly signal?: AbortSignal;
    }): Promise<void>;
}
interface CounterOptions {
    readonly codec?: Codec<number>;
    readonly initial?: number;
    readonly clock?: Clock;
}
declare class Counter {
    #private;
    constructor(source: Session | KeptSession, path: string, options?: CounterOptions);
    get(options?: WaitOptions): Promise<number>;
    add(amount?: number, options?: WaitOptions): Promise<number>;
}
interface IdAllocatorOptions {
    readonly block?: number;
    readonly codec?: Codec<number>;
    readonly clock?: Clock;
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
interface SharedValueOptions<T> {
    readonly codec: Codec<T>;
    readonly initial: T;
    readonly clock?: Clock;
}
declare class SharedValue<T> {
    #private;
    constructor(source: Session | KeptSession, path: string, options: SharedValueOptions<T>);
    get(options?: WaitOptions): Promise<Versioned<T>>;
    set(value: T, options?: WaitOptions): Promise<void>;
    trySet(value: T, version: number, options?: WaitOptions): Promise<boolean>;
    update(change: (value: T) => T | PromiseLike<T>, options?: WaitOptions): Promise<T>;
    follow(options?: WaitOptions): Promise<LiveValue<T>>;
}
export { Acquirable, Barrier, type BarrierOptions, type Choice, type ChoiceName, type Codec, type Contender, type CountOptions, CountdownLatch, Counter, type CounterOptions, type CronScheduleOptions, type DeadLetter, type Delivery, DoubleBarrier, type DoubleBarrierOptions, Election, type ElectionOptions, Group, type GroupLayout, type GroupOptions, type Held, type Hold, IdAllocator, type IdAllocatorOptions, type KeepOptions, KeptSession, KeptZnode, type Layout, type Leadership, LiveList, type LiveListEvents, type LiveValue, type LiveValueEvents, Lock, type LockOptions, type Member, Membership, type MembershipOptions, type MirrorChange, type MirrorEvents, type MirrorOptions, type MultiHold, MultiLock, type NewService, type Occurrence, type Participation, Partitioner, type PartitionerOptions, type PutOptions, Queue, type QueueCounts, type QueueEvents, type QueueOptions, ReadWriteLock, Registration, type RegistrationEvents, type RegistrationOptions, type RegistrationState, Schedule, type ScheduleEvents, type ScheduleOptions, Semaphore, type ServiceDetails, ServiceDiscovery, type ServiceDiscoveryOptions, type ServiceInstance, ServiceInstances, type ServiceInstancesOptions, ServiceRegistration, type ServiceType, type SetBarrierOptions, SharedValue, type SharedValueOptions, type SubtreeReader, type Term, type TreeMirror, type Versioned, WaitOptions, type WorkOptions, bytes, decimal, int, json, keepSession, long, mirrorTree, text, uriOf };
