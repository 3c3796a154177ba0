import { expect, test } from 'vitest';
import { PROTOCOL } from '../../../../src/operations/fleet/protocol.ts';
import { type Address, MAX_PORT } from '../../../../src/server/membership/instance-address.ts';
import { Chance } from '../../../../src/testing/time/chance.ts';
import { sample } from '../../../support/thorough.ts';
import { FleetRig } from './fleet-rig.ts';
import { type Conversation, framed, PORT, Stranger } from './stranger.ts';

/* Bad input on the discovery ports of a simulated fleet. `SEEDS=200` runs more seeds. */

const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 3) }, (_, i) => i + 1);
const MAX = Number.MAX_SAFE_INTEGER;
const FOREIGN = '0123456789abcdef';
const PLAIN = { protocol: PROTOCOL, id: 7, run: 1, seq: 0, port: PORT, known: [] };

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const deadAddress = (i: number) => ({ host: `10.9.${i >> 8}.${i & 255}`, port: PORT, age: 0 });
const configOf = (lines: readonly string[]): string => [...lines, 'version=1'].join('\n');
const members = (count: number): string[] =>
  times(count, (i) => `server.${i + 1}=${deadAddress(i).host}:2881:2882:${i < 3 ? 'participant' : 'observer'}`);

/** Configurations that no node can start with, or that exceed a limit. */
const BAD_CONFIGS = [
  [],
  ['server.1=a:0:1'],
  ['server.1=a:1:65536'],
  ['server.1=a:1:1'],
  ['server.1=a:1:2', 'server.2=a:2:3'],
  ['server.4294967296=a:1:2'],
  [`server.${'9'.repeat(400)}=a:1:2`],
  ['server.1=a:1:2;0'],
  ['server.1=a:1:2:observer'],
  ['server.1=a:1:2', 'group.1=1', 'weight.1=0'],
  ['server.1=a:1:2', 'group.1=1', 'weight.1=x'],
  times(32, (i) => `server.${i}=h${i}:1:2`),
  members(1001),
  [...members(1), '\n'.repeat(3000)],
  [...members(1), 'x'.repeat(256 << 10)],
].map(configOf);

async function fleet(seed: number, size: number): Promise<FleetRig> {
  const rig = new FleetRig({ seed, voters: 3, writes: true });
  for (let i = 0; i < size; i++) rig.boot(rig.add());
  await (size < 3 ? rig.kernel.sleep(2000) : rig.settle());
  return rig;
}

/** Waits for the instance to close the connection, and returns whether it has responded. */
async function isAnswered(rig: FleetRig, conversation: Conversation): Promise<boolean> {
  const isClosed = (): boolean => conversation.isClosed;
  await rig.kernel.until(isClosed, 5000, () => 'the connection closes');
  return conversation.received.some(({ length }) => length > 0);
}

function mutated(chance: Chance, original: Uint8Array): Uint8Array {
  const bytes = Buffer.from(original);
  const at = chance.below(bytes.length);
  const noise = Buffer.from(times(chance.between(1, 40), () => chance.below(256)));
  return chance.pick([
    () => bytes.subarray(0, at + 1),
    () => Buffer.concat([bytes.subarray(0, at), noise, bytes.subarray(at)]),
    () => Buffer.concat([bytes, bytes]),
    () => bytes.fill(chance.pick([0, 0x7f, 0x80, 0xff]), at, Math.min(at + 4, bytes.length)),
    () => bytes.fill(bytes[at] ^ (1 << chance.below(8)), at, at + 1),
    () => noise,
  ])();
}

/**
 * A status whose fields are extreme, or contradict each other and the real instances. It names a usable ensemble only
 * if one exists: an empty instance has to believe a holder of the secret who says that there is one.
 */
function oddStatus(rig: FleetRig, chance: Chance, own: Address): Uint8Array {
  const maybe = <T>(make: () => T, p = 0.4): T | undefined => (chance.chance(p) ? make() : undefined);
  const id = (): number => chance.pick([0, 7, 0xffffffff, ...rig.instances.flatMap(({ id }) => id ?? [])]);
  const real = (): string => chance.pick(rig.instances).address;
  const host = (): string => chance.pick([own.host, own.host, real(), '::', '127.0.0.1', '%', 'x'.repeat(255)]);
  const port = (): number => chance.pick([PORT, PORT, PORT, PORT + 1, PORT + 2, 1, MAX_PORT]);
  const ballot = () => ({ round: chance.pick([1, 2, 2 ** 31, 2 ** 32 - 1, 2 ** 32, MAX - 1, MAX]), by: id() });
  const ensemble = () =>
    rig.fleet.ensembleId === undefined || chance.chance(0.3)
      ? { id: FOREIGN, config: chance.pick(BAD_CONFIGS) }
      : { id: chance.pick([FOREIGN, rig.fleet.ensembleId]), config: configOf(members(chance.pick([1, 3, 1000]))) };
  const count = (): number => chance.pick([0, 1, 3, 3, 3, 1001]);
  const status = {
    id: id(),
    protocol: chance.pick([PROTOCOL, PROTOCOL, PROTOCOL, PROTOCOL + 1, 0, MAX]),
    run: chance.pick([0, 1, MAX]),
    seq: chance.pick([0, chance.below(1000), MAX]),
    host: maybe(host, 0.9),
    port: port(),
    known: times(count(), () => ({ host: host(), port: port(), age: chance.pick([0, 29_000, MAX]) })),
    promised: maybe(ballot),
    accepted: maybe(() => ({ ballot: ballot(), plan: ensemble() }), 0.1),
    ensemble: maybe(ensemble, 0.3),
    leader: maybe(() => ({})),
    isLeaving: maybe(() => chance.chance(0.5)),
    isTentative: maybe(() => chance.chance(0.5), 0.2),
    client: maybe(() => ({ host: host(), port: chance.pick([1, PORT + 1, 65535]) })),
    source: maybe(host),
  };
  const wrong = maybe(() => ({ [chance.pick(Object.keys(status))]: chance.pick([null, -1, 0.5, '', [], {}]) }), 0.1);
  return framed(JSON.stringify({ ...status, ...wrong }));
}

