import { expect, it } from 'vitest';
import type { PendingTree } from '../../../src/tree/pending-tree.ts';
import { callRequest } from '../../../src/tree/procedure-call.ts';
import { ZnodeTree } from '../../../src/tree/tree.ts';
import { Monkey, mulberry } from './monkey.ts';
import { Rig } from './support.ts';

const NAMES = ['a', 'b', 'c'];
/** Every path that the monkey may write, but for sequential ones, which are found as children. */
const PATHS = [
  '/',
  ...NAMES.flatMap((a) => [`/${a}`, ...NAMES.flatMap((b) => [`/${a}/${b}`, ...NAMES.map((c) => `/${a}/${b}/${c}`)])]),
];

/** What a tree shows at a path, in a form that can be compared. */
function look(tree: PendingTree | ZnodeTree, path: string): unknown {
  const data = tree.getData(path);
  const acl = tree.getAcl(path);
  const stats = [data?.stat, tree.exists(path), acl?.stat].map((stat) => JSON.stringify(stat));
  return { stats, data: data?.octets, acl: acl?.acl, children: tree.getChildren(path)?.sort() };
}

it('shows the tree as it will be once everything proposed is applied', () => {
  let looks = 0;
  for (let seed = 1; seed <= 8; seed++) {
    const random = mulberry(seed);
    const monkey = new Monkey(random);
    /** Applies everything at once. */
    const ahead = new ZnodeTree({ digest: true });
    const run = (_call: unknown, _caller: unknown, tree: PendingTree) => {
      looks++;
      for (const path of PATHS) {
        const shown = look(tree, path);
        expect(shown, `${path} in seed ${seed}`).toEqual(look(ahead, path));
        for (const name of tree.getChildren(path) ?? []) {
          const child = `${path === '/' ? '' : path}/${name}`;
          expect(look(tree, child), `${child} in seed ${seed}`).toEqual(look(ahead, child));
        }
      }
      return { ops: [], answer: '{}' };
    };
    const rig = new Rig({ procedures: { run } });
    const catchUp = (): void => {
      for (const txn of rig.log.splice(0)) ahead.apply(txn, false);
    };
    for (let i = 0; i < 300; i++) {
      monkey.step(rig);
      catchUp();
      if (random(5) === 0) rig.propose(callRequest({ name: 'look', args: null }, true));
      catchUp();
      // Some stretches are pipelined deeply, some not at all.
      while (rig.outstanding > ((i >> 5) % 3) * 10) rig.commit(1);
    }
  }
  expect(looks).toBeGreaterThan(200);
});
