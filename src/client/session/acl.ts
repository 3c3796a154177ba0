import { Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';

/**
 * An ACL that grants all permissions to the authenticated identities of the session that sets it, and none to anyone
 * else. The server replaces its scheme `auth` with those identities, and rejects it with INVALID_ACL if the session has
 * not authenticated.
 */
export const CREATOR_ALL_ACL: readonly Acl[] = Object.freeze([
  Object.freeze({ perms: Perms.ALL, scheme: 'auth', id: '' }),
]);
