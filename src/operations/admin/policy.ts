import { Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';
import type { ServiceHost } from '../../server/node/service.ts';
import type { Caller } from './caller.ts';

/* Access policies for the routes of the HTTP ports (docs/reference/http.md#access). */

/** Why a request is rejected. */
export interface HttpRejection {
  readonly status: number;
  readonly error: string;
  /** The scheme of the credential to ask the user for. */
  readonly scheme?: 'secret' | undefined;
}

/** Returns why a caller cannot use a route, or undefined if it can. */
export type Policy = (caller: Caller, host: ServiceHost) => HttpRejection | undefined;

// Clients of ZooKeeper's admin server match the start of these three messages.
const MISSING = 'Auth info is missing for the command';
const REJECTED: HttpRejection = { status: 401, error: 'Not authenticated' };
const forbidden = (why: string): HttpRejection => ({ status: 403, error: `Not authorized: ${why}` });

/** For routes that reveal nothing about the tree or its clients. */
export const anyone: Policy = () => undefined;

/** For callers that the client port would accept. The route must still check the ACL of each znode. */
export const clients: Policy = (caller, { authentication }) => {
  if (caller.isRejected) return REJECTED;
  if (caller.lacksCertificate)
    return { status: 401, error: 'Not authenticated: this server requires a client certificate' };
  if (caller.isAdmitted) return undefined;
  const error = `Not authenticated: this server requires authentication (${authentication.requiredBy})`;
  return { status: 401, error, scheme: authentication.hasSecrets ? 'secret' : undefined };
};

/**
 * For the state of the server, which the client port reports by the four-letter word `word`. Where
 * clients must authenticate, that word has to be allowed, or the caller has to be a super user.
 */
export const operators =
  (word: string): Policy =>
  (caller, host) => {
    if (caller.isServerOpen || caller.canUseWord(word)) return undefined;
    const refusal = clients(caller, host);
    if (refusal !== undefined || caller.isSuper) return refusal;
    return forbidden(
      `this requires a super user, unless ${word} is in 4lw.commands.whitelist (option fourLetterWords)`,
    );
  };

/** Also admits a holder of the client secret. The route must hide from it what only operators can see. */
export const operatorsOrInsiders =
  (word: string): Policy =>
  (caller, host) =>
    (caller.secretIndex === undefined ? operators(word) : clients)(caller, host);

/** For a route that reads or replaces all znodes. As in ZooKeeper 3.9, it requires every permission on the root. */
const wholeTree =
  (suffices: (caller: Caller, acl: readonly Acl[]) => boolean, need: string): Policy =>
  (caller, host) => {
    if (!caller.hasCredentials) return { status: 401, error: MISSING };
    const refusal = clients(caller, host);
    if (refusal !== undefined) return refusal;
    if (!PERMISSIONS.every((perm) => caller.permitsAt('/', perm)))
      return forbidden('this requires every permission on /');
    return host.access.everyAcl((acl) => suffices(caller, acl))
      ? undefined
      : forbidden(`this requires a super user, or ${need}`);
  };

const PERMISSIONS: readonly number[] = [Perms.READ, Perms.WRITE, Perms.CREATE, Perms.DELETE, Perms.ADMIN];

/** A snapshot has the hashes of digest ids, which getAcl shows only with ADMIN. */
export const readersOfAll: Policy = wholeTree(
  (caller, acl) =>
    caller.permits(acl, Perms.READ) &&
    (caller.permits(acl, Perms.ADMIN) || acl.every(({ scheme }) => scheme !== 'digest')),
  'the permission to read every znode and its ACL',
);

export const ownersOfAll: Policy = wholeTree(
  (caller, acl) => PERMISSIONS.every((perm) => caller.permits(acl, perm)),
  'every permission on every znode',
);
