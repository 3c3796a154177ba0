import { expect, test, vi } from 'vitest';
import { internalsOf } from '../../../../src/client/session/internals.ts';
import { createEnsembleNode, memoryStorage } from '../../../../src/index.ts';
import { Group } from '../../../../src/recipes/index.ts';

test.each([
  [true, true, 'QUOTA_EXCEEDED'],
  [true, false, 400],
  [false, true, 400],
])('the load of a group that is large (%s) in exhausted memory (%s) ends with %s', async (isLarge, isFull, ending) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { session } = node;
  await Promise.all(Array.from({ length: 400 }, (_, i) => session.set(`/group/${i}`, '')));
  const { account } = internalsOf(session);
  vi.spyOn(account, 'isLarge').mockReturnValue(isLarge);
  using _spy = vi.spyOn(account.memory, 'isExhausted').mockReturnValue(isFull);
  await using group = new Group(session, '/group').on('failed', () => {});
  const loaded = group.ready().then(() => group.members.length);
  expect(await loaded.catch(({ code }) => code)).toBe(ending);
});
