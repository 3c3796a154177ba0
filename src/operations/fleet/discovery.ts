import { serviceFailureOf } from '../../base/util/exceptions.ts';
import { OutageLog } from '../../base/util/outage-log.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import { type Address, type DiscoverySource, parseList } from '../../server/membership/instance-address.ts';
import type { Resolver } from './resolver.ts';

/** After this many ms, a result of `discover` is outdated, and a call in flight no longer prevents another one. */
const TIMEOUT = 10_000;
const NOT_RETURNING = 'discover is not returning';

/** The addresses that `discover` has produced, and what prevented others. */
interface Discovered {
  readonly addresses: readonly Address[];
  readonly failures: readonly string[];
}

export interface DiscoveryHost {
  readonly source: DiscoverySource;
  /** The port of entries that have none. */
  readonly port: number;
  readonly resolver: Resolver;
  readonly clock: Clock;
  readonly logger: Logger;
  /** `discover` has returned these addresses, or none if it has failed. */
  returned(addresses: readonly Address[]): void;
}

/** Evaluates `discover` periodically, and keeps its last result. */
export class Discovery {
  readonly #host: DiscoveryHost;
  readonly #outage = new OutageLog<void>();
  #startedAt = Number.NEGATIVE_INFINITY;
  #inFlight: Promise<Discovered> | null = null;
  #last: (Discovered & { readonly at: number }) | null = null;

  constructor(host: DiscoveryHost) {
    this.#host = host;
  }

  get hasReturned(): boolean {
    return this.#last !== null;
  }

  /** The last result, unless that had no address. */
  get addresses(): readonly Address[] | undefined {
    return this.#last?.addresses.length ? this.#last.addresses : undefined;
  }

  /** Why the addresses might be incomplete or outdated. */
  get failures(): readonly string[] {
    const last = this.#last;
    return last === null || this.#host.clock.now() - last.at > TIMEOUT ? [NOT_RETURNING] : last.failures;
  }

  /** Starts an evaluation if one is due. Returns the ms until the next one. */
  poll(period: number): number {
    const now = this.#host.clock.now();
    const left = this.#startedAt + (this.#inFlight === null ? period : TIMEOUT) - now;
    if (left > 0) return left;
    if (this.#inFlight !== null) this.#logFailure(NOT_RETURNING);
    this.#startedAt = now;
    void this.#evaluate();
    return TIMEOUT;
  }

  async #evaluate(): Promise<void> {
    const evaluation = discover(this.#host);
    this.#inFlight = evaluation;
    const result = await evaluation;
    if (this.#inFlight === evaluation) this.#inFlight = null;
    this.#last = { ...result, at: this.#host.clock.now() };
    // A list of names often has one whose instance is down.
    if (result.addresses.length === 0) this.#logFailure(result.failures[0]);
    else if (this.#outage.end()) this.#host.logger('info', 'discovery works again');
    this.#host.returned(result.addresses);
  }

  /** DNS lists no instance for a moment while a whole fleet starts or stops. */
  #logFailure(cause: string): void {
    const { clock, logger } = this.#host;
    logger(this.#outage.levelOf(undefined, clock.now()), `discovery finds no instances: ${cause}`);
  }
}

/** Evaluates `discover` and resolves its names. Never rejects. */
async function discover({ source, port, resolver }: DiscoveryHost): Promise<Discovered> {
  try {
    const listed = parseList(typeof source === 'function' ? await source() : source, port);
    if (listed.length === 0) return { addresses: [], failures: ['discover has returned no address'] };
    const results = await Promise.all(listed.map(({ host }) => resolver.resolve(host)));
    return {
      addresses: results.flatMap((hosts, i) =>
        typeof hosts === 'string' ? [] : hosts.map((host) => ({ host, port: listed[i].port })),
      ),
      failures: results.filter((hosts) => typeof hosts === 'string'),
    };
  } catch (error) {
    return { addresses: [], failures: [`discover failed: ${serviceFailureOf(error)}`] };
  }
}
