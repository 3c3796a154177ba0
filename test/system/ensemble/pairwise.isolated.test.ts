import { once } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { connect as connectTls } from 'node:tls';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import {
  connect,
  createEnsembleNode,
  digestId,
  type EnsembleNode,
  type EnsembleNodeOptions,
  fileStorage,
  memoryStorage,
  openAt,
  type ServerSpec,
  type Session,
} from '../../../src/index.ts';
import { bundle } from '../../support/bundle.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { printedLines } from '../../support/printed.ts';
import { sample } from '../../support/thorough.ts';
import { eventually, within } from '../../support/waiting.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';
import { procedures } from '../../unit/server/thread/parts.ts';

/* Every pair of features, each switched on and off, in ensembles of two servers on real sockets. */

const FEATURES = [
  'join',
  'clientTls',
  'quorumTls',
  'clientSasl',
  'quorumSasl',
  'thread',
  'observer',
  'storage',
  'procedures',
  'admin',
  'restore',
] as const;
type Feature = (typeof FEATURES)[number];

/** A covering array of strength two: the features that are on in each ensemble. */
const ROWS: readonly (readonly Feature[])[] = [
  FEATURES,
  ['join', 'clientTls', 'clientSasl', 'admin', 'restore'],
  ['quorumTls', 'observer', 'procedures', 'admin', 'restore'],
  ['quorumSasl', 'thread', 'storage', 'admin'],
  ['join', 'quorumSasl', 'observer'],
  ['clientTls', 'quorumTls', 'thread'],
  ['clientSasl', 'storage', 'procedures'],
];

test('the rows have every combination of any two features', () => {
  const combinations = FEATURES.flatMap((a, i) =>
    FEATURES.slice(i + 1).flatMap((b) =>
      [true, false].flatMap((hasA) => [true, false].map((hasB) => ({ a, hasA, b, hasB }))),
    ),
  );
  expect(combinations).toHaveLength(55 * 4);
  const missing = combinations.filter(
    ({ a, hasA, b, hasB }) => !ROWS.some((row) => row.includes(a) === hasA && row.includes(b) === hasB),
  );
  // Restore is a command of the admin port, so no options say this.
  expect(missing).toEqual([{ a: 'admin', hasA: false, b: 'restore', hasB: true }]);
});

const PARTS = await bundle(new URL('../../unit/server/thread/parts.ts', import.meta.url));
const HOST = '127.0.0.1';
const authority = new Authority('authority');
const serverTls = { ...authority.sign(), ca: authority.cert };
const aliceTls = { ...authority.sign({ subject: '/CN=alice' }), ca: authority.cert };
const ALICE = { username: 'alice', password: 'alice-password' };
const PEER = { username: 'server', password: 'server-password' };
const SUPER = { authorization: 'digest super:super-password' };
/** The warnings about options and the host. The proofs provoke others, such as those about a refused login. */
const ABOUT_THE_SETUP = /warn: option |public CAs|custom storage|thread for log writes|cannot sync directories/;

interface Member {
  readonly node: EnsembleNode;
  readonly spec: ServerSpec;
  readonly clientPort: number;
  readonly adminPort: number;
}

let folder: string;
let threads: number;
const nodes: EnsembleNode[] = [];
const countThread = (): void => void threads++;
beforeEach(() => {
  folder = temporaryDirectory('pairwise');
  threads = 0;
  process.on('worker', countThread);
});
afterEach(async () => {
  process.off('worker', countThread);
  vi.restoreAllMocks();
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
});

class Pair {
  first!: Member;
  /** The one that joins or observes, and that clients use. */
  second!: Member;

  constructor(readonly features: readonly Feature[]) {}

  has(feature: Feature): boolean {
    return this.features.includes(feature);
  }

  async start(): Promise<void> {
    const [one, other] = await loopbackServers(2);
    const two: ServerSpec = { ...other, role: this.has('observer') ? 'observer' : 'participant' };
    const starting = Promise.all([
      this.#start(one, this.has('join') ? [one] : [one, two]),
      this.#start(two, [one, two]),
    ]);
    [this.first, this.second] = await within('both serve', starting);
  }

