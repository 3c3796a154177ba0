import assert from 'node:assert/strict';
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createEnsembleNode } from 'zab-ensemble';
import { freePortRanges } from './support/ports.ts';

/*
 * A fleet of three identical processes, over TCP on loopback and with data on disk. Each process creates a znode, and
 * waits until its own copy of the tree shows all three.
 */

interface Setup {
  readonly discover: readonly string[];
  readonly secret: string;
  readonly dataDir: string;
}

/** What one process does. */
async function instance({ dataDir, discover, secret }: Setup): Promise<void> {
  const node = await createEnsembleNode({ name: 'hello', dataDir, discover, secret });
  console.log(`process ${process.pid} is ${node.role}`);

  const changes = node.watch('/hello', { recursive: true });
  const { path } = await node.session.createPath(`/hello/${process.pid}`, `greetings from ${process.pid}`);
  console.log(`process ${process.pid}: created ${path}`);

  // These reads are local and synchronous.
  const seen = (): string[] => node.tree.getChildren('/hello') ?? [];
  if (seen().length < discover.length) for await (const _ of changes) if (seen().length === discover.length) break;
  const texts = seen()
    .sort()
    .map((name) => node.tree.getData(`/hello/${name}`)?.text());
  console.log(`process ${process.pid}: my replica shows ${JSON.stringify(texts)}`);

  process.send?.('seen');
  await once(process, 'message'); // the others still need a quorum
  await node.shutdown();
}

/** Starts the three processes and checks that they succeed. */
async function parent(): Promise<void> {
  const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`);
  const secret = randomBytes(32).toString('hex');
  const directory = await mkdtemp(join(tmpdir(), 'zab-example-'));
  const children: ChildProcess[] = ['a', 'b', 'c'].map((name) =>
    fork(import.meta.filename, [JSON.stringify({ dataDir: join(directory, name), discover, secret } satisfies Setup)]),
  );
  const exits = children.map((child) => once(child, 'exit'));
  await Promise.race([
    Promise.all(children.map((child) => once(child, 'message'))),
    ...exits.map((exit) => exit.then(() => Promise.reject(new Error('an instance ended early')))),
  ]);
  for (const child of children) child.send('stop');
  assert.deepEqual(
    (await Promise.all(exits)).map(([code]) => code),
    [0, 0, 0],
  );
  await rm(directory, { recursive: true });
  console.log('three processes, one tree');
}

const [, , setup] = process.argv;
if (setup === undefined) await parent();
else {
  await instance(JSON.parse(setup) as Setup);
  process.disconnect?.();
}
