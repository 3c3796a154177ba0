import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline, Readable } from 'node:stream';
import { ZabError } from '../../base/model/errors.ts';
import { monotonicNow, setImmediate } from '../../base/util/host-timers.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { type Acceptor, Handshakes } from '../../io/tls/handshakes.ts';
import { logSkipped } from '../../io/transport/listen-addresses.ts';
import { portUnavailable } from '../../io/transport/open-port.ts';
import type { Logger } from '../../seams/logger.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import type { PortName, Service, ServiceHost } from '../../server/node/service.ts';
import type { ResolvedHttp } from '../../server/options/http.ts';
import { CLOSING, HttpPort } from './port.ts';

/** An HTTP response. `type` is the content type of `body`. */
export interface HttpResponse {
  readonly status?: number;
  readonly type?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array>;
}

export type HttpHandler = (url: URL, request: IncomingMessage, host: ServiceHost) => Promise<HttpResponse>;

/** The base for parsing a request path as a URL. */
const BASE = 'http://localhost';
/** The longest time between two checks for idle connections, in ms. */
const MAX_CHECK_INTERVAL = 30_000;
const KEEP_ALIVE_DELAY = 10_000;
/** The maximum size of the URL and headers, in bytes, as in ZooKeeper. */
const MAX_HEADERS = 8192;
/** The maximum number of pipelined requests waiting on one connection. Exceeding it closes the connection. */
const MAX_PIPELINED = 100;

/** Serves HTTP or HTTPS alongside a replica. If the port cannot be opened, that is logged and the replica continues. */
export class HttpService implements Service {
  readonly #option: PortName;
  readonly #name: string;
  readonly #address: ResolvedHttp;
  readonly #handler: HttpHandler;
  /** Null without TLS. */
  readonly #handshakes: Handshakes | null;
  readonly #pipelined = new WeakMap<Socket, number>();
  #port: HttpPort | null = null;

  /** `option` is the name of the option that `address` came from. Throws BAD_OPTIONS for invalid certificates. */
  constructor(option: PortName, name: string, address: ResolvedHttp, handler: HttpHandler) {
    this.#option = option;
    this.#name = name;
    this.#address = address;
    this.#handler = handler;
    this.#handshakes = handshakesOf(option, address);
  }

