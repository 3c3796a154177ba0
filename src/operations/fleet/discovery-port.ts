import { LogThrottle } from '../../base/util/log-throttle.ts';
import { levelOfRefusal } from '../../io/tls/faults.ts';
import { portUnavailable } from '../../io/transport/open-port.ts';
import type { Logger } from '../../seams/logger.ts';
import type { ByteSocket, Listener, SocketHandler } from '../../seams/sockets.ts';
import { type Address, formatAddress } from '../../server/membership/instance-address.ts';
import { Exchange, type ExchangeParts } from './exchange.ts';
import type { Resolver } from './resolver.ts';
import { hostOf } from './sockets.ts';
import type { InstanceStatus } from './status.ts';

/** The maximum number of incoming connections. Beyond it, the oldest is closed. */
const MAX_CONNECTIONS = 256;

/** Returns the response to a request from the address `source`, or undefined to refuse it. */
export type Responder = (request: InstanceStatus, source: string) => InstanceStatus | undefined;

/** The port on which an instance exchanges its status with the others. */
export class DiscoveryPort {
  /** Connections are refused until it is set. */
  responder: Responder | null = null;
  readonly #parts: ExchangeParts;
  readonly #resolver: Resolver;
  readonly #logger: Logger;
  readonly #incoming = new Set<Exchange>();
  readonly #outgoing = new Set<Exchange>();
  readonly #throttle = new LogThrottle();
  #listener: Listener | undefined;
  #isClosed = false;

  constructor(parts: ExchangeParts, resolver: Resolver, logger: Logger) {
    this.#resolver = resolver;
    this.#parts = parts;
    this.#logger = logger;
  }

  /** Rejects with PORT_UNAVAILABLE. */
  listen(address: Address): Promise<void> {
    return new Promise((resolve, reject) => {
      const listening = (error: Error | null, listener?: Listener): void => {
        this.#listener = listener;
        if (error === null) return resolve();
        const isInUse = (error as { code?: unknown }).code === 'EADDRINUSE';
        const hint = isInUse ? '' : '. Check the options host, listenHost, port and discover';
        reject(portUnavailable(formatAddress(address), error, hint));
      };
      const failed = (reason: string): void => this.#logRefusal(reason, reason);
      this.#parts.sockets.listen(address.host, address.port, (socket) => this.#accept(socket), listening, failed);
    });
  }

  /** Resolves with the status of the instance at an address, or with the reason why there is none. */
  async query({ host, port }: Address, request: () => InstanceStatus): Promise<InstanceStatus | string> {
    const hosts = await this.#resolver.recall(host);
    if (typeof hosts === 'string') return hosts;
    const address = { host: hosts[0], port, name: host };
    return new Promise((resolve) => {
      if (this.#isClosed) return resolve('this instance has stopped');
      const exchange = Exchange.dial(this.#parts, address, request, resolve, () => this.#outgoing.delete(exchange));
      this.#outgoing.add(exchange);
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    for (const exchange of [...this.#incoming, ...this.#outgoing]) exchange.close('this instance has stopped');
    const listener = this.#listener;
    this.#listener = undefined;
    return new Promise((resolve) => (listener === undefined ? resolve() : listener.close(resolve)));
  }

  #accept(socket: ByteSocket): SocketHandler {
    const source = hostOf(socket);
    const received = (request: InstanceStatus | string): void => {
      if (typeof request === 'string') {
        if (exchange.isRejected) this.#logRefusal(source, `${source}: ${request}`);
        return;
      }
      const response = this.responder?.(request, source);
      if (response === undefined) exchange.close('');
      else exchange.respond(response);
    };
    const exchange = Exchange.accept(this.#parts, socket, received, () => this.#incoming.delete(exchange));
    const [oldest] = this.#incoming;
    if (this.#incoming.size >= MAX_CONNECTIONS) oldest.close('too many connections');
    this.#incoming.add(exchange);
    if (this.#isClosed) exchange.close('');
    return exchange;
  }

  #logRefusal(kind: string, reason: string): void {
    if (this.#throttle.admits(kind, this.#parts.clock.now()))
      this.#logger(levelOfRefusal(reason), 'refused a connection to the discovery port', { reason });
  }
}
