import { expect, test } from 'vitest';
import { makeZxid, ZXID_NONE } from '../../../src/base/model/zxid.ts';
import { CONFIG_PATH } from '../../../src/tree/paths.ts';
import { ZnodeTree } from '../../../src/tree/tree.ts';
import { CommittedHistory } from '../../simulation/workload/committed.ts';
import { PersistentCheck } from '../../simulation/workload/watch-checks.ts';

test.each([
  ['/', true, 2, true],
  [CONFIG_PATH, false, 2, true],
  ['/', true, 1, false],
  ['/', false, 2, false],
  ['/a', true, 2, false],
])(
  'watch on %s (recursive: %s), new tree with the configuration of epoch %i: event due: %s',
  (path, recursive, epoch, isDue) => {
    for (const isDelivered of [true, false]) {
      const violations = [];
      const report = (_rule, text) => violations.push(text);
      const committed = new CommittedHistory(() => 0, report);
      const show = (of) => {
        const tree = new ZnodeTree();
        tree.setConfig('', makeZxid(of, 0), 0);
        committed.shown(1, tree);
      };
      committed.booted(1);
      show(1);
      const owner = { life: committed.life(1), name: 'node 1', isOpen: () => true, isHeldBack: () => false };
      const check = new PersistentCheck(committed, report, owner, path, recursive);
      show(epoch);
      if (isDelivered) check.deliver({ type: 'dataChanged', path: CONFIG_PATH, zxid: ZXID_NONE });
      check.deliver({ type: 'overflow', path, zxid: ZXID_NONE });
      expect(violations.length === 0, violations.join()).toBe(isDelivered === isDue);
    }
  },
);
