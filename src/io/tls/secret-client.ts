import type { Socket, TcpNetConnectOpts } from 'node:net';
import { type ConnectionOptions, connect, createSecureContext } from 'node:tls';
import { type ConnectionFault, clientFault, type SystemError } from './faults.ts';
import type { SecretKey } from './secret-key.ts';
import { peerKeyOf, secretOptions } from './secret-pinning.ts';

/** Why a completed handshake is refused, by the key of the server. */
const REFUSALS = {
  other: { code: 'TLS_WRONG_SECRET', reason: 'the other side has a different secret' },
  none: { code: 'TLS_FAILED', reason: 'the port did not prove that it has the secret: it might require certificates' },
} as const satisfies Record<string, ConnectionFault>;

class Refusal extends Error {
  constructor(readonly fault: ConnectionFault) {
    super(fault.reason);
  }
}

/** TLS with the key of a secret, for outgoing connections. */
export class SecretClient {
  readonly #key: SecretKey;
  readonly #context: ConnectionOptions;

  constructor(key: SecretKey) {
    const options = secretOptions(key);
    this.#key = key;
    this.#context = { ...options, secureContext: createSecureContext(options) };
  }

  /** The socket is destroyed at `secureConnect` unless the server has the key. Nothing may be written before that. */
  connect(target: TcpNetConnectOpts): Socket {
    const socket = connect({ ...target, ...this.#context, rejectUnauthorized: false, servername: this.#key.name });
    socket.once('secureConnect', () => {
      const peer = peerKeyOf(socket, this.#key);
      if (peer === 'same') return;
      // On Bun, this is also how a port without TLS appears.
      const hasCertificate = peer === 'other' || socket.getPeerCertificate()?.raw !== undefined;
      socket.destroy(new Refusal(hasCertificate ? REFUSALS[peer] : NO_TLS));
    });
    // Node.js ignores these in the options of a TLS socket.
    return socket.setNoDelay(target.noDelay).setKeepAlive(target.keepAlive, target.keepAliveInitialDelay);
  }

  /** Translates a connection error into a fault. */
  readonly explain = (error: SystemError, isOpen: boolean): ConnectionFault => {
    if (error instanceof Refusal) return error.fault;
    const fault = clientFault(error, isOpen, false);
    return fault.code === 'TLS_PLAIN_PORT' ? NO_TLS : fault;
  };
}

export const NO_TLS: ConnectionFault = {
  code: 'TLS_PLAIN_PORT',
  reason: 'the TLS handshake ended early: the port might not use a secret',
};
