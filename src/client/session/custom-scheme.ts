import type { AuthProvider, ConnectedClient } from '../../api/auth-provider.ts';
import { type Octets, octetsFromBytes, octetsToBytes } from '../../base/util/bytes.ts';
import { isError } from '../../base/util/exceptions.ts';
import type { Logger } from '../../seams/logger.ts';
import type { AclScheme } from '../../tree/acl-schemes.ts';

/** Wraps a custom `AuthProvider`. If the provider throws or returns an invalid value, access is denied. */
export class CustomScheme implements AclScheme {
  readonly #name: string;
  readonly #provider: AuthProvider;
  readonly #logger: Logger;

  constructor(name: string, provider: AuthProvider, logger: Logger) {
    this.#name = name;
    this.#provider = provider;
    this.#logger = logger;
  }

  /** The identity that a credential proves; null if it proves none. */
  authenticate(credential: Octets, client: ConnectedClient): string | null {
    const id = this.#invoke('authenticate', () =>
      this.#provider.authenticate(octetsToBytes(credential), copyOf(client)),
    );
    return typeof id === 'string' && id !== '' ? id : null;
  }

  isValid(aclId: string): boolean {
    if (this.#provider.isValid === undefined) return aclId !== '';
    return this.#invoke('isValid', () => this.#provider.isValid!(aclId)) === true;
  }

  matches(id: string, aclId: string): boolean {
    if (this.#provider.matches === undefined) return id === aclId;
    return this.#invoke('matches', () => this.#provider.matches!(id, aclId)) === true;
  }

  #invoke(method: string, call: () => unknown): unknown {
    try {
      return call();
    } catch (error) {
      // The error message might contain the credential.
      this.#logger(
        'error',
        `authProviders.${this.#name}.${method} threw ${isError(error) ? error.name : typeof error}`,
      );
      return undefined;
    }
  }
}

function copyOf(client: ConnectedClient): ConnectedClient {
  const { peerCertificate } = client;
  return peerCertificate === undefined
    ? { ...client }
    : { ...client, peerCertificate: octetsToBytes(octetsFromBytes(peerCertificate)) };
}
