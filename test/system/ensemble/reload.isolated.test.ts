import cluster, { type Worker } from 'node:cluster';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { createEnsembleNode } from '../../../src/index.ts';
import { bundle } from '../../support/bundle.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';

const WORKER = fileURLToPath(await bundle(new URL('children/reloaded.ts', import.meta.url)));

test('a cluster worker takes over from its predecessor, which exits by itself, and no write is lost', async () => {
  const root = temporaryDirectory('reload');
  const servers = await loopbackServers(3);
  const [clientPort, admin] = await freePorts(2);
  const optionsOf = (id: number) => ({ id, servers, dataDir: join(root, String(id)), autocreate: true });
  cluster.setupPrimary({
    exec: WORKER,
    execArgv: [],
    args: [],
    stdio: ['ignore', 'pipe', 'inherit', 'ipc'],
  });
  const fork = (): { worker: Worker; lines: string[]; ended: Promise<unknown[]> } => {
    const options = { ...optionsOf(3), clientHost: '127.0.0.1', clientPort, admin: { port: admin } };
    const worker = cluster.fork({ REPLICA: JSON.stringify(options) });
    const lines: string[] = [];
    createInterface(worker.process.stdout!).on('line', (line) => lines.push(line));
    const ended = once(worker.process, 'close');
    onTestFinished(async () => void (await (worker.process.kill('SIGKILL') && ended)));
    return { worker, lines, ended };
  };
  const [first, second] = [1, 2].map((id) => createEnsembleNode(optionsOf(id)));
  onTestFinished(async () => void (await Promise.all([first.stop(), second.stop()])));

  // With only one peer running, the worker has the highest id and becomes the leader.
  const old = fork();
  await first.start();
  await second.start();
  await eventually('the old worker starts the job', () => old.lines.includes('job started'));
  expect(first.leaderId).toBe(3);
  const next = fork();
  await eventually('the next worker waits', () => next.lines.includes('waiting'));
  old.worker.disconnect();
  expect(await old.ended).toEqual([0, null]);
  expect(old.lines).toContain('job ended');

  await eventually('the next worker starts the job', () => next.lines.includes('job started'));
  expect((await fetch(`http://127.0.0.1:${admin}/readyz`)).status).toBe(200);
  next.worker.disconnect();
  expect(await next.ended).toEqual([0, null]);
  await first.session.sync();
  const writes = [old, next].map(({ lines }) => lines.filter((line) => line.startsWith('/')));
  expect(writes.map(({ length }) => length > 0)).toEqual([true, true]);
  expect(writes.flat().filter((path) => first.tree.exists(path) === undefined)).toEqual([]);
  expect(first.tree.getChildren('/job/leader') ?? []).toEqual([]);
});
