import { Err, Op } from '../../base/model/codes.ts';
import { ZabError } from '../../base/model/errors.ts';
import { octetsFromText, octetsToBytes } from '../../base/util/bytes.ts';
import { type AuthRequest, Xid } from '../../io/wire/client-requests.ts';
import { fail } from '../session/settling.ts';
import { type Credential, checkedCredential } from './options.ts';
import { notSent } from './remote-calls.ts';
import type { ServerConnection } from './server-connection.ts';

/** A credential that was sent and awaits the server's response. */
interface PendingAuth {
  readonly credential: Credential;
  /** The pending `addAuth` call. Null for a credential that the session had before this connection. */
  readonly call: { resolve(): void; reject(error: unknown): void } | null;
}

/** The credentials of a session. Each new connection sends them before any other request. */
export class Identities {
  readonly #known: Credential[];
  /** In the order sent, which is also the order of the responses. */
  #pending: PendingAuth[] = [];

  constructor(known: readonly Credential[]) {
    this.#known = [...known];
  }

  /** Whether the server has accepted all credentials that the session had before the connection. */
  get isAuthenticated(): boolean {
    return this.#pending.every(({ call }) => call !== null);
  }

  /** Sends the known credentials on a new connection. */
  authenticate(connection: ServerConnection): void {
    for (const credential of this.#known) {
      connection.send(Xid.auth, request(credential));
      this.#pending.push({ credential, call: null });
    }
  }

  /**
   * Adds an identity. Rejects with AUTH_FAILED if the server rejects it. The server then also closes the connection,
   * and the session continues without the identity.
   */
  add(connection: ServerConnection, scheme: string, secret: string | Uint8Array): Promise<void> {
    return new Promise((resolve, reject) => {
      const credential = checkedCredential({ scheme, credential: secret });
      connection.send(Xid.auth, request(credential));
      this.#pending.push({ credential, call: { resolve, reject } });
    });
  }

  /**
   * Handles the server's response to the oldest pending credential. Returns why the session must end, or null if it can
   * continue.
   */
  onResponse(err: number): string | null {
    const proof = this.#pending.shift();
    if (proof === undefined) return null;
    const { credential, call } = proof;
    if (err === Err.ok) {
      if (call !== null) this.#known.push(credential);
      call?.resolve();
      return null;
    }
    if (call === null) return `the server rejected a credential for scheme ${credential.scheme} (${err})`;
    fail(
      call.resolve,
      call.reject,
      new ZabError(
        'AUTH_FAILED',
        `AUTH_FAILED (${err}): the server rejected this credential for scheme ${credential.scheme}`,
      ),
    );
    return null;
  }

  /** Fails the pending calls, because the server discards the credentials of a closed connection. */
  lost(connection: ServerConnection): void {
    this.end(notSent('', `the connection to ${connection.name} closed before the server accepted the credential`));
  }

  end(error: ZabError): void {
    const proofs = this.#pending;
    this.#pending = [];
    for (const { call } of proofs) if (call !== null) fail(call.resolve, call.reject, error);
  }
}

function request({ scheme, credential }: Credential): AuthRequest {
  const auth = typeof credential === 'string' ? octetsToBytes(octetsFromText(credential)) : credential;
  return { op: Op.auth, type: 0, scheme, auth };
}
