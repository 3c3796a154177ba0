import { execFileSync } from 'node:child_process';
import { closeSync, existsSync, openSync, rmSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { has } from '../../support/prerequisites.ts';
import { ServerProcess } from '../../unit/cli/server-process.ts';

/* A write that really blocks a thread. The protocol's side is in test/simulation/scenarios/hung-disk.test.ts. */

vi.setConfig({ testTimeout: 120_000 });

const HANGING_WRITES = new URL('./hanging-writes.mjs', import.meta.url);
const POLL = { timeout: 60_000 };

let folder: string;
let fifo: string;
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'zab-hung-'));
  fifo = join(folder, 'fifo');
  vi.stubEnv('ZAB_TEST_FIFO', fifo);
});
afterEach(async () => {
  resume();
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true, force: true });
});

const hang = (): void => void execFileSync('mkfifo', [fifo]);

function resume(): void {
  if (!existsSync(fifo)) return;
  const fd = openSync(fifo, 'r+');
  rmSync(fifo);
  closeSync(fd);
}

test.runIf(has('mkfifo'))('the server logs a hung write and ends on SIGTERM', async () => {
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
  await server.says(/the disk is stalled: a log write/, 'stderr');
  await session.detach();

  const { signal, stderr } = await server.stop('SIGTERM');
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
  await expect.poll(() => node.metrics().overdueWrite, POLL).toBeGreaterThan(0);

  await node.stop();
  await expect(createEnsembleNode(await place()).start()).rejects.toThrow(/the data directory is in use/);

  resume();
  await expect.poll(() => lines, POLL).toContain('the storage has closed, and the data directory is unlocked');
  await using next = createEnsembleNode(await place());
  await next.start();
  expect(next.tree.exists('/early')).toBeDefined();
});
