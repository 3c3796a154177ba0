import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createConnection } from 'node:net';
import { mock } from 'node:test';

/* Leaves test ensembles in untidy states, closes them, and prints what still keeps the process alive. */

if (process.argv.includes('--mock-timers')) mock.timers.enable();
const { connect, createEnsembleNode, memoryStorage } = await import('../../../src/index.ts');
const { Election, json, Lock, mirrorTree, Queue, Schedule } = await import('../../../src/recipes/index.ts');
const { createTestEnsemble } = await import('../../../src/testing/index.ts');

const never = (): Promise<void> => new Promise(() => {});
const ignore = (): void => {};

// One start fails before its nodes exist, and one after.
await assert.rejects(createTestEnsemble({ clientPorts: true, syncLimit: 0 }), { code: 'BAD_OPTIONS' });
const processMeter = { start: () => assert.fail('no meter'), stop: ignore, gauges: () => [], families: () => [] };
await assert.rejects(createTestEnsemble({ clientPorts: true, processMeter }), /no meter/);

const ensemble = await createTestEnsemble({ size: 5, observers: 1, clientPorts: true });
for (const node of ensemble.nodes) {
  const session = await node.openSession();
  await new Lock(session, `/held-${node.id}`).acquire();
  new Lock(node.session, `/held-${node.id}`).acquire({ timeout: 3_600_000 }).catch(ignore);
  new Election(node.session, '/election').lead(never).catch(ignore);
  new Queue(node.session, '/queue', { codec: json() }).work(never).catch(ignore);
  new Schedule(node.session, '/schedule', { every: 3_600_000 }).run(never).catch(ignore);
  mirrorTree(node, '/election');
  await node.session.sync();
}
const client = await connect(ensemble.connectString);
await client.create('/a');
await client.close();
const idle = createConnection(ensemble.node(3).ports.client!, '127.0.0.1').resume().on('error', ignore);
await once(idle, 'connect');
const idleClosed = new Promise((resolve) => idle.on('close', resolve));
await ensemble.stop(1);
await ensemble.restart(2);
await ensemble.isolate((await ensemble.leader()).id);
await ensemble.close();
await idleClosed;

// Its process meter has a timer that must not keep the process alive, and its client's timeout must fire.
const server = await createEnsembleNode({ storage: memoryStorage(), clientHost: '127.0.0.1', clientPort: 0 });
const address = `127.0.0.1:${server.ports.client}`;
await server.stop();
await assert.rejects(connect(address, { openTimeout: 20 }), { code: 'CONNECTION_LOSS' });

const timers = process.getActiveResourcesInfo().filter((name) => /Timeout|TCPServer/.test(name));
console.log(JSON.stringify(timers));
