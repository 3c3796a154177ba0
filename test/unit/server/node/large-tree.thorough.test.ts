import { expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { createEnsembleNode, MemoryNetwork, memoryStorage, systemClock } from '../../../../src/index.ts';
import { ZnodeTable } from '../../../../src/tree/store/znode-table.ts';

test.each([
  [THRESHOLDS.largeTree + 1000, [0]],
  [2000, []],
])(
  'a learner knows before the first of %i znodes whether its tree will be large',
  async (znodes, wanted) => {
    const network = new MemoryNetwork(systemClock());
    const servers = [{ id: 1 }, { id: 2, role: 'observer' as const }].map((server) => ({
      ...server,
      host: `server${server.id}`,
      quorumPort: 1,
      electionPort: 2,
    }));
    const [leader, learner] = servers.map(({ id }) =>
      createEnsembleNode({ id, servers, transport: network.transport(), storage: memoryStorage(), commitLogCount: 1 }),
    );
    onTestFinished(async () => {
      vi.restoreAllMocks();
      await Promise.all([leader.stop(), learner.stop()]);
    });
    await leader.start();
    const session = await leader.openSession();
    for (let made = 0; made < znodes; made += 200) {
      await session.multi(
        Array.from({ length: 200 }, (_, i) => ({ type: 'create', path: `/${made + i}`, data: `${i}` })),
      );
    }
    const sizes: number[] = [];
    const { expectMany } = ZnodeTable.prototype;
    vi.spyOn(ZnodeTable.prototype, 'expectMany').mockImplementation(function (this: ZnodeTable) {
      sizes.push(this.size);
      expectMany.call(this);
    });
    await learner.start();
    expect(leader.metrics().snapshotsSent).toBe(1);
    expect(sizes).toEqual(wanted);
    expect(learner.tree.getAllChildrenNumber('/')).toBe(leader.tree.getAllChildrenNumber('/'));
    expect(learner.tree.getData('/1234')?.text()).toBe('34');
  },
  60_000,
);
