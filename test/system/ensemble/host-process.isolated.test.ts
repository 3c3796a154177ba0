import { closeSync, open, openSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, fileStorage } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { eventually, passes, within } from '../../support/waiting.ts';

/* What an application does to the process that it shares with its replica. */

const HOME = process.cwd();
let folder: string;
let node: EnsembleNode;
beforeEach(() => {
  folder = temporaryDirectory('host');
});
afterEach(async () => {
  process.chdir(HOME);
  await node.stop();
});

test.each([
  ['dataDir', () => ({ dataDir: 'data', dataLogDir: './log' })],
  ['fileStorage', () => ({ storage: fileStorage({ dataDir: 'data', dataLogDir: './log' }) })],
])('relative paths stay where they were after process.chdir, with %s', async (_, options) => {
  const servers = await loopbackServers(1);
  process.chdir(folder);
  node = createEnsembleNode({ id: 1, servers, ...options() });
  process.chdir(HOME);
  await node.start();
  await (await node.openSession()).create('/a');
  expect(readdirSync(join(folder, 'data/version-2'))).toContain('currentEpoch');
  expect(readdirSync(join(folder, 'log/version-2'))).toContain('log.100000001');
});

test.runIf(has('mkfifo'))(
  'a replica in a thread writes logs and snapshots while the thread pool is blocked',
  async () => {
    const dataDir = join(folder, 'data');
    process.chdir(folder);
    node = createEnsembleNode({
      id: 1,
      servers: await loopbackServers(1),
      dataDir: 'data',
      thread: true,
      snapCount: 4,
    });
    // The thread starts in another directory.
    process.chdir(HOME);
    await node.start();
    const session = await node.openSession();
    // Opening a pipe blocks until it has a writer.
    const pipe = join(folder, 'pipe');
    runChildSync('mkfifo', [pipe]);
    const readers = Array.from({ length: Number(process.env.UV_THREADPOOL_SIZE ?? 4) }, () =>
      promisify(open)(pipe, 'r'),
    );
    try {
      for (let i = 0; i < 10; i++) await within('a write', session.create(`/${i}`));
      await eventually(
        'a snapshot',
        passes(() => expect(readdirSync(join(dataDir, 'version-2')).join()).toMatch(/snapshot\.1/)),
      );
    } finally {
      const writer = openSync(pipe, 'r+');
      for (const fd of [...(await Promise.all(readers)), writer]) closeSync(fd);
    }
  },
);
