import { inspect } from 'node:util';
import { expect, test } from 'vitest';
import { createEnsembleNode, digestId, memoryStorage } from '../../../../src/index.ts';

test('logging a node shows its state, and none of its secrets', async () => {
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 2888, electionPort: 3888 }];
  await using node = createEnsembleNode({
    id: 1,
    servers,
    standalone: true,
    storage: memoryStorage(),
    superDigest: digestId('super:secret'),
  });
  await node.start();
  node.on('role', () => {});
  const shown = { id: 1, role: 'leading', leaderId: 1, epoch: node.epoch, serving: true };
  expect(JSON.parse(JSON.stringify(node))).toEqual(shown);
  expect(inspect(node)).toBe(inspect(shown));
});
