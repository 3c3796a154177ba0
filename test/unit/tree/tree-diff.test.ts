import { describe, expect, it } from 'vitest';
import type { ZnodeTree } from '../../../src/tree/tree.ts';
import { TreeComparison } from '../../../src/tree/tree-comparison.ts';
import { diffZnode } from '../../../src/tree/tree-diff.ts';
import { mulberry } from './monkey.ts';
import { create, del, Rig, reload, set } from './support.ts';

const NAMES = ['', 'created', 'deleted', 'data', 'children'];

function diff(before: ZnodeTree, after: ZnodeTree, path: string): string[] {
  const out: string[] = [];
  diffZnode(before.table, after.table, path, (type, at) => out.push(`${NAMES[type]} ${at}`));
  return out;
}

function told(comparison: TreeComparison): string[] {
  const out: string[] = [];
  comparison.tell((type, at) => out.push(`${NAMES[type]} ${at}`));
  return out;
}

/** A tree, and the same after `change`. */
function pair(change: (rig: Rig) => void): [ZnodeTree, ZnodeTree] {
  const rig = new Rig();
  for (const path of ['/a', '/a/b', '/a/b/c', '/a/d', '/e']) rig.run(create(path));
  const before = reload(rig.tree);
  change(rig);
  return [before, rig.tree];
}

describe('a comparison of trees', () => {
  it('finds nothing between equal trees', () => {
    const [before, after] = pair(() => {});
    expect(told(TreeComparison.of(before.table, after.table))).toEqual([]);
  });

  it('reports a parent first, even if it changes after the snapshot', () => {
    const rig = new Rig();
    for (const path of ['/a', '/a/b']) rig.run(create(path));
    const before = reload(rig.tree);
    for (const record of [set('/a', 'y'), create('/a/b/c')]) rig.run(record);
    const after = reload(rig.tree, 1000, () => {}, before);
    after.apply(rig.propose(set('/a/b', 'late')), false);
    expect(told(after.comparison!)).toEqual(['data /a', 'data /a/b', 'created /a/b/c']);
  });

  it('reports deletions bottom-up, then the rest top-down', () => {
    const [before, after] = pair((rig) => {
      for (const path of ['/a/b/c', '/a/b']) rig.run(del(path));
      rig.run(set('/a', 'x'));
      rig.run(create('/a/n'));
      rig.run(create('/a/n/m'));
      rig.run(del('/a/d'));
      rig.run(create('/a/d'));
    });
    const lines = told(TreeComparison.of(before.table, after.table));
    expect(lines.slice(0, 3)).toEqual(['deleted /a/b/c', 'deleted /a/d', 'deleted /a/b']);
    expect(lines.slice(3).sort()).toEqual(['created /a/d', 'created /a/n', 'created /a/n/m', 'data /a']);
    expect(lines.indexOf('created /a/n')).toBeLessThan(lines.indexOf('created /a/n/m'));
    expect(told(TreeComparison.of(after.table, before.table)).slice(0, 3)).toEqual([
      'deleted /a/n/m',
      'deleted /a/n',
      'deleted /a/d',
    ]);
  });

  it('finds the same while the new tree is loaded and changed', () => {
    for (let seed = 1; seed <= 200; seed++) {
      const random = mulberry(seed);
      const rig = new Rig();
      const change = () => {
        const path = `/${'abc'[random(3)]}${random(2) === 0 ? '' : `/${'de'[random(2)]}`}`;
        rig.run([create(path), del(path), set(path, 'x')][random(3)]);
      };
      const trees = Array.from({ length: 3 }, () => {
        for (let i = random(20); i > 0; i--) change();
        return { tree: reload(rig.tree), at: rig.log.length };
      });
      const before = trees[random(3)].tree;
      const { tree, at } = trees[random(2)];
      const after = reload(tree, 1 + random(4), () => {}, before);
      for (const txn of rig.log.slice(at, at + random(30))) after.apply(txn, false);
      const lines = told(after.comparison!);
      expect(new Set(lines).size, `seed ${seed}`).toBe(lines.length);
      expect(lines.sort(), `seed ${seed}`).toEqual(told(TreeComparison.of(before.table, after.table)).sort());
    }
  });
});

describe('the difference of one znode', () => {
  it('is nothing between equal trees', () => {
    const [before, after] = pair(() => {});
    for (const path of ['/', '/a', '/none']) expect(diff(before, after, path)).toEqual([]);
  });

  it('is about its own path only, children included', () => {
    const [before, after] = pair((rig) => {
      rig.run(set('/a', 'x'));
      rig.run(create('/a/n'));
      rig.run(set('/a/b', 'x'));
      rig.run(del('/e'));
      rig.run(create('/new'));
      rig.run(create('/new/c'));
    });
    expect(diff(before, after, '/a')).toEqual(['data /a', 'children /a']);
    expect(diff(before, after, '/a/b')).toEqual(['data /a/b']);
    expect(diff(before, after, '/e')).toEqual(['deleted /e']);
    expect(diff(before, after, '/new')).toEqual(['created /new', 'children /new']);
    expect(diff(after, before, '/new')).toEqual(['deleted /new']);
    expect(diff(after, before, '/a')).toEqual(['data /a', 'children /a']);
  });

  it('recognises a recreated znode', () => {
    const [before, after] = pair((rig) => {
      rig.run(del('/e'));
      rig.run(create('/e'));
    });
    expect(diff(before, after, '/e')).toEqual(['deleted /e', 'created /e']);
  });
});
