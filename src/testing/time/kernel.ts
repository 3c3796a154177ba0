import { asError } from '../../base/util/exceptions.ts';
import { setImmediate } from '../../base/util/host-timers.ts';
import { Heap } from '../../io/async/heap.ts';
import type { ApplicationListener } from '../journal/listener.ts';
import type { Owner } from './owner.ts';
import { type Trace, whoIs } from './trace.ts';

const ENDLESS = 'the test might be awaiting something that never happens, such as a lock that is not released';

/** A future event. */
export interface Scheduled {
  readonly at: number;
  readonly seq: number;
  readonly owner: Owner | null;
  readonly life: number;
  readonly kind: string;
  readonly detail: number;
  /** null: it was cancelled. */
  run: (() => void) | null;
}

/**
 * Simulated time and the event queue, ordered by time and then by scheduling order. The microtask queue drains between
 * two events. The queue advances only while a caller is waiting ({@link keepRunning}), so nothing happens between two
 * lines of a test.
 */
export class Kernel {
  /** Simulated ms since the beginning. */
  now = 0;
  readonly trace: Trace;
  /** What has ended the simulation: a broken rule, or an error that would have ended a process. */
  failure: Error | null = null;
  /** Runs `fn` outside the async context of any simulated process. The event loop itself must stay there. */
  outside = (fn: () => void): void => fn();
  /** Receives what concerns the application, in a run that has a journal. */
  listener: ApplicationListener | undefined;
  readonly #heap = new Heap<Scheduled>((a, b) => a.at - b.at || a.seq - b.seq);
  #seq = 0;
  #waiting = 0;
  #running = false;
  #conditions = new Set<() => void>();
  readonly #onFailure: ((error: Error) => void)[] = [];
  #supervisor: ((error: Error) => void) | null = null;
  #closed = false;
  readonly #maxEvents: number;
  /** Waits until the microtasks caused by an event have run. */
  readonly #next = (): void => void setImmediate(this.#turn);

  /** @param maxEvents a longer run ends as a failure */
  constructor(trace: Trace, maxEvents: number) {
    this.trace = trace;
    this.#maxEvents = maxEvents;
  }

  // ---- events ----

  /** Schedules `run` after `delay` simulated ms. `kind` and `detail` represent it in the digest. */
  after(delay: number, owner: Owner | null, kind: string, run: () => void, detail = 0): Scheduled {
    const event = {
      at: this.now + Math.max(0, delay),
      seq: this.#seq++,
      owner,
      life: owner?.life ?? 0,
      kind,
      detail,
      run,
    };
    this.#heap.push(event);
    return event;
  }

  cancel(event: Scheduled): void {
    event.run = null;
  }

  note(server: number, text: string | (() => string)): void {
    this.trace.note(this.now, server, text);
  }

  /** A note of a very frequent event. */
  detail(server: number, text: () => string): void {
    this.trace.note(this.now, server, text, true);
  }

