import { Perms } from '../model/codes.ts';
import type { Acl } from '../model/records.ts';

/**
 * Grants all permissions to every digest identity of the session that creates the znode, and none
 * to other sessions.
 */
export const CREATOR_ALL_ACL: readonly Acl[] = Object.freeze([
  Object.freeze({ perms: Perms.ALL, scheme: 'auth', id: '' }),
]);
