import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { createEnsembleNode, type ServerSpec } from 'zab-ensemble';
import { freePorts } from '../support/ports.ts';
import { Child, until } from '../support/processes.ts';
import type { Handlers } from './process.ts';
import { load } from './read-model.ts';

/* This process writes orders. Another keeps the read model on an observer, and is killed at random. */

const KILLS = 5;
const folder = mkdtempSync(join(tmpdir(), 'zab-read-model-'));
const file = join(folder, 'orders.json');
const ports = await freePorts(4);
const servers: ServerSpec[] = [
  { id: 1, host: '127.0.0.1', quorumPort: ports[0], electionPort: ports[1] },
  { id: 2, host: '127.0.0.1', quorumPort: ports[2], electionPort: ports[3], role: 'observer' },
];
const node = createEnsembleNode({ id: 1, servers, dataDir: join(folder, '1') });
await node.start();

async function startReader(): Promise<Child<Handlers>> {
  const child = new Child<Handlers>('the reader', new URL('process.ts', import.meta.url));
  await child.call('start', { id: 2, servers, dataDir: join(folder, '2') });
  await child.call('follow', file);
  return child;
}

await node.session.create('/orders');
let reader = await startReader();
await until('the first copy', async () => load(file).position);

let isWriting = true;
let amendments = 0;
const writing = (async () => {
  while (isWriting) {
    const path = `/orders/${Math.floor(50 * Math.random())}`;
    if (!node.tree.exists(path)) await node.session.create(path, 'new');
    else if (Math.random() < 0.2) await node.session.delete(path);
    else await node.session.setData(path, `amendment ${++amendments}`);
  }
})();

for (let i = 0; i < KILLS; i++) {
  const { position } = load(file);
  await until('progress', async () => load(file).position !== position);
  await sleep(200 * Math.random());
  await reader.kill();
  console.log(`killed with ${load(file).amendments} of ${amendments} amendments in the file`);
  reader = await startReader();
}
isWriting = false;
await writing;

const orders = Object.fromEntries([...node.tree.walk('/orders')].map(([path, znode]) => [path, znode.text()]));
await until('the file to equal the tree', async () => isDeepStrictEqual(load(file).orders, orders));
assert.equal(load(file).amendments, amendments);
console.log(`the file equals the tree, and has counted each of the ${amendments} amendments once`);

await reader.kill();
await node.shutdown();
rmSync(folder, { recursive: true });
