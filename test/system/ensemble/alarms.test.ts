import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, type MockInstance, onTestFinished, test, vi } from 'vitest';
import { freePortRanges, freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, DataError, type EnsembleNode, MemoryNetwork, memoryStorage } from '../../../src/index.ts';
import { readZooCfgOrDirectory } from '../../../src/nodejs/zoo-cfg/zoo-cfg-file.ts';
import { Lock } from '../../../src/recipes/index.ts';
import type { LocalNode } from '../../../src/server/node/ensemble-node.ts';
import { createSimulation } from '../../../src/testing/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';

/* The process warnings of a node that has neither a logger nor a listener. */

let root: string;
let emitted: MockInstance;
const warnings = (): string[] => emitted.mock.calls.map(([text]) => text);

beforeEach(() => {
  root = temporaryDirectory('alarms');
  emitted = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
});
afterEach(() => vi.restoreAllMocks());

async function start(options: object): Promise<EnsembleNode> {
  const node = await createEnsembleNode({ dataDir: root, ...options });
  onTestFinished(() => node.stop());
  return node;
}

/** Makes the next write of the log fail. */
async function startAndFail(options: object, prepare = (_node: EnsembleNode) => {}): Promise<void> {
  const storage = memoryStorage();
  const node = await start({ storage, ...options });
  prepare(node);
  storage.append = (...args) => void (args.at(-1) as (error: Error) => void)(new Error('no space left'));
  node.session.create('/a').catch(() => {});
  await expect(node.closed).rejects.toThrow();
}

test('a failed replica causes one', async () => {
  await startAndFail({});
  expect(warnings()).toEqual([expect.stringMatching(/stopped for good.*no space left.*restart the process/)]);
});

test('with a logger or a listener it causes none', async () => {
  await startAndFail({ logger: () => {} });
  await startAndFail({}, (node) => node.on('fatal', () => {}));
  expect(warnings()).toEqual([]);
});

test('a data error causes one, however often it recurs', async () => {
  const node = (await start({})) as LocalNode;
  for (let i = 0; i < 3; i++) node.reportDataError(new DataError('FOREIGN', 'two ensembles'));
  expect(warnings()).toEqual([expect.stringMatching(/two ensembles.*See FOREIGN/)]);
});

test('a loss of the quorum causes one if it lasts', async () => {
  const sim = createSimulation({ seed: 1 });
  onTestFinished(() => sim.close());
  const { clock } = sim;
  const advance = (ms: number): Promise<void> => sim.advance(ms);
  const network = new MemoryNetwork(clock);
  const servers = [1, 2].map((id) => ({ id, host: `host${id}`, quorumPort: 1, electionPort: 2 }));
  const [first, second] = servers.map(({ id }) =>
    createEnsembleNode({ id, servers, clock, transport: network.transport(), storage: memoryStorage() }),
  );
  await Promise.all([first.start(), second.start(), advance(2000)]);
  await Promise.all([second.stop(), advance(10_000)]);
  expect([first.serving, warnings()]).toEqual([false, []]);
  await advance(120_000);
  expect(warnings()).toEqual([expect.stringMatching(/server 1 has had no quorum.*Start a majority/)]);
  await Promise.all([first.stop(), advance(1000)]);
});

test('a shutdown that abandons a job causes one', async () => {
  const node = await start({});
  await new Lock(node.session, '/lock').acquire();
  await node.shutdown({ timeout: 200 });
  expect(warnings()).toEqual([expect.stringContaining('timed out while waiting for jobs')]);
});

test('an unset discover causes one, and an omitted one does not', async () => {
  await (await start({})).stop();
  expect(warnings()).toEqual([]);
  await start({ discover: undefined, secret: undefined });
  expect(warnings()).toEqual([expect.stringContaining('option discover is undefined')]);
});

test('an unset clientSecret causes one if a port is open', async () => {
  const [clientPort] = await freePorts(1);
  const member = {
    id: 1,
    servers: [{ id: 1, host: 'memory', quorumPort: 1, electionPort: 2 }],
    dataDir: root,
    clientPort,
  };
  createEnsembleNode(member);
  createEnsembleNode({ ...member, clientHost: '127.0.0.1', clientSecret: undefined });
  expect(warnings()).toEqual([]);
  createEnsembleNode({ ...member, clientSecret: undefined });
  expect(warnings()).toEqual([expect.stringContaining('option clientSecret is undefined')]);
});

test("a fleet warns of the application's reconfiguration", async () => {
  const [port] = await freePortRanges(1, 3);
  const node = await start({ discover: `127.0.0.1:${port}`, voters: 1, zone: '' });
  await node.reconfigure({ remove: [node.id] }).catch(() => {});
  expect(warnings()).toEqual([expect.stringContaining('undoes reconfigure()')]);
});

test('the command that a warning names takes any directory', async () => {
  const dataDir = join(root, 'dä ta=1');
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, 'myid'), '7\n');
  expect((await readZooCfgOrDirectory(dataDir)).options).toMatchObject({ id: 7, dataDir });
});
