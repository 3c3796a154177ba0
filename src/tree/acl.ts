import { Perms } from '../base/model/codes.ts';
import type { Acl, Id } from '../base/model/records.ts';
import { isSameSecret } from '../base/util/same-secret.ts';
import { type AclRules, isDistinguishedName, isSaslName, PLAIN_RULES } from './acl-schemes.ts';

/** world:anyone with every permission. */
export const OPEN_ACL: readonly Acl[] = Object.freeze([
  Object.freeze({ perms: Perms.ALL, scheme: 'world', id: 'anyone' }),
]);
/** world:anyone may read: the ACL of /zookeeper/config. */
export const READ_ACL: readonly Acl[] = Object.freeze([
  Object.freeze({ perms: Perms.READ, scheme: 'world', id: 'anyone' }),
]);
/** Represents an unknown list: it permits nothing. */
export const CLOSED_ACL: readonly Acl[] = Object.freeze([Object.freeze({ perms: 0, scheme: 'world', id: 'anyone' })]);

/** An independent copy of `acl`, which all znodes with an equal list share. */
export const copyOfAcl = (acl: readonly Acl[]): Acl[] => acl.map(({ perms, scheme, id }) => ({ perms, scheme, id }));

const isWorld = (id: Id): boolean => id.scheme === 'world' && id.id === 'anyone';

/** Whether `acl` is just world:anyone with every permission. */
export const isOpenList = (acl: readonly Acl[]): boolean =>
  acl === OPEN_ACL || (acl.length === 1 && acl[0].perms === Perms.ALL && isWorld(acl[0]));

/** The permissions that a list gives to every client. */
export function worldPerms(acl: readonly Acl[]): number {
  let perms = 0;
  for (const entry of acl) if (isWorld(entry)) perms |= entry.perms;
  return perms;
}

/**
 * Whether one of `ids` has a permission of the mask `perm` under `acl` (docs/internals/protocol/access.md).
 * An id of scheme `super`, or the digest id `superDigest`, has all. An empty list allows
 * everything, as in ZooKeeper.
 */
export function checkAcl(
  acl: readonly Acl[],
  perm: number,
  ids: readonly Id[],
  rules: AclRules = PLAIN_RULES,
): boolean {
  if (acl.length === 0 || isSuper(ids, rules.superDigest)) return true;
  for (const entry of acl) {
    if ((entry.perms & perm) === 0) continue;
    if (isWorld(entry)) return true;
    for (const id of ids) {
      if (id.scheme === entry.scheme && matches(entry.scheme, id.id, entry.id, rules)) return true;
    }
  }
  return false;
}

/** Whether `ids` bypass all checks. */
export function isSuper(ids: readonly Id[], superDigest: string | null): boolean {
  for (const id of ids) {
    if (id.scheme === 'super' || (superDigest !== null && id.scheme === 'digest' && isSameSecret(id.id, superDigest)))
      return true;
  }
  return false;
}

function matches(scheme: string, id: string, expression: string, { schemes }: AclRules): boolean {
  switch (scheme) {
    case 'digest':
      return isSameSecret(id, expression);
    case 'x509':
      return id === expression;
    case 'sasl':
      // As in ZooKeeper, the user `super` may do what any other user may.
      return id === expression || id === 'super';
    case 'ip':
      return ipMatches(id, expression);
    default:
      return schemes.get(scheme)?.matches(id, expression) ?? false;
  }
}

/** How many bytes the entries that replace `auth` can add to a transaction. */
export interface AclBudget {
  bytes: number;
}

/**
 * A requested list as it is stored (docs/internals/protocol/access.md): without duplicates, and with the requester's
 * own ids in place of `auth`. Null if the list is malformed (-114) or exceeds the budget. The result shares nothing
 * with `requested`.
 */
export function fixAcl(
  requested: readonly Acl[] | null,
  auth: readonly Id[],
  budget?: AclBudget,
  rules: AclRules = PLAIN_RULES,
): readonly Acl[] | null {
  if (requested === null || requested.length === 0) return null;
  if (isOpenList(requested)) return OPEN_ACL;
  const out: Acl[] = [];
  const seen = new Set<string>();
  for (const { perms, scheme, id } of requested) {
    const spelling = `${perms} ${scheme.length} ${scheme}${id}`;
    if (seen.has(spelling)) continue;
    seen.add(spelling);
    if (scheme === 'auth') {
      const before = out.length;
      for (const own of auth) {
        if (!provesIdentity(own.scheme, rules)) continue;
        if (budget !== undefined && (budget.bytes -= 12 + 3 * (own.scheme.length + own.id.length)) < 0) return null;
        out.push({ perms, scheme: own.scheme, id: own.id });
      }
      if (out.length === before) return null;
    } else {
      if (!isValidId(scheme, id, rules)) return null;
      out.push({ perms, scheme, id });
    }
  }
  return out;
}

