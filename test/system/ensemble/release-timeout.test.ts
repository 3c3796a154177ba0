import { once } from 'node:events';
import { connect, createServer, type Server } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, type EnsembleNodeOptions } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';

const host = '127.0.0.1';
const PORTS = ['quorum', 'election', 'client', 'admin', 'prometheus'];

interface Setup {
  readonly ports: number[];
  /** The log lines about waiting. */
  readonly waits: string[];
  create(more?: Partial<EnsembleNodeOptions>): EnsembleNode;
}

async function setup(): Promise<Setup> {
  const dataDir = temporaryDirectory('release');
  const ports = await freePorts(PORTS.length);
  const [quorumPort, electionPort, clientPort, admin, prometheus] = ports;
  const waits: string[] = [];
  const create: Setup['create'] = (more) => {
    const node = createEnsembleNode({
      id: 1,
      servers: [{ id: 1, host, quorumPort, electionPort }],
      dataDir,
      clientHost: host,
      clientPort,
      admin: { port: admin },
      prometheus: { port: prometheus },
      electionPortBindRetry: 1,
      finalizeWait: 0,
      releaseTimeout: 60_000,
      logger: (_, line) => void (/^waiting up to|trying again/.test(line) && waits.push(line)),
      ...more,
    });
    onTestFinished(() => node.stop());
    return node;
  };
  return { ports, waits, create };
}

async function occupy(port: number): Promise<Server> {
  const server = createServer().listen(port, host);
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  return server;
}

async function expectOpen(port: number): Promise<void> {
  const socket = connect(port, host);
  await once(socket, 'connect');
  socket.destroy();
}

test.each([false, true])('a start waits for the previous node and gets its data (thread: %s)', async (thread) => {
  const { ports, waits, create } = await setup();
  const previous = create();
  await previous.start();
  const node = create({ thread });
  const started = node.start();
  const read = node.session.getData('/late');
  await eventually('three waits', () => waits.length === 3, { timeout: 30_000 });
  await previous.session.create('/late', 'written during the wait');
  await previous.shutdown();
  await started;
  for (const port of ports) await expectOpen(port);
  expect((await read).text()).toBe('written during the wait');
  expect(waits).toHaveLength(3);
});

test.each(PORTS)('a start waits for the %s port', async (name) => {
  const { ports, waits, create } = await setup();
  const port = ports[PORTS.indexOf(name)];
  const holder = await occupy(port);
  const node = create();
  const started = node.start();
  await eventually('the first wait', () => waits.length === 1);
  holder.close();
  await started;
  await expectOpen(port);
  expect(waits).toEqual([expect.stringContaining(`:${port}`)]);
});

test.each(PORTS)('a start rejects if the %s port stays in use, and logs the wait once', async (name) => {
  const { ports, waits, create } = await setup();
  const port = ports[PORTS.indexOf(name)];
  await occupy(port);
  await expect(create({ releaseTimeout: 400 }).start()).rejects.toMatchObject({
    code: 'PORT_UNAVAILABLE',
    message: expect.stringContaining(`:${port}`),
  });
  expect(waits.length).toBeLessThan(2);
});

test('a start reports the directory, not a port, if the previous node keeps both', async () => {
  const { create } = await setup();
  await create().start();
  await expect(create({ releaseTimeout: 300 }).start()).rejects.toMatchObject({ code: 'DIRECTORY_LOCKED' });
});

test.each(['stop', 'shutdown'] as const)('%s() ends the wait, and nothing is opened afterwards', async (end) => {
  const { waits, create } = await setup();
  const previous = create();
  await previous.start();
  const node = create();
  const started = node.start().catch(({ code }) => code);
  await eventually('three waits', () => waits.length === 3);
  await node[end]();
  expect(await started).toBe('NODE_STOPPED');
  await previous.stop();
  await create({ releaseTimeout: 0 }).start();
});