  async #start(spec: ServerSpec, servers: readonly ServerSpec[]): Promise<Member> {
    const [clientPort, adminPort] = await freePorts(2);
    const options: Partial<EnsembleNodeOptions> = {
      tickTime: 200,
      initLimit: 50,
      syncLimit: 50,
      superDigest: digestId('super:super-password'),
      ...(this.has('clientTls')
        ? { secureClientPort: clientPort, secureClientHost: HOST }
        : { clientPort, clientHost: HOST }),
      ...(this.has('clientSasl') && { saslUsers: { alice: ALICE.password }, enforceAuthSchemes: ['sasl', 'digest'] }),
      ...(this.has('quorumTls') && { sslQuorum: true }),
      ...(this.has('quorumSasl') && { quorumSasl: PEER }),
      ...(this.has('admin') && { admin: { port: adminPort, restore: this.has('restore') } }),
      ...(!this.has('storage') && { dataDir: join(folder, `data-${spec.id}`) }),
      ...(this.has('thread') ? { thread: { module: await this.#module(spec.id) } } : this.#parts(spec.id)),
    };
    const { id, ...self } = spec;
    const node =
      this.has('join') && id === 2
        ? await createEnsembleNode({ ...options, join: `${HOST}:${servers[0].electionPort}`, self })
        : createEnsembleNode({ ...options, id, servers, reconfigEnabled: this.has('join') });
    nodes.push(node);
    await node.start();
    return { node, spec, clientPort, adminPort };
  }

  /** The options with functions. */
  #parts(id: number): Partial<EnsembleNodeOptions> {
    return {
      ...(this.has('clientTls') && { clientTls: () => serverTls }),
      ...(this.has('quorumTls') && { quorumTls: () => serverTls }),
      ...(this.has('procedures') && { procedures }),
      ...(this.has('storage') && {
        storage: id === 1 ? memoryStorage() : fileStorage({ dataDir: join(folder, 'own') }),
      }),
    };
  }

  /** A module that exports the same. */
  async #module(id: number): Promise<string> {
    const storage = id === 1 ? 'memoryStorage()' : `fileStorage({ dataDir: ${JSON.stringify(join(folder, 'own'))} })`;
    const lines = [
      `import { fileStorage, memoryStorage } from ${JSON.stringify(process.env.BUNDLED_THREAD)};`,
      `const tls = ${JSON.stringify(serverTls)};`,
      this.has('clientTls') && 'export const clientTls = () => tls;',
      this.has('quorumTls') && 'export const quorumTls = () => tls;',
      this.has('procedures') && `export { procedures } from ${JSON.stringify(PARTS)};`,
      this.has('storage') && `export const storage = ${storage};`,
    ];
    const path = join(folder, `module-${id}.mjs`);
    await writeFile(path, lines.filter(Boolean).join('\n'));
    return path;
  }

  connect(sasl = this.has('clientSasl') ? ALICE : undefined): Promise<Session> {
    return connect(`${HOST}:${this.second.clientPort}`, { sasl, tls: this.has('clientTls') ? aliceTls : undefined });
  }

  /** Writes through the client port of the second server, and reads in the application of both. */
  async write(path: string): Promise<void> {
    await using client = await this.connect();
    await client.create(path, path);
    for (const { node } of [this.first, this.second]) {
      await node.sync();
      expect(node.tree.getData(path)?.text()).toBe(path);
    }
  }
}

const adminUrl = ({ adminPort }: Member, path: string): string => `http://${HOST}:${adminPort}${path}`;

