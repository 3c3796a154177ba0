import { randomBytes } from 'node:crypto';
import { connect } from 'node:net';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it } from 'vitest';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { createEnsembleNode, type EnsembleNode } from '../../../../src/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { sample, thorough } from '../../../support/thorough.ts';
import { eventually, passes } from '../../../support/waiting.ts';
import { DIRECTIONS, FAULTS, HANDSHAKE_RECORDS, type Link, PORTS, type Port, Relay, recordsOf } from './relay.ts';

/* What someone on the network path between the instances can see and do. */

const IDS = [1, 2, 3];
const NAME = 'the-fleet-name';
const SECRET = randomBytes(32).toString('hex');
const VALUE = 'amount=100';

const test = it.runIf(has('127.0.0.2'));

const relay = new Relay();
const [nodes, paths, lines]: [EnsembleNode[], string[], string[]] = [[], [], []];
const abort = new AbortController();
let [folder, port] = ['', 0];

async function start(n: number): Promise<void> {
  nodes[n - 1] = await createEnsembleNode({
    name: NAME,
    secret: SECRET,
    discover: IDS.map((id) => `127.0.1.${id}:${port}`),
    host: `127.0.1.${n}`,
    listenHost: `127.0.2.${n}`,
    dataDir: join(folder, `${n}`),
    // A pause of this process must not close connections.
    leaderTimeout: 0,
    logger: (level, line) => void lines.push(`${level}: ${line}`),
    signal: abort.signal,
  });
}

const leader = (): EnsembleNode => nodes.find(({ role }) => role === 'leading')!;
const serving = () => eventually('all serve', () => nodes.every((node) => node.serving));
const open = (name: Port): Link[] => relay.links.filter((link) => link.port === name && !link.isClosed);

async function write(node: EnsembleNode): Promise<void> {
  paths.push((await node.session.create(`/order-${paths.length}`, VALUE)).path);
}

beforeAll(async () => {
  folder = temporaryDirectory('relay');
  [port] = await freePortRanges(1, PORTS.length);
  for (const n of IDS) await relay.listen(n, port);
  await Promise.all(IDS.map(start));
  await serving();
});

// Whatever the relay has done, the instances serve and agree, and it has seen nothing.
afterEach(async () => {
  Object.assign(relay, { resets: [], onLink() {} });
  for (const { planned } of relay.links) for (const direction of DIRECTIONS) planned[direction] = undefined;
  // A leader that has been cut off still serves for a moment, and a write at it would have an unknown outcome.
  await eventually(
    'all are in sync',
    passes(() => Promise.all(nodes.map((node) => node.sync()))),
  );
  for (const node of nodes) await write(node);
  for (const node of nodes) {
    await node.sync();
    expect(node.tree.getChildren('/')).toHaveLength(paths.length + 1);
    expect(paths.map((path) => node.tree.getData(path)?.text())).toEqual(paths.map(() => VALUE));
  }
  const plaintext = relay.links.filter((link) => link.isPlaintext);
  expect(plaintext.map((link) => link.port)).toEqual([]);
  const seen = Buffer.concat(relay.links.flatMap(({ seen }) => [seen.up, seen.down]));
  const texts = [
    VALUE,
    '/order-',
    NAME,
    SECRET,
    nodes[0].ensembleId!,
    '"ensemble"',
    '127.0.1.',
    'participant',
    'nonce=',
  ];
  expect(texts.filter((text) => seen.includes(text))).toEqual([]);
  expect(lines.filter((line) => line.startsWith('error'))).toEqual([]);
});

afterAll(async () => {
  abort.abort();
  await Promise.all(nodes.map((node) => node.stop()));
  relay.close();
});

const carriesData = ({ seen }: Link): boolean =>
  DIRECTIONS.every((direction) => recordsOf(seen[direction]).length > HANDSHAKE_RECORDS[direction]);

test('the relay carries all three ports in both directions', () => {
  expect(new Set(relay.links.filter(carriesData).map((link) => link.port))).toEqual(new Set(PORTS));
});

const cases = FAULTS.flatMap((fault) => DIRECTIONS.map((direction) => [fault, direction] as const));

test.for(cases)(
  "a record that is %s on its way %s closes only that follower's connection",
  async ([fault, direction]) => {
    await eventually('two quorum links', () => open('quorum').length === 2);
    const [victim, other] = open('quorum');
    const { epoch } = leader();
    victim.planned[direction] = fault;
    await write(leader());
    await eventually('the tampered link closes', () => victim.isTampered && victim.isClosed);
    await serving();
    expect([other.isClosed, leader().epoch]).toEqual([false, epoch]);
  },
);

test.for(sample(FAULTS, 2))('a record that is %s closes a new connection to any port', async (fault) => {
  const victims = new Map<string, Link[]>(PORTS.flatMap((name) => DIRECTIONS.map((way) => [`${name} ${way}`, []])));
  const isHit = (key: string): boolean => victims.get(key)!.some((link) => link.isTampered);
  relay.onLink = (link) => {
    const direction = DIRECTIONS.find((way) => !isHit(`${link.port} ${way}`));
    if (direction === undefined) return;
    link.planned[direction] = fault;
    victims.get(`${link.port} ${direction}`)!.push(link);
  };
  relay.cut();
  await eventually('every victim is hit', () => [...victims.keys()].every(isHit));
  await eventually('the tampered links close', () =>
    [...victims.values()].flat().every((link) => link.isClosed || !link.isTampered),
  );
});

test.for(PORTS)('a recorded connection to the %s port fails in the handshake', async (name) => {
  const { target, seen } = relay.links.find((link) => link.port === name && carriesData(link) && !link.isTampered)!;
  const received: Buffer[] = [];
  const socket = connect(target).on('data', (chunk: Buffer) => received.push(chunk));
  socket.on('error', () => {}).write(seen.up);
  await eventually('the connection ends', () => socket.destroyed);
  expect(recordsOf(Buffer.concat(received)).length).toBeLessThan(HANDSHAKE_RECORDS.down);
});

/** Waits until the instances have tried each port again several times. */
async function retried(ports: readonly Port[]): Promise<void> {
  const before = relay.links.length;
  const attempts = (name: Port): Link[] => relay.links.slice(before).filter((link) => link.port === name);
  await eventually('six failed attempts per port', () =>
    ports.every((name) => attempts(name).filter((link) => link.isClosed).length >= 6),
  );
}

thorough(test)('no instance falls back to plaintext if TLS handshakes are reset', async () => {
  // Without an election, nobody connects to a quorum port.
  for (const ports of [['quorum'], ['discovery', 'election']] as const) {
    relay.resets = ports;
    relay.cut();
    await retried(ports);
  }
});
