import type { Clock } from '../../../seams/clock.ts';
import type { ServerAddress, Transport } from '../../../seams/transport.ts';
import { check, skip } from '../conformance.ts';
import { type LinkLog, openStation, poll, Referee, Station, type StationOptions } from './kit.ts';

/** The transports under test, on a fresh network for each test. */
export interface TransportHarness {
  /** The clock of the test, which is also passed to the transports. */
  readonly clock: Clock;
  /** Unused addresses for servers with these ids, from 0 to 4294967295. Called once, before any other method. */
  addresses(ids: readonly number[]): Promise<readonly ServerAddress[]>;
  /** A transport for that server, not open. It may be called again for the same server. */
  transport(server: number): Transport;
  /**
   * Resolves as soon as `condition` holds, and rejects on a timeout. Tests wait only through this method, so it can
   * drive a simulation.
   *
   * @default polls every 2 ms of `clock`, for 30 s
   */
  until?(condition: () => boolean, what: string): Promise<void>;
  /**
   * Breaks every connection between two servers and refuses new ones, until {@link heal}. Needed
   * with the ability `cuts`.
   */
  cut?(a: number, b: number): void;
  /**
   * Holds back everything between two servers without closing a connection, until {@link heal}.
   * Needed with the ability `stalls`.
   */
  stall?(a: number, b: number): void;
  /** Ends every cut and stall. */
  heal?(): void;
  /** Releases the harness's resources. Every transport is closed by then. */
  dispose?(): Promise<void>;
}

/** What a harness can do beyond opening transports. */
export interface TransportAbilities {
  /**
   * It has `cut` and `heal`.
   * @default false
   */
  readonly cuts?: boolean | undefined;
  /**
   * It has `stall` and `heal`.
   * @default false
   */
  readonly stalls?: boolean | undefined;
}

/** A call of `open`. Its `outcome` is undefined until it calls back, and null if it has succeeded. */
export interface Opening {
  readonly station: Station;
  outcome?: Error | null;
  returnedPromise?: boolean;
}

/** An `open` that returns a promise has this many ms to call back, so that a test runner does not time out first. */
const PROMISE_PATIENCE = 3000;

/** The servers of one test, and how the test waits. */
export class TransportBench {
  readonly referee = new Referee();
  readonly #harness: TransportHarness;
  readonly #abilities: TransportAbilities;
  /** Ends the calls of `open` that a failed test leaves waiting. */
  readonly #ending = new AbortController();
  readonly #stations: Station[] = [];
  #servers: readonly ServerAddress[] = [];

  constructor(harness: TransportHarness, abilities: TransportAbilities = {}) {
    this.#abilities = abilities;
    this.#harness = harness;
  }

  get clock(): Clock {
    return this.#harness.clock;
  }

