import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { createEnsembleNode, lineLogger } from 'zab-ensemble';
import { openFlags } from './flags.ts';

// Every instance runs this file with the same settings. With SINGLE=1 it is a single server, for development.
const {
  DISCOVER: discover,
  SECRET: secret,
  ZONE: zone,
  DATA_DIR: dataDir = './data',
  PORT = '8080',
  METRICS_PORT,
  BACKUP_DIR,
  ENSEMBLE_ID,
  HOST,
  SINGLE,
} = process.env;
// The port for /metrics and /readyz. It offers no administration, so the kubelet can be allowed to reach it.
const prometheus = METRICS_PORT === undefined ? undefined : { host: HOST ?? '::', port: Number(METRICS_PORT) };
// Instances with a pinned identity never found an ensemble, not even from a backup. An empty variable pins nothing.
const ensembleId = ENSEMBLE_ID || undefined;
const backups = BACKUP_DIR ? { to: BACKUP_DIR } : undefined;
// An unset DISCOVER is an error, because each instance would otherwise have data and locks of its own.
const fleet = SINGLE === '1' ? {} : { name: 'flags', discover, secret, zone, ensembleId, backups };
// As process 1 of a container, Node.js ignores a signal without a handler, and the start can wait for long.
let stop = (): unknown => process.exit();
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => stop());
const node = await createEnsembleNode({ ...fleet, dataDir, prometheus, sessionTimeout: 5000, logger: lineLogger() });

const handle = await openFlags(node, console);

const server = createServer(async (request, response) => {
  const { method, url, headers } = request;
  const [status, result] = await handle({ method, url, length: headers['content-length'], body: () => text(request) });
  if (!server.listening) response.setHeader('connection', 'close');
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(result));
}).listen(Number(PORT), HOST);

// Requests end first, because they need the node. But server.close() also waits for a client that sends nothing, so it
// gets only 3 s. A signal can arrive twice, as under `npm start`. The second call then waits for the same two steps.
stop = async () => {
  await Promise.race([new Promise((closed) => server.close(closed)), sleep(3000, null, { ref: false })]);
  await node.shutdown(); // finishes or rejects the calls of the remaining requests
  setImmediate(() => server.closeAllConnections()); // after their responses
};
