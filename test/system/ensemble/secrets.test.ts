import { join } from 'node:path';
import { inspect } from 'node:util';
import { expect, test, vi } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import {
  type ConnectOptions,
  connect,
  createEnsembleNode,
  digestId,
  type EnsembleNode,
  type EnsembleNodeOptions,
} from '../../../src/index.ts';
import { ask } from '../../compatibility/interop/apache.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually } from '../../support/waiting.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';

/* Servers with a secret in every place, and all that they and their clients tell: none of it may have one. */

const folder = temporaryDirectory('secrets');

const secrets = new Map<string, string>();
/** A secret that can be found again. */
function secret(name: string, value = `Geheim-${secrets.size}-${name}`): string {
  secrets.set(name, value);
  return value;
}

const said: string[] = [];
const tell = (what: unknown): void =>
  void said.push(typeof what === 'string' ? what : inspect(what, { depth: 20, showHidden: true }));

/** The names of secrets that appear in the output, verbatim or encoded. */
function leaks(): string[] {
  const text = said.join('\n');
  const forms = (value: string): string[] => [
    value,
    encodeURIComponent(value),
    Buffer.from(value).toString('hex'),
    Buffer.from(value).toString('base64'),
  ];
  return [...secrets].filter(([, value]) => forms(value).some((form) => text.includes(form))).map(([name]) => name);
}

const WORDS = 'ruok srvr stat mntr conf cons dump envi isro wchs wchc wchp dirs hash'.split(' ');
const COMMANDS =
  'configuration connections dump environment initial_configuration leader monitor stats voting_view watches zabstate'.split(
    ' ',
  );

async function askAll(port: number, admin: number, prometheus: number): Promise<void> {
  for (const word of WORDS) tell(await ask(port, word));
  for (const command of COMMANDS) tell(await (await fetch(`http://127.0.0.1:${admin}/commands/${command}`)).text());
  tell(await (await fetch(`http://127.0.0.1:${prometheus}/metrics`)).text());
}

/** Records the error with which a call fails. */
const failing = async (call: () => unknown): Promise<void> => {
  const error = await Promise.resolve()
    .then(call)
    .then(
      () => undefined,
      (reason: Error) => reason,
    );
  expect(error).toBeInstanceOf(Error);
  tell(error);
  tell(String(error?.stack));
  tell(JSON.stringify(error));
};

const authority = new Authority('authority');
function identity(name: string) {
  const { key, cert } = authority.sign();
  // Enough of it to be found, in one line.
  secret(name, key.split('\n')[1]);
  return { key, cert, ca: authority.cert, passphrase: secret(`${name} passphrase`) };
}

const token = {
  authenticate(credential: Uint8Array): string | null {
    const text = Buffer.from(credential).toString();
    if (text.startsWith('good')) return 'cook';
    throw new Error(`cannot read ${text}`);
  },
};

async function useAll(port: number, secure: number): Promise<void> {
  const at = (options: ConnectOptions = {}) =>
    connect(`127.0.0.1:${port}`, { ...options, logger: (...line) => tell(line) });
  const login = { username: 'alice', password: secrets.get('SASL')! };
  const tls = identity('client key');
  const alice = await connect(`127.0.0.1:${secure}`, { tls, sasl: login, logger: (...line) => tell(line) });
  const digest = `alice:${secret('digest')}`;
  await alice.addAuth('digest', digest);
  secret('id in an ACL', digestId(digest).slice('alice:'.length));
  await alice.create('/own', 'x', {
    acl: [
      { perms: 16, scheme: 'digest', id: digestId(digest) },
      { perms: 1, scheme: 'world', id: 'anyone' },
    ],
  });
  await alice.setAcl('/own', [
    { perms: 31, scheme: 'digest', id: digestId(digest) },
    { perms: 1, scheme: 'world', id: 'anyone' },
  ]);
  await alice.addAuth('token', `good${secret('token')}`);
  tell([alice, await alice.whoAmI(), JSON.stringify(alice)]);
  secret('session', Buffer.from(alice.password).toString('hex'));
  await using stranger = await at({ auth: [{ scheme: 'digest', credential: `eve:${secret('other digest')}` }] });
  await failing(() => stranger.setData('/own', 'y'));
  tell(await stranger.getAcl('/own'));
  await failing(() => at({ sasl: { username: 'alice', password: secret('mistyped') } }));
  await failing(() => at({ auth: [{ scheme: 'token', credential: secret('bad token') }] }));
  await failing(() => at({ auth: [{ scheme: 'none', credential: secret('unknown scheme') }] }));
  await failing(() => at({ auth: [{ scheme: 5, credential: secret('no scheme') } as never] }));
  await failing(() => at({ sasl: { username: '', password: secret('no user') } }));
  await failing(() => at({ sasl: secret('no object') as never }));
  await failing(() => at({ resume: { id: alice.id, password: Buffer.from(secret('wrong session')) } }));
  await failing(() => at({ resume: { id: alice.id, password: secret('text for a session') as never } }));
  await alice.close();
}

