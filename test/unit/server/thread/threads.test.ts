import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../../examples/support/ports.ts';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  memoryStorage,
  systemClock,
  type ZabError,
} from '../../../../src/index.ts';
import { int, Partitioner, SharedMap } from '../../../../src/recipes/index.ts';
import { bundle } from '../../../support/bundle.ts';
import { runChildSync } from '../../../support/children.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually, within } from '../../../support/waiting.ts';
import { failureOf } from '../../../system/ensemble/client.ts';
import { authProviders, procedures } from './parts.ts';

/* Replicas in threads of their own, as applications have them. */

const PARTS = await bundle(new URL('./parts.ts', import.meta.url));

let folder: string;
const nodes: EnsembleNode[] = [];
beforeEach(() => {
  folder = temporaryDirectory('thread');
});
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function start(options: Partial<EnsembleNodeOptions> = {}, count = 1): Promise<EnsembleNode[]> {
  const servers = await loopbackServers(count);
  const started = servers.map(({ id }) =>
    createEnsembleNode({ id, servers, dataDir: join(folder, `${id}`), thread: true, tickTime: 100, ...options }),
  );
  nodes.push(...started);
  await within('all serve', Promise.all(started.map((node) => node.start())));
  return started;
}

/** Blocks this thread, and with it every application of this process. */
const block = (ms: number): void => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);

test('an application that blocks for longer than all limits loses neither leader nor session', async () => {
  // Without their threads the other members would be blocked as well, and not notice.
  const [first] = await start({ syncLimit: 5 }, 3);
  const { epoch, leaderId } = first;
  const roles: string[] = [];
  for (const node of nodes) node.on('role', (role) => void roles.push(role));
  const session = await first.openSession({ timeout: 200 });
  await session.create('/mine', '', { mode: 'ephemeral' });
  block(3000);
  await session.setData('/mine', 'x');
  await first.sync();
  expect([first.epoch, first.leaderId, session.state]).toEqual([epoch, leaderId, 'connected']);
  expect(roles).toEqual([]);
});

test('an application that hangs for longer than hangTimeout loses its sessions, and its replica continues', async () => {
  const lines: string[] = [];
  const [node] = await start({ thread: { hangTimeout: 400 }, logger: (_level, text) => void lines.push(text) });
  const session = await node.openSession({ timeout: 200 });
  await session.create('/mine', '', { mode: 'ephemeral' });
  for (let round = 0; round < 5 && session.state !== 'expired'; round++) {
    block(2000);
    await node.sync();
  }
  expect([session.state, node.tree.exists('/mine')]).toEqual(['expired', undefined]);
  expect(lines).toContainEqual(expect.stringContaining('thread.hangTimeout'));
});

describe('the probes of both ports', () => {
  async function probed(hangTimeout?: number): Promise<string[]> {
    const port = { host: '127.0.0.1', port: 0 };
    const [{ ports }] = await start({ thread: { hangTimeout }, prometheus: port, admin: port });
    return [ports.prometheus, ports.admin].flatMap((port) =>
      ['livez', 'readyz'].map((path) => `http://127.0.0.1:${port}/${path}`),
    );
  }

  /** Blocks this thread until a child has seen `/livez` fail, or for that many rounds. Returns the last answers. */
  function hangWhileProbing(urls: readonly string[], rounds: number): string[] {
    const probe = `const ask = (url) => fetch(url).then(async (response) => response.status + ' ' + await response.text());
      const urls = ${JSON.stringify(urls)};
      for (let round = 0; round < ${rounds} && (await ask(urls[0])).startsWith('200'); round++)
        await new Promise((resolve) => setTimeout(resolve, 50));
      for (const url of urls) console.log((await ask(url)).split(':')[0]);`;
    const { stdout } = runChildSync(process.execPath, ['--input-type=module', '-e', probe], { timeout: 60_000 });
    return stdout.trim().split('\n');
  }

  test('fail while the application hangs for longer than hangTimeout, and not after it has woken', async () => {
    const urls = await probed(400);
    expect(hangWhileProbing(urls, Infinity)).toEqual(Array(4).fill('503 application hung'));
    for (const url of urls) await eventually('the probe passes again', async () => (await fetch(url)).status === 200);
  });

  test('pass during a shorter stall', async () => {
    expect(hangWhileProbing(await probed(), 24)).toEqual(Array(4).fill('200 serving'));
  });
});

test('options with functions come from a module', async () => {
  const [node] = await start({ thread: { module: PARTS }, procedures, authProviders });
  const session = await node.openSession();
  expect(await session.call('double', 21)).toMatchObject({ result: 42 });
  await session.addAuth('badge', 'badge 7');
  await session.create('/own', '', { acl: [{ perms: 31, scheme: 'badge', id: '7' }] });
  const other = await node.openSession();
  expect(await failureOf(other.setData('/own', ''))).toEqual({ code: 'NO_AUTH', outcome: 'not-done' });
  await session.setData('/own', 'x');
});

