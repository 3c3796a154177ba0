import { writeFileSync } from 'node:fs';
import {
  configFromZooCfg,
  createEnsembleNode,
  createNode,
  memoryStorage,
  nodeSockets,
  systemClock,
  systemRandom,
  tcpTransport,
} from '../../../src/index.ts';
import { Authority } from '../../unit/io/tls/certificates.ts';

/* Every form of node with its least options, for closed-ports.test.ts. Each has ten ports from `port` on. */

export const PORTS = { fleet: 0, quorum: 1, election: 2, client: 3, admin: 4, prometheus: 5 };
export const SECRET = 'f3a9c1d07be2486591c0de77a4b35e18';

const CLIENT_SECRET = '9d41b6e0c2f7a8535be1d0c4f6a79e23';
const SASL = { username: 'member', password: SECRET };

const fleet = ({ base, address, port }, options = {}) =>
  createEnsembleNode({ ...base, name: 'shop', voters: 1, discover: () => [`${address}:${port}`], port, ...options });
const self = (host, port) => ({ host, quorumPort: port + PORTS.quorum, electionPort: port + PORTS.election });
const listed = (host, port) => ({ id: 1, servers: [{ id: 1, ...self(host, port) }], reconfigEnabled: true });
const member = ({ base, address, port }, options = {}) =>
  createEnsembleNode({ ...base, ...listed(address, port), ...options });
const single = ({ base }, options = {}) => createEnsembleNode({ ...base, ...options });
const portable = ({ base: { logger }, address, port }, options = {}) =>
  createNode({
    ...listed(address, port),
    transport: tcpTransport(),
    storage: memoryStorage(),
    clock: systemClock(),
    random: systemRandom(),
    sockets: nodeSockets(),
    logger,
    ...options,
  });

const local = (place) => ({ ...place, address: '127.0.0.1' });
const client = ({ port }) => ({ clientPort: port + PORTS.client });
const admin = ({ port }, host?: string) => ({ admin: { port: port + PORTS.admin, host } });
const exporting = (options: object) => {
  const lines = Object.entries(options).map(([name, value]) => `export const ${name} = ${JSON.stringify(value)};`);
  return { thread: { module: `data:text/javascript,${encodeURIComponent(lines.join(''))}` } };
};

function certificate({ address }) {
  const authority = new Authority('authority');
  return { ...authority.sign({ names: `IP:${address}` }), ca: authority.cert };
}

async function fromFile({ base, port }) {
  writeFileSync(`${base.dataDir}/zoo.cfg`, `dataDir=${base.dataDir}\nclientPort=${port + PORTS.client}\n`);
  const { options } = await configFromZooCfg(`${base.dataDir}/zoo.cfg`);
  return createEnsembleNode({ ...options, logger: base.logger });
}

type Port = keyof typeof PORTS;

/** What a start comes to: the ports that listen beyond loopback, and those of them that give a stranger the data. */
export type Outcome = 'refused' | { readonly listens: Port[]; readonly leaks: Port[]; readonly warnings: number };

const outcome = (listens: Port[], leaks: Port[] = [], warnings = 0): Outcome => ({ listens, leaks, warnings });
const HIDDEN = outcome([]);
const FLEET: Port[] = ['fleet', 'quorum', 'election'];
const MEMBER: Port[] = ['quorum', 'election'];

