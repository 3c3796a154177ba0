import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { createEnsembleNode, lineLogger } from 'zab-ensemble';
import { Schedule } from 'zab-ensemble/recipes';

// Feature flags and a scheduled job. Every copy runs this file with the same settings; without DISCOVER it
// is a single server.
const { DISCOVER: discover, SECRET: secret, DATA_DIR: dataDir = './data', PORT = '8080', HOST } = process.env;
const fleet = discover === undefined ? {} : { name: 'flags', discover, voters: 3, secret };
// As process 1 of a container, Node.js ignores a signal without a handler, and the start can wait for long.
let stop = (): unknown => process.exit();
for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => stop());
const node = await createEnsembleNode({ ...fleet, dataDir, maxSessionTimeout: 5000, logger: lineLogger() });
stop = () => node.shutdown();
const { tree, session } = node;

const flags = (): Record<string, string | undefined> =>
  Object.fromEntries(tree.getChildren('/flags')?.map((name) => [name, tree.getData(`/flags/${name}`)?.text()]) ?? []);

async function handle(method: string | undefined, path: string, body: string): Promise<[number, unknown]> {
  if (path === '/health') return [node.serving ? 200 : 503, { failuresTolerated: node.metrics().failuresTolerated }];
  if (method === 'GET' && path === '/flags') return [200, flags()]; // a local read
  if (method !== 'PUT' || !/^\/flags\/[\w-]+$/.test(path)) return [404, 'not found'];
  const limit = { signal: AbortSignal.timeout(10_000) };
  await (tree.exists(path) ? session.setData(path, body, limit) : session.createPath(path, body, limit));
  return [200, 'stored']; // a quorum has it on disk
}

const server = createServer(async (request, response) => {
  const handled = text(request).then((body) => handle(request.method, request.url ?? '', body));
  const [status, result] = await handled.catch((error): [number, unknown] => [503, String(error)]);
  response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(result));
}).listen(Number(PORT), HOST);

// One copy at a time runs the job, and another takes over when its session expires.
const report = new Schedule(session, '/jobs/report', { every: 2000 }).on('failed', console.error);
report.run(({ due }) => console.log(`report ${due.toISOString()}: ${Object.keys(flags()).length} flags`));

await node.closed;
server.close().closeAllConnections();
