import { Perms } from '../../base/model/codes.ts';
import type { Acl } from '../../base/model/records.ts';
import { show } from '../../base/validation/values.ts';
import { BUILT_IN_SCHEMES, isOpenList, isValidId, OPEN_ACL } from '../../tree/acl.ts';
import { type AclRules, PLAIN_RULES } from '../../tree/acl-schemes.ts';
import { badArgument } from './arguments.ts';
import { checkedAcl } from './operations.ts';

/**
 * Returns a validated copy of the session option `defaultAcl`. Throws BAD_ARGUMENTS for an ACL with which every create
 * would fail. `rules` is null over the network, where only the servers know the custom schemes.
 */
export function checkedDefaultAcl(given: readonly Acl[] | undefined, rules: AclRules | null): readonly Acl[] {
  if (given === undefined) return OPEN_ACL;
  const acl = checkedAcl(given, undefined, 'option defaultAcl: ');
  if (acl.length === 0) throw badArgument('option defaultAcl: the ACL must have at least one entry');
  for (const [index, entry] of acl.entries()) {
    const problem = problemOf(entry, rules);
    if (problem !== null) throw badArgument(`option defaultAcl[${index}]: ${problem}`);
  }
  return isOpenList(acl) ? OPEN_ACL : acl;
}

/** The message omits the id, which might be a password passed in place of its digest. */
function problemOf({ perms, scheme, id }: Acl, rules: AclRules | null): string | null {
  if ((perms & ~Perms.ALL) !== 0) return `perms must be from 0 to ${Perms.ALL}, not ${perms}`;
  if (scheme === 'auth') return null;
  if (!BUILT_IN_SCHEMES.includes(scheme) && !rules?.schemes.has(scheme)) {
    return rules === null && scheme !== ''
      ? null
      : `scheme ${show(scheme)} is neither built in nor among the authProviders`;
  }
  return isValidId(scheme, id, rules ?? PLAIN_RULES) ? null : `the id is not valid for scheme ${scheme}`;
}