/** Whether the scheme proves an identity, and not only an address. */
const provesIdentity = (scheme: string, { schemes }: AclRules): boolean =>
  scheme === 'digest' || scheme === 'x509' || scheme === 'sasl' || schemes.has(scheme);

/** The schemes that need no provider, besides `auth`. */
export const BUILT_IN_SCHEMES: readonly string[] = ['world', 'digest', 'ip', 'x509', 'sasl'];

/** Whether this id is valid in an ACL. */
export function isValidId(scheme: string, id: string, { schemes }: AclRules): boolean {
  switch (scheme) {
    case 'world':
      return id === 'anyone';
    case 'digest':
      // Exactly two parts; empty parts at the end do not count as parts.
      return /^[^:]*:[^:]+:*$/.test(id);
    case 'ip':
      return parseNetwork(id) !== null;
    case 'x509':
      return isDistinguishedName(id);
    case 'sasl':
      return isSaslName(id);
    default:
      return schemes.get(scheme)?.isValid(id) ?? false;
  }
}

/**
 * The list as a client without ADMIN may see it, with the hashes of digest ids hidden
 * (docs/internals/protocol/znodes.md#checks-of-a-request).
 */
export function hideDigests(acl: readonly Acl[]): readonly Acl[] {
  return acl.map((entry) => {
    if (entry.scheme !== 'digest') return entry;
    const colon = entry.id.indexOf(':');
    return { ...entry, id: `${colon === -1 ? entry.id : entry.id.slice(0, colon)}:x` };
  });
}

// ---- scheme ip ----

/** Whether the address `id` lies in the network `address` or `address/bits`. */
export function ipMatches(id: string, expression: string): boolean {
  const network = parseNetwork(expression);
  const address = parseAddress(id);
  if (network === null || address === null || address.length !== network.bytes.length) return false;
  for (let i = 0, left = network.bits; left > 0; i++, left -= 8) {
    const mask = left >= 8 ? 0xff : 0xff & (0xff << (8 - left));
    if (((address[i] ^ network.bytes[i]) & mask) !== 0) return false;
  }
  return true;
}

function parseNetwork(text: string): { bytes: Uint8Array; bits: number } | null {
  const slash = text.indexOf('/');
  const bytes = parseAddress(slash === -1 ? text : text.slice(0, slash));
  if (bytes === null) return null;
  if (slash === -1) return { bytes, bits: bytes.length * 8 };
  const digits = text.slice(slash + 1);
  if (!/^\d{1,3}$/.test(digits) || Number(digits) > bytes.length * 8) return null;
  return { bytes, bits: Number(digits) };
}

/**
 * 4 or 16 bytes; null when `text` is not an address. An IPv4 address in IPv6 form (`::ffff:1.2.3.4`) is returned as
 * IPv4.
 */
export function parseAddress(text: string): Uint8Array | null {
  return text.includes(':') ? parseV6(text) : parseV4(text);
}

function parseV4(text: string): Uint8Array | null {
  const parts = text.split('.');
  if (parts.length !== 4) return null;
  const out = new Uint8Array(4);
  for (let i = 0; i < 4; i++) {
    if (!/^\d{1,3}$/.test(parts[i]) || Number(parts[i]) > 255) return null;
    out[i] = Number(parts[i]);
  }
  return out;
}

function parseV6(text: string): Uint8Array | null {
  let address = text.includes('%') ? text.slice(0, text.indexOf('%')) : text;
  const tail = address.slice(address.lastIndexOf(':') + 1);
  if (tail.includes('.')) {
    const v4 = parseV4(tail);
    if (v4 === null) return null;
    const hex = (at: number) => ((v4[at] << 8) | v4[at + 1]).toString(16);
    address = `${address.slice(0, address.length - tail.length)}${hex(0)}:${hex(2)}`;
  }
  const halves = address.split('::');
  if (halves.length > 2) return null;
  const head = halves[0] === '' ? [] : halves[0].split(':');
  const rest = halves.length === 1 || halves[1] === '' ? [] : halves[1].split(':');
  const missing = 8 - head.length - rest.length;
  if (halves.length === 1 ? missing !== 0 : missing < 1) return null;
  const groups = [...head, ...new Array<string>(missing).fill('0'), ...rest];
  const out = new Uint8Array(16);
  for (let i = 0; i < 8; i++) {
    if (!/^[0-9a-f]{1,4}$/i.test(groups[i])) return null;
    const value = Number.parseInt(groups[i], 16);
    out[2 * i] = value >>> 8;
    out[2 * i + 1] = value;
  }
  const mapped = out.subarray(0, 10).every((b) => b === 0) && out[10] === 0xff && out[11] === 0xff;
  return mapped ? out.slice(12) : out;
}
