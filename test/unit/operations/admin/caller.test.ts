import { expect, it, vi } from 'vitest';
import { Caller } from '../../../../src/operations/admin/caller.ts';

it('whether a deep path of a watch is visible depends only on the ancestors that exist', () => {
  const readable: Record<string, boolean> = { '/': true, '/open': true, '/closed': false };
  const permitsAt = vi.fn((path: string): boolean | undefined => readable[path]);
  const canSee = (top: string): boolean => Caller.prototype.canSee.call({ permitsAt }, top + '/a'.repeat(1000));
  expect([canSee('/open'), canSee('/closed')]).toEqual([true, false]);
  expect(permitsAt.mock.calls.length).toBeLessThan(10);
});
