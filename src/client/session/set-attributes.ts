import type Long from 'long';
import type { CreateOptions } from '../../api/operations.ts';
import { ZabError } from '../../base/model/errors.ts';
import type { Acl, Id } from '../../base/model/records.ts';
import { hideDigests } from '../../tree/acl.ts';
import type { ZnodeMode } from '../../tree/create-mode.ts';

/* A `set` cannot change the mode, the TTL or the ACL of an existing znode, so it must find those that it names. */

/** An existing znode, as the session that sets it sees it. */
export interface ExistingZnode extends ZnodeMode {
  readonly acl: readonly Acl[];
  readonly owner: Long;
}

/** The session that sets it. */
export interface Setter {
  readonly session: Long;
  readonly identities: readonly Id[];
}

export const namesAttributes = ({ mode, acl }: CreateOptions): boolean => Boolean(mode ?? acl);

/** The error for a `set` whose options name what the znode lacks. */
export function attributeError(
  path: string,
  { mode, ttl, acl }: CreateOptions,
  found: ExistingZnode,
  setter: Setter,
): ZabError | undefined {
  const error = (what: string, advice: string): ZabError =>
    new ZabError(
      'NODE_EXISTS',
      `NODE_EXISTS ${path}: set cannot give an existing znode ${what}: ${advice}`,
      'not-done',
      path,
    );
  const replace = 'replace it with a multi of delete and create, or keep it with setData(path, data)';
  if (mode && mode !== found.mode) return error(`the mode ${mode}`, replace);
  if (mode && ttl !== found.ttl) return error(`a ttl of ${ttl} instead of ${found.ttl} ms`, replace);
  if (mode === 'ephemeral' && !found.owner.equals(setter.session))
    return error('another owner', 'take it over from the other session with new Registration(session, path, data)');
  if (acl && !isStoredForm(found.acl, acl, setter.identities))
    return error('another ACL', 'call setAcl(path, acl) first, or keep its ACL with setData(path, data)');
  return undefined;
}

/** A server stores the requester's identities in place of `auth`, and a client knows only the names of its digests. */
function isStoredForm(stored: readonly Acl[], requested: readonly Acl[], identities: readonly Id[]): boolean {
  const proven = identities.filter(({ scheme }) => scheme !== 'ip' && scheme !== 'super');
  const wanted = requested.flatMap((entry) =>
    entry.scheme === 'auth' ? hideDigests(proven.map((own) => ({ ...own, perms: entry.perms }))) : entry,
  );
  const isIn = (acl: readonly Acl[]) => (entry: Acl) => acl.some((other) => isSame(entry, other));
  return stored.length <= wanted.length && stored.every(isIn(wanted)) && wanted.every(isIn(stored));
}

function isSame(a: Acl, b: Acl): boolean {
  const [hiddenA, hiddenB] = hideDigests([a, b]);
  return a.perms === b.perms && a.scheme === b.scheme && (a.id === b.id || a.id === hiddenB.id || hiddenA.id === b.id);
}
