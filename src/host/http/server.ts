import { createServer, type IncomingMessage, type Server, type ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import { pipeline, Readable } from 'node:stream';
import { ZabError } from '../../model/errors.ts';
import type { Service, ServiceHost } from '../../node/service.ts';
import type { HttpAddress } from '../../seams/http.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import { badOption, wholeOption } from '../../session/options.ts';
import { type Door, Handshakes } from '../../tls/handshakes.ts';
import { portUnavailable } from '../../transport/open-port.ts';
import { monotonicNow, setImmediate } from '../../util/host-timers.ts';
import { LogThrottle } from '../../util/log-throttle.ts';

/** What a request is answered with. A string is text of the type given. */
export interface HttpAnswer {
  readonly status?: number;
  readonly type?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body: string | Uint8Array | AsyncIterable<Uint8Array>;
}

export type HttpHandler = (url: URL, request: IncomingMessage, host: ServiceHost) => Promise<HttpAnswer>;

/** Completes the path of a request to a URL. */
const BASE = 'http://localhost';
const IDLE_TIMEOUT = 30_000;
/** The longest address and the longest headers, bytes, as with ZooKeeper. */
const MAX_HEADERS = 8192;
/** Requests of one connection that may wait for an earlier response. One more closes the connection. */
const MAX_PIPELINED = 100;
/** Further connections are closed at once, so that this port cannot use up the file descriptors of the replica. */
const MAX_CONNECTIONS = 1000;

/** Serves HTTP or HTTPS beside a replica. A port that cannot be opened is logged, and the replica goes on. */
export class HttpService implements Service {
  readonly #name: string;
  readonly #address: HttpAddress;
  readonly #handler: HttpHandler;
  /** Null without TLS. */
  readonly #handshakes: Handshakes | null;
  readonly #pipelined = new WeakMap<Socket, number>();
  #server: Server | null = null;
  #endHandshakes = (): void => {};

  /** `option` is where the address was given. Throws BAD_OPTIONS. */
  constructor(option: string, name: string, address: HttpAddress, handler: HttpHandler) {
    checkAddress(option, address);
    this.#name = name;
    this.#address = address;
    this.#handler = handler;
    this.#handshakes = handshakesOf(option, address);
  }

  open(host: ServiceHost): void {
    const { port, host: listenHost = '127.0.0.1', idleTimeout = IDLE_TIMEOUT } = this.#address;
    const fields = { server: host.node.id };
    const server = createServer(
      // A long body may take its time, as long as it comes.
      { maxHeaderSize: MAX_HEADERS, requestTimeout: 0, headersTimeout: idleTimeout },
      (request, response) => this.#enqueue(request, response, host),
    );
    server.keepAliveTimeout = idleTimeout;
    server.timeout = idleTimeout;
    server.maxConnections = MAX_CONNECTIONS;
    if (this.#handshakes !== null) this.#secure(server, this.#handshakes, host);
    const url = `${this.#handshakes === null ? 'http' : 'https'}://${listenHost.includes(':') ? `[${listenHost}]` : listenHost}:${port}`;
    server.on('error', (cause) => {
      const address = `${listenHost}:${port}`;
      const text = `${this.#name} cannot listen on ${address}; the replica continues without it`;
      host.logger('error', text, { ...fields, error: portUnavailable(address, cause) });
    });
    server.listen({ port, host: listenHost }, () => host.logger('info', `${this.#name} on ${url}`, fields));
    this.#server = server;
  }

  /** Puts the TLS handshake of the client port, with its limits and its trust, before the HTTP parser. */
  #secure(server: Server, handshakes: Handshakes, { logger, node }: ServiceHost): void {
    const [parse] = server.listeners('connection');
    const refusals = new LogThrottle();
    const door: Door = {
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
    server.on('connection', (socket) => handshakes.begin(socket, door));
    this.#endHandshakes = () => handshakes.end(door);
  }

  /** Answers the requests of a connection one by one, so a client that reads no responses causes no work. */
  #enqueue(request: IncomingMessage, response: ServerResponse, host: ServiceHost): void {
    const { socket } = request;
    // Node gives the response its socket when the earlier responses have been written.
    if (response.socket !== null) return void this.#answer(request, response, host);
    if (this.#countPipelined(socket, 1) > MAX_PIPELINED) return void socket.destroy();
    response.once('socket', () => {
      this.#countPipelined(socket, -1);
      setImmediate(() => socket.destroyed || this.#answer(request, response, host));
    });
  }

  #countPipelined(socket: Socket, change: number): number {
    const count = (this.#pipelined.get(socket) ?? 0) + change;
    this.#pipelined.set(socket, count);
    return count;
  }

  async #answer(request: IncomingMessage, response: ServerResponse, host: ServiceHost): Promise<void> {
    const { method, url = '/' } = request;
    if (!URL.canParse(url, BASE)) return send(response, { status: 400, body: 'The address cannot be read.\n' });
    // A client that waits for the response is not idle. One that sends a body may be.
    if (method !== 'POST') request.socket.setTimeout(0);
    const answer = await this.#handler(new URL(url, BASE), request, host).catch((error: Error): HttpAnswer => {
      host.logger('error', `${this.#name}: ${method} ${url} failed: ${error?.message}`, { server: host.node.id });
      return { status: 500, body: 'The request has failed; the log says why.\n' };
    });
    request.socket.setTimeout(this.#address.idleTimeout ?? IDLE_TIMEOUT);
    send(response, answer);
  }

  close(): Promise<void> {
    const server = this.#server;
    this.#server = null;
    return new Promise((resolve) => {
      if (server === null) return resolve();
      server.close(() => resolve());
      server.closeAllConnections();
      this.#endHandshakes();
    });
  }
}

/**
 * The body of a request. If it is refused before its end, the rest is read and dropped: a connection
 * that is closed meanwhile would take the answer with it.
 */
export async function* bodyOf(request: IncomingMessage): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    yield* request.iterator({ destroyOnReturn: false });
  } finally {
    request.resume();
  }
}

function checkAddress(option: string, { port, host = '127.0.0.1', idleTimeout = 1 }: HttpAddress): void {
  wholeOption(`${option}.port`, port, 1, 65535);
  wholeOption(`${option}.idleTimeout`, idleTimeout, 1);
  if (typeof host !== 'string' || host === '')
    throw badOption(`${option}.host`, 'must be a name or an IP address', host);
}

function handshakesOf(option: string, { tls, portUnification = false }: HttpAddress): Handshakes | null {
  if (tls === undefined) {
    if (portUnification) throw new ZabError('BAD_OPTIONS', `option ${option}.portUnification: needs ${option}.tls`);
    return null;
  }
  try {
    return new Handshakes(withDefaultClientAuth(tls), portUnification);
  } catch (error) {
    throw new ZabError('BAD_OPTIONS', `option ${option}.tls: ${(error as Error).message}`, undefined, undefined, {
      cause: error,
    });
  }
}

/** Browsers rarely have a certificate, so none is asked for without `ca`. */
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
  { status = 200, type = 'text/plain; charset=utf-8', headers = {}, body }: HttpAnswer,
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
  // If the client leaves, the rest is not made.
  else pipeline(Readable.from(bytes), response, () => {});
}
