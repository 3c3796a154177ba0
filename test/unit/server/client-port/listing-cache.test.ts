import { expect, it, vi } from 'vitest';
import { readNames } from '../../../../src/io/wire/client-replies.ts';
import { JuteReader, JuteWriter } from '../../../../src/io/wire/jute.ts';
import { ListingCache } from '../../../../src/server/client-port/listing-cache.ts';
import { create, del, Rig } from '../../tree/support.ts';

function rigWith(directories, nameLength, share = Infinity) {
  const rig = new Rig();
  for (const path of directories) {
    rig.run(create(path));
    for (let i = 0; i < 100; i++) rig.run(create(`${path}/${`${i}`.padStart(nameLength, '0')}`));
  }
  const cache = new ListingCache(rig.tree, share);
  const list = (path) => {
    const w = new JuteWriter();
    cache.write(w, rig.tree.table.find(path), rig.tree.exists(path));
    return readNames(new JuteReader(w.copy()));
  };
  return { rig, list, walks: vi.spyOn(rig.tree.table, 'childNames') };
}

it('encodes a list once for each change of the children', () => {
  const { rig, list, walks } = rigWith(['/a'], 2);
  expect(list('/a')).toEqual(list('/a'));
  expect(walks).toHaveBeenCalledTimes(1);
  rig.run({ op: 14, ops: [del('/a/07'), create('/a/new')] });
  expect(list('/a')).toEqual(rig.tree.getChildren('/a'));
  expect(list('/a')).toContain('new');
});

it('evicts the least recently used list when it is full', () => {
  const { list, walks } = rigWith(['/a', '/b', '/c'], 60_000);
  for (const path of ['/a', '/b', '/a', '/c', '/a']) list(path);
  expect(walks).toHaveBeenCalledTimes(3);
  list('/b');
  expect(walks).toHaveBeenCalledTimes(4);
});

it('keeps the newest list, even if that is larger than the cache', () => {
  const { list, walks } = rigWith(['/a', '/b'], 2, 100);
  for (const path of ['/a', '/a', '/b', '/b', '/a']) list(path);
  expect(walks).toHaveBeenCalledTimes(3);
});

it('the tree walks many children once for each change, and gives each caller its own list', () => {
  const { rig } = rigWith(['/a'], 2);
  for (let i = 100; i < 1100; i++) rig.run(create(`/a/${i}`));
  const first = rig.tree.getChildren('/a');
  const reads = vi.spyOn(rig.tree.table, 'get');
  const expected = first.splice(0);
  expect(rig.tree.getChildren('/a')).toEqual(expected);
  expect(reads.mock.calls.length).toBeLessThan(10);
  rig.run(create('/a/new'));
  expect(rig.tree.getChildren('/a')).toEqual([...expected, 'new']);
  rig.run(del('/a/00'));
  expect(rig.tree.getChildren('/a')).toEqual([...expected.slice(1), 'new']);
});
