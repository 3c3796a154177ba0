import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { cp, readFile, writeFile } from 'node:fs/promises';
import { connect as connectTcp } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePortRanges, freePorts } from '../../../examples/support/ports.ts';
import type { EnsembleNode, FleetOptions } from '../../../src/index.ts';
import {
  connect,
  createEnsembleNode,
  fileStorage,
  nodeSockets,
  systemClock,
  systemRandom,
} from '../../../src/index.ts';
import { readZooCfgOrDirectory } from '../../../src/nodejs/zoo-cfg/zoo-cfg-file.ts';
import { Exchange } from '../../../src/operations/fleet/exchange.ts';
import { PROTOCOL } from '../../../src/operations/fleet/protocol.ts';
import { fleetSockets } from '../../../src/operations/fleet/sockets.ts';
import type { InstanceStatus } from '../../../src/operations/fleet/status.ts';
import { forceMembers } from '../../../src/operations/zoo-cfg/forced-members.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { thorough } from '../../support/thorough.ts';
import { waitReason } from '../../support/wait-reason.ts';
import { eventually, within } from '../../support/waiting.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { failureOf } from './client.ts';

/*
 * Identical instances on real sockets and disks. test/unit/operations/fleet has their behaviour under faults, in
 * simulated time.
 */

let root: string;
const nodes: EnsembleNode[] = [];

beforeEach(() => {
  root = temporaryDirectory('fleet');
});
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

const slots = (count: number): Promise<number[]> => freePortRanges(count, 3);
const listOf = (ports: readonly number[]): string[] => ports.map((port) => `127.0.0.1:${port}`);

async function start(directory: string | number, options: Omit<FleetOptions, 'dataDir'>): Promise<EnsembleNode> {
  const dataDir = join(root, `${directory}`);
  const node = await within(
    'an instance starts',
    createEnsembleNode({ name: 'shop', secret: 's', dataDir, ...options }),
  );
  nodes.push(node);
  return node;
}

/** Starts an instance and cancels it when it logs why it waits. */
const reasonOf = (directory: string, options: Omit<FleetOptions, 'dataDir'>) =>
  waitReason((own) => start(directory, { ...options, ...own }));

test('instances on one machine each take an entry of the list, and restart in another order', async () => {
  const discover = listOf(await slots(4));
  const before = await Promise.all([0, 1, 2, 3].map((i) => start(i, { discover, thread: i === 0 })));
  await before[0].session.create('/kept');
  await eventually('one failure is tolerated', () => before.every((node) => node.metrics().failuresTolerated === 1));
  await Promise.all(before.map((node) => node.stop()));

  const after = await Promise.all([0, 1, 2, 3].map((i) => start(i, { discover: discover.toReversed() })));
  expect(after.map(({ id, tree }) => [id, tree.exists('/kept') !== undefined])).toEqual(
    before.map(({ id }) => [id, true]),
  );
});

test('instances find their own addresses, use TLS, and repair a corrupt member', async () => {
  const [ports, [metricsPort]] = [await slots(3), await freePorts(1)];
  const authority = new Authority('fleet');
  const quorumTls = {
    ...authority.sign({ subject: '/CN=shop.internal', names: 'DNS:shop.internal' }),
    ca: authority.cert,
    servername: 'shop.internal',
  };
  const options = (i: number) => ({
    discover: async () => listOf(ports),
    port: ports[i],
    listenHost: '127.0.0.1',
    quorumTls,
  });
  const [first] = await Promise.all([0, 1, 2].map((i) => start(i, options(i))));
  expect(first.members.servers.map(({ host }) => host)).toEqual(Array(3).fill('127.0.0.1'));
  await first.session.create('/kept');
  await first.shutdown();
  await writeFile(join(root, '0', 'version-2', 'currentEpoch'), 'garbage');

  const again = await start(0, { ...options(0), prometheus: { port: metricsPort } });
  expect([again.id, again.metrics().repairs, again.tree.exists('/kept') !== undefined]).toEqual([first.id, 1, true]);
  const metrics = async () => (await fetch(`http://127.0.0.1:${metricsPort}/metrics`)).text();
  await eventually('the gauge is exported', async () => /^failures_tolerated 1/m.test(await metrics()));
});

