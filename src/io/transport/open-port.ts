import { ZabError } from '../../base/model/errors.ts';
import { isIpAddress } from '../../base/util/ip-address.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import type { Clock, TimerHandle } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { ByteSocket, Listener, SocketHandler, Sockets } from '../../seams/sockets.ts';
import { levelOfRefusal } from '../tls/faults.ts';
import { firstOfEachFamily, type ListenDone, listenOnEach, logSkipped } from './listen-addresses.ts';

/** Wait before the next attempt, ms. It doubles from the first value to the last. */
const RETRY_FIRST = 50;
const RETRY_LAST = 1000;

/** A lookup without a result is repeated after this many ms, which is longer than a resolver's own timeouts. */
const LOOKUP_TIMEOUT = 30_000;

export interface PortOptions {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly logger: Logger;
  /** An address or a name of this machine; `::` for all addresses. */
  readonly host: string;
  /** The addresses of `host` to listen on, if they are already known. */
  readonly addresses?: readonly string[];
  readonly port: number;
  /** The setting that selects the port, for error messages. */
  readonly setting: string;
  /** The number of attempts, one second apart, like ZooKeeper's electionPortBindRetry. 0 means no limit. */
  readonly bindRetry: number;
  /** The minimum time to keep retrying a name that does not resolve, in ms. */
  readonly lookupTime: number;
  /** Whether to try again while the port is in use. */
  readonly waitsForPort: boolean;
  /** The setting that makes the server listen on all addresses. */
  readonly settingForAll: string;
  readonly accept: (socket: ByteSocket) => SocketHandler;
}

/** Called with an error, or with the listener and the addresses and the port on which it listens. */
type PortDone = (error: Error | null, listener?: Listener, addresses?: readonly string[], port?: number) => void;

/**
 * Listens on a local port. Each attempt resolves the name again, because the name of a starting container can be
 * unknown at first, or can still point to the previous container. `done` is called once, asynchronously. The returned
 * function cancels the attempts, and `done` is then called soon.
 */
export function openPort(options: PortOptions, done: PortDone): () => void {
  const opening = new PortOpener(options, done);
  opening.attempt();
  return () => opening.cancel();
}

/** The error for a port that cannot be opened. `cause` is the system error, whose message has its code. */
export const portUnavailable = (address: string, cause: Error, hint = ''): ZabError =>
  new ZabError('PORT_UNAVAILABLE', `cannot listen on ${address}: ${cause.message}${hint}`, 'not-done', undefined, {
    cause,
  });

class PortOpener {
  readonly #options: PortOptions;
  readonly #done: PortDone;
  readonly #since: number;
  readonly #throttle = new LogThrottle();
  #wait = RETRY_FIRST;
  #timer: TimerHandle | null = null;
  #isCancelled = false;

  constructor(options: PortOptions, done: PortDone) {
    this.#options = options;
    this.#done = done;
    this.#since = options.clock.now();
  }

  get #name(): string {
    return this.#nameAt(this.#options.port);
  }

  #nameAt(port: number): string {
    const { host } = this.#options;
    return `${host.includes(':') ? `[${host}]` : host}:${port}`;
  }

  readonly attempt = (): void => {
    this.#timer = null;
    const { sockets, clock, host, addresses: known, lookupTime } = this.#options;
    if (known !== undefined || isIpAddress(host)) return this.#listen(known ?? [host]);
    const timer = clock.setTimer(LOOKUP_TIMEOUT, () =>
      answered(new Error(`no response from DNS within ${LOOKUP_TIMEOUT} ms`), [], true),
    );
    const answered = (error: Error | null, addresses: readonly string[], isLate = false): void => {
      if (this.#timer !== timer) return;
      clock.clearTimer(timer);
      this.#timer = null;
      if (error === null) this.#listen(firstOfEachFamily(addresses));
      else this.#failed(error, isLate ? Number.POSITIVE_INFINITY : Math.max(this.#bindTime, lookupTime));
    };
    this.#timer = timer;
    sockets.lookup(host, (error, address = host, all = []) => answered(error, [address, ...all]));
  };

  /** How long to try again, ms. */
  get #bindTime(): number {
    const { bindRetry } = this.#options;
    return bindRetry === 0 ? Number.POSITIVE_INFINITY : (bindRetry - 1) * 1000;
  }

  #listen(addresses: readonly string[]): void {
    const { sockets, port, accept, clock, logger } = this.#options;
    let name = this.#name;
    const acceptFailed = (reason: string): void => {
      if (this.#throttle.admits(reason, clock.now()))
        logger(levelOfRefusal(reason), `could not accept a connection on ${name}`, { reason });
    };
    const listen = (address: string, at: number, done: ListenDone): void =>
      sockets.listen(address, at, accept, done, acceptFailed);
    listenOnEach(addresses, port, listen, (result) => {
      if (!('listener' in result)) return this.#refused(result);
      name = this.#nameAt(result.port);
      if (this.#throttle.forget(this.#name) || port === 0) logger('info', `listening on ${name}`);
      logSkipped(logger, name, result.skipped);
      this.#done(null, result.listener, result.addresses, result.port);
    });
  }

  #refused(error: Error): void {
    const { settingForAll, waitsForPort, port } = this.#options;
    const code = (error as { code?: unknown }).code;
    if (code === 'EADDRNOTAVAIL') {
      const hint = `this machine does not have this address; ${settingForAll} listens on all addresses`;
      return this.#failed(error, this.#bindTime, ` (${hint})`);
    }
    // The application has exhausted the file descriptors, which must not stop the replica.
    if (code === 'EMFILE' || code === 'ENFILE') return this.#failed(error, Number.POSITIVE_INFINITY);
    // With port 0, the port of the first address is in use on the second one. The next attempt gets another.
    this.#failed(error, code === 'EADDRINUSE' && (waitsForPort || port === 0) ? this.#bindTime : 0);
  }

  /** Retries until `timeout` ms after the first attempt. `hint` is appended to the error message. */
  #failed(error: Error, timeout: number, hint = ''): void {
    const { clock, logger } = this.#options;
    const now = clock.now();
    const left = this.#since + timeout - now;
    if (this.#isCancelled || left <= 0)
      return this.#done(portUnavailable(this.#name, error, `${hint}. Check ${this.#options.setting}`));
    if (this.#throttle.admits(this.#name, now))
      logger('warn', `Couldn't bind to ${this.#name}, trying again`, { reason: error.message + hint });
    this.#timer = clock.setTimer(Math.min(this.#wait, left), this.attempt);
    this.#wait = Math.min(2 * this.#wait, RETRY_LAST);
  }

  cancel(): void {
    this.#isCancelled = true;
    if (this.#timer === null) return;
    this.#options.clock.clearTimer(this.#timer);
    this.#timer = null;
    this.#options.clock.defer(() => this.#done(portUnavailable(this.#name, new Error('the attempt was cancelled'))));
  }
}
