import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { createEnsembleNode } from 'zab-ensemble';
import { freePortRanges } from '../support/ports.ts';
import { Child, until } from '../support/processes.ts';
import type { Handlers } from './process.ts';
import { load } from './read-model.ts';

/* This process writes orders. Another keeps the read model on an observer, and is killed at random. */

const KILLS = 5;
const folder = mkdtempSync(join(tmpdir(), 'zab-read-model-'));
const file = join(folder, 'orders.json');
const [port, readerPort] = await freePortRanges(2, 3);
// With one voter, the writes continue while the reader is down. The reader can join without being listed.
const fleet = {
  name: 'orders',
  discover: `127.0.0.1:${port}`,
  host: '127.0.0.1',
  secret: randomBytes(32).toString('hex'),
  voters: 1,
};
const node = await createEnsembleNode({ ...fleet, dataDir: join(folder, 'writer') });

async function startReader(): Promise<Child<Handlers>> {
  const child = new Child<Handlers>('the reader', new URL('process.ts', import.meta.url));
  await child.call('start', { file, options: { ...fleet, port: readerPort, dataDir: join(folder, 'reader') } });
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
