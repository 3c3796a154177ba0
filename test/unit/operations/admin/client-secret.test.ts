import { afterAll, beforeAll, expect, test } from 'vitest';
import { connect, digestId } from '../../../../src/index.ts';
import { as, ask, type Server, startServer, stopServers } from './http.ts';

const [secret, older] = ['7c1f09be52a4d8e6613b', 'e90a44d17bc2f5386d0e'];
let server: Server;

beforeAll(async () => {
  server = await startServer({
    clientSecret: [`${secret}\n`, older],
    saslUsers: { alice: 'wonder' },
    superDigest: digestId('root:pass'),
    fourLetterWords: ['dump', 'mntr', 'wchp', 'srst'],
    admin: { pageChanges: true },
    prometheus: { port: 0 },
  });
  const session = await connect(server.clients, { secret });
  await session.create('/hidden-name', 'value');
  await session.getData('/hidden-name');
  await session.close();
});
afterAll(stopServers);

const CALLERS = [
  undefined,
  'digest a:b',
  'secret wrong',
  'secret',
  `secret ${secret}`,
  'sasl alice:wonder',
  'digest root:pass',
];

test.each([
  ...['/livez', '/readyz', '/commands', '/commands/ruok', '/commands/srvr', '/commands/isro'].map(
    (path) => [path, [200, 200, 200, 200, 200, 200, 200]] as const,
  ),
  ...[
    '/api/znode?path=/hidden-name',
    '/api/overview',
    '/api/sessions',
    '/api/watches',
    '/commands/dump',
    '/commands/mntr',
    '/commands/srst',
    '/commands/snapshot',
  ].map((path) => [path, [401, 401, 401, 401, 200, 200, 200]] as const),
  ...['/commands/conf', '/commands/cons'].map((path) => [path, [401, 401, 401, 401, 403, 403, 200]] as const),
])('%s follows the client port', async (path, statuses) => {
  const answers = await Promise.all(CALLERS.map((caller) => ask(server.port, path, as(caller))));
  expect(answers.map(({ status }) => status)).toEqual(statuses);
});

test('a refusal names the option, and a change needs the secret', async () => {
  const change = { headers: { 'content-type': 'application/json' }, body: '{}' };
  const refused = await ask(server.port, '/api/change', change);
  expect([refused.status, refused.text]).toEqual([401, expect.stringContaining('(clientSecret)')]);
  const headers = { ...change.headers, authorization: `secret ${secret}` };
  expect((await ask(server.port, '/api/change', { ...change, headers })).status).toBe(400);
});

test('metrics name znodes only to an admitted caller', async () => {
  const metrics = async (caller?: string): Promise<string> =>
    (await ask(server.node.ports.prometheus!, '/metrics', as(caller))).text;
  expect(await metrics(`secret ${secret}`)).toContain('hidden');
  expect(await metrics()).toContain('znode_count');
  expect(await metrics()).not.toContain('hidden');
});

test('a later secret is accepted and logged once', async () => {
  for (let k = 0; k < 2; k++) expect((await ask(server.port, '/api/status', as(`secret ${older}`))).status).toBe(200);
  expect(server.log.filter((line) => line.includes('of clientSecret'))).toEqual([
    'warn an HTTP request from 127.0.0.1 uses secret 2 of clientSecret, not the first',
  ]);
});

test('a server without clientSecret rejects the credential', async () => {
  const { port } = await startServer({ saslUsers: { alice: 'wonder' }, enforceAuthSchemes: ['sasl'] });
  for (const caller of ['secret ', `secret ${secret}`])
    expect((await ask(port, '/api/status', as(caller))).status).toBe(401);
});
