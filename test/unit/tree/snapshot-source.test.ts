import { expect, test } from 'vitest';
import { lastTimeOf } from '../../../src/tree/tree.ts';
import { create, dump, Rig, reload, text } from './support.ts';

test('a slice of a snapshot ends with a large znode, however many were asked for', () => {
  const rig = new Rig();
  for (let i = 0; i < 5; i++) rig.run(create(`/${i}`, { data: text('x'.repeat(200_000)) }));
  const source = rig.tree.openSnapshot();
  const paths = (): string[] => source.next(500).map(({ path }) => path);
  expect([paths(), paths()]).toEqual([['', '/4'], ['/3']]);
  source.close();
  expect(dump(reload(rig.tree))).toEqual(dump(rig.tree));
});

test('a tree from a snapshot knows the time of its last write', () => {
  const rig = new Rig();
  expect(lastTimeOf(rig.tree)).toBeUndefined();
  for (const [path, time] of Object.entries({ '/a': 9000, '/b': 5000 })) {
    const txn = rig.propose(create(path));
    rig.tree.apply({ ...txn, header: { ...txn.header, time } }, false);
  }
  const loaded = reload(rig.tree);
  loaded.setConfig(text(''), loaded.lastZxid.add(1), 7000);
  expect([lastTimeOf(rig.tree), lastTimeOf(loaded)]).toEqual([5000, 5000]);
});
