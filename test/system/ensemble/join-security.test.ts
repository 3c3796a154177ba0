import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import {
  createEnsembleNode,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type JoinOptions,
  type QuorumTlsOptions,
  type ServerSpec,
  TlsError,
  tcpTransport,
} from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { printedLines } from '../../support/printed.ts';
import { sample } from '../../support/thorough.ts';
import { eventually, within } from '../../support/waiting.ts';
import { Authority, type CertificateOptions } from '../../unit/io/tls/certificates.ts';

/* A server joins an ensemble whose servers use TLS or SASL between them. */

type Security = Partial<Omit<EnsembleNodeOptions, 'servers'>>;

const authority = new Authority('authority');
const stranger = new Authority('stranger');
const identity = (options?: CertificateOptions): QuorumTlsOptions => ({
  ...authority.sign(options),
  ca: authority.cert,
});
const quorumTls = identity();
const quorumSasl = { username: 'server', password: 'right-password' };
const wrongSasl = { username: 'server', password: 'wrong-password' };
const TIMES = { tickTime: 100, initLimit: 40, syncLimit: 40 };

let folder: string;
const nodes: EnsembleNode[] = [];
beforeEach(() => {
  folder = temporaryDirectory('join-security');
});
afterEach(async () => {
  vi.restoreAllMocks();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

async function place(host: string): Promise<Omit<ServerSpec, 'id'>> {
  const [quorumPort, electionPort] = await freePorts(2);
  return { host, quorumPort, electionPort };
}

/** Starts an ensemble of one, and returns the options of a server that joins it. */
async function found(security: Security, { id = 1, host = '127.0.0.1' } = {}): Promise<JoinOptions> {
  const home = await place(host);
  const dataDir = join(folder, 'founder');
  const founder = createEnsembleNode({
    ...TIMES,
    id,
    servers: [{ ...home, id }],
    reconfigEnabled: true,
    dataDir,
    ...security,
  });
  nodes.push(founder);
  await within('the founder serves', founder.start());
  return { ...TIMES, join: `${host}:${home.electionPort}`, self: await place(host), dataDir: join(folder, 'joiner') };
}

async function expectToJoin(options: JoinOptions): Promise<void> {
  const node = await within('it joins', createEnsembleNode(options), 30_000);
  nodes.push(node);
  await (await node.openSession()).create('/joined');
  await nodes[0].sync();
  expect(nodes[0].tree.exists('/joined')).toBeDefined();
  expect(nodes[0].members.servers.map(({ id }) => id)).toContain(node.id);
}

/** A thread whose module exports these options. */
async function threadWith(exported: Security): Promise<Security['thread']> {
  const module = join(folder, 'module.mjs');
  const lines = Object.entries(exported).map(([name, value]) => `export const ${name} = ${JSON.stringify(value)};`);
  await writeFile(module, lines.join('\n'));
  return { module };
}

test.each<[string, member: Security, joiner: Security]>(
  sample(
    [
      ['TLS', { quorumTls }, { quorumTls }],
      ['SASL', { quorumSasl }, { quorumSasl }],
      ['both', { quorumTls, quorumSasl }, { quorumTls: () => quorumTls, quorumSasl }],
      [
        'TLS at a unified port',
        { quorumTls, sslQuorum: false, portUnification: true },
        { quorumTls, portUnification: true },
      ],
      [
        'no TLS at a unified port',
        { quorumTls, portUnification: true },
        { quorumTls, sslQuorum: false, portUnification: true },
      ],
      ['a login that is optional', { quorumSasl: { ...quorumSasl, learnerRequireSasl: false } }, { quorumSasl }],
      ['no login where it is optional', { quorumSasl: { ...quorumSasl, learnerRequireSasl: false } }, {}],
      [
        'a transport that has both',
        { quorumTls, quorumSasl },
        { transport: { ...tcpTransport({ quorumTls, quorumSasl }) } },
      ],
    ],
    2,
  ),
)('it joins with %s', async (_, member, joiner) => {
  await expectToJoin({ ...(await found(member)), ...joiner });
});

test('it joins with credentials that only the module of its thread has', async () => {
  await expectToJoin({
    ...(await found({ quorumTls, quorumSasl })),
    thread: await threadWith({ quorumTls, quorumSasl }),
  });
});

test('certificates need no IP address, even if a member with a larger id has to connect back', async () => {
  const named = { quorumTls: identity({ names: 'DNS:localhost' }) };
  await expectToJoin({ ...(await found(named, { id: 9, host: 'localhost' })), ...named, id: 2 });
});

test.each<[string, member: Security, joiner: Security, error: object, cause: RegExp]>([
  [
    'a wrong password',
    { quorumSasl },
    { quorumSasl: wrongSasl },
    { code: 'AUTH_FAILED' },
    /rejected the authentication/,
  ],
  [
    'a wrong password over TLS',
    { quorumTls, quorumSasl },
    { quorumTls, quorumSasl: wrongSasl },
    { code: 'AUTH_FAILED' },
    /rejected the authentication/,
  ],
  ['no login', { quorumSasl }, {}, { code: 'AUTH_FAILED' }, /requires SASL authentication \(option quorumSasl\)/],
  [
    'another authority',
    { quorumTls },
    { quorumTls: { ...quorumTls, ca: stranger.cert } },
    { fault: 'TLS_UNKNOWN_AUTHORITY' },
    /option ca/,
  ],
  [
    'a member with another name',
    { quorumTls: identity({ names: 'DNS:other' }) },
    { quorumTls },
    { fault: 'TLS_WRONG_NAME' },
    /does not match the host name/,
  ],
])('it fails with %s', async (_, member, joiner, expected, cause) => {
  const error = await within('it fails', createEnsembleNode({ ...(await found(member)), ...joiner })).catch(
    (reason) => reason,
  );
  expect(error).toMatchObject({ ...expected, message: expect.stringMatching(cause) });
  expect(inspect(error)).not.toContain('-password');
  expect(nodes[0].members.servers).toHaveLength(1);
});

test('a search in a thread fails with the same class of error, and obeys the signal', async () => {
  const options = await found({ quorumTls });
  const thread = await threadWith({ quorumTls: { ...quorumTls, ca: stranger.cert } });
  const error = await createEnsembleNode({ ...options, thread }).catch((reason) => reason);
  expect(error).toBeInstanceOf(TlsError);
  expect(error.message).toMatch(/^TLS_UNKNOWN_AUTHORITY: cannot join the ensemble: /);

  const ending = new AbortController();
  const logger = (_level: string, text: string) => text.includes('requires TLS') && ending.abort();
  const waiting = createEnsembleNode({ ...options, thread: await threadWith({}), logger, signal: ending.signal });
  await expect(waiting).rejects.toMatchObject({ code: 'ABORTED' });
});

test.each<[string, member: Security, joiner: Security, cause: RegExp]>([
  ['no TLS', { quorumTls }, {}, /requires TLS \(option quorumTls\), or requires SASL authentication/],
  ['TLS that the member lacks', {}, { quorumTls }, /might not use TLS/],
  ['a login that the member lacks', {}, { quorumSasl }, /runs without quorumSasl/],
  [
    'a certificate for another host',
    { quorumTls },
    { quorumTls: identity({ names: 'DNS:other' }) },
    /does not accept this server's certificate/,
  ],
])('with %s it keeps trying, and warns without a logger', async (_, member, joiner, cause) => {
  const options = await found(member);
  const ending = new AbortController();
  printedLines((line) => line.includes('no member of the ensemble') && ending.abort(line));
  await expect(
    within('it warns', createEnsembleNode({ ...options, ...joiner, signal: ending.signal })),
  ).rejects.toMatchObject({
    code: 'ABORTED',
  });
  expect(ending.signal.reason).toMatch(cause);
});

test('a rejection is logged although the member was unreachable before', async () => {
  const options = await found({});
  const { servers } = nodes[0].members;
  await nodes[0].stop();
  const lines: string[] = [];
  const ending = new AbortController();
  const joining = createEnsembleNode({
    ...options,
    logger: (_, text) => void lines.push(text),
    signal: ending.signal,
  }).catch(() => {});
  await eventually('it logs that nobody is there', () => lines.some((line) => line.includes('ECONNREFUSED')));
  nodes.push(
    createEnsembleNode({
      ...TIMES,
      id: 1,
      servers,
      reconfigEnabled: true,
      dataDir: join(folder, 'founder'),
      quorumTls,
    }),
  );
  await nodes[1].start();
  await eventually('it logs the rejection', () => lines.some((line) => line.includes('requires TLS')), {
    timeout: 20_000,
  });
  ending.abort();
  await joining;
});

test('printing a transport shows no password', () => {
  expect(inspect(tcpTransport({ quorumSasl }), { depth: 10, showHidden: true })).not.toContain(quorumSasl.password);
});
