import type { ConnectedClient } from '../../api/auth-provider.ts';
import type { Id } from '../../base/model/records.ts';
import { type Octets, octetsToText } from '../../base/util/bytes.ts';
import { isSameSecret } from '../../base/util/same-secret.ts';
import { CLIENT_SERVICE } from '../../io/auth/digest-md5.ts';
import { SaslServer, type SaslUsers } from '../../io/auth/sasl-server.ts';
import { subjectOf } from '../../io/auth/x509-subject.ts';
import type { Random } from '../../seams/random.ts';
import { digestIdBy, type Hash, hashLengthOf } from '../../tree/digest-id.ts';
import type { CustomScheme } from './custom-scheme.ts';

/** Limits on the identities of one client: their number and their total length. */
const MAX_IDENTITIES = 100;
const MAX_IDENTITY_CHARS = 10_000;

/** The ways in which clients can authenticate. */
export interface AuthenticationOptions {
  /** If empty, SASL is disabled. */
  readonly saslUsers: SaslUsers;
  /** The hash of the scheme `digest`. Undefined means SHA-1. */
  readonly digestHash?: Hash;
  /** Identities that bypass all ACLs. */
  readonly superUsers: readonly Id[];
  /** Custom schemes, by name. */
  readonly schemes: ReadonlyMap<string, CustomScheme>;
  /** A client needs an identity of one of these schemes. If empty, authentication is optional. */
  readonly enforceAuthSchemes: readonly string[];
  /** A client with one of these needs no identity. If there are any, every other client needs a verified one. */
  readonly clientSecrets: readonly string[];
}

/** Authenticates clients (docs/internals/protocol/access.md). */
export class Authentication {
  readonly #options: AuthenticationOptions;
  readonly #random: Random;
  /** The schemes whose identities admit a client. Empty if every client is admitted. */
  readonly #admitting: readonly string[];

  constructor(options: AuthenticationOptions, random: Random) {
    this.#options = options;
    this.#random = random;
    const { enforceAuthSchemes, schemes } = options;
    // Anyone has an `ip` identity and can invent a `digest` one. That of `superDigest` comes with `super`.
    const verified = ['sasl', 'x509', 'super', ...schemes.keys()];
    this.#admitting = this.hasSecrets && enforceAuthSchemes.length === 0 ? verified : enforceAuthSchemes;
  }

  /** Whether the option `clientSecret` is set. */
  get hasSecrets(): boolean {
    return this.#options.clientSecrets.length > 0;
  }

  /** The option that makes clients authenticate, for messages. */
  get requiredBy(): string {
    return this.hasSecrets ? 'clientSecret' : 'enforceAuthSchemes';
  }

  /** The position of a secret in `clientSecret`, or undefined. It serves HTTP, where the secret itself is sent. */
  indexOfSecret(credential: Octets): number | undefined {
    const given = octetsToText(credential).trim();
    const index = this.#options.clientSecrets.map((secret) => isSameSecret(given, secret.trim())).indexOf(true);
    return index < 0 ? undefined : index;
  }

  /** Whether a digest id has a hash of the kind that this server computes. No password matches any other. */
  isHashed(id: string): boolean {
    return hashLengthOf(id) === hashLengthOf(digestIdBy(this.#options.digestHash, 'user:'));
  }

  /** The identities that a client has implicitly: its IP address and the subject of its certificate. */
  identitiesOf({ address, peerCertificate }: ConnectedClient): readonly Id[] {
    const ip = [{ scheme: 'ip', id: address }];
    if (peerCertificate === undefined) return ip;
    try {
      return this.with(ip, { scheme: 'x509', id: subjectOf(peerCertificate) }) ?? ip;
    } catch {
      // An unreadable subject is not an identity.
      return ip;
    }
  }

  /** Starts a SASL exchange. Null if SASL is disabled. */
  startSasl(): SaslServer | null {
    const { saslUsers } = this.#options;
    return saslUsers.size === 0 ? null : new SaslServer(CLIENT_SERVICE, saslUsers, this.#random);
  }

  /** Returns `known` plus the identity that a credential proves, or null if it is rejected. See {@link with}. */
  prove(
    scheme: string,
    credential: Octets | null,
    known: readonly Id[],
    client: ConnectedClient,
  ): readonly Id[] | null {
    // A client already has the identity of its address.
    if (scheme === 'ip') return known;
    if (credential === null) return null;
    const { digestHash, schemes } = this.#options;
    const id =
      scheme === 'digest'
        ? digestIdBy(digestHash, octetsToText(credential))
        : schemes.get(scheme)?.authenticate(credential, client);
    return id === undefined || id === null ? null : this.with(known, { scheme, id });
  }

  /**
   * Like {@link prove}, for the `user:password` of a user in `saslUsers`. It serves HTTP, which has no SASL exchange.
   * The user name ends at the first colon.
   */
  proveSaslPassword(credential: Octets, known: readonly Id[]): readonly Id[] | null {
    const [, user = '', password = ''] = /^([^:]*):(.*)$/s.exec(octetsToText(credential)) ?? [];
    const expected = this.#options.saslUsers.get(user);
    // An unknown user takes as long as a wrong password.
    return isSameSecret(password, expected ?? '') && expected !== undefined
      ? this.with(known, { scheme: 'sasl', id: user })
      : null;
  }

  /**
   * Returns `known` plus `id`, or `known` itself if it has that identity. Null if that exceeds the limits, which exist
   * because the identities are sent to the leader with every write and every ACL check iterates over them.
   */
  with(known: readonly Id[], id: Id): readonly Id[] | null {
    const proven = hasId(this.#options.superUsers, id) ? [{ scheme: 'super', id: '' }, id] : [id];
    const fresh = proven.filter((one) => !hasId(known, one));
    // A new list, because requests in flight still refer to the old one.
    const all = fresh.length === 0 ? known : [...known, ...fresh];
    let chars = 0;
    for (const one of all) chars += one.id.length;
    return all.length > MAX_IDENTITIES || chars > MAX_IDENTITY_CHARS ? null : all;
  }

  /** Whether this scheme is among `enforceAuthSchemes`. */
  requiresScheme(scheme: string): boolean {
    return this.#options.enforceAuthSchemes.includes(scheme);
  }

  /** Whether a client with these identities can make requests. `hasSecret`: it has proved a `clientSecret`. */
  admits(ids: readonly Id[], hasSecret: boolean): boolean {
    const schemes = this.#admitting;
    return schemes.length === 0 || (hasSecret && this.hasSecrets) || ids.some(({ scheme }) => schemes.includes(scheme));
  }

  /** Whether `clientSecret` keeps this client from sessions and reports, unless it goes on to authenticate. */
  isStranger(ids: readonly Id[], hasSecret: boolean): boolean {
    return this.hasSecrets && !this.admits(ids, hasSecret);
  }
}

/** The log line that tells an operator that a secret cannot be removed yet. */
export const laterSecretText = (client: string, index: number): string =>
  `${client} uses secret ${index + 1} of clientSecret, not the first`;

const hasId = (ids: readonly Id[], { scheme, id }: Id): boolean =>
  ids.some((other) => other.scheme === scheme && isSameSecret(other.id, id));

/**
 * Identities as their owner sees them: a digest is reduced to the user's name
 * (docs/internals/protocol/client-port.md#requests-and-replies, whoAmI).
 */
export const namesOf = (ids: readonly Id[]): Id[] =>
  ids.map((id) => (id.scheme === 'digest' ? { ...id, id: id.id.replace(/:.*/s, '') } : id));
