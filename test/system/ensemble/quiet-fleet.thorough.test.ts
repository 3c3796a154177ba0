import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, type Logger } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { SLOW_MACHINE } from '../../support/slow-machine.ts';
import { eventually } from '../../support/waiting.ts';

/* test/simulation/scenarios/warnings.long.test.ts has further deployments, but no real TLS handshakes. */

test('a fleet on real sockets warns of a failure, but not of its deployments', async () => {
  const root = temporaryDirectory('quiet-fleet');
  const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
  const warnings: string[] = [];
  const logger: Logger = (level, text, fields) => {
    if ((level === 'warn' || level === 'error') && !SLOW_MACHINE.test(text)) warnings.push(`${text} ${fields?.reason}`);
  };
  const secret = '9f8a7c6b5d4e3f2a1b0c9d8e7f6a5b4c';
  const start = (disk: string): Promise<EnsembleNode> =>
    createEnsembleNode({ secret, discover, logger, leaderTimeout: 3000, dataDir: join(root, disk) });
  const nodes = await Promise.all([0, 1, 2].map((i) => start(`old${i}`)));
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.stop()))));
  const healthy = () =>
    eventually('one failure is tolerated', () => nodes.every((node) => node.metrics().failuresTolerated === 1));
  await healthy();
  for (const disks of ['old', 'new']) {
    for (const i of nodes.keys()) {
      await nodes[i].shutdown();
      nodes[i] = await start(`${disks}${i}`);
      await healthy();
    }
  }
  expect(warnings).toEqual([]);

  const failed = nodes.find(({ role }) => role === 'leading')!;
  await failed.stop();
  await eventually('a warning', () => warnings.some((text) => text.startsWith(`autopilot: server ${failed.id} at `)));
});
