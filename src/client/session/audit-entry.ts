import type { AuditEntry } from '../../api/audit.ts';
import { CreateFlag, Perms } from '../../base/model/codes.ts';
import type { Acl, Id } from '../../base/model/records.ts';
import { printable } from '../../base/util/printable.ts';
import { hideDigests } from '../../tree/acl.ts';
import { namesOf } from './authentication.ts';

/** Pairs of name and value, separated by tabs. Control characters in values are escaped. */
export const auditLine = ({ command, ...entry }: AuditEntry): string =>
  Object.entries({ ...entry, operation: command ?? entry.operation })
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}=${printable(value)}`)
    .join('\t');

/** The names of a session's identities. */
export const usersIn = (ids: readonly Id[]): string =>
  namesOf(ids.filter(({ scheme }) => scheme !== 'super'))
    .map(({ id }) => id)
    .join();

const TYPES: Readonly<Record<number, string>> = {
  [CreateFlag.persistent]: 'persistent',
  [CreateFlag.ephemeral]: 'ephemeral',
  [CreateFlag.persistentSequential]: 'persistent_sequential',
  [CreateFlag.ephemeralSequential]: 'ephemeral_sequential',
  [CreateFlag.container]: 'container',
  [CreateFlag.persistentTtl]: 'persistent_with_ttl',
  [CreateFlag.persistentSequentialTtl]: 'persistent_sequential_with_ttl',
};
export const znodeType = (flags: number): string | undefined => TYPES[flags];

export const PERMISSION_LETTERS = [
  [Perms.CREATE, 'c'],
  [Perms.DELETE, 'd'],
  [Perms.READ, 'r'],
  [Perms.WRITE, 'w'],
  [Perms.ADMIN, 'a'],
] as const;

export const permissionsText = (perms: number): string =>
  PERMISSION_LETTERS.map(([bit, letter]) => (perms & bit ? letter : '')).join('');

/** An ACL as text. Digests are left out, because passwords can be guessed from them. */
export const aclText = (acl: readonly Acl[]): string =>
  hideDigests(acl)
    .map(({ scheme, id, perms }) => `${scheme}:${id}:${permissionsText(perms)}`)
    .join('');