  open(host: ServiceHost): Promise<void> | undefined {
    const { port, host: listenHost } = this.#address;
    const logger: Logger = (level, text, fields) => host.logger(level, text, { server: host.node.id, ...fields });
    const address = `${listenHost}:${port}`;
    const origin = `${this.#handshakes === null ? 'http' : 'https'}://${listenHost.includes(':') ? `[${listenHost}]` : listenHost}`;
    const settled = new Promise<void>((resolve) => {
      this.#port = new HttpPort({
        host: listenHost,
        port,
        createServer: () => this.#createServer(host),
        listening: ({ port: bound, skipped }) => {
          host.listening(this.#option, bound);
          logger('info', `${this.#name} on ${origin}:${bound}`);
          logSkipped(logger, `${origin}:${bound}`, skipped);
          resolve();
        },
        failed: (cause, isRetried) => {
          const text = `${this.#name} cannot listen on ${address}; the replica continues without it`;
          logger('error', isRetried ? `${text} until the port is free` : text, {
            error: portUnavailable(address, cause),
          });
          resolve();
        },
      });
    });
    return port === 0 ? settled : undefined;
  }

  #createServer(host: ServiceHost): Server {
    const { idleTimeout } = this.#address;
    const server = createServer(
      {
        maxHeaderSize: MAX_HEADERS,
        // A large body can take any time, as long as data keeps arriving.
        requestTimeout: 0,
        headersTimeout: idleTimeout,
        connectionsCheckingInterval: Math.min(idleTimeout, MAX_CHECK_INTERVAL),
        // No timeout runs while a client waits for its response, so only this detects that it is gone.
        keepAlive: true,
        keepAliveInitialDelay: KEEP_ALIVE_DELAY,
      },
      (request, response) => this.#enqueue(request, response, host),
    );
    server.keepAliveTimeout = idleTimeout;
    server.timeout = idleTimeout;
    if (this.#handshakes !== null) this.#secure(server, this.#handshakes, host);
    return server;
  }

  /** Runs the client port's TLS handshake, with its limits and trust rules, before the HTTP parser. */
  #secure(server: Server, handshakes: Handshakes, { logger, node }: ServiceHost): void {
    const [parse] = server.listeners('connection');
    const refusals = new LogThrottle();
    const acceptor: Acceptor = {
      accept: (socket) => {
        parse.call(server, socket);
        socket.resume();
      },
      refused: (reason) => {
        if (refusals.admits(reason, monotonicNow()))
          logger('warn', `${this.#name}, TLS: ${reason}`, { server: node.id });
      },
    };
    server.removeAllListeners('connection');
    server.on('connection', (socket) => handshakes.begin(socket, acceptor));
    server.once(CLOSING, () => handshakes.end(acceptor));
  }

  /** Handles the requests of a connection one at a time, so a client that reads no responses causes no work. */
  #enqueue(request: IncomingMessage, response: ServerResponse, host: ServiceHost): void {
    const { socket } = request;
    // Node.js assigns the socket to a response once the earlier responses have been written.
    if (response.socket !== null) return void this.#respond(request, response, host);
    if (this.#countPipelined(socket, 1) > MAX_PIPELINED) return void socket.destroy();
    response.once('socket', () => {
      this.#countPipelined(socket, -1);
      setImmediate(() => socket.destroyed || this.#respond(request, response, host));
    });
  }

  #countPipelined(socket: Socket, change: number): number {
    const count = (this.#pipelined.get(socket) ?? 0) + change;
    this.#pipelined.set(socket, count);
    return count;
  }

  async #respond(request: IncomingMessage, response: ServerResponse, host: ServiceHost): Promise<void> {
    const { method } = request;
    // A proxy that strips a prefix can leave two slashes, after which a URL has a host name.
    const url = (request.url ?? '/').replace(/^\/+/, '/');
    if (!URL.canParse(url, BASE)) return send(response, { status: 400, body: 'The URL is not valid.\n' });
    // A client that waits for the response is not idle, but one that is sending a body can be.
    if (method !== 'POST') request.socket.setTimeout(0);
    const answer = await this.#handler(new URL(url, BASE), request, host).catch((error: Error): HttpResponse => {
      host.logger('error', `${this.#name}: ${method} ${url} failed: ${error?.message}`, { server: host.node.id });
      return { status: 500, body: 'The request failed; see the server log for the cause.\n' };
    });
    request.socket.setTimeout(this.#address.idleTimeout ?? MAX_CHECK_INTERVAL);
    send(response, answer);
  }

  async close(): Promise<void> {
    const port = this.#port;
    this.#port = null;
    await port?.close();
  }
}

/**
 * The body of a request. If the request is rejected midway, the rest is read and discarded, because closing the
 * connection could lose the response.
 */
export async function* bodyOf(request: IncomingMessage): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* request.iterator({ destroyOnReturn: false });
  } finally {
    request.resume();
  }
}

function handshakesOf(option: string, { tls, portUnification = false }: ResolvedHttp): Handshakes | null {
  if (tls === undefined) return null;
  try {
    return new Handshakes({ certificates: withDefaultClientAuth(tls), acceptsPlaintext: portUnification });
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `option ${option}.tls: ${(error as Error).message}`, undefined, undefined, {
      cause: error,
    });
  }
}

/** Browsers rarely have a client certificate, so none is requested unless `ca` is set. */
function withDefaultClientAuth(tls: Renewable<TlsServerOptions>): Renewable<TlsServerOptions> {
  let given: TlsServerOptions | undefined;
  let filled: TlsServerOptions;
  return () => {
    const options = typeof tls === 'function' ? tls() : tls;
    if (options !== given)
      filled = { ...options, clientAuth: options.clientAuth ?? (options.ca === undefined ? 'none' : 'need') };
    given = options;
    return filled;
  };
}

function send(
  response: ServerResponse,
  { status = 200, type = 'text/plain; charset=utf-8', headers = {}, body }: HttpResponse,
): void {
  const bytes = typeof body === 'string' ? Buffer.from(body) : body;
  response.writeHead(status, {
    'Content-Type': type,
    ...('length' in bytes && { 'Content-Length': bytes.length }),
    'Cache-Control': 'no-store',
    'X-Content-Type-Options': 'nosniff',
    ...headers,
  });
  if ('length' in bytes) response.end(bytes);
  // If the client disconnects, the rest of the body is not generated.
  else pipeline(Readable.from(bytes), response, () => {});
}
