import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { runChildSync } from '../../support/children.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { has } from '../../support/prerequisites.ts';
import { thorough } from '../../support/thorough.ts';
import { eventually, passes } from '../../support/waiting.ts';
import { ServerProcess } from '../../unit/cli/server-process.ts';

/* A write that really blocks a thread. The protocol's side is in test/simulation/scenarios/hung-disk.long.test.ts. */

const HANGING_WRITES = new URL('./hanging-writes.mjs', import.meta.url);
const POLL = { timeout: 60_000 };

let folder: string;
let fifo: string;
beforeEach(() => {
  folder = temporaryDirectory('hung');
  fifo = join(folder, 'fifo');
  vi.stubEnv('ZAB_TEST_FIFO', fifo);
});
afterEach(async () => {
  resume();
  vi.unstubAllEnvs();
});

const hang = (): void => void runChildSync('mkfifo', [fifo]);

function resume(): void {
  if (!existsSync(fifo)) return;
  const fd = openSync(fifo, 'r+');
  rmSync(fifo);
  closeSync(fd);
}

thorough(test.runIf(has('mkfifo')))('the server logs a hung write and ends on a doubled SIGTERM', async () => {
  const [clientPort] = await freePorts(1);
  const file = join(folder, 'zoo.cfg');
  await writeFile(
    file,
    `clientPort=${clientPort}\nclientPortAddress=127.0.0.1\ndataDir=${folder}/data\ntickTime=100\n`,
  );
  vi.stubEnv('NODE_OPTIONS', `--import ${HANGING_WRITES.href}`);
  await using server = new ServerProcess(file);
  await server.says(/serving/);
  const session = await connect(`127.0.0.1:${clientPort}`);
  hang();
  session.create('/late', '').catch(() => {});
  await server.says(/the disk is stalled: a log write.* or a full libuv thread pool/, 'stderr');
  await session.detach();

  server.kill('SIGTERM');
  await server.says(/stopping: SIGTERM/);
  const { signal, stdout, stderr } = await server.stop('SIGTERM');
  expect(stdout.match(/stopping: SIGTERM/g)).toHaveLength(1);
  expect(stderr).toMatch(/the data directory stays locked/);
  expect(signal).toBe('SIGKILL');
});

test.runIf(has('mkfifo'))('a replica in a thread stops, and keeps the lock until its write has ended', async () => {
  const lines: string[] = [];
  const place = async () => ({
    id: 1,
    servers: await loopbackServers(1),
    dataDir: join(folder, 'data'),
    tickTime: 100,
  });
  const node = createEnsembleNode({
    ...(await place()),
    thread: { module: HANGING_WRITES },
    logger: (_level, text) => lines.push(text),
  });
  await node.start();
  const session = await node.openSession();
  await session.create('/early', '');
  hang();
  session.create('/late', '').catch(() => {});
  await eventually(
    'an overdue write',
    passes(() => expect(node.metrics().overdueWrite).toBeGreaterThan(0)),
    POLL,
  );

  await node.stop();
  await expect(createEnsembleNode(await place()).start()).rejects.toThrow(/the data directory is in use/);

  resume();
  await eventually(
    'the storage closes',
    passes(() => expect(lines).toContain('the storage has closed, and the data directory is unlocked')),
    POLL,
  );
  await using next = createEnsembleNode(await place());
  await next.start();
  expect(next.tree.exists('/early')).toBeDefined();
});
