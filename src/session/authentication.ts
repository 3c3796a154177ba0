import type { ConnectedClient } from '../api/auth-provider.ts';
import { CLIENT_SERVICE } from '../auth/digest-md5.ts';
import { SaslServer, type SaslUsers } from '../auth/sasl-server.ts';
import { subjectOf } from '../auth/x509-subject.ts';
import type { Id } from '../model/records.ts';
import type { Random } from '../seams/random.ts';
import { digestIdBy, type Hash } from '../tree/digest-id.ts';
import { type Octets, octetsToText } from '../util/bytes.ts';
import { isSameSecret } from '../util/same-secret.ts';
import type { OwnScheme } from './own-scheme.ts';

/** Limits on the identities of one requester: their number, and their length in all. */
const MAX_IDENTITIES = 100;
const MAX_IDENTITY_CHARS = 10_000;

/** By what requesters prove who they are. */
export interface AuthenticationOptions {
  /** Empty: the server offers no SASL. */
  readonly saslUsers: SaslUsers;
  /** Of the scheme `digest`; undefined for SHA-1. */
  readonly digestHash?: Hash;
  /** Identities that pass every ACL. */
  readonly superUsers: readonly Id[];
  /** Schemes of the application. */
  readonly schemes: ReadonlyMap<string, OwnScheme>;
  /** A client needs an identity of one of these schemes. Empty: it needs none. */
  readonly enforceAuthSchemes: readonly string[];
}

/** Finds out who a requester is (docs/internals/protocol/access.md). */
export class Authentication {
  readonly #options: AuthenticationOptions;
  readonly #random: Random;

  constructor(options: AuthenticationOptions, random: Random) {
    this.#options = options;
    this.#random = random;
  }

  /** The identities that a client has without a request: its address, and its certificate's subject. */
  identitiesOf({ address, peerCertificate }: ConnectedClient): readonly Id[] {
    const ip = [{ scheme: 'ip', id: address }];
    if (peerCertificate === undefined) return ip;
    try {
      return this.with(ip, { scheme: 'x509', id: subjectOf(peerCertificate) }) ?? ip;
    } catch {
      // A subject that can't be read proves nothing.
      return ip;
    }
  }

  /** A login by SASL; null if the server offers none. */
  login(): SaslServer | null {
    const { saslUsers } = this.#options;
    return saslUsers.size === 0 ? null : new SaslServer(CLIENT_SERVICE, saslUsers, this.#random);
  }

  /**
   * `known` and the identity that a credential proves, or null if it proves none. See {@link with}.
   */
  prove(
    scheme: string,
    credential: Octets | null,
    known: readonly Id[],
    client: ConnectedClient,
  ): readonly Id[] | null {
    // A requester has the identity of its address from the start.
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
   * The same for `user:password` of a user in `saslUsers`, for HTTP, which has no SASL exchange. The
   * user's name ends at the first colon.
   */
  proveSaslPassword(credential: Octets, known: readonly Id[]): readonly Id[] | null {
    const [, user = '', password = ''] = /^([^:]*):(.*)$/s.exec(octetsToText(credential)) ?? [];
    const expected = this.#options.saslUsers.get(user);
    // An unknown user costs the same time as a wrong password.
    return isSameSecret(password, expected ?? '') && expected !== undefined
      ? this.with(known, { scheme: 'sasl', id: user })
      : null;
  }

  /**
   * `known` and `id`; the same list if it has the identity. Null beyond the limits: the identities
   * travel to the leader with every write, and every check goes through them all.
   */
  with(known: readonly Id[], id: Id): readonly Id[] | null {
    const proven = hasId(this.#options.superUsers, id) ? [{ scheme: 'super', id: '' }, id] : [id];
    const fresh = proven.filter((one) => !hasId(known, one));
    // A new list, because requests under way keep the old one.
    const all = fresh.length === 0 ? known : [...known, ...fresh];
    let chars = 0;
    for (const one of all) chars += one.id.length;
    return all.length > MAX_IDENTITIES || chars > MAX_IDENTITY_CHARS ? null : all;
  }

  /** Whether an identity of this scheme is among those that a client needs. */
  needs(scheme: string): boolean {
    return this.#options.enforceAuthSchemes.includes(scheme);
  }

  /** Whether a client with these identities may make requests. */
  admits(ids: readonly Id[]): boolean {
    const { enforceAuthSchemes } = this.#options;
    return enforceAuthSchemes.length === 0 || ids.some(({ scheme }) => enforceAuthSchemes.includes(scheme));
  }
}

const hasId = (ids: readonly Id[], { scheme, id }: Id): boolean =>
  ids.some((other) => other.scheme === scheme && isSameSecret(other.id, id));

/**
 * Identities as their owner sees them: a digest is reduced to the user's name
 * (docs/internals/protocol/client-port.md#requests-and-replies, whoAmI).
 */
export const namesOf = (ids: readonly Id[]): Id[] =>
  ids.map((id) => (id.scheme === 'digest' ? { ...id, id: id.id.replace(/:.*/s, '') } : id));