  /**
   * Ends the simulation. No further event happens, and every waiting caller gets `error`, or only
   * the supervisor does. The first failure counts.
   */
  fail(error: Error): void {
    if (this.failure !== null || this.#closed) return;
    this.failure = error;
    this.note(0, `FAILED: ${error.message}`);
    const waiting = this.#onFailure.splice(0);
    if (this.#supervisor === null) for (const notify of waiting) notify(error);
    else this.#supervisor(error);
  }

  /**
   * From now on only `onFailure` gets a failure, and promises that wait never settle. Otherwise an
   * unhandled rejection could end the test process.
   */
  supervise(onFailure: (error: Error) => void): void {
    this.#supervisor = onFailure;
  }

  /** Nothing happens any more, and promises that wait never settle, as in a dead process. */
  close(): void {
    this.#closed = true;
    this.#onFailure.length = 0;
  }

  /** Calls `check` after every event, until the returned function is called. */
  afterEvery(check: () => void): () => void {
    this.#conditions.add(check);
    return () => void this.#conditions.delete(check);
  }

  // ---- running ----

  /**
   * Runs the simulation until `promise` is settled. The result also rejects when the simulation
   * fails before.
   */
  keepRunning<T>(promise: Promise<T>): Promise<T> {
    if (this.failure !== null || this.#closed) {
      promise.catch(() => {});
      return this.#refuse(this.failure ?? new Error('the simulation was closed'));
    }
    this.#waiting++;
    const settled = new Promise<T>((resolve, reject) => {
      const failed = (error: Error): void => {
        this.#waiting--;
        reject(error);
      };
      this.#onFailure.push(failed);
      const leave = (): boolean => {
        const at = this.#onFailure.indexOf(failed);
        if (at < 0) return false;
        this.#onFailure.splice(at, 1);
        this.#waiting--;
        return true;
      };
      promise.then(
        (value) => leave() && resolve(value),
        (error) => leave() && reject(error),
      );
    });
    this.#wake();
    return settled;
  }

  /** Resolves after `ms` simulated milliseconds. */
  sleep(ms: number): Promise<void> {
    return this.keepRunning(new Promise((resolve) => void this.after(ms, null, 'sleep', resolve)));
  }

  /** Resolves as soon as `condition` holds, checked after every event. Rejects after `ms` simulated milliseconds. */
  until(condition: () => boolean, ms: number, what: () => string): Promise<void> {
    const promise = new Promise<void>((resolve, reject) => {
      const end = (settle: () => void): void => {
        this.#conditions.delete(check);
        this.cancel(timeout);
        settle();
      };
      const check = (): void => {
        try {
          if (condition()) end(resolve);
        } catch (error) {
          end(() => reject(error));
        }
      };
      const timeout = this.after(ms, null, 'timeout', () => {
        // The microtasks of the previous event can have fulfilled the condition.
        check();
        end(() => reject(new Error(`not within ${ms} simulated ms: ${what()}`)));
      });
      this.#conditions.add(check);
      check();
    });
    return this.keepRunning(promise);
  }

  /** Rejects in a later turn, because a caller that retries forever would otherwise block the host. */
  #refuse(error: Error): Promise<never> {
    return new Promise((_, reject) => this.outside(() => setImmediate(reject, error)));
  }

  #wake(): void {
    if (this.#running) return;
    this.#running = true;
    this.outside(this.#next);
  }

  readonly #turn = (): void => {
    if (this.#waiting === 0 || this.failure !== null || this.#closed) {
      this.#running = false;
      return;
    }
    this.#step();
    this.#next();
  };

  #step(): void {
    let event = this.#heap.pop();
    // Many timers are cancelled, and they need no turn of the event loop.
    while (event?.run === null) event = this.#heap.pop();
    if (event === undefined) return this.fail(new Error('deadlock: a caller is waiting, but no event is scheduled'));
    const { owner, run } = event;
    if (owner !== null && owner.life !== event.life) return;
    if (owner !== null && owner.pausedUntil > event.at) {
      this.#heap.push({ ...event, at: owner.pausedUntil, seq: this.#seq++, run: () => event.run?.() });
      return;
    }
    this.now = event.at;
    this.trace.event(event.at, owner?.id ?? 0, event.kind, event.detail);
    if (this.trace.events > this.#maxEvents)
      return this.fail(new Error(`more than ${this.#maxEvents} events (option maxEvents): ${ENDLESS}`));
    event.run = null;
    try {
      if (owner?.inScope === undefined) run();
      else owner.inScope(run);
    } catch (error) {
      const cause = asError(error);
      this.fail(
        owner === null
          ? cause
          : new Error(`${whoIs(owner.id)}: an uncaught error would have crashed the process: ${cause.stack}`, {
              cause,
            }),
      );
    }
    for (const check of [...this.#conditions]) check();
  }
}
