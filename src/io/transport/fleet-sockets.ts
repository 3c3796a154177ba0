import type { TlsFault } from '../../base/model/errors.ts';
import { OTHER_SECRET, type SecretSockets, type SharedSecrets, withSecrets } from '../../seams/secret-sockets.ts';
import type { ByteSocket, SocketHandler, Sockets } from '../../seams/sockets.ts';
import { DeferredSocket } from './deferred-socket.ts';

/**
 * What an instance does about instances of release 0.3.0, which do not encrypt (docs/internals/protocol/encryption.md).
 *
 * - `probed`: it connects in plaintext to a port that has no secret, but accepts no plaintext itself.
 * - `accepted`: it also accepts plaintext.
 * - `refused`: it does neither.
 */
export type Plaintext = 'probed' | 'accepted' | 'refused';

/** The credentials of a fleet. The first secret is used, and all are accepted. */
export interface FleetLogin {
  readonly name: string;
  readonly secrets: readonly string[];
}

const OLD_INSTANCE = 'an instance of release 0.3.0, which this instance accepts only with the option allowPlaintext';

const IGNORED: SocketHandler = { opened() {}, data() {}, ended() {}, closed() {} };

const sharedOf = ({ name, secrets }: FleetLogin): SharedSecrets => ({ scope: `fleet ${name}`, secrets });

/** Encrypts the connections between instances, and decides which may be in plaintext. */
export class FleetSockets {
  readonly #login: FleetLogin;
  /** The open connections that are not encrypted. */
  readonly #unencrypted = new Set<ByteSocket>();
  #plaintext: Plaintext = 'refused';

  constructor(login: FleetLogin) {
    this.#login = login;
  }

  /** `refused` also closes the connections that are in plaintext. */
  setPlaintext(plaintext: Plaintext): void {
    this.#plaintext = plaintext;
    if (plaintext === 'refused') for (const socket of this.#unencrypted) socket.destroy();
  }

  over(plain: Sockets): SecretSockets {
    const secure = withSecrets(plain, sharedOf(this.#login));
    return {
      ...secure,
      connect: (host, port, handler, name, source) => {
        const dial = (sockets: Sockets, events: SocketHandler): ByteSocket =>
          sockets.connect(host, port, events, name, source);
        const held = new DeferredSocket(`${host}:${port}`, () => attempt.destroy());
        const attempt = dial(secure, {
          opened() {
            held.attach(attempt);
            handler.opened();
          },
          data: (chunk) => handler.data(chunk),
          ended: () => handler.ended(),
          closed: (reason, code) => {
            if (held.isWaiting && this.#fallsBack(reason, code)) {
              const socket: ByteSocket = dial(
                plain,
                this.#untracking(() => socket, handler),
              );
              this.#unencrypted.add(socket);
              return held.attach(socket);
            }
            held.destroy();
            handler.closed(this.#explain(reason, code), code);
          },
        });
        return held;
      },
      listen: (host, port, accept, done, refused) => {
        const failed = (reason: string): void =>
          refused(reason.replace('different secret', 'different name or secret'));
        secure.listen(host, port, (socket) => this.#accept(socket, accept, refused), done, failed);
      },
    };
  }

  /** An old instance that also has certificates responds with those, which is another fault than TLS_PLAIN_PORT. */
  #fallsBack(reason: string, code: TlsFault | undefined): boolean {
    return this.#plaintext !== 'refused' && code !== undefined && !reason.includes(OTHER_SECRET);
  }

  #explain(reason: string, code: TlsFault | undefined): string {
    if (code === 'TLS_PLAIN_PORT')
      return `it does not encrypt: it is stopping, is not an instance, or is ${OLD_INSTANCE}`;
    if (!reason.includes(OTHER_SECRET)) return reason;
    const rotation = ' (a new secret can come first only once every instance accepts it)';
    return `authentication failed, so check the options name and secret${this.#login.secrets.length > 1 ? rotation : ''}`;
  }

  #accept(
    socket: ByteSocket,
    accept: (socket: ByteSocket) => SocketHandler,
    refused: (reason: string) => void,
  ): SocketHandler {
    if (socket.isSecure) return accept(socket);
    if (this.#plaintext === 'accepted') {
      this.#unencrypted.add(socket);
      return this.#untracking(() => socket, accept(socket));
    }
    socket.destroy();
    // Report nothing while this instance probes, because it is about to find an old instance by itself.
    if (this.#plaintext === 'refused')
      refused(`${hostOf(socket)}: it does not encrypt: it is not an instance, or is ${OLD_INSTANCE}`);
    return IGNORED;
  }

  #untracking(socket: () => ByteSocket, handler: SocketHandler): SocketHandler {
    return {
      opened: () => handler.opened(),
      data: (chunk) => handler.data(chunk),
      ended: () => handler.ended(),
      closed: (reason, code) => {
        this.#unencrypted.delete(socket());
        handler.closed(reason, code);
      },
    };
  }
}

/** The address of the peer. On a dual-stack port, IPv4 addresses have a prefix. */
export const hostOf = ({ remote }: ByteSocket): string =>
  remote.slice(0, remote.lastIndexOf(':')).replace(/^::ffff:/, '');
