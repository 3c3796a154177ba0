import { expect, test } from 'vitest';
import { checkedDefaultAcl } from '../../../../src/client/session/default-acl.ts';
import type { AclRules } from '../../../../src/tree/acl-schemes.ts';

const rules: AclRules = {
  superDigest: null,
  schemes: new Map([['badge', { isValid: (id) => /^\d+$/.test(id), matches: () => true }]]),
};
const badge = { perms: 31, scheme: 'badge', id: '7' };

test("in process a default ACL is checked with the node's providers", () => {
  expect(checkedDefaultAcl([badge], rules)).toEqual([badge]);
  expect(() => checkedDefaultAcl([badge, { ...badge, id: 'x' }], rules)).toThrow(
    'defaultAcl[1]: the id is not valid for scheme badge',
  );
  expect(() => checkedDefaultAcl([{ ...badge, scheme: 'digets' }], rules)).toThrow(
    'scheme "digets" is neither built in nor among',
  );
});

test('over the network other schemes are left to the servers', () => {
  expect(checkedDefaultAcl([badge], null)).toEqual([badge]);
});