async function sendOddStatuses(rig: FleetRig, stranger: Stranger): Promise<void> {
  const chance = rig.sim.chance.fork('statuses');
  const next = (): Uint8Array => oddStatus(rig, chance, stranger.address);
  stranger.listen(next);
  for (let i = 0; i < 60; i++) {
    await isAnswered(rig, stranger.send(chance.pick(rig.instances), next()));
    await rig.kernel.sleep(chance.below(200));
  }
  stranger.vanish();
}

/** Nothing that an instance has stored may prevent its next start. */
async function restart(rig: FleetRig): Promise<void> {
  for (const instance of rig.instances) rig.crash(instance);
  for (const instance of rig.instances) rig.boot(instance);
  await rig.settle();
}

test('a status within the limits is answered, and one beyond them only closes its connection', async () => {
  using rig = await fleet(1, 3);
  const stranger = new Stranger(rig);
  const answers = (fields: object, size = 0): Promise<boolean> =>
    isAnswered(rig, stranger.send(rig.leader!, framed(JSON.stringify({ ...PLAIN, ...fields }).padEnd(size))));
  const known = (count: number) => times(count, (i) => ({ ...deadAddress(i), age: MAX }));
  const hosts = (count: number) => times(count, (id) => ({ id, name: 'app' }));
  const later = (depth: number): unknown => JSON.parse('['.repeat(depth) + ']'.repeat(depth));
  const ensemble = { id: FOREIGN, config: configOf(members(1000)) };
  expect(await answers({ known: known(1000), hosts: hosts(1000), ensemble, later: later(15) }, 1 << 20)).toBe(true);
  expect(await answers({}, (1 << 20) + 1)).toBe(false);
  const excesses = [
    { known: known(1001) },
    { hosts: hosts(1001) },
    { later: later(16) },
    { later: Array(10_000).fill(0) },
    ...BAD_CONFIGS.map((config) => ({ ensemble: { id: FOREIGN, config } })),
  ];
  for (const fields of excesses) expect(await answers(fields), JSON.stringify(fields).slice(0, 100)).toBe(false);
  expect(rig.fleet.defect).toBeNull();
});

test.each(SEEDS)('bad bytes before, during and after authentication disturb no instance: seed %i', async (seed) => {
  using rig = await fleet(seed, 3);
  const [stranger, chance] = [new Stranger(rig), new Chance(seed, 'bytes')];
  const text = JSON.stringify(PLAIN);
  const status = framed(text);
  const lengths = [-(2 ** 31), -1, 0, 1, text.length - 1, text.length + 1, 1 << 20, 2 ** 31 - 1];
  const sometimes = (bytes: Uint8Array): Uint8Array => (chance.chance(0.5) ? mutated(chance, bytes) : bytes);
  const history = (): unknown => rig.instances.map((one) => [rig.of(one).interruptions, one.node!.members]);
  const before = history();
  const conversations = times(200, () => {
    const to = chance.pick(rig.instances);
    return chance.pick([
      () => stranger.sendUnauthenticated(to, sometimes(status)),
      () => stranger.sendTampered(to, status, sometimes),
      () => stranger.send(to, mutated(chance, status)),
      () => stranger.send(to, framed(mutated(chance, Buffer.from(text)))),
      () => stranger.send(to, framed(text, chance.pick(lengths))),
    ])();
  });
  for (const conversation of conversations) await isAnswered(rig, conversation);
  expect(await isAnswered(rig, stranger.send(rig.leader!, status))).toBe(true);
  expect(history()).toEqual(before);
  await rig.settle();
});

test.each(sample(SEEDS, 3))(
  'unusual statuses interrupt no member, and prevent no later join: seed %i',
  async (seed) => {
    using rig = await fleet(seed, 3);
    await sendOddStatuses(rig, new Stranger(rig));
    expect(rig.instances.map((one) => rig.of(one).interruptions)).toEqual([0, 0, 0]);
    rig.boot(rig.add());
    await rig.settle();
    await restart(rig);
  },
);

test('a ballot with the highest possible round leaves no record that prevents a start', async () => {
  using rig = new FleetRig({ seed: 1, voters: 3 });
  const instances = [rig.add(), rig.add(), rig.add()];
  rig.boot(instances[0]);
  await rig.kernel.sleep(100);
  const status = { ...PLAIN, host: instances[0].address, promised: { round: MAX, by: 7 } };
  await isAnswered(rig, new Stranger(rig).send(instances[0], framed(JSON.stringify(status))));
  for (const instance of instances) rig.boot(instance);
  await rig.kernel.sleep(5000);
  for (const instance of instances) rig.crash(instance);
  for (const instance of instances) rig.boot(instance);
  await rig.kernel.sleep(1000);
  expect(instances.map(({ error }) => error)).toEqual([null, null, null]);
});
