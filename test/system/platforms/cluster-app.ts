import cluster from 'node:cluster';
import { createEnsembleNode } from '../../../src/index.ts';

/*
 * A cluster whose one worker opens every kind of port and a directory lock. The worker prints the events that it sees,
 * and the primary prints each port that it is asked to manage.
 */

if (cluster.isPrimary) {
  const worker = cluster.fork();
  worker.on('listening', ({ address, port }) => console.log(`shared ${address}:${port}`));
  worker.on('message', () => worker.disconnect());
} else {
  const [dataDir, ...ports] = process.argv.slice(2);
  const [quorumPort, electionPort, clientPort, admin, prometheus] = ports.map(Number);
  const node = createEnsembleNode({
    id: 1,
    servers: [{ id: 1, host: '127.0.0.1', quorumPort, electionPort }],
    dataDir,
    clientPort,
    clientHost: '127.0.0.1',
    admin: { port: admin },
    prometheus: { port: prometheus },
  });
  await node.start();
  process.on('disconnect', async () => {
    const { status } = await fetch(`http://127.0.0.1:${admin}/readyz`);
    console.log(`disconnected, readyz ${status}`);
    await node.stop();
  });
  process.send?.('started');
}
