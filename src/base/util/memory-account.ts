import { THRESHOLDS } from './thresholds.ts';

/** The memory of a process, as one of its threads sees it. Sizes are in bytes. */
export interface HostMemory {
  /** The limit of the container or the machine. */
  readonly limit: number;
  /** The limit of this thread's heap, or Infinity if the runtime has none. */
  readonly heapLimit: number;
  /** What could be lent now, so that enough is left for the whole account and for garbage. */
  spare(): number;
  /** Whether so little is left, even without garbage, that further growth would soon end the process. */
  isExhausted(): boolean;
  /** The size of this thread's heap and buffers, with their garbage. */
  used(): number;
  /** Keeps garbage from filling the limit, until the returned function is called. */
  watch(): () => void;
}

/** The account is this part of the process's memory, or this part of the heap if that is less. */
export const ACCOUNT = { ofProcess: 1 / 4, ofHeap: 1 / 2 } as const;

/**
 * How the account is divided, in 64ths (docs/operations/memory.md#buffers). The shares are fixed, so that a flood of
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
  readonly host: HostMemory | undefined;
  /** Set while so much stays in use that not even work that shrinks the tree may add to it. */
  isOverfull = false;
  /** Tells the budget that a map has taken memory which will stay in use. */
  retained = (): void => {};
  readonly #size: number;

  constructor(host?: HostMemory) {
    this.host = host;
    this.#size = host ? Math.min(ACCOUNT.ofProcess * host.limit, ACCOUNT.ofHeap * host.heapLimit) : Infinity;
  }

  /** The bytes that the buffers of a kind can always have. */
  share(kind: Share): number {
    return Math.floor((Math.min(this.#size, THRESHOLDS.accountBytes) * SHARES[kind]) / 64);
  }

  /** The share, and what it could borrow now. */
  limit(kind: Share): number {
    return this.share(kind) + (this.host?.spare() ?? 0);
  }

  /** Whether `bytes` are within the {@link limit}. Nothing is measured while they are within the share. */
  fits(kind: Share, bytes: number): boolean {
    return bytes <= this.share(kind) || bytes <= this.limit(kind);
  }

  /** Whether buffers that backpressure cannot bound have outgrown their share, and the process cannot bear that. */
  endangers(kind: Share, bytes: number): boolean {
    return bytes > this.share(kind) && this.host?.isExhausted() === true;
  }
}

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
    const fits = this.#account.fits(this.#kind, total);
    this.#level = fits ? Number.POSITIVE_INFINITY : Math.min(this.#level, total);
    return fits || (hasReserve && total <= this.#level + this.#account.share('reserve') / 2);
  }
}
