import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { createEnsembleNode, memoryStorage, type ServerSpec } from 'zab-ensemble';
import { portTransport } from './port-transport.ts';

/* One thread with one replica. It increments a shared counter and reports the total. */

export interface WorkerSetup {
  readonly id: number;
  readonly servers: readonly ServerSpec[];
  readonly lines: ReadonlyMap<number, MessagePort>;
  readonly increments: number;
}

const { id, servers, lines, increments } = workerData as WorkerSetup;
assert(parentPort !== null);

// A fleet always uses TCP, so a custom transport needs static members.
await using node = await createEnsembleNode({
  id,
  servers,
  transport: portTransport(lines),
  storage: memoryStorage(),
  tickTime: 200,
});
await node.start();
const { session } = node;
await session.create('/counter', '0').catch((error) => assert.equal(error.code, 'NODE_EXISTS'));

// Compare-and-set: read, add one, and write with the version that was read. Retry on a conflict.
for (let done = 0; done < increments;) {
  const before = await session.getData('/counter');
  try {
    await session.setData('/counter', String(Number(before.text()) + 1), { version: before.stat.version });
    done++;
  } catch (error) {
    assert.equal((error as { code?: string }).code, 'BAD_VERSION');
    await session.sync();
  }
}

parentPort.postMessage({ id, role: node.role });
await once(parentPort, 'message'); // every thread has finished
await node.sync();
await session.close();
parentPort.postMessage({ id, total: Number(node.tree.getData('/counter')?.text()) });
await once(parentPort, 'message'); // keep the quorum until every thread has reported
