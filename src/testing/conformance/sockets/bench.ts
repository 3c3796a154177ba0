import type { Sockets } from '../../../seams/sockets.ts';
import { check } from '../conformance.ts';
import { bytesDifference } from '../noise.ts';
import { End, Port, Watch } from './kit.ts';

/** The sockets under test, with no open connection. */
export interface SocketsHarness {
  /** Where connections are opened. */
  readonly near: Sockets;
  /** Where they are accepted: the same sockets, or those of another host. */
  readonly far: Sockets;
  /** An address that `far` can listen on and `near` can connect to. */
  readonly address: string;
  /** A host name that `near` resolves to `address`. */
  readonly name: string;
  /** A host name that `near` cannot resolve. */
  readonly unknownName: string;
  /** An address that does not belong to `far`. */
  readonly foreignAddress: string;
  /** An unused port of `address`, different on each call. */
  freePort(): Promise<number>;
  /** Waits for `ms`, or advances simulated time by that much. */
  sleep(ms: number): Promise<void>;
  /** Releases the harness's resources. */
  dispose(): Promise<void>;
}

/** How often a condition is polled, 1 ms apart, before a test times out. */
const MAX_POLLS = 5000;
/** Time to wait for events that must not happen, ms. */
const SETTLE_TIME = 60;

/** The fixture of one sockets test. */
export class Bench {
  readonly #harness: SocketsHarness;
  readonly #watch = new Watch();
  readonly #dialled: End[] = [];
  readonly #ports: Port[] = [];

  constructor(harness: SocketsHarness) {
    this.#harness = harness;
  }

  /** Waits until `condition` holds. Throws immediately if an event breaks the contract. */
  async until(condition: () => boolean, what: string): Promise<void> {
    for (let tries = 0; ; tries++) {
      this.#watch.look();
      if (condition()) return;
      check(tries < MAX_POLLS, `timed out waiting for: ${what}`);
      await this.#harness.sleep(1);
    }
  }

  /** Gives forbidden events time to happen. */
  async settle(): Promise<void> {
    await this.#harness.sleep(SETTLE_TIME);
    this.#watch.look();
  }

  async listen(port?: number, host = this.#harness.address, accepting: (end: End) => void = () => {}): Promise<Port> {
    const listening = new Port(this.#watch, port ?? (await this.#harness.freePort()));
    this.#ports.push(listening);
    const opened = listening.open(this.#harness.far, host, accepting);
    await this.#settled(opened, 'the callback of listen');
    await opened;
    return listening;
  }

  async close(port: Port): Promise<void> {
    await this.#settled(port.close(), 'the callback of close');
  }

  dial(port: number, host = this.#harness.address, name?: string, source?: string): End {
    const end = new End(this.#watch, 'dialled');
    end.socket = this.#watch.call('connect', () => this.#harness.near.connect(host, port, end, name, source));
    this.#dialled.push(end);
    return end;
  }

  /** The two ends of an open connection. */
  async pair(): Promise<[End, End, Port]> {
    const port = await this.listen();
    const near = this.dial(port.port);
    await this.until(() => near.isOpen && port.accepted.length === 1, 'a connection');
    return [near, port.accepted[0], port];
  }

  async lookup(host: string): Promise<string> {
    const found = new Promise<string>((resolve, reject) => {
      let done = 0;
      this.#watch.call('lookup', () =>
        this.#harness.near.lookup(host, (error, address, all) => {
          this.#watch.reported('the callback of lookup');
          if (++done > 1) this.#watch.breach('the callback of lookup was called twice');
          if (error === null && all !== undefined && all[0] !== address)
            this.#watch.breach(`lookup listed ${all[0]} first instead of ${address}`);
          if (error !== null) reject(error);
          else resolve(address ?? '');
        }),
      );
    });
    await this.#settled(found, 'the callback of lookup');
    return found;
  }

  /** A callback that must not be called. */
  never(what: string): () => void {
    return () => this.#watch.breach(what);
  }

  /** Ends all connections, each of which must report it, and checks that no call came too often. */
  async finish(): Promise<void> {
    for (const port of this.#ports) await this.close(port);
    this.drop();
    await this.until(() => this.#ends().every((end) => end.isClosed), 'closed of every connection');
    await this.settle();
  }

  /** Closes everything without waiting. */
  drop(): void {
    for (const port of this.#ports) void port.close();
    for (const end of this.#ends()) if (!end.isClosed) end.destroy();
  }

  #ends(): End[] {
    return [...this.#dialled, ...this.#ports.flatMap(({ accepted }) => accepted)];
  }

  /** Lets time pass until a promise is settled. */
  async #settled(promise: Promise<unknown>, what: string): Promise<void> {
    let settled = false;
    const settle = (): void => {
      settled = true;
    };
    promise.then(settle, settle);
    await this.until(() => settled, what);
  }
}

/** Compares bytes that are too many to print. */
export function sameBytes(actual: Uint8Array, expected: Uint8Array, what: string): void {
  const wrong = bytesDifference(actual, expected);
  check(wrong === undefined, `${what}: ${wrong}`);
}
