import { isIP, type Socket, type TcpNetConnectOpts } from 'node:net';
import {
  connect,
  createSecureContext,
  checkServerIdentity as defaultCheck,
  type SecureContext,
  type TLSSocket,
} from 'node:tls';
import type { Renewable, TlsClientOptions } from '../../seams/tls.ts';
import { contextOptions, ReloadableTls } from './context.ts';
import { type ConnectionFault, clientFault, type SystemError } from './faults.ts';
import type { Trust } from './trust.ts';

interface ClientContext {
  readonly options: TlsClientOptions;
  readonly trust: Trust;
  readonly secureContext: SecureContext;
}

/** TLS for outgoing connections. */
export class TlsClient {
  readonly #current: ReloadableTls<TlsClientOptions, ClientContext>;

  /** Throws BAD_OPTIONS. */
  constructor(source: Renewable<TlsClientOptions>) {
    this.#current = new ReloadableTls(source, (options, trust) => ({
      options,
      trust,
      secureContext: createSecureContext(contextOptions(options, trust)),
    }));
  }

  /** Connects to a server whose certificate must be for `name`. */
  connect(target: TcpNetConnectOpts, name: string): Socket {
    const { options, trust, secureContext } = this.#current.get();
    const { servername = name, checkServerIdentity = defaultCheck, rejectUnauthorized = true } = options;
    const verifiesHere = rejectUnauthorized !== false && trust.overridesOpenssl;
    const socket = connect({
      ...target,
      secureContext,
      rejectUnauthorized: verifiesHere ? false : rejectUnauthorized,
      // SNI cannot carry an IP address, but a certificate can be issued for one.
      servername: isIP(servername) === 0 ? servername : '',
      checkServerIdentity: (_host, certificate) =>
        verifiesHere ? undefined : checkServerIdentity(servername, certificate),
    });
    if (verifiesHere) {
      // Node.js emits this at the point where it would reject the server itself, before it sends any buffered data.
      socket.once('secureConnect', () => {
        const error = untrusted(socket, trust) ?? checkServerIdentity(servername, socket.getPeerCertificate(true));
        if (error) socket.destroy(error);
      });
    }
    // Node.js ignores these in the options of a TLS socket.
    return socket.setNoDelay(target.noDelay).setKeepAlive(target.keepAlive, target.keepAliveInitialDelay);
  }

  /** Translates a connection error into a fault. */
  readonly explain = (error: SystemError, isOpen: boolean): ConnectionFault => {
    const { cert, pfx } = this.#current.get().options;
    return clientFault(error, isOpen, (cert ?? pfx) !== undefined);
  };
}

function untrusted(socket: TLSSocket, trust: Trust): SystemError | undefined {
  const code = trust.verify(socket, 'serverAuth');
  return code === undefined ? undefined : Object.assign(new Error(code), { code });
}
