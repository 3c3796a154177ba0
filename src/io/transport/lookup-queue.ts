import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Sockets } from '../../seams/sockets.ts';

/** Node.js runs two lookups at once, for the whole process. */
const PLACES = 2;
/** A lookup that takes this many ms has waited for a name server that does not answer. */
const SLOW = 1000;
/** How long a name counts as slow after such a lookup, in ms, unless a quick one follows. */
const SLOW_FOR = 120_000;
/** A lookup is abandoned after this many ms. A system resolver gives up earlier, after trying each of its servers. */
const TIMEOUT = 30_000;

type Done = Parameters<Sockets['lookup']>[1];

/**
 * Keeps a resolver that hangs from filling the queue of Node.js, which would delay the application's own lookups and
 * the end of the process. Callers share the lookup of a name, so one name that hangs leaves a place for the others.
 * While several hang, they take turns in one place.
 */
export class LookupQueue {
  readonly #sockets: Pick<Sockets, 'lookup'>;
  readonly #clock: Clock;
  /** The callers by name, for queued lookups and those in flight, oldest first. */
  readonly #callers = new Map<string, Done[]>();
  readonly #inFlight = new Map<string, TimerHandle>();
  /** When the last lookup of each slow name ended, monotonic ms. */
  readonly #slow = new Map<string, number>();

  constructor(sockets: Pick<Sockets, 'lookup'>, clock: Clock) {
    this.#sockets = sockets;
    this.#clock = clock;
  }

  lookup(name: string, done: Done): void {
    const callers = this.#callers.get(name);
    if (callers !== undefined) return void callers.push(done);
    this.#callers.set(name, [done]);
    this.#startNext();
  }

  isSlow(name: string): boolean {
    return this.#slow.has(name);
  }

  /** Drops all lookups. Their callers get no answer. */
  clear(): void {
    for (const timer of this.#inFlight.values()) this.#clock.clearTimer(timer);
    this.#inFlight.clear();
    this.#callers.clear();
  }

  #startNext(): void {
    for (const [name, at] of this.#slow) if (this.#clock.now() - at > SLOW_FOR) this.#slow.delete(name);
    const places = this.#slow.size < PLACES ? PLACES : 1;
    for (const [name, callers] of this.#callers)
      if (this.#inFlight.size < places && !this.#inFlight.has(name)) this.#start(name, callers);
  }

  #start(name: string, callers: readonly Done[]): void {
    const clock = this.#clock;
    const startedAt = clock.now();
    const finish: Done = (...result) => {
      if (this.#callers.get(name) !== callers) return;
      clock.clearTimer(timer);
      this.#inFlight.delete(name);
      this.#callers.delete(name);
      if (clock.now() - startedAt < SLOW) this.#slow.delete(name);
      else this.#slow.set(name, clock.now());
      // The other place must not be taken again if its lookup hangs too.
      for (const other of this.#inFlight.keys()) if (this.#slow.has(name)) this.#slow.set(other, clock.now());
      this.#startNext();
      for (const done of callers) done(...result);
    };
    const timer = clock.setTimer(TIMEOUT, () => finish(new Error(`no answer within ${TIMEOUT} ms`)));
    this.#inFlight.set(name, timer);
    this.#sockets.lookup(name, finish);
  }
}
