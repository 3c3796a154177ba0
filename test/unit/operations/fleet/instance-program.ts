import { createHash } from 'node:crypto';
import { createInterface } from 'node:readline';
import type { EnsembleNode, Logger } from '../../../../src/index.ts';

/*
 * One instance, for any release and runtime (instance-process.ts). Its arguments are the library and the options. It
 * answers one command per line, and shuts down at the end of its input. It never calls `process.exit`.
 */

const [library, options] = process.argv.slice(2);
const { createEnsembleNode }: typeof import('../../../../src/index.ts') = await import(library);
const abort = new AbortController();
const logger: Logger = (level, line, fields) => console.error(`${level}: ${line} ${JSON.stringify(fields) ?? ''}`);
let node: EnsembleNode | undefined;
const started = createEnsembleNode({
  ...(JSON.parse(options) as { discover: string; dataDir: string }),
  logger,
  signal: abort.signal,
}).then(
  (serving) => void (node = serving),
  (error) => {
    if (!abort.signal.aborted) throw error;
  },
);

const digestOf = (bytes: Uint8Array = new Uint8Array()): string => createHash('sha256').update(bytes).digest('hex');

const commands = {
  /** Null until it serves. */
  status: async () =>
    node ? { role: node.role, ensembleId: node.ensembleId, tolerated: node.metrics().failuresTolerated } : null,
  create: async (path: string, data: string) => (await node!.session.create(path, data)).path,
  /** The digest of each znode below the root that is not the library's. */
  async read(): Promise<Record<string, string>> {
    const { tree, session } = node!;
    await session.sync('/');
    const paths = tree
      .getChildren('/')!
      .map((name) => `/${name}`)
      .filter((path) => path !== '/zookeeper');
    return Object.fromEntries(paths.map((path) => [path, digestOf(tree.getData(path)?.data ?? undefined)]));
  },
};
export type Commands = typeof commands;

for await (const line of createInterface({ input: process.stdin })) {
  const [id, name, ...args] = JSON.parse(line) as [number, keyof Commands, string, string];
  commands[name](...args).then(
    (result) => console.log(JSON.stringify({ id, result })),
    (error) => console.log(JSON.stringify({ id, error: `${error.code}: ${error.message}` })),
  );
}
if (node === undefined) abort.abort();
await started;
await node?.shutdown({ timeout: 60_000 });