test('a thread that dies stops the node, and pending calls reject with outcome unknown', async () => {
  const [node] = await start({ thread: { module: PARTS } });
  const session = await node.openSession();
  const failure = node.closed.catch((error: unknown) => error);
  const calls = [session.call('exit'), session.create('/late')].map(failureOf);
  expect(await Promise.all(calls)).toEqual([1, 2].map(() => ({ code: 'NODE_STOPPED', outcome: 'unknown' })));
  const error = (await within('the node has ended', failure)) as ZabError;
  expect(error).toMatchObject({
    code: 'NODE_STOPPED',
    message: 'NODE_STOPPED: the replica thread exited: exit code 7',
  });
  expect(node.role).toBe('stopped');
});

test.each([
  [
    'storage',
    { storage: memoryStorage() },
    /^option storage: contains functions, .* export it as storage from a module/,
  ],
  ['clock', { clock: systemClock() }, /^option clock: contains functions/],
  ['procedures', { procedures }, /^option procedures: contains functions/],
  ['clientTls', { secureClientPort: 1, clientTls: () => ({}) }, /^option clientTls: contains functions/],
  ['thread', { thread: 'yes' as never }, /^option thread: must be true, false or an object, not "yes"/],
  ['module', { thread: { module: './parts.js' } }, /^option thread.module: must be a URL or an absolute path/],
  ['hangTimeout', { thread: { hangTimeout: 0 } }, /^option thread.hangTimeout: must be a positive number of ms/],
  ['tickTime', { tickTime: -1 }, /^option tickTime: must be an integer/],
])('an invalid option is rejected immediately: %s', (_, options, message) => {
  const servers = [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }];
  const create = () => createEnsembleNode({ id: 1, servers, dataDir: folder, thread: true, ...options });
  expect(create).toThrow(expect.objectContaining({ code: 'BAD_OPTIONS', message: expect.stringMatching(message) }));
});

test("node.session has its sessionTimeout, awaits a map's value and knows an item's owner", async () => {
  const [node] = await start({ sessionTimeout: 60_000 });
  const map = await SharedMap.open(node, '/starts', { codec: int });
  const [started, never] = [map.when('a', (count) => count === 1), failureOf(map.when('a', () => false))];
  const partitioner = new Partitioner(node.session, '/items', ['a'], { id: 'one' });
  const run = partitioner.run((item) => map.increment(item));
  expect([await started, partitioner.ownerOf('a'), node.session.timeout]).toEqual([1, 'one', 60_000]);
  await Promise.all([node.shutdown(), run]);
  expect(await never).toMatchObject({ code: 'NODE_STOPPED' });
});

test('a failed start reports the cause', async () => {
  const lacking = start({ thread: { module: PARTS }, environment: () => [] });
  await expect(lacking).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringMatching(/^option environment: the module .* must export it/),
  });
  const [node] = await start();
  const same = createEnsembleNode({ id: 1, servers: node.members.servers, dataDir: join(folder, '1'), thread: true });
  await expect(same.start()).rejects.toThrow(/in use/);
});

test('clients, log lines and the audit log', async () => {
  const [clientPort] = await freePorts(1);
  const lines: string[] = [];
  const audited: string[] = [];
  const [node] = await start({
    clientPort,
    clientHost: '127.0.0.1',
    logger: (level, message, fields) => void lines.push(`${level} ${message} ${fields?.server}`),
    audit: (line) => void audited.push(line),
  });
  const session = await node.openSession({ timeout: 2000 });
  await session.create('/a', '', { mode: 'ephemeral' });
  const client = await connect(`127.0.0.1:${clientPort}`, { resume: session });
  await client.setData('/a', 'x');
  await eventually('the client has taken the session over', () => session.state === 'closed');
  const back = await node.openSession({ resume: session });
  expect((await back.getData('/a')).text()).toBe('x');
  await eventually('the application has taken it back', () => client.state !== 'connected');
  await client.detach();
  expect(node.metrics().clientConnections).toBeDefined();
  expect(lines).toContainEqual(expect.stringMatching(/^info .* 1$/));
  await eventually(
    'both writes are in the audit log',
    () => audited.filter((line) => line.includes('znode=/a')).length === 2,
  );
  expect(audited.filter((line) => line.includes('serverStart'))).toHaveLength(1);
});

test('a server with a thread joins an ensemble, and leaves it', async () => {
  const [first] = await start({ reconfigEnabled: true });
  const [quorumPort, electionPort] = await freePorts(2);
  const { host, electionPort: known } = first.members.servers[0];
  const self = { host: '127.0.0.1', quorumPort, electionPort };
  const joined = await createEnsembleNode({
    join: `${host}:${known}`,
    self,
    dataDir: join(folder, 'new'),
    thread: true,
    tickTime: 100,
  });
  nodes.push(joined);
  expect(joined.members.servers).toHaveLength(2);
  await joined.leave();
  await eventually('one is left', () => first.members.servers.length === 1);
});