thorough(test)('an instance with another secret or name neither joins nor bootstraps an ensemble', async () => {
  const ports = await slots(3);
  const member = await start(0, { discover: listOf([ports[0]]), voters: 1 });
  const reasons = await Promise.all(
    [{ secret: 'other' }, { name: 'other' }].map((wrong, i) =>
      reasonOf(`wrong${i}`, {
        discover: listOf([ports[0]]),
        host: '127.0.0.1',
        port: ports[i + 1],
        voters: 1,
        ...wrong,
      }),
    ),
  );
  for (const reason of reasons) expect(reason).toContain('authentication failed, so check the options name and secret');
  expect(member.members.servers).toHaveLength(1);
});

thorough(test)('a client secret admits a client, which can neither join nor change the members', async () => {
  const [ports, [clientPort]] = [await slots(2), await freePorts(1)];
  const [clientSecret, discover] = ['5f0c2b7e91d84a36', listOf([ports[0]])];
  const member = await start(0, { name: 'client', discover, voters: 1, clientPort, clientSecret });
  await using client = await connect(`127.0.0.1:${clientPort}`, { secret: clientSecret });
  await client.create('/written');
  const observer = { id: 7, host: '127.0.0.1', quorumPort: 1, electionPort: 2, role: 'observer' } as const;
  const servers = [...member.members.servers, observer];
  expect(await failureOf(client.reconfigure({ servers }))).toMatchObject({ code: 'NO_AUTH' });
  const own = { name: 'client', discover, host: '127.0.0.1', port: ports[1], secret: clientSecret };
  expect(await reasonOf('client', own)).toContain('authentication failed');
});

test('a secret does not bypass a wrapper of the sockets', async () => {
  const sockets = nodeSockets();
  const wrapped: typeof sockets = { ...sockets, connect: (...target) => sockets.connect(...target) };
  await expect(connect('127.0.0.1:1', { sockets: wrapped, secret: 's' })).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringContaining('option sockets'),
  });
});

test('a directory that does not belong to this instance is refused and left alone', async () => {
  const ports = await slots(2);
  const alone = { discover: listOf([ports[0]]), voters: 1 };
  const member = await start('member', alone);
  const refusal = (directory: string, options = {}) =>
    start(directory, { ...alone, host: '127.0.0.1', port: ports[1], releaseTimeout: 0, ...options }).catch(
      ({ code, message }) => `${code}: ${message}`,
    );
  expect(await refusal('member')).toMatch(/^DIRECTORY_LOCKED/);
  await cp(join(root, 'member'), join(root, 'clone'), { recursive: true, filter: (path) => !path.includes('.lock') });
  expect(await refusal('clone')).toMatch(/^FOREIGN: .* has the same id/);
  expect(await refusal('clone', { name: 'other' })).toMatch(/^FOREIGN: .* belongs to the name shop, not to other/);
  const file = join(root, 'clone', 'zab-ensemble.copy');
  await writeFile(file, (await readFile(file, 'utf8')).replace(`${member.id}`, `${member.id + 1}`));
  expect(await refusal('clone')).toMatch(/^CORRUPT/);
  await (await createEnsembleNode({ dataDir: join(root, 'single') })).stop();
  expect(await refusal('single')).toMatch(/^FOREIGN: .* was founded without it/);
  expect(await refusal('empty', { port: ports[0] })).toMatch(/^PORT_UNAVAILABLE/);
  await member.session.create('/still-serving');
});

test('a start waits until its predecessor has released the directory', async () => {
  const options = { discover: listOf(await slots(1)), voters: 1 };
  const old = await start(0, options);
  const logger = (_level: string, text: string) => text.includes('for the previous node') && void old.shutdown();
  expect((await start(0, { ...options, logger })).id).toBe(old.id);
});

test('bad input on the discovery port closes only that connection', async () => {
  const [port] = await slots(1);
  const node = await start(0, { discover: listOf([port]), voters: 1 });
  await once(connectTcp(port, '127.0.0.1').end('GET / HTTP/1.1\r\n\r\n').resume(), 'close');
  const login = { name: 'shop', secrets: ['s'] };
  const parts = { sockets: fleetSockets(nodeSockets(), login), clock: systemClock(), random: systemRandom() };
  const send = (request: unknown) =>
    new Promise((resolve) => {
      Exchange.dial(
        { ...parts, login },
        { host: '127.0.0.1', port },
        () => request as InstanceStatus,
        resolve,
        () => {},
      );
    });
  const valid = { protocol: PROTOCOL, id: 5, run: 1, seq: 1, port: 1, known: [] };
  const ensemble = { id: node.ensembleId, config: 'version=ff' };
  for (const bad of [
    null,
    { ...valid, known: [7] },
    { ...valid, host: 'a\nb' },
    { ...valid, ensemble },
    'x'.repeat(2e6),
  ])
    expect(await send(bad)).toBeTypeOf('string');
  expect(await send(valid)).toMatchObject({ id: node.id, leader: expect.any(Object) });
});

