import { expect, test, vi } from 'vitest';
import type { SnapshotSource } from '../../../../src/base/model/records.ts';
import { createEnsembleNode, memoryStorage } from '../../../../src/index.ts';
import type { Done } from '../../../../src/seams/storage.ts';

test.each([
  ['saveSnapshot', 'writing a snapshot failed: full'],
  ['purge', 'purging old snapshots failed: full'],
] as const)('a failure of %s is logged, unless a stop has cancelled it', async (method, warning) => {
  const [storage, logger] = [memoryStorage(), vi.fn()];
  const node = await createEnsembleNode({ storage, logger, snapCount: 10 });
  const pending: Done[] = [];
  vi.spyOn(storage, method).mockImplementation((given: SnapshotSource | number, done: Done) => {
    if (typeof given === 'object') given.close();
    pending.push(done);
  });
  const close = storage.close.bind(storage);
  vi.spyOn(storage, 'close').mockImplementation((done) => {
    pending.pop()!(new Error('the store is closed'));
    close(done);
  });
  const writeUntilCalled = async (): Promise<void> => {
    while (pending.length === 0) await node.session.set('/key', '');
  };
  await writeUntilCalled();
  pending.pop()!(new Error('full'));
  await writeUntilCalled();
  await node.stop();
  expect(logger.mock.calls.map(([, text]) => text).filter((text) => text.includes('failed'))).toEqual([warning]);
});
