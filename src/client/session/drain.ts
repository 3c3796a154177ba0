import { ZabError } from '../../base/model/errors.ts';
import { listenToAbort, unlistenToAbort } from '../../io/async/abort.ts';

/** The reason with which a shutdown aborts work and rejects calls. */
export class ShutdownError extends ZabError {
  constructor() {
    super('NODE_STOPPED', 'NODE_STOPPED: the node is shutting down', 'not-done');
  }
}

/** Counts work that is in progress. */
class Running {
  readonly #waiters: (() => void)[] = [];
  #count = 0;

  get count(): number {
    return this.#count;
  }

  enter(): () => void {
    this.#count++;
    return this.#leave;
  }

  readonly #leave = (): void => {
    if (--this.#count === 0) for (const resolve of this.#waiters.splice(0)) resolve();
  };

  /** Runs `first`, and resolves when there is no work. */
  none(first?: () => void): Promise<void> {
    return new Promise((resolve) => {
      const leave = this.enter();
      this.#waiters.push(resolve);
      first?.();
      leave();
    });
  }
}

/**
 * What a shutdown waits for, in two phases. First the recipes end: holds are told to at once, and running jobs only if
 * they are overdue. Both can write until they have ended. Then the writes that were accepted finish, and no others are,
 * because under load there would always be some.
 */
export class Drain {
  readonly #started = new AbortController();
  readonly #overdue = new AbortController();
  readonly #jobs = new Running();
  readonly #all = new Running();
  readonly #writes = new Running();
  #isSealed = false;
  #parent: Drain | undefined;

  /** Aborted by {@link start}. */
  get signal(): AbortSignal {
    return this.#started.signal;
  }

  /** Aborted by {@link interrupt}. */
  get overdue(): AbortSignal {
    return this.#overdue.signal;
  }

  /** The number of jobs, holds and loops that have not ended. */
  get size(): number {
    return this.#all.count;
  }

  /** The drain of the node. That of a kept session follows it. */
  get root(): Drain {
    return this.#parent?.root ?? this;
  }

  /** Registers a job, a hold or a loop. Call the returned function once, when it has ended. */
  enter(): () => void {
    return this.#all.enter();
  }

  /** Registers a delivery or a scheduled run as a job too, which a shutdown by default gives more time. */
  enterJob(): () => void {
    return this.root.#jobs.enter();
  }

  /** Resolves when no job is running. */
  jobsEnded(): Promise<void> {
    return this.#jobs.none();
  }

  /** Like {@link enter}, for a write that takes several requests. Undefined if the write comes too late. */
  enterWrite(): (() => void) | undefined {
    if (this.#parent !== undefined) return this.#parent.enterWrite();
    return this.#isSealed ? undefined : this.#writes.enter();
  }

  /** Aborts the signal, and resolves when all jobs, holds and loops have ended. */
  start(reason: unknown): Promise<void> {
    return this.#all.none(() => this.#started.abort(reason));
  }

  /** Like {@link start}, when the time for jobs is up. */
  interrupt(): Promise<void> {
    return this.#all.none(() => this.#overdue.abort(this.signal.reason));
  }

  /** Accepts no further write, and resolves when none is running. */
  seal(): Promise<void> {
    this.#isSealed = true;
    return this.#writes.none();
  }

  /** Makes `parent` start this drain and wait for it, until the returned function is called. */
  follow(parent: Drain | undefined): () => void {
    if (parent === undefined || parent === this) return () => {};
    this.#parent = parent;
    const listener = { aborted: (): void => void this.start(parent.signal.reason).then(parent.enter()) };
    if (parent.signal.aborted) listener.aborted();
    else listenToAbort(parent.signal, listener);
    return () => {
      this.#parent = undefined;
      unlistenToAbort(parent.signal, listener);
    };
  }
}
