import type { Clock } from '../../../seams/clock.ts';

/** The maximum number of reads in flight. More would delay the session's other calls. */
const MAX_READS = 256;

/** Reads the znodes of a {@link ReadWindow}. `isScan` marks the reads that belong to a complete reload. */
export interface WindowReader<Reply> {
  read(path: string, isScan: boolean): Promise<Reply>;
  found(path: string, reply: Reply, isScan: boolean): void;
  /** A read has failed for good. Throws unless the znode can be omitted. */
  refused(path: string, error: unknown): void;
  /** A znode is up to date. */
  settled?(): void;
  /** One of the other functions has thrown. That znode stays outdated. */
  failed(error: unknown): void;
}

interface PendingRead {
  readonly isScan: boolean;
  /** Set if the znode changed after the read was sent, so that the reply might be stale: `isScan` of the next read. */
  again?: boolean;
}

/** The outdated znodes of a cache. Reads each of them, in order, and once more if it changes meanwhile. */
export class ReadWindow<Reply> {
  readonly #clock: Clock;
  readonly #reader: WindowReader<Reply>;
  readonly #ending = new AbortController();
  /** With `isScan`. */
  readonly #waiting = new Map<string, boolean>();
  /** Dequeues from `#waiting`. A new iterator each time would have to skip all deleted entries. */
  #queue = this.#waiting.entries();
  readonly #pending = new Map<string, PendingRead>();
  #inFlight = 0;

  constructor(clock: Clock, reader: WindowReader<Reply>) {
    this.#clock = clock;
    this.#reader = reader;
  }

  /** Aborted by {@link close}, to end the retries of the reads. */
  get signal(): AbortSignal {
    return this.#ending.signal;
  }

  get isEmpty(): boolean {
    return this.#waiting.size + this.#pending.size === 0;
  }

  get isScanning(): boolean {
    for (const isScan of this.#waiting.values()) if (isScan) return true;
    for (const { isScan, again } of this.#pending.values()) if (isScan || again) return true;
    return false;
  }

  get paths(): string[] {
    return [...this.#waiting.keys(), ...this.#pending.keys()];
  }

  has(path: string): boolean {
    return this.#waiting.has(path) || this.#pending.has(path);
  }

  add(path: string, isScan = false): void {
    const pending = this.#pending.get(path);
    if (pending === undefined) this.#waiting.set(path, isScan || this.#waiting.get(path) === true);
    else pending.again = isScan || pending.again === true;
    this.#fill();
  }

  /** Also ignores the reply to a read in flight. */
  delete(path: string): void {
    this.#waiting.delete(path);
    this.#pending.delete(path);
  }

  clear(): void {
    this.#waiting.clear();
    this.#pending.clear();
  }

  close(): void {
    this.clear();
    this.#ending.abort();
  }

  #fill(): void {
    while (this.#inFlight < MAX_READS && this.#waiting.size > 0 && !this.signal.aborted) {
      const next = this.#queue.next();
      if (next.done) this.#queue = this.#waiting.entries();
      else this.#fetch(...next.value).catch((error: unknown) => this.#reader.failed(error));
    }
  }

  async #fetch(path: string, isScan: boolean): Promise<void> {
    const reader = this.#reader;
    const pending: PendingRead = { isScan };
    const counts = (): boolean => this.#pending.get(path) === pending;
    this.#waiting.delete(path);
    this.#pending.set(path, pending);
    this.#inFlight++;
    try {
      const reply = await reader.read(path, isScan);
      if (counts()) reader.found(path, reply, isScan);
    } catch (error) {
      if (counts()) reader.refused(path, error);
    } finally {
      // In-process reads complete immediately, and thousands in a row would block the event loop.
      this.#clock.defer(this.#release);
    }
    if (!counts()) return;
    this.#pending.delete(path);
    if (pending.again === undefined) reader.settled?.();
    else this.add(path, pending.again);
  }

  readonly #release = (): void => {
    this.#inFlight--;
    this.#fill();
  };
}
