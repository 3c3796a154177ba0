import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { connect, createEnsembleNode } from '../../../../src/index.ts';
import { ProcessMemory } from '../../../../src/nodejs/host-memory.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

const LARGE = Buffer.alloc(900_000);

test('a request beyond the share of all clients closes its connection only if memory runs out', async () => {
  const call = (session) => session.setData('/large', LARGE);
  THRESHOLDS.accountBytes = 1 << 20;
  vi.spyOn(ProcessMemory.prototype, 'spare').mockReturnValue(0);
  const isExhausted = vi.spyOn(ProcessMemory.prototype, 'isExhausted').mockReturnValue(false);
  const dataDir = temporaryDirectory('port');
  const node = await createEnsembleNode({ dataDir, clientHost: '127.0.0.1', clientPort: 0, logger: () => {} });
  onTestFinished(() => node.stop());
  await using greedy = await connect(`127.0.0.1:${node.ports.client}`);
  await using modest = await connect(`127.0.0.1:${node.ports.client}`);
  await greedy.create('/large', LARGE);
  await Promise.all(Array.from({ length: 10 }, () => call(greedy)));

  isExhausted.mockReturnValue(true);
  expect((await greedy.getData('/large')).data).toHaveLength(LARGE.length);
  await expect(call(greedy)).rejects.toMatchObject({ code: 'CONNECTION_LOSS' });
  // The closed connection has returned what it held.
  await modest.create('/small', Buffer.alloc(20_000));
  expect((await modest.getData('/small')).data).toHaveLength(20_000);
});
