import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { freePortRanges, freePorts } from '../../../examples/support/ports.ts';
import { defaultLogger } from '../../../src/client/session/logging.ts';
import { connect, createEnsembleNode, type EnsembleNode, MemoryNetwork, memoryStorage } from '../../../src/index.ts';
import { readZooCfgOrDirectory } from '../../../src/nodejs/zoo-cfg/zoo-cfg-file.ts';
import { Lock, Queue, text } from '../../../src/recipes/index.ts';
import { createSimulation, createTestEnsemble } from '../../../src/testing/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { printedLines } from '../../support/printed.ts';
import { sample, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

/* The warnings that a node or a client prints if it has no logger. */

let root: string;
let printed: string[];
const warnings = (): string[] => printed;

beforeEach(() => {
  root = temporaryDirectory('alarms');
  printed = printedLines();
});

async function start(options: object): Promise<EnsembleNode> {
  const node = await createEnsembleNode({ dataDir: root, ...options });
  onTestFinished(() => node.stop());
  return node;
}

function brokenListener(): never {
  throw new Error('100%s \u001b[2Jbroken\nzab-ensemble warn: forged');
}

/** Makes the replica warn of a wrong credential, and the application's side of a listener. */
async function causeWarnings(options: object): Promise<void> {
  const node = await start({ admin: { port: 0 }, saslUsers: { ann: 'right' }, ...options });
  const headers = { authorization: 'sasl ann:wrong' };
  await fetch(`http://127.0.0.1:${node.ports.admin}/commands/snapshot`, { headers });
  node.watch('/a', brokenListener);
  await node.session.create('/a');
  await node.shutdown();
}

describe.each(sample([false, true], 2))('with thread: %s', (thread) => {
  test('each warning is printed once, with the stack of an error and without control characters', async () => {
    await causeWarnings({ thread });
    expect(printed.toSorted()).toEqual([
      expect.stringMatching(
        /^zab-ensemble error: a listener .*100%s \\u001b\[2Jbroken\\nzab.*\n.*\n +at brokenListener/,
      ),
      expect.stringMatching(/^zab-ensemble warn: the credentials .* server=1/),
    ]);
    expect(printed.join('\n')).not.toMatch(/\p{Cc}\[2J|^zab-ensemble warn: forged/mu);
  });

  test('a logger gets every line, and nothing is printed', async () => {
    const levels = new Set<string>();
    await causeWarnings({ thread, logger: (level) => levels.add(level) });
    expect([printed, [...levels]]).toEqual([[], expect.arrayContaining(['info', 'warn', 'error'])]);
  });

  thorough(test)('a client prints nothing when its server restarts, and the expiry of its session', async () => {
    const [clientPort] = await freePorts(1);
    const options = { thread, clientPort, clientHost: '127.0.0.1' };
    const first = await start(options);
    await using session = await connect(`127.0.0.1:${clientPort}`);
    await first.shutdown();
    await eventually('the client has noticed', () => session.state === 'suspended');
    const second = await start(options);
    await session.ready();
    expect(printed).toEqual([]);
    await second.shutdown();
    await start({ ...options, dataDir: temporaryDirectory('other') }).then((node) => node.session.create('/a'));
    await eventually('the expiry', () => session.state === 'expired');
    expect(printed).toEqual([expect.stringMatching(/^zab-ensemble warn: session 0x\w+ has expired/)]);
  });
});

test('no field makes the default logger throw', () => {
  defaultLogger('error', 'failed', { error: Object.create(null), symbol: Symbol('a'), stack: 5 });
  expect(printed).toHaveLength(1);
});

test.each([false, true])('a test ensemble prints only the faults of the application (fleet: %s)', async (fleet) => {
  const storages = new Map([1, 2, 3].map((id) => [id, memoryStorage()]));
  const procedures = { broken: brokenListener };
  await using ensemble = await createTestEnsemble({ fleet, procedures, storage: ({ id }) => storages.get(id)! });
  await ensemble.isolate((await ensemble.leader()).id);
  await ensemble.heal();
  const [failing] = await ensemble.followers();
  const node = await ensemble.leader();
  storages.get(failing.id)!.append = (...args) => (args.at(-1) as (error: Error) => void)(new Error('no space left'));
  await node.session.create('/a');
  // The test would fail with an unhandled rejection.
  await eventually('the failure', () => failing.role === 'stopped');
  expect(printed).toEqual([]);

  await expect(node.session.call('broken')).rejects.toThrow();
  const queue = new Queue(node.session, '/jobs', { codec: text }).on('deadLetter', () => {});
  await queue.put('a');
  void queue.work(brokenListener, { attempts: 2 });
  await eventually('the job has failed', () => printed.length === 2);
  expect(printed).toEqual(
    ['procedure broken', '/jobs'].map((subject) => expect.stringMatching(`${subject}[^]*at .*broken`)),
  );
});

test('a fleet that stops as a whole does not warn of its disks', async () => {
  const ports = await freePortRanges(3, 3);
  const discover = ports.map((port) => `127.0.0.1:${port}`);
  const nodes = await Promise.all(
    ports.map((port) => start({ name: 'shop', discover, port, dataDir: join(root, `${port}`) })),
  );
  await eventually('a healthy fleet', () => nodes.every((node) => node.metrics().failuresTolerated === 1));
  await Promise.all(nodes.map((node) => node.shutdown()));
  expect(printed.join()).not.toContain('whole fleet');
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
  const outages = () => warnings().filter((line) => line.includes('has had no quorum'));
  expect([first.serving, outages()]).toEqual([false, []]);
  await advance(120_000);
  expect(outages()).toEqual([expect.stringMatching(/server 1 has had no quorum.*Start a majority/)]);
  await Promise.all([first.stop(), advance(1000)]);
});

test('a shutdown that abandons a job causes one', async () => {
  const node = await start({});
  await new Lock(node.session, '/lock').acquire();
  await node.shutdown({ timeout: 200 });
  expect(printed.filter((line) => line.includes('timed out while waiting for jobs'))).toHaveLength(1);
});

test("a fleet warns of the application's reconfiguration", async () => {
  const [port] = await freePortRanges(1, 3);
  const node = await start({ name: 'shop', discover: `127.0.0.1:${port}`, voters: 1, zone: '' });
  await node.reconfigure({ remove: [node.id] }).catch(() => {});
  expect(warnings()).toEqual([expect.stringContaining('undoes reconfigure()')]);
});

test('the command that a warning names takes any directory', async () => {
  const dataDir = join(root, 'dä ta=1');
  mkdirSync(dataDir);
  writeFileSync(join(dataDir, 'myid'), '7\n');
  expect((await readZooCfgOrDirectory(dataDir)).options).toMatchObject({ id: 7, dataDir });
});
