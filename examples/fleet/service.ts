import { createServer, type IncomingMessage } from 'node:http';
import { text } from 'node:stream/consumers';
import { createEnsembleNode, lineLogger, ZabError } from 'zab-ensemble';
import { json, Schedule, SharedMap } from 'zab-ensemble/recipes';

// Feature flags and a scheduled job. Every instance runs this file with the same settings; without DISCOVER it
// is a single server.
const {
  DISCOVER: discover,
  SECRET: secret,
  DATA_DIR: dataDir = './data',
  PORT = '8080',
  METRICS_PORT,
  HOST,
} = process.env;
// The port for /metrics and /readyz. It offers no administration, so the kubelet can be allowed to reach it.
const prometheus = METRICS_PORT === undefined ? undefined : { host: HOST ?? '::', port: Number(METRICS_PORT) };
const fleet = discover === undefined ? {} : { name: 'flags', discover, voters: 3, secret };
// As process 1 of a container, Node.js ignores a signal without a handler, and the start can wait for long.
let stop = (): unknown => process.exit();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop());
const node = await createEnsembleNode({ ...fleet, dataDir, prometheus, maxSessionTimeout: 5000, logger: lineLogger() });

// A flag is on for a percentage of users. A Zod, Valibot or ArkType schema can take the place of this function.
function checkFlag(value: unknown): { percent: number } {
  const { percent } = Object(value);
  if (typeof percent === 'number' && percent >= 0 && percent <= 100) return { percent };
  throw new TypeError('percent must be a number from 0 to 100');
}
const flags = await SharedMap.open(node, '/flags', { codec: json(checkFlag) });
stop = () => node.shutdown();

async function handle(request: IncomingMessage): Promise<[status: number, result: unknown]> {
  const { method, url = '', headers } = request;
  if (url === '/flags' && method === 'GET') return [200, Object.fromEntries(flags)];
  if (!url.startsWith('/flags/')) return [404, 'not found'];
  const key = decodeURIComponent(url.slice('/flags/'.length).split('?')[0]);
  if (method === 'GET') return flags.has(key) ? [200, flags.get(key)] : [404, 'not found']; // local, already decoded
  if (method === 'DELETE')
    return (await flags.delete(key, { timeout: 10_000 })) ? [200, 'deleted'] : [404, 'not found'];
  if (method !== 'PUT') return [405, 'use GET, PUT or DELETE'];
  if (headers['content-length'] === undefined) return [411, 'Content-Length is required'];
  if (Number(headers['content-length']) > 4096) return [413, 'a flag has at most 4096 bytes'];
  await flags.set(key, JSON.parse(await text(request)), { timeout: 10_000 });
  return [200, 'stored']; // a quorum has it on disk, and this instance shows it
}

const server = createServer(async (request, response) => {
  const [status, result] = await handle(request).catch((error): [number, unknown] => {
    return [error instanceof ZabError && error.code !== 'BAD_ARGUMENTS' ? 503 : 400, String(error)];
  });
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(result));
}).listen(Number(PORT), HOST);

// One instance at a time runs the job, and another takes over when its session expires.
const report = new Schedule(node.session, '/jobs/report', { every: 2000 }).on('failed', console.error);
report.run(({ due }) => console.log(`report ${due.toISOString()}: ${flags.size} flags`));

await node.closed;
server.close().closeAllConnections();
