import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { configFromZooCfg, createEnsembleNode } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

test('the options of a zoo.cfg start a replica in a thread', async () => {
  const [dataDir, [port]] = [temporaryDirectory('thread'), await freePorts(1)];
  const file = join(dataDir, 'zoo.cfg');
  const lines = [`dataDir=${dataDir}`, `clientPort=${port}`, 'clientPortAddress=127.0.0.1', 'admin.enableServer=false'];
  writeFileSync(file, lines.join('\n'));
  const { options } = await configFromZooCfg(file);
  await using node = await createEnsembleNode({ ...options, thread: true });
  await node.start();
  await node.session.create('/a', 'stored');
  expect((await node.session.getData('/a')).text()).toBe('stored');
});
