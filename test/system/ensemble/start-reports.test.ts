import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, type MockInstance, onTestFinished, test, vi } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode, tcpTransport } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { sample, THREAD_FIRST, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';
import { run } from '../../unit/cli/server-process.ts';

/* What a start says while it waits, and which starts reject, on real disks and sockets. */

const host = '127.0.0.1';
const at = (port: number) => ({ host, quorumPort: port + 1, electionPort: port + 2 });
const directory = (): string => temporaryDirectory('start');

/** The options of each way to start. Only `port` to `port + 2` are the node's own. */
const FORMS = {
  single: () => ({}),
  fleet: (port: number) => ({ name: 'default', discover: `${host}:${port}`, voters: 1 }),
  member: (port: number) => ({ id: 1, servers: [{ id: 1, ...at(port) }], releaseTimeout: 60_000 }),
  join: (port: number) => ({ join: `${host}:${port + 3}`, self: at(port), releaseTimeout: 60_000 }),
};

let emitted: MockInstance;
const singles: Promise<void>[] = [];

/** Begins a start, and ends it when a warning has `text`. Returns that warning. */
async function warningOf(options: object, text: string): Promise<string> {
  const ending = new AbortController();
  const isMember = 'servers' in options;
  const created = createEnsembleNode({
    dataDir: directory(),
    ...options,
    ...(!isMember && { signal: ending.signal }),
  });
  const outcome = (isMember ? created.start() : created).catch(({ code }) => code);
  const find = () => emitted.mock.calls.map(([line]) => line).find((line) => line.includes(text));
  try {
    return await eventually(`a warning about ${text}`, find);
  } finally {
    ending.abort();
    await (isMember ? created.stop() : undefined);
    // A single server takes no signal, so its test releases what it waits for.
    if ('discover' in options || 'join' in options) expect(await outcome).toBe('ABORTED');
    else if (!isMember) singles.push(outcome.then((node) => node.stop?.()));
  }
}

async function occupy(port: number) {
  const server = createServer((socket) => socket.destroy()).listen(port, host);
  await once(server, 'listening');
  return { [Symbol.dispose]: () => void server.close() };
}

const BUSY_DIRECTORIES = [
  ['single', false],
  ['single', true],
  ['fleet', false],
  ['member', false],
  ['join', false],
] as const;

const BUSY_PORTS = [
  ['single', 'admin', false],
  ['single', 'client', true],
  ['fleet', 'admin', true],
  ['fleet', 'client', false],
  ['fleet', 'discovery', false],
  ['member', 'admin', false],
] as const;

describe.concurrent('without a logger', () => {
  beforeAll(() => void (emitted = vi.spyOn(console, 'error').mockImplementation(() => {})));
  afterAll(() => Promise.all(singles).then(() => emitted.mockRestore()));

  test.for(sample(BUSY_DIRECTORIES, 3))('a directory in use is named (%s, thread: %s)', async ([form, thread]) => {
    const [[port], dataDir] = [await freePortRanges(1, 4), directory()];
    await using _holder = createEnsembleNode({ id: 1, servers: [{ id: 1, ...at(1) }], standalone: true, dataDir });
    await _holder.start();
    expect(await warningOf({ ...FORMS[form](port), thread, dataDir }, `waiting to start: ${dataDir}`)).toMatch(
      /in use by process \d+.*Stop the node that has the directory.*fails after 60 s \(releaseTimeout\)$/,
    );
  });

  test.for(sample(BUSY_PORTS, 4))('a port in use is named (%s, %s, thread: %s)', async ([form, name, thread]) => {
    const [port] = await freePortRanges(1, 4);
    const busy = name === 'discovery' ? port : port + 3;
    using _holder = await occupy(busy);
    const ports = { admin: { admin: { port: busy } }, client: { clientHost: host, clientPort: busy } }[name];
    const warning = await warningOf({ ...FORMS[form](port), ...ports, thread }, `cannot listen on ${host}:${busy}`);
    expect(warning).toMatch(/is waiting to start: .*EADDRINUSE.*Stop the process that has the port/);
    expect(warning).not.toContain('discover');
  });

  test.for(sample(['fleet', 'member'] as const, 2))('an election port in use is named (%s)', async (form) => {
    const [port] = await freePortRanges(1, 4);
    using _holder = await occupy(port + 2);
    expect(await warningOf(FORMS[form](port), `${port + 1} and ${port + 2} on ${host}`)).toContain('Stop any process');
  });

  test.for(
    sample(
      [
        [false, true, 'no leader among the voters .*Start a majority'],
        [true, true, 'no leader among the voters .*Start a majority'],
        [true, undefined, 'it has no data, and founds no ensemble until every voter has answered.*"initialize"'],
      ] as const,
      2,
    ),
  )(
    'a static member names the voters that it waits for (thread: %s, autocreate: %s)',
    async ([thread, autocreate, reason]) => {
      const ports = await freePortRanges(3, 3);
      const servers = ports.map((port, i) => ({ id: i + 1, ...at(port) }));
      expect(await warningOf({ id: 1, servers, thread, autocreate }, `server 3 (${host}:${ports[2] + 2})`)).toMatch(
        new RegExp(`^zab-ensemble warn: server 1 is waiting to start: ${reason}`),
      );
    },
  );

  test('a server that joins names the addresses that do not respond', async () => {
    const [port] = await freePortRanges(1, 4);
    expect(await warningOf(FORMS.join(port), `has answered its query at ${host}:${port + 3}`)).toContain(
      'the option join',
    );
  });

  thorough(test)('a thread whose module hangs is named', async () => {
    const module = `data:text/javascript,await new Promise(() => setInterval(() => {}, 1000))`;
    const [port] = await freePortRanges(1, 4);
    expect(await warningOf({ ...FORMS.member(port), thread: { module } }, 'its thread has not')).toContain(
      'thread.module',
    );
  });
});

async function start(options: object): Promise<EnsembleNode> {
  const node = await createEnsembleNode({ dataDir: directory(), ...options });
  onTestFinished(() => node.stop());
  await node.start();
  return node;
}

test.for(THREAD_FIRST)('a directory that went from a single server to a fleet says so (thread: %s)', async (thread) => {
  const root = directory();
  const dataDir = join(root, '0');
  const discover = (await freePortRanges(3, 3)).map((port) => `${host}:${port}`);
  const alone = await start({ dataDir });
  await alone.session.create('/kept');
  await alone.shutdown();
  const fleet = await Promise.all(
    ['0', '1', '2'].map((name) => start({ name: 'default', discover, dataDir: join(root, name) })),
  );
  await Promise.all(fleet.map((node) => node.stop()));

  await expect(start({ dataDir, thread })).rejects.toMatchObject({
    code: 'FOREIGN',
    message: expect.stringMatching(/cannot run as a single server.*set the option discover.*members DATA_DIR --force/),
  });
  expect(await run('members', dataDir, '--force')).toMatchObject({ code: 0 });
  expect((await start({ dataDir, thread })).tree.exists('/kept')).toBeDefined();
});

test('a standalone member needs a transport of its own to reach the voters in its directory', async () => {
  const servers = (await freePortRanges(3, 3)).map((port, i) => ({ id: i + 1, ...at(port) }));
  const members = servers.map(({ id }) => ({ id, servers, dataDir: directory(), reconfigEnabled: true }));
  const nodes = await Promise.all(members.map(start));
  await nodes[0].reconfigure({ remove: [3] });
  await nodes[0].session.create('/later');
  await Promise.all(nodes.map((node) => node.stop()));

  const alone = { ...members[0], servers: [servers[0]], standalone: true };
  await expect(start(alone)).rejects.toMatchObject({ code: 'FOREIGN' });
  const [first] = await Promise.all([start({ ...alone, transport: tcpTransport() }), start(members[1])]);
  expect(first.tree.exists('/later')).toBeDefined();
});

test('the directory of a fleet with one voter still runs as a single server', async () => {
  const [[port], dataDir] = [await freePortRanges(1, 3), directory()];
  for (const options of [{}, FORMS.fleet(port), {}]) {
    const node = await start({ ...options, dataDir });
    await node.session.create('/start-', '', { mode: 'persistentSequential' });
    await node.shutdown();
  }
  expect((await start({ dataDir })).tree.getChildren('/')).toHaveLength(4);
});

test.for(['single', 'fleet', 'member'] as const)('a null storage stands for the files (%s)', async (form) => {
  const [[port], dataDir] = [await freePortRanges(1, 3), directory()];
  const first = await start({ ...FORMS[form](port), dataDir, storage: null });
  await first.session.create('/kept');
  await first.shutdown();
  expect((await start({ ...FORMS[form](port), dataDir })).tree.exists('/kept')).toBeDefined();
});

test.for(Object.keys(FORMS))('two ports on one address are refused (%s)', async (form) => {
  const refusal = async (options: object) =>
    start({ ...FORMS[form](2000), ...options }).catch(({ message }) => message);
  expect(await refusal({ admin: { port: 9000 }, prometheus: { port: 9000 } })).toBe(
    'option prometheus.port: must differ from admin.port, not 9000',
  );
  expect(await refusal({ clientPort: 9000, admin: { port: 9000 } })).toContain('must differ from clientPort');
});

test.for(['member', 'join'])('so is one of the ports for other servers (%s)', async (form) => {
  await expect(start({ ...FORMS[form](2000), admin: { port: 2001 } })).rejects.toThrow('must differ from quorumPort');
});

test('one port number on two addresses is accepted, and so are two ports that the system chooses', async () => {
  const [port] = await freePortRanges(1, 1);
  const node = await start({ admin: { port }, prometheus: { host: '::1', port } });
  expect(node.ports.admin).toBe(port);
  const { ports } = await start({ admin: { port: 0 }, prometheus: { port: 0 } });
  expect(ports.admin).not.toBe(ports.prometheus);
});

test('a member that does not wait for its ports still serves with two equal ones', async () => {
  const [port] = await freePortRanges(1, 4);
  const equal = { admin: { port }, prometheus: { port } };
  expect((await start({ ...FORMS.member(port), ...equal, releaseTimeout: 0 })).serving).toBe(true);
});
