import { mkdirSync, writeFileSync } from 'node:fs';
import { createEnsembleNode, type EnsembleNode, type ServerSpec, type Session } from '../../../src/index.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';

/* What an example expects of its surroundings: other servers, other clients, files. It creates its own znodes. */

/** The free port for each port that the manual prints. */
export type Ports = Readonly<Record<number, number>>;

declare const node: EnsembleNode;

const host = '127.0.0.1';

const member = (ports: Ports, id: number): ServerSpec => ({
  id,
  host,
  quorumPort: ports[2880 + id],
  electionPort: ports[3880 + id],
});

/** The `node` of a fragment: a single server with the client port 2181 and its data in `./data/1`. */
export async function startServer(ports: Ports): Promise<EnsembleNode> {
  const server = createEnsembleNode({
    id: 1,
    servers: [member(ports, 1)],
    reconfigEnabled: true,
    dataDir: './data/1',
    clientHost: host,
    clientPort: ports[2181],
  });
  await server.start();
  return server;
}

/** Starts these servers of an ensemble of three, which can also have server 4 as an observer. */
async function startPeers(ports: Ports, ids: readonly number[], observers: readonly number[] = []): Promise<Session> {
  const servers = [
    ...[1, 2, 3].map((id) => member(ports, id)),
    ...observers.map((id): ServerSpec => ({ ...member(ports, id), role: 'observer' })),
  ];
  const peers = ids.map((id) => createEnsembleNode({ id, servers, dataDir: `./data/${id}` }));
  await Promise.all(peers.map((peer) => peer.start()));
  return peers[0].openSession();
}

/** Another client keeps creating and deleting `/config`, for a watch to report. */
function keepChanging(writer: Session): void {
  void (async () => {
    for (;;) {
      await writer.create('/config');
      await writer.delete('/config');
    }
  })();
}

/** Starts server 4 as an observer that is not a member yet. */
async function startNewcomer(ports: Ports): Promise<void> {
  const servers: ServerSpec[] = [member(ports, 1), { ...member(ports, 4), role: 'observer' }];
  await createEnsembleNode({ id: 4, servers, reconfigEnabled: true, dataDir: './data/4' }).start();
}

/** A weak one would cause a warning, which fails an example. */
const SECRET = '7c1f09be52a4d8e6613be90a44d17bc2';

/** Starts two instances of the fleet `shop`, and sets the variables with which an example becomes the third. */
function startFleet(ports: Ports): void {
  const discover = [2881, 2882, 2883].map((port) => `${host}:${ports[port]}`).join();
  const secret = [...SECRET].reverse().join('');
  Object.assign(process.env, { DISCOVER: discover, SECRET: secret, ZAB_CLIENT_SECRET: SECRET, DATA_DIR: './data' });
  mkdirSync('backups');
  for (const dataDir of ['./a', './b']) void createEnsembleNode({ name: 'shop', dataDir, discover, secret });
}

const OF_FLEETS = [
  'docs/guides/client.md#open-the-port',
  'docs/operations/backups.md#take-automatic-backups',
  'docs/operations/capacity.md#set-the-budget-yourself',
  'docs/operations/deployment.md#pin-the-ensembles-identity',
  'docs/operations/failures.md#silent-leader',
  'docs/operations/fleet.md#fleet',
  'docs/operations/fleet.md#spread-the-votes-over-machines-and-zones',
  'docs/operations/monitoring.md#monitoring',
  'docs/operations/process.md#garbage-collection',
  'docs/operations/security.md#security',
  'docs/operations/shutdown.md#shutdown',
];

function writeCertificates(): void {
  const ca = new Authority('Example CA');
  writeFileSync('ca.pem', ca.cert);
  for (const name of ['server', 'client']) {
    const { key, cert } = ca.sign({ subject: `/CN=${name}` });
    writeFileSync(`${name}.pem`, key + cert);
  }
}

async function writeHistory(): Promise<void> {
  await node.session.createPath('/app/config', 'first');
  await node.session.setData('/app/config', 'second');
}

/** A client connects until it is let into the room, and prints what it gets back. */
function enterRoom(ports: Ports): void {
  const socket = new WebSocket(`ws://${host}:${ports[8080]}/?room=lobby&user=guest`);
  socket.onopen = () => socket.send('hello');
  socket.onclose = () => setTimeout(enterRoom, 20, ports);
  socket.onmessage = ({ data }) => {
    const { value = 'a position' } = JSON.parse(data);
    console.log(`got ${value} with ${node.tree.getChildren('/present/lobby')?.length} present`);
  };
}

/** By section of the manual. */
export const SETUPS: Readonly<Record<string, (ports: Ports) => unknown>> = {
  'docs/zookeeper/static-members.md#start-three-processes': (ports) => {
    process.argv.push('1');
    // The peers serve only once the example's server has answered.
    startPeers(ports, [2, 3]).catch(() => {});
  },
  'docs/guides/sessions.md#watch-for-changes': () => keepChanging(node.session),
  'docs/guides/recipes/topics.md#build-rooms-over-websockets': enterRoom,
  'docs/guides/threads.md#pass-options-with-functions': () =>
    writeFileSync('procedures.js', 'export const procedures = { next: () => {} };'),
  'docs/guides/recipes/locks.md#in-sql': () =>
    Object.assign(globalThis, { db: { query: async () => ({ rowCount: 1 }) } }),
  'docs/operations/history.md#read-a-past-tree': writeHistory,
  'docs/operations/history.md#read-the-changes-of-a-znode': writeHistory,
  'docs/zookeeper/membership.md#join': startServer,
  'docs/zookeeper/membership.md#other-changes': startNewcomer,
  'docs/zookeeper/mixed-ensembles.md#add-an-observer-to-an-existing-ensemble': async (ports) =>
    keepChanging(await startPeers(ports, [1, 2, 3], [4])),
  'docs/zookeeper/security.md#clients-over-tls': writeCertificates,
  'docs/zookeeper/security.md#identities': () =>
    Object.assign(process.env, { ALICE_PASSWORD: 'one secret', ADMIN_PASSWORD: 'another secret' }),
  'docs/zookeeper/client-port.md#serve-zookeeper-clients': () =>
    Object.assign(process.env, { ZAB_CLIENT_SECRET: SECRET }),
  'docs/zookeeper/zoo-cfg.md#load-the-file-from-code': (ports) =>
    writeFileSync('zoo.cfg', `dataDir=./data/1\nclientPort=${ports[2181]}\nclientPortAddress=${host}\n`),
  ...Object.fromEntries(OF_FLEETS.map((section) => [section, startFleet])),
  'docs/guides/client.md#reach-a-fleet': () => Object.assign(process.env, { ZAB_CLIENT_SECRET: SECRET }),
};
