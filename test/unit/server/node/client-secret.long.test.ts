import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePortRanges, freePorts, loopbackServers } from '../../../../examples/support/ports.ts';
import {
  connect,
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  memoryStorage,
} from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';

const clientSecret = '7c1f09be52a4d8e6613b';
const closed = { clientSecret, clientPort: 0, clientHost: '127.0.0.1' };
const sole = { id: 1, servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }], standalone: true };

let dataDir: string;
let warnings: string[];
const nodes: EnsembleNode[] = [];
beforeEach(() => {
  dataDir = temporaryDirectory('secret');
  warnings = [];
  vi.spyOn(console, 'error').mockImplementation((message) => void warnings.push(String(message)));
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function joined(): Promise<EnsembleNode> {
  const [first, { id: _, ...self }] = await loopbackServers(2);
  const [clientPort] = await freePorts(1);
  nodes.push(
    createEnsembleNode({ id: 1, servers: [first], reconfigEnabled: true, storage: memoryStorage(), ...closed }),
  );
  await nodes[0].start();
  return createEnsembleNode({ join: `127.0.0.1:${first.electionPort}`, self, dataDir, ...closed, clientPort });
}

async function instance(): Promise<EnsembleNode> {
  const [port] = await freePortRanges(1, 3);
  const [clientPort] = await freePorts(1);
  const fleet = { discover: `127.0.0.1:${port}`, voters: 1, secret: 'e90a44d17bc2f5386d0e' };
  return createEnsembleNode({ ...fleet, dataDir, ...closed, clientPort });
}

test.each<[string, () => Promise<EnsembleNode>]>([
  ['a single server', () => createEnsembleNode({ dataDir, ...closed })],
  ['a server with a thread', () => createEnsembleNode({ dataDir, thread: true, ...closed })],
  ['a server that has joined', joined],
  ['an instance of a fleet', instance],
])('%s admits only network clients with the secret, and its own sessions', async (_, create) => {
  const node = await create();
  nodes.push(node);
  await using own = await node.openSession();
  await own.create('/a', 'value');
  const address = `127.0.0.1:${node.ports.client}`;
  await expect(connect(address)).rejects.toMatchObject({ code: 'AUTH_FAILED' });
  await using session = await connect(address, { secret: clientSecret });
  expect((await session.getData('/a')).text()).toBe('value');
  expect(warnings.filter((line) => line.includes('warn: option'))).toEqual([]);
});

const create = (options: Partial<EnsembleNodeOptions>): EnsembleNode =>
  createEnsembleNode({ ...sole, dataDir, ...closed, ...options });

test.each<[Partial<EnsembleNodeOptions>, string[]]>([
  [{ clientSecret: 'hunter2' }, ['option clientSecret has fewer than 16 characters']],
  [{ clientSecret: [clientSecret, ' '] }, ['entry 2 of option clientSecret is blank']],
  [{ clientPort: undefined }, []],
  [{ clientPort: undefined, admin: { port: 0 } }, []],
])('%j warns: %j', (options, expected) => {
  create(options);
  expect(warnings).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test.each<[Partial<EnsembleNodeOptions>, string]>([
  [{ clientSecret: '' }, 'option clientSecret: must not be empty'],
  [{ clientSecret: [] }, 'option clientSecret: the first entry'],
  [{ clientSecret: [undefined, clientSecret] }, 'option clientSecret: the first entry'],
  [{ enforceAuthSchemes: ['sasl', 'digest'] }, 'option enforceAuthSchemes: with clientSecret'],
  [{ sockets: { connect: vi.fn(), listen: vi.fn(), lookup: vi.fn() } }, 'option sockets: a secret needs'],
])('%j is invalid', (options, message) => {
  expect(() => create(options)).toThrow(message);
});
