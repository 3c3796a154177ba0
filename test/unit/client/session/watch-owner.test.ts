import { expect, test, vi } from 'vitest';
import { TreeEvents } from '../../../../src/client/session/tree-events.ts';
import { WatchOwner } from '../../../../src/client/session/watch-owner.ts';
import { Watches } from '../../../../src/client/session/watches.ts';

test('a read that is answered after the end of its session’s watches sets none', async () => {
  const watches = new Watches(new TreeEvents());
  const owner = new WatchOwner(watches, vi.fn());
  owner.once('data', '/a', vi.fn());
  owner.listen('/a', vi.fn(), undefined);
  expect(watches.size).toBe(2);
  owner.end();
  owner.once('data', '/a', vi.fn());
  owner.listen('/a', vi.fn(), undefined);
  const stream = owner.stream('/a', undefined);
  expect(watches.size).toBe(0);
  expect(await stream.next()).toEqual({ done: true, value: undefined });
});