thorough(test)('instances of two ensembles with one name report each other', async () => {
  const ports = await slots(2);
  const first = await start(0, { discover: listOf([ports[0]]), voters: 1 });
  await (await start(1, { discover: listOf([ports[1]]), voters: 1 })).stop();
  const reported = new Promise((resolve) => first.once('dataError', resolve));
  await start(1, { discover: listOf(ports), voters: 1 });
  expect(await reported).toMatchObject({ code: 'FOREIGN', message: expect.stringContaining('two ensembles') });
});

thorough(test)('the survivor of a lost majority is forced, and the fleet grows back around it', async () => {
  const ports = await slots(3);
  const options = { discover: listOf(ports) };
  const before = await Promise.all([0, 1, 2].map((i) => start(i, options)));
  const survivor = before.findIndex(({ role }) => role === 'leading');
  await before[survivor].session.create('/kept');
  await Promise.all(before.map((node) => node.stop()));
  const { options: stopped } = await readZooCfgOrDirectory(join(root, `${survivor}`));
  const parts = { storage: fileStorage({ dataDir: stopped.dataDir! }), clock: systemClock(), logger: () => {} };
  await forceMembers({ ...stopped, ...parts }, [stopped.id], true);

  // Its discovery returns only when the others have stored an ensemble, so they ask it before it has loaded its data.
  const hasChosen = (name: string) => existsSync(join(root, name, 'zab-ensemble.copy'));
  const discover = () =>
    eventually('an instance has chosen', () => ['new1', 'new2'].some(hasChosen)).then(() => options.discover);
  const [own, ...free] = ports.map((port) => ({ host: '127.0.0.1', port }));
  const [first, ...others] = await Promise.all([
    start(survivor, { discover, ...own }),
    ...['new1', 'new2'].map((name, i) => start(name, { ...options, ...free[i] })),
  ]);
  await eventually('one failure is tolerated', () => first.metrics().failuresTolerated === 1);
  expect(first.ensembleId).not.toBe(before[0].ensembleId);
  for (const { tree } of others) expect(tree.exists('/kept')).toBeDefined();
});

test('a data directory alone starts a single server, which keeps its data', async () => {
  const dataDir = join(root, 'single');
  const first = await createEnsembleNode({ dataDir });
  await first.session.create('/kept');
  await first.shutdown();
  await using second = await createEnsembleNode({ dataDir });
  expect([second.role, second.tree.exists('/kept') !== undefined]).toEqual(['leading', true]);
});

test.each<[object, string]>([
  [{ discover: undefined }, 'option discover: is undefined'],
  [{ discover: '' }, 'option discover: must name at least one host'],
  [{ discover: 'http://app' }, 'option discover: '],
  [{ discover: [1] }, 'option discover: must be a string or a list of strings'],
  [{ discover: '127.0.0.1:3001,127.0.0.1:3002' }, 'overlap, because each instance uses 3 consecutive ports'],
  [{ voters: 0 }, 'option voters: '],
  [{ voters: '3' }, 'option voters: must be a number'],
  [{ secret: '' }, 'option secret: must not be empty'],
  [{ secret: ['a', 'b'], clientPort: 2181, clientSecret: 'b\n' }, 'option clientSecret: must differ from secret'],
  [{ name: 'a/b' }, 'option name: '],
  [{ host: '0.0.0.0' }, 'option host: '],
  [{ id: 1 }, 'option id: not available with discover'],
  [{ dataDir: undefined }, 'option dataDir: required with discover'],
  [{ admin: { port: 2882 } }, "option admin.port: must be outside an instance's ports 2880 to 2882"],
  [{ tickTime: -1 }, 'option tickTime: '],
])('%j is refused before anything starts', async (wrong, message) => {
  await expect(start(0, { discover: '127.0.0.1', ...wrong })).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringContaining(message),
  });
});
