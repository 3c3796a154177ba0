import { createServer } from 'node:http';
import { createEnsembleNode, lineLogger } from 'zab-ensemble';

/* One instance of a fleet with the default timing, and its HTTP interface. */

const [discover, voters, dataDir, port = 8080] = process.argv.slice(2);
const node = await createEnsembleNode({
  discover,
  voters: Number(voters),
  dataDir,
  secret: '6b1e94d07c3fa2589d40e7b1c6a83f25',
  logger: lineLogger(),
});

async function handle(call: string, key: string): Promise<unknown> {
  const limit = { signal: AbortSignal.timeout(2000) };
  if (call === 'put') return { path: await node.session.create(`/${key}`, '', limit) };
  if (call === 'keys') return node.sync(limit).then(() => node.tree.getChildren('/'));
  const isWhole = node.metrics().failuresTolerated === Number(voters) >> 1;
  return { leads: node.role === 'leading', epoch: node.epoch, isWhole };
}

createServer((request, response) => {
  const [, call, key] = request.url!.split('/');
  handle(call, key).then(
    (result) => response.end(JSON.stringify(result)),
    () => response.writeHead(503).end(),
  );
}).listen(Number(port));
process.once('SIGTERM', () => node.shutdown().then(() => process.exit()));
