import { describe, expect, it } from 'vitest';
import { MemoryNetwork } from '../../../../src/io/transport/memory.ts';
import { tcpTransport } from '../../../../src/io/transport/tcp.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import {
  type TransportAbilities,
  TransportBench,
  type TransportHarness,
} from '../../../../src/testing/conformance/transport/bench.ts';
import { acks } from '../../../../src/testing/conformance/transport/samples.ts';
import { transportConformance } from '../../../../src/testing/conformance/transport/suite.ts';
import { Kernel } from '../../../../src/testing/time/kernel.ts';
import { Machine } from '../../../../src/testing/time/machine.ts';
import { Trace } from '../../../../src/testing/time/trace.ts';
import { itConforms } from '../../../support/conformance.ts';
import { some } from '../../../support/thorough.ts';
import { Cuts } from './cuttable.ts';
import { addresses, clock } from './rig.ts';

function memory(network: MemoryNetwork): Omit<TransportHarness, 'clock'> {
  return {
    addresses: async (ids) => ids.map((id) => ({ id, host: 'memory', quorumPort: id, electionPort: id })),
    transport: () => network.transport(),
    cut: (a, b) => network.cut(a, b),
    stall: (a, b) => network.cut(a, b, { stall: true }),
    heal: () => network.heal(),
  };
}

async function memoryInRealTime(): Promise<TransportHarness> {
  return { clock, ...memory(new MemoryNetwork(clock)) };
}

const memoryInSimulatedTime = (delay: (from: number, to: number) => number) => async (): Promise<TransportHarness> => {
  const kernel = new Kernel(new Trace(0), 1_000_000);
  const machine = new Machine(kernel, 1);
  machine.boot();
  const network = new MemoryNetwork(machine.clock);
  network.setDelay(delay);
  return {
    clock: machine.clock,
    ...memory(network),
    until: (condition, what) => kernel.until(condition, 10_000, () => what),
  };
};

async function loopback(): Promise<TransportHarness> {
  const cuts = new Cuts(nodeSockets());
  return {
    clock,
    async addresses(ids) {
      cuts.servers = await addresses(ids);
      return cuts.servers;
    },
    transport: (id) => tcpTransport({ sockets: cuts.socketsOf(id) }),
    cut: (a, b) => cuts.cut(a, b),
    heal: () => cuts.heal(),
  };
}

const MEMORY_SKIPS = [
  'the links have no bytesSent',
  'the transport has no dropElection',
  'the transport has no backOffElection',
  'the transport does not wait for an address that is in use',
  'the servers of the harness do not compete for ports',
];

const kinds = some<[string, () => Promise<TransportHarness>, TransportAbilities]>(
  [
    [
      'memory network with delays',
      memoryInSimulatedTime((from, to) => 0.3 * (from % 7) + 2.7 * (to % 7)),
      { cuts: true, stalls: true },
    ],
    ['TCP on this machine', loopback, { cuts: true }],
  ],
  [
    ['memory network', memoryInRealTime, { cuts: true, stalls: true }],
    ['memory network in simulated time', memoryInSimulatedTime(() => 0), { cuts: true, stalls: true }],
  ],
);

for (const [kind, make, abilities] of kinds) {
  describe(kind, () => {
    itConforms(transportConformance(make, abilities), make === loopback ? ['the harness has no stall'] : MEMORY_SKIPS);
  });
}

// Not part of the transport contract, but both implementations rely on it for speed.
describe.each(kinds)('%s', (_kind, make) => {
  it('delivers the messages of one turn in few batches', async () => {
    const bench = new TransportBench(await make());
    const [a, b] = await bench.pair();
    const [out, inn] = await bench.link(a, b);
    out.send(...acks(1, 500));
    await bench.until(() => inn.got.length === 500, 'all have come');
    expect(inn.batches).toBeLessThan(20);
    await bench.end();
  });
});