export const FORMS: Record<string, [start: (place) => unknown, expected: Outcome]> = {
  'a single server': [(at) => single(at, { ...client(at), ...admin(at) }), HIDDEN],
  'a single server with an unset clientSecret': [
    (at) => single(at, { ...client(at), clientSecret: undefined }),
    HIDDEN,
  ],
  'a single server with a placeholder': [
    (at) => single(at, { ...client(at), clientSecret: 'undefined' }),
    outcome([], [], 2),
  ],
  'a single server with clientHost': [(at) => single(at, { ...client(at), clientHost: at.address }), 'refused'],
  'a single server with admin.host': [(at) => single(at, admin(at, '::')), 'refused'],
  'a single server with TLS for any client': [
    (at) =>
      single(at, { secureClientPort: at.port + PORTS.client, clientTls: { ...certificate(at), clientAuth: 'none' } }),
    HIDDEN,
  ],
  'a single server with mutual TLS': [
    (at) => single(at, { secureClientPort: at.port + PORTS.client, clientTls: certificate(at) }),
    outcome(['client']),
  ],
  // The warning is about plain HTTP.
  'a single server with clientSecret': [
    (at) => single(at, { ...client(at), ...admin(at, '::'), clientSecret: CLIENT_SECRET }),
    outcome(['client', 'admin'], [], 1),
  ],
  'a single server with metrics': [
    (at) => single(at, { prometheus: { port: at.port + PORTS.prometheus, host: '::' } }),
    outcome(['prometheus']),
  ],
  'an insecure single server': [
    (at) => single(at, { ...client(at), ...admin(at, '::'), insecure: true }),
    outcome(['client', 'admin'], ['client', 'admin'], 1),
  ],

  'a fleet on loopback': [(at) => fleet(at, { discover: `127.0.0.1:${at.port}`, ...client(at), ...admin(at) }), HIDDEN],
  'a fleet on loopback with listenHost': [
    (at) => fleet(at, { discover: `127.0.0.1:${at.port}`, listenHost: '::' }),
    'refused',
  ],
  'a fleet': [(at) => fleet(at), 'refused'],
  'a fleet with a placeholder': [(at) => fleet(at, { secret: '$SECRET' }), 'refused'],
  'a fleet with a secret': [(at) => fleet(at, { secret: SECRET, ...admin(at) }), outcome(FLEET)],
  'a fleet with a secret and a client port': [
    (at) => fleet(at, { secret: SECRET, ...client(at) }),
    outcome(FLEET, [], 1),
  ],
  'an insecure fleet': [(at) => fleet(at, { insecure: true }), outcome(FLEET, ['fleet'])],

  'a member on loopback': [(at) => member(local(at), client(at)), HIDDEN],
  'a member on loopback with listenHost': [(at) => member(local(at), { listenHost: '::' }), 'refused'],
  'a member': [(at) => member(at), 'refused'],
  'a member with quorumSasl': [(at) => member(at, { quorumSasl: SASL }), outcome(MEMBER)],
  'a member with quorumTls': [(at) => member(at, { quorumTls: certificate(at) }), outcome(MEMBER)],
  'a member with tcpTransport': [(at) => member(at, { transport: tcpTransport() }), 'refused'],
  'a member with tcpTransport and quorumSasl': [
    (at) => member(at, { transport: tcpTransport({ quorumSasl: SASL }) }),
    outcome(MEMBER),
  ],
  'an insecure member': [(at) => member(at, { insecure: true }), outcome(MEMBER, ['election'])],
  'a server that joins': [
    ({ base, address, port }) => createEnsembleNode({ ...base, join: `${address}:9`, self: self(address, port) }),
    'refused',
  ],

  'a thread': [(at) => single(at, { thread: true, ...client(at) }), HIDDEN],
  'a thread whose module has the port': [(at) => single(at, exporting(client(at))), HIDDEN],
  'a thread whose module has the host': [
    (at) => single(at, { ...client(at), ...exporting({ clientHost: '::' }) }),
    'refused',
  ],
  'a thread whose module has the secret': [
    (at) => single(at, { ...client(at), ...exporting({ clientSecret: CLIENT_SECRET }) }),
    outcome(['client']),
  ],
  'a member with a module': [(at) => member(at, exporting({ tickTime: 500 })), 'refused'],
  'a member whose module has quorumSasl': [(at) => member(at, exporting({ quorumSasl: SASL })), outcome(MEMBER)],

  'createNode on loopback': [(at) => portable(local(at), client(at)), HIDDEN],
  'createNode with clientHost': [(at) => portable(local(at), { ...client(at), clientHost: '::' }), 'refused'],
  createNode: [(at) => portable(at), 'refused'],

  'a zoo.cfg': [fromFile, outcome(['client'], ['client'], 1)],
};
