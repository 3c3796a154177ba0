import { isIpAddress } from '../../base/util/ip-address.ts';
import { LookupQueue } from '../../io/transport/lookup-queue.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Sockets } from '../../seams/sockets.ts';

/** How long a connection waits for the first lookup of its host, in ms. */
const FIRST_LOOKUP_WAIT = 2000;
const MAX_REMEMBERED = 1000;
const STOPPED = 'this instance has stopped';

/** The addresses of a name, or the reason why it has none. */
export type Resolved = readonly string[] | string;

/** Resolves the names in `discover` and those of other instances. */
export class Resolver {
  readonly #queue: LookupQueue;
  readonly #clock: Clock;
  readonly #lastAnswers = new Map<string, readonly string[]>();
  readonly #waiting = new Set<(result: Resolved) => void>();
  #isStopped = false;

  constructor(sockets: Pick<Sockets, 'lookup'>, clock: Clock) {
    this.#queue = new LookupQueue(sockets, clock);
    this.#clock = clock;
  }

  /** Of a name with both address families only IPv4 is used, because an instance might not be reachable over both. */
  resolve(host: string): Promise<Resolved> {
    return new Promise((resolve) => {
      if (isIpAddress(host)) return resolve([host]);
      if (this.#isStopped) return resolve(STOPPED);
      this.#waiting.add(resolve);
      this.#queue.lookup(host, (error, first, all = first === undefined ? [] : [first]) => {
        this.#waiting.delete(resolve);
        if (error !== null) return resolve(`${host} does not resolve: ${error.message}`);
        const ipv4 = all.filter((address) => !address.includes(':'));
        const addresses = ipv4.length > 0 ? ipv4 : all;
        if (this.#lastAnswers.size >= MAX_REMEMBERED) this.#lastAnswers.clear();
        this.#lastAnswers.set(host, addresses);
        resolve(addresses);
      });
    });
  }

  /** For a connection: starts a lookup, but uses the last answer if there is one, and never waits for long. */
  recall(host: string): Promise<Resolved> {
    const fresh = this.resolve(host);
    if (isIpAddress(host)) return fresh;
    return new Promise((resolve) => {
      const last = this.#lastAnswers.get(host);
      if (last !== undefined) return resolve(last);
      const timer = this.#clock.setTimer(FIRST_LOOKUP_WAIT, () =>
        resolve(`${host} does not resolve: no answer within ${FIRST_LOOKUP_WAIT} ms`),
      );
      void fresh.then((result) => {
        this.#clock.clearTimer(timer);
        resolve(result);
      });
    });
  }

  stop(): void {
    this.#isStopped = true;
    this.#queue.clear();
    for (const resolve of this.#waiting) resolve(STOPPED);
  }
}
