import { LEVELS } from './memory-levels.ts';
import { THRESHOLDS } from './thresholds.ts';
import { countTraffic } from './traffic.ts';

/**
 * The use of memory at one moment, with garbage, in bytes. `process` is the part of the `resident` set that the kernel
 * cannot take back. The others are this thread's: the old generation of its `heap`, and its `buffers`.
 */
export type MemoryReading = Readonly<Record<'resident' | 'process' | 'heap' | 'buffers', number>>;

/** An estimate of memory in bytes: the `data` in strings and buffers, and the `objects` around it. */
export type Size = Record<'data' | 'objects', number>;

/** A running node. */
export interface MemoryUser {
  readonly account: MemoryAccount;
  /** The longest collection that it can bear, in ms. With 0, the garbage collector is left alone. */
  readonly maxPause: number;
  /** Called soon after each full collection. */
  collected(): void;
}

/** The memory of a process, as one of its threads sees it. Sizes are in bytes. */
export interface HostMemory {
  /** The limit of the container or the machine. */
  readonly limit: number;
  /** The limit of this thread's heap, or Infinity if the runtime has none. */
  readonly heapLimit: number;
  read(): MemoryReading;
  /** What is free under both limits. */
  spare(): number;
  /** Whether so little is left, even without garbage, that further growth would soon end the process. */
  isExhausted(): boolean;
  /** Runs a full collection if the library's own traffic can have left `bytes` of garbage, and the pause is bearable. */
  collect(bytes?: number): void;
  /** Keeps the library's garbage from filling the limit, until the returned function is called. */
  watch(user: MemoryUser): () => void;
}

/**
 * How the account is divided, in 64ths (docs/internals/resources.md#buffers). The shares are fixed, so that a flood of
 * one kind takes nothing from the others, and so that two threads need no common counter.
 */
export const SHARES = {
  /** At a leader, what is queued for all learners. At a learner, the catch-up that it cannot apply yet. */
  learners: 12,
  disk: 10,
  proposals: 2,
  /** The writes that all learners together have in flight. */
  forwarded: 4,
  calls: 6,
  /** The pending writes of maps, values and queues. */
  recipes: 6,
  /** Callers that are not the cause of a flood can exceed the two shares above by half of this one each. */
  reserve: 6,
  /** The transactions that a replica thread has sent and the application has not read. */
  feed: 7,
  /** The same for the lines of its log. */
  lines: 1,
  clientRequests: 2,
  clientReplies: 2,
  changes: 2,
  recentHistory: 2,
  listings: 1,
  idleBuffers: 1,
} as const;

export type Share = keyof typeof SHARES;

/**
 * The memory for all buffers of a node whose size a peer, a client or a caller can drive. All buffers of one kind have
 * one share between them. Where a full buffer means a refusal or a disconnection, it can also borrow the memory that
 * the process has to spare. That is measured, so it shrinks with what any buffer, thread or the application takes.
 */
export class MemoryAccount {
  /** Undefined in a simulation, and for a node whose caller supplies the seams. */
  readonly memory: HostMemory | undefined;
  /** What the decoded entries of all open maps take. */
  readonly maps: Size = { data: 0, objects: 0 };
  /** What the consumers of queues take for their views. */
  viewBytes = 0;
  treeBytes = (): number => 0;
  /** Set while so much stays in use that not even work that shrinks the tree may add to it. */
  isOverfull = false;
  readonly #size: number;
  readonly #floor: number;

  constructor(memory?: HostMemory) {
    const { limit = Infinity, heapLimit = Infinity } = memory ?? {};
    this.memory = memory;
    this.#size = Math.min(LEVELS.account.process * limit, LEVELS.account.heap * heapLimit);
    this.#floor = LEVELS.floor * Math.min(limit, heapLimit);
  }

  /** Whether a size reaches the level from which it can be refused for lack of memory. */
  isLarge({ data, objects }: Size): boolean {
    return data + objects >= this.#floor;
  }

  /** Collects if the growth since the last collection is a quarter of the room. With more room, that can wait for V8. */
  collectIfTight(): void {
    this.memory?.collect(this.memory.spare() / 4);
  }

  /** The newest objects are in the young generation, which no reading counts and which can be half of a small heap. */
  isExhaustedAfterCollection(): boolean {
    this.collectIfTight();
    return this.memory?.isExhausted() === true;
  }

  /** The bytes that the buffers of a kind can always have. */
  share(kind: Share): number {
    return Math.floor((Math.min(this.#size, THRESHOLDS.accountBytes) * SHARES[kind]) / 64);
  }

  /** The share, and what it could borrow now: half of what is free besides the room for a second tree. */
  limit(kind: Share): number {
    if (this.memory === undefined) return this.share(kind);
    const tree = this.treeBytes();
    // Beside a small tree it is the application that fills the memory, and that must not refuse its own modest burst.
    const least = tree < this.#floor && (kind === 'calls' || kind === 'recipes') ? this.#floor : 0;
    return this.share(kind) + Math.max(least, this.memory.spare() - tree) / 2;
  }

  /** Whether `bytes` are within the {@link limit}. Nothing is measured while they are within the share. */
  fits(kind: Share, bytes: number): boolean {
    return bytes <= this.share(kind) || bytes <= this.limit(kind);
  }

  /** Whether buffers that backpressure cannot bound have outgrown their share, and the process cannot bear that. */
  endangers(kind: Share, bytes: number): boolean {
    return bytes > this.share(kind) && this.memory?.isExhausted() === true;
  }
}

/** The traffic that a call counts as besides its data, in bytes. */
const CALL_GARBAGE = 1024;

/** Admits the pending calls of one share. */
export class Admission {
  readonly #account: MemoryAccount;
  readonly #kind: Share;
  /** Where the reserve starts. A loan can shrink, so this is the total at the first call that did not fit. */
  #level = Number.POSITIVE_INFINITY;

  constructor(account: MemoryAccount, kind: 'calls' | 'recipes') {
    this.#account = account;
    this.#kind = kind;
  }

  /** `total` is what the earlier calls take. The new one does not count, so that none is too large by itself. */
  admits(total: number, hasReserve: boolean): boolean {
    // The objects of a call outlive the young generation only behind many others.
    if (total > 100 * CALL_GARBAGE) countTraffic(CALL_GARBAGE);
    const fits = this.#account.fits(this.#kind, total);
    this.#level = fits ? Number.POSITIVE_INFINITY : Math.min(this.#level, total);
    return fits || (hasReserve && total <= this.#level + this.#account.share('reserve') / 2);
  }
}