  /** Declares the servers. Not needed for the ids 1 to 3. */
  async ensemble(ids: readonly number[]): Promise<readonly ServerAddress[]> {
    this.#servers = await this.#harness.addresses(ids);
    check(
      ids.every((id, i) => this.#servers[i]?.id === id),
      'the harness returned addresses for the wrong ids',
    );
    return this.#servers;
  }

  /** A transport for server `id`, opened. */
  async open(id: number, options: Partial<StationOptions> = {}, transport?: Transport): Promise<Station> {
    if (this.#servers.length === 0) await this.ensemble([1, 2, 3]);
    return this.opened(this.begin(id, options, transport));
  }

  /** Calls `open` for server `id` without waiting. */
  begin(id: number, options: Partial<StationOptions> = {}, transport: Transport = this.transport(id)): Opening {
    const self = options.self ?? this.#servers.find((server) => server.id === id);
    if (self === undefined) throw new Error(`no server ${id} in this test`);
    const opening: Opening = { station: new Station(self, this.referee) };
    const signal = options.electionPortBindRetry === 0 ? this.#ending.signal : undefined;
    const all = { servers: this.#servers, clock: this.clock, signal, ...options };
    const result = openStation(transport, opening.station, all, (error) => {
      opening.outcome = error;
      if (error !== null) return;
      if (this.#ending.signal.aborted) void opening.station.close();
      else this.#stations.push(opening.station);
    }) as Partial<PromiseLike<unknown>> | undefined;
    opening.returnedPromise = typeof result?.then === 'function';
    result?.then?.(undefined, (error) =>
      this.referee.breach(`open must pass an error to done, but returned a promise that rejected with ${error}`),
    );
    return opening;
  }

  /** Waits for an `open` that must succeed. */
  async opened(opening: Opening): Promise<Station> {
    const timer = this.clock.setTimer(PROMISE_PATIENCE, () => {
      if (opening.returnedPromise && opening.outcome === undefined)
        this.referee.breach('open returned a promise and has not called back: it must call done(null, transport)');
    });
    try {
      await this.until(() => opening.outcome !== undefined, 'open has called back');
    } finally {
      this.clock.clearTimer(timer);
    }
    if (opening.outcome !== null) throw opening.outcome;
    return opening.station;
  }

  /** Waits for an `open` that must fail. */
  async failed(opening: Opening): Promise<void> {
    await this.until(() => opening.outcome !== undefined, 'open has called back with an error');
    check(
      Boolean(opening.outcome?.message),
      `a transport for server ${opening.station.self.id} was opened, or failed without a reason`,
    );
  }

  transport(id: number): Transport {
    return this.#harness.transport(id);
  }

  /** Servers 1 and 2, opened. */
  async pair(options: Partial<StationOptions> = {}): Promise<[Station, Station]> {
    return [await this.open(1, options), await this.open(2, options)];
  }

  /** A link from `a` to `b`: both ends of it. */
  async link(a: Station, b: Station): Promise<[LinkLog, LinkLog]> {
    const before = b.accepted.length;
    const out = a.dial(b.self.id);
    await this.until(() => b.accepted.length > before || out.ends.length > 0, 'the dialled link is accepted');
    check(b.accepted.length > before, `${out.name} was not accepted: ${out.ends[0]}`);
    return [out, b.accepted[before]];
  }

  async close(station: Station): Promise<void> {
    let closed = false;
    station.close(() => {
      closed = true;
    });
    await this.until(() => closed, 'close has called back');
  }

  async until(condition: () => boolean, what: string): Promise<void> {
    const { referee } = this;
    const wait = this.#harness.until ?? ((holds: () => boolean, text: string) => poll(this.clock, holds, text));
    await wait.call(this.#harness, () => referee.breaches.length > 0 || condition(), what);
    referee.check();
  }

  /** Waits long enough for most forbidden events to happen. */
  settle(ms = 30): Promise<void> {
    let over = false;
    this.clock.setTimer(ms, () => {
      over = true;
    });
    return this.until(() => over, `${ms} ms have passed`);
  }

  turn(): Promise<void> {
    let over = false;
    this.clock.defer(() => {
      over = true;
    });
    return this.until(() => over, 'the turn has ended');
  }

  /** Skips the test unless the caller of the suite has declared the ability. */
  needs(method: 'cut' | 'stall'): void {
    if (this.#abilities[`${method}s`]) return;
    if (this.#harness[method] === undefined) skip(`the harness has no ${method}`);
    skip(`the harness has ${method}, but the suite was not given { ${method}s: true }`);
  }

  cut(a: number, b: number): void {
    if (this.#harness.cut === undefined) throw new Error('the harness has no cut');
    this.#harness.cut(a, b);
  }

  stall(a: number, b: number): void {
    if (this.#harness.stall === undefined) throw new Error('the harness has no stall');
    this.#harness.stall(a, b);
  }

  heal(): void {
    if (this.#harness.heal === undefined) throw new Error('the harness has no heal');
    this.#harness.heal();
  }

  /** Closes everything and checks that no further call comes. */
  async end(): Promise<void> {
    this.#ending.abort();
    const open = this.#stations.filter((station) => !station.closed);
    let left = open.length;
    for (const station of open) station.close(() => left--);
    await this.until(() => left === 0, 'every transport has closed');
    await this.settle();
    this.referee.check();
  }
}

/** What a suite of transport tests consists of. */
export type TransportCases = Readonly<Record<string, (bench: TransportBench) => Promise<void>>>;