async function misconfigure(options: EnsembleNodeOptions): Promise<void> {
  const wrong: Partial<Record<keyof EnsembleNodeOptions, unknown>>[] = [
    { superDigest: secret('bad digest') },
    { saslUsers: secret('users as text') },
    { saslUsers: { '': secret('user without name') } },
    { quorumSasl: { username: '', password: secret('peer without name') } },
    { quorumSasl: secret('peer as text') },
    {
      secureClientPort: options.clientPort,
      clientPort: undefined,
      clientTls: { key: secret('bad key'), cert: authority.cert, ca: authority.cert },
    },
    { quorumTls: { pfx: Buffer.from('x'), passphrase: secret('bad passphrase') } },
  ];
  for (const change of wrong) {
    await failing(async () => {
      const node = createEnsembleNode({
        ...options,
        ...change,
        dataDir: join(folder, 'none'),
        logger: (...line) => tell(line),
      } as EnsembleNodeOptions);
      await node.start().finally(() => node.stop());
    });
  }
}

test('no output contains a secret', async () => {
  for (const method of ['log', 'info', 'warn', 'error', 'debug'] as const)
    vi.spyOn(console, method).mockImplementation((...what) => tell(what));
  const servers = await loopbackServers(3);
  const ports = await freePorts(8);
  const optionsOf = (id: number, password: string): EnsembleNodeOptions => ({
    id,
    servers,
    dataDir: join(folder, String(id)),
    tickTime: 200,
    initLimit: 50,
    syncLimit: 50,
    autocreate: true,
    clientPort: ports[4 * id - 4],
    clientHost: '127.0.0.1',
    secureClientPort: ports[4 * id - 3],
    secureClientHost: '127.0.0.1',
    admin: { port: ports[4 * id - 2] },
    prometheus: { port: ports[4 * id - 1] },
    fourLetterWords: ['*'],
    clientTls: identity(`client port ${id}`),
    quorumTls: identity(`quorum ${id}`),
    quorumSasl: { username: 'peer', password, users: { peer: secrets.get('peer')! } },
    saslUsers: { alice: secrets.get('SASL')! },
    superDigest: `super:${secrets.get('super')}`,
    authProviders: { token },
    audit: true,
    logger: (...line) => tell(line),
  });
  secret('SASL');
  secret('super', digestId('super:x').slice('super:'.length));
  secret('peer');
  const nodes: EnsembleNode[] = [1, 2].map((id) => createEnsembleNode(optionsOf(id, secrets.get('peer')!)));
  await Promise.all(nodes.map((node) => node.start()));
  const {
    clientPort: _,
    secureClientPort: __,
    clientTls: _____,
    admin: ___,
    prometheus: ____,
    ...alone
  } = optionsOf(3, secret('wrong peer'));
  const refused = createEnsembleNode(alone);
  refused.start().catch(tell);
  await eventually('the third server is refused', () => /wrong password for user/.test(said.join('\n')));
  await refused.stop();

  await useAll(ports[0], ports[1]);
  await askAll(ports[0], ports[2], ports[3]);
  for (const node of nodes) for (const form of [node, JSON.stringify(node), node.metrics(), node.members]) tell(form);
  console.log(nodes[0], nodes[0].tree);
  await Promise.all(nodes.map((node) => node.stop()));
  await misconfigure({
    id: 1,
    servers,
    tickTime: 200,
    clientPort: ports[0],
    clientHost: '127.0.0.1',
    secureClientHost: '127.0.0.1',
    listenHost: '127.0.0.1',
  });

  // The search finds what is there.
  expect(said.join('\n')).toContain('operation=setAcl');
  expect(leaks()).toEqual([]);
  tell({ deep: [Buffer.from(secrets.get('peer')!).toString('base64')] });
  expect(leaks()).toEqual(['peer']);
  vi.restoreAllMocks();
});
