import { describe, expect, test } from 'vitest';
import { keepSession } from '../../../../src/client/kept/kept-session.ts';
import { tcpTransport } from '../../../../src/io/transport/tcp.ts';
import { MemberSearch } from '../../../../src/server/node/joining/member-search.ts';
import { type ClientOptions, createSimulation } from '../../../../src/testing/index.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Machine } from '../../../../src/testing/time/machine.ts';
import { Side } from '../../testing/network-kit.ts';

/* Clients on a network that drops packets, with the retransmission timers of TCP. */

const BOUND = 3000;
const SEEDS = Array.from({ length: Number(process.env.SEEDS ?? 1) }, (_, seed) => seed);

async function start(seed: number, servers = 1): Promise<Simulator> {
  const ensemble = { maxSessionTimeout: 200_000, leaderTimeout: 1000, reconfigEnabled: true };
  const sim = createSimulation({ seed, servers, ensemble });
  sim.network.backoff = true;
  await sim.start();
  return sim;
}

/** Starts a client with a kept session that writes all the time. */
function startWriter(sim: Simulator, options: ClientOptions) {
  const seen = { id: sim.client('writer').id, writtenAt: -1, failures: 0 };
  sim.client('writer').spawn(async ({ connect, clock, sleep }) => {
    const kept = keepSession((signal) => connect({ ...options, signal }), { clock });
    for (; ; await sleep(100)) {
      try {
        await (await kept.ready()).create('/n', '', { mode: 'persistentSequential' });
        seen.writtenAt = sim.now;
      } catch {
        seen.failures++;
      }
    }
  });
  return seen;
}

describe.each([
  [10_000, 1],
  [10_000, 3],
  [40_000, 1],
  [200_000, 3],
])('a kept session with a timeout of %d ms at %d servers', (timeout, servers) => {
  test.each([3100, 6300, 13_000, 27_000, 55_000, 300_000])('writes within 3 s after an outage of %d ms', async (ms) => {
    using sim = await start(ms, servers);
    const writer = startWriter(sim, { timeout });
    await sim.until(() => writer.writtenAt > 0);
    sim.isolate(writer.id);
    await sim.advance(ms);
    sim.heal();
    const healedAt = sim.now;
    await sim.until(() => writer.writtenAt > healedAt, BOUND);
  });
});

describe.each([10_000, 40_000])('a kept session with a timeout of %d ms', (timeout) => {
  test.each([1500, 3100, 7000, 13_000, 30_000, 120_000])(
    'writes within 3 s after the servers too were cut off for %d ms',
    async (ms) => {
      for (const seed of SEEDS) {
        using sim = await start(seed, 3);
        const writer = startWriter(sim, { timeout });
        await sim.until(() => writer.writtenAt > 0);
        await sim.advance(1000);
        for (const id of sim.servers) sim.isolate(id);
        await sim.advance(ms + sim.chance.below(1000));
        sim.heal();
        const healedAt = sim.now;
        await sim.until(() => writer.writtenAt > healedAt, BOUND);
      }
    },
  );
});

test('a kept session does not pause longer with each attempt that timed out', async () => {
  using sim = await start(1);
  const writer = startWriter(sim, { openTimeout: 2000 });
  sim.isolate(writer.id);
  let [last, longest, connections] = [0, 0, 0];
  sim.always('attempts are measured', () => {
    if (sim.network.traffic.connections > connections) [last, connections] = [sim.now, sim.network.traffic.connections];
    longest = Math.max(longest, sim.now - last);
    return true;
  });
  await sim.advance(60_000);
  expect(longest).toBeLessThan(BOUND);
});

test('a client whose replies are dropped writes within 3 s of the heal', async () => {
  using sim = await start(1);
  const writer = startWriter(sim, { timeout: 40_000 });
  await sim.until(() => writer.writtenAt > 0);
  sim.partition([1], [writer.id], { oneWay: true });
  await sim.advance(13_500);
  sim.heal();
  const healedAt = sim.now;
  await sim.until(() => writer.writtenAt > healedAt, BOUND);
});

test.each([
  ['an outage from which TCP recovers in time', (sim: Simulator, id: number) => sim.isolate(id), 2900, 2],
  ['a server that pauses', (sim: Simulator) => sim.pause(1, 15_000), 15_000, 1],
])('no call is lost to %s', async (_what, fault, ms, probes) => {
  using sim = await start(1);
  const writer = startWriter(sim, { timeout: 40_000 });
  await sim.until(() => writer.writtenAt > 0);
  fault(sim, writer.id);
  await sim.advance(ms);
  sim.heal();
  await sim.advance(10_000);
  expect([writer.failures, sim.now - writer.writtenAt < 1000]).toEqual([0, true]);
  expect([sim.network.traffic.connections, sim.network.connections().length]).toEqual([1 + probes, 1]);
});

test.each([3100, 30_000, 300_000])(
  'a joining server finds the members within 3 s after an outage of %d ms',
  async (ms) => {
    using sim = await start(ms, 3);
    const machine = new Machine(sim.kernel, 99);
    machine.boot();
    const sockets = sim.network.attach(machine, 'joiner');
    sim.network.isolate(machine.id);
    const search = new MemberSearch(
      {
        servers: sim.specs.map(({ host, electionPort }) => ({ host, port: electionPort })),
        self: { host: 'joiner', quorumPort: 2888, electionPort: 3888 },
      },
      { transport: tcpTransport({ sockets }), sockets, clock: machine.clock, random: sim.chance, logger() {} },
    );
    await sim.advance(ms);
    sim.heal();
    const healedAt = sim.now;
    expect((await sim.run(search.found)).servers).toHaveLength(3);
    expect(sim.now - healedAt).toBeLessThan(BOUND);
  },
);

describe('the client port closes a connection', () => {
  async function dial(sim: Simulator): Promise<Side> {
    const machine = new Machine(sim.kernel, 99);
    machine.boot();
    const side = new Side(sim.kernel);
    side.socket = sim.network.attach(machine, 'stranger').connect('server1', 2181, side);
    await sim.until(() => sim.node(1).metrics().clientConnections === 1);
    return side;
  }

  test.each([
    ['whose handshake never ends', [0, 0, 1, 0]],
    ['that stays open after a four-letter word', [...Buffer.from('srvr')]],
  ])('%s, although bytes keep arriving', async (_what, first) => {
    using sim = await start(1);
    const side = await dial(sim);
    side.write(Uint8Array.from(first));
    for (let second = 0; second < 12; second++) {
      await sim.advance(1000);
      side.write(new Uint8Array(1));
    }
    expect(sim.node(1).metrics().clientConnections).toBe(0);
  });

  test('whose client has lost its power', async () => {
    using sim = await start(1);
    const client = sim.client();
    await client.connect({ timeout: 10_000 });
    client.crash({ power: true });
    await sim.until(() => sim.node(1).metrics().clientConnections === 0, 12_000);
  });
});