/** Shows that a feature is at work. That of `restore` is below, because the others are shown again after it. */
const PROOFS: Readonly<Record<Exclude<Feature, 'restore'>, (pair: Pair) => Promise<void>>> = {
  async join({ first, second }) {
    expect(second.node.id).toBeGreaterThanOrEqual(1000);
    expect(first.node.members.servers.map(({ id }) => id)).toEqual([1, second.node.id]);
  },
  async clientTls(pair) {
    await using client = await pair.connect();
    expect(await client.whoAmI()).toContainEqual({ scheme: 'x509', id: 'CN=alice' });
  },
  async quorumTls({ first, second }) {
    for (const port of [first.spec.quorumPort, second.spec.electionPort]) {
      const socket = connectTls({ host: HOST, port, ...serverTls });
      await once(socket, 'secureConnect').finally(() => socket.destroy());
      expect(socket.authorized).toBe(true);
    }
  },
  async clientSasl(pair) {
    await using client = await pair.connect();
    expect(await client.whoAmI()).toContainEqual({ scheme: 'sasl', id: 'alice' });
    await expect(pair.connect({ ...ALICE, password: 'wrong' })).rejects.toMatchObject({ code: 'AUTH_FAILED' });
  },
  async quorumSasl(pair) {
    const [{ id: _, ...self }] = await loopbackServers(1);
    const stranger = createEnsembleNode({
      join: [pair.first, pair.second].map(({ spec }) => `${HOST}:${spec.electionPort}`).join(),
      self,
      storage: memoryStorage(),
      quorumTls: pair.has('quorumTls') ? serverTls : undefined,
      quorumSasl: { ...PEER, password: 'wrong' },
    });
    await expect(within('the stranger is rejected', stranger)).rejects.toMatchObject({ code: 'AUTH_FAILED' });
  },
  async thread({ first, second }) {
    expect(threads).toBeGreaterThanOrEqual(2);
    await using session = await second.node.openSession();
    const { path } = await session.create('/from-application-', '', { mode: 'persistentSequential' });
    await first.node.sync();
    expect(first.node.tree.exists(path)).toBeDefined();
  },
  async observer({ first, second }) {
    await eventually('the second observes', () => second.node.role === 'observing' && second.node.serving);
    expect(first.node.members.servers.map(({ role }) => role)).toEqual(['participant', 'observer']);
  },
  async storage(pair) {
    await using client = await pair.connect();
    const { path, stat } = await client.create('/stored-', '', { mode: 'persistentSequential' });
    const isStored = async (): Promise<boolean> =>
      (await openAt(join(folder, 'own'), { zxid: stat.czxid })).exists(path) !== undefined;
    await eventually('the own storage has the write', isStored);
  },
  async procedures(pair) {
    await using client = await pair.connect();
    expect(await client.call('double', 21)).toMatchObject({ result: 42 });
  },
  async admin({ first, second }) {
    for (const member of [first, second]) {
      const answer = await fetch(adminUrl(member, '/readyz'));
      expect([answer.status, await answer.text()]).toEqual([200, expect.stringContaining(`server ${member.node.id}`)]);
    }
  },
};

/** Takes a snapshot at the second server, writes, and restores the snapshot at the leader. */
async function restore(pair: Pair): Promise<void> {
  const members = [pair.first, pair.second];
  const snapshot = await fetch(adminUrl(pair.second, '/commands/snapshot'), { headers: SUPER });
  expect(snapshot.status).toBe(200);
  const body = new Uint8Array(await snapshot.arrayBuffer());
  await pair.write('/undone');
  const leader = members.find(({ node }) => node.role === 'leading') as Member;
  const answer = await fetch(adminUrl(leader, '/commands/restore'), { method: 'POST', headers: SUPER, body });
  expect(await answer.json()).toMatchObject({ command: 'restore', error: null });
  await eventually('both serve the snapshot', () =>
    members.every(({ node }) => node.serving && node.tree.exists('/undone') === undefined),
  );
  for (const { node } of members) expect(node.tree.exists('/before')).toBeDefined();
}

test.each(
  sample(
    ROWS.map((row) => [row.join(', '), row] as const),
    3,
  ),
)('%s', async (_, features) => {
  const printed = printedLines();
  const pair = new Pair(features);
  const prove = async (path: string): Promise<void> => {
    await pair.write(path);
    for (const feature of features) if (feature !== 'restore') await PROOFS[feature](pair);
  };
  await pair.start();
  await prove('/before');
  if (pair.has('restore')) {
    await restore(pair);
    await prove('/after');
  }
  expect(printed.filter((line) => ABOUT_THE_SETUP.test(line))).toEqual([]);
});
