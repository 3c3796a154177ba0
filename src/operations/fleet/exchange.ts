import { readUtf8 } from '../../base/util/bytes.ts';
import { Timer } from '../../io/async/timer.ts';
import { QuorumHandshake } from '../../io/transport/quorum-handshake.ts';
import { FrameInput } from '../../io/wire/frame-input.ts';
import { JuteWriter } from '../../io/wire/jute.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Random } from '../../seams/random.ts';
import { secretIndexOf } from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import type { Address } from '../../server/membership/instance-address.ts';
import type { FleetLogin } from '../../server/node/guidance.ts';
import { sourceOf } from './own-address.ts';
import { type InstanceStatus, isInstanceStatus, parseJson } from './status.ts';

/** The time limit of an exchange once it is connected, in ms. */
const TIMEOUT = 4000;
/**
 * The time limit for connecting, including the TLS handshake, in ms. TCP doubles the delay between its attempts, so a
 * new connection notices the end of an outage sooner.
 */
const CONNECT_TIMEOUT = 2000;
const MAX_MESSAGE_BYTES = 1 << 20;
const WHITE_SPACE = 'surrounding white space, such as a trailing newline';

export interface ExchangeParts {
  readonly sockets: Sockets;
  readonly clock: Clock;
  readonly random: Random;
  readonly login: FleetLogin;
}

/** Called once, with the other instance's status or with the reason for the failure. */
type Result = (result: InstanceStatus | string) => void;

/** One connection to a discovery port: mutual authentication, and then one status in each direction. */
export class Exchange implements SocketHandler {
  /** Whether authentication has failed. */
  isRejected = false;
  readonly #parts: ExchangeParts;
  readonly #released: () => void;
  readonly #timer: Timer;
  readonly #input = new FrameInput();
  #socket!: ByteSocket;
  #sasl: QuorumHandshake | null = null;
  #request: (() => InstanceStatus) | null = null;
  /** The address that was dialled. */
  #host = '';
  #done: Result | null;

  private constructor(parts: ExchangeParts, done: Result, released: () => void) {
    this.#released = released;
    this.#parts = parts;
    this.#done = done;
    this.#timer = new Timer(parts.clock);
  }

  /** Sends `request` to another instance. `released` is called when the connection is closed. */
  static dial(
    parts: ExchangeParts,
    { host, port, name }: Address & { readonly name?: string },
    request: () => InstanceStatus,
    done: Result,
    released: () => void,
  ): Exchange {
    const exchange = new Exchange(parts, done, released);
    exchange.#request = request;
    exchange.#host = host;
    exchange.#limit(CONNECT_TIMEOUT);
    exchange.#socket = parts.sockets.connect(host, port, exchange, name);
    return exchange;
  }

  /** Reads a request. If `done` gets a status, it must call {@link respond}. */
  static accept(parts: ExchangeParts, socket: ByteSocket, done: Result, released: () => void): Exchange {
    const { login, random } = parts;
    const exchange = new Exchange(parts, done, released);
    const auth = { login: null, users: new Map([[login.name, login.secrets]]), isRequired: true, random };
    exchange.#socket = socket;
    exchange.#limit(TIMEOUT);
    exchange.#sasl = QuorumHandshake.accept(socket, auth, exchange.#authenticated);
    return exchange;
  }

  respond(status: InstanceStatus): void {
    this.#send(status);
    this.#socket.end();
  }

  close(reason: string): void {
    this.#timer.clear();
    this.#socket.destroy();
    this.#released();
    this.#finish(reason);
  }

  opened(): void {
    this.#limit(TIMEOUT);
    const { login, random } = this.#parts;
    const own = { username: login.name, password: login.secrets[0] };
    this.#sasl = QuorumHandshake.dial(this.#socket, own, random, this.#authenticated);
  }

  data(chunk: Uint8Array): void {
    if (this.#done === null) return;
    if (this.#sasl !== null) return this.#sasl.data(chunk);
    const input = this.#input;
    input.push(chunk);
    const size = input.length < 4 ? 0 : input.peekInt(0);
    if (size < 0 || size > MAX_MESSAGE_BYTES) return this.close(`its message exceeds ${MAX_MESSAGE_BYTES} bytes`);
    if (input.length < 4 + size) return input.keep();
    const status = parseJson(readUtf8(input.buf, input.pos + 4, input.pos + 4 + size));
    if (!isInstanceStatus(status)) return this.close('its message is not a valid status');
    if (this.#request === null) return this.#finish(status);
    this.#finish({ ...status, source: sourceOf(status.source, this.#host, this.#socket.localAddress) });
    this.close('');
  }

  ended(): void {
    this.closed('');
  }

  closed(reason: string): void {
    const failure = this.#sasl?.failure ?? null;
    if (failure !== null) this.#reject(failure);
    else this.close(reason || 'it closed the connection: it is stopping, is not an instance, or has other TLS options');
  }

  readonly #authenticated = (error: string | null, rest: Uint8Array): void => {
    this.#sasl = null;
    if (error !== null) return this.#reject(error);
    if (this.#request !== null) this.#send(this.#request());
    this.data(rest);
  };

  #limit(timeout: number): void {
    this.#timer.set(timeout, () => this.close(`no response within ${timeout} ms`));
  }

  #reject(cause: string): void {
    this.isRejected = true;
    // TLS has proved that both sides derive the same key from their secrets. That derivation ignores white space and
    // the password does not, so white space is the only difference.
    if (secretIndexOf(this.#socket) !== undefined && /password/.test(cause))
      return this.close(`authentication failed: the secrets differ only in ${WHITE_SPACE}`);
    this.close(`authentication failed, so check the options name and secret, including ${WHITE_SPACE}: ${cause}`);
  }

  #send(status: InstanceStatus): void {
    const writer = new JuteWriter(1024);
    writer.string(JSON.stringify(status));
    this.#socket.write(writer.copy());
  }

  #finish(result: InstanceStatus | string): void {
    const done = this.#done;
    this.#done = null;
    done?.(result);
  }
}
