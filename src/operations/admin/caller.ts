import type { ConnectedClient } from '../../api/auth-provider.ts';
import type { Family } from '../../base/metrics/families.ts';
import { Perms } from '../../base/model/codes.ts';
import type { Acl, Id } from '../../base/model/records.ts';
import type { Octets } from '../../base/util/bytes.ts';
import type { Authentication } from '../../client/session/authentication.ts';
import { isAllowed, isPublic } from '../../server/client-port/four-letter.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import { CLOSED_ACL } from '../../tree/acl.ts';
import { parentsOf } from '../../tree/paths.ts';

/** The content of one `Authorization` header. */
export interface HttpCredential {
  readonly scheme: string;
  readonly secret: Octets | null;
}

/** What an HTTP request reveals about its sender. */
export interface RequestCredentials {
  readonly client: ConnectedClient;
  readonly credentials: readonly HttpCredential[];
}

/**
 * The sender of an HTTP request, with the rights that the client port gives to the same identities.
 * It decides through the client port's own `Authentication` and `Access`.
 */
export class Caller {
  readonly address: string;
  readonly ids: readonly Id[];
  /** Whether a credential was rejected. The caller then has only the identities of its connection. */
  readonly isRejected: boolean;
  /** Whether the caller has presented a credential or a certificate. */
  readonly hasCredentials: boolean;
  /** The position in `clientSecret` of the secret that it has presented. */
  readonly secretIndex: number | undefined;
  readonly #host: ServiceHost;
  readonly #needsCertificate: boolean;

  /** `needsCertificate`: every client port requires a client certificate. */
  constructor({ client, credentials }: RequestCredentials, host: ServiceHost, needsCertificate: boolean) {
    const own = host.authentication.identitiesOf(client);
    let secretIndex: number | undefined;
    const proven = credentials.reduce<readonly Id[] | null>((ids, one) => {
      const index = secretIndexIn(one, host.authentication);
      secretIndex ??= index;
      return index === undefined ? ids && prove(host.authentication, one, ids, client) : ids;
    }, own);
    this.address = client.address;
    this.ids = proven ?? own;
    this.isRejected = proven === null;
    this.secretIndex = this.isRejected ? undefined : secretIndex;
    this.hasCredentials = credentials.length > 0 || hasScheme(own, 'x509');
    this.#host = host;
    this.#needsCertificate = needsCertificate;
  }

  get isSuper(): boolean {
    return hasScheme(this.ids, 'super');
  }

  /** Whether the server accepts unauthenticated clients. */
  get isServerOpen(): boolean {
    return !this.#needsCertificate && this.#host.authentication.admits([], false);
  }

  /** Whether the caller lacks the certificate that the client ports require. A super user needs none. */
  get lacksCertificate(): boolean {
    return this.#needsCertificate && !this.isSuper && !hasScheme(this.ids, 'x509');
  }

  /** Whether the client port would accept its requests. */
  get isAdmitted(): boolean {
    return !this.lacksCertificate && this.#host.authentication.admits(this.ids, this.secretIndex !== undefined);
  }

  /** Whether the client port would serve it this four-letter word. Without `clientSecret`, that needs no authentication. */
  canUseWord(word: string): boolean {
    if (!isPublic(word) && this.#host.authentication.isStranger(this.ids, this.secretIndex !== undefined)) return false;
    return !this.lacksCertificate && isAllowed(word, this.#host.fourLetterWords, false);
  }

  /** Whether `acl` gives it a permission of the mask `perm`. */
  permits(acl: readonly Acl[], perm: number): boolean {
    return this.isAdmitted && this.#host.access.permitsBy(acl, perm, this.ids);
  }

  /** Like {@link permits}, for the current ACL of a znode. Undefined if the znode does not exist. */
  permitsAt(path: string, perm: number): boolean | undefined {
    return this.isAdmitted && this.#host.access.permits(path, perm, this.ids);
  }

  /** Whether the caller bypasses every ACL, even an unknown one. */
  get bypassesAcls(): boolean {
    return this.permits(CLOSED_ACL, Perms.ALL);
  }

  /**
   * Whether the caller can read the znode, if that exists, and list every ancestor, because a name can be a secret too.
   */
  canSee(path: string): boolean {
    // The path of a watch is not validated and can have any depth, so the search ends at the first missing znode.
    const closed = ['/', ...parentsOf(path), path].find((at) => this.permitsAt(at, Perms.READ) !== true);
    return closed === undefined || this.permitsAt(closed, Perms.READ) === undefined;
  }

  /** Omits the metrics that name top-level znodes, unless the caller can list those. */
  *visibleMetrics(families: Iterable<Family>): Generator<Family> {
    const seesNames = this.canUseWord('mntr') || this.canSee('/');
    for (const family of families) if (seesNames || !family.name.endsWith('_per_namespace')) yield family;
  }
}

const hasScheme = (ids: readonly Id[], wanted: string): boolean => ids.some(({ scheme }) => scheme === wanted);

/** The credential `secret` admits its sender, but is no identity. */
const secretIndexIn = ({ scheme, secret }: HttpCredential, authentication: Authentication): number | undefined =>
  scheme === 'secret' && secret !== null ? authentication.indexOfSecret(secret) : undefined;

/** `known` and the identity that a credential proves; null if it proves none. */
function prove(
  authentication: Authentication,
  { scheme, secret }: HttpCredential,
  known: readonly Id[],
  client: ConnectedClient,
): readonly Id[] | null {
  // As in ZooKeeper, this header only points to the certificate of the connection.
  if (scheme === 'x509') return hasScheme(known, scheme) ? known : null;
  if (scheme === 'sasl') return secret === null ? null : authentication.proveSaslPassword(secret, known);
  return authentication.prove(scheme, secret, known, client);
}
