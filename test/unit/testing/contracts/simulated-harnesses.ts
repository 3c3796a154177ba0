import { tcpTransport } from '../../../../src/io/transport/tcp.ts';
import type { SocketsHarness } from '../../../../src/testing/conformance/sockets/bench.ts';
import type { TransportHarness } from '../../../../src/testing/conformance/transport/bench.ts';
import type { Rig } from '../network-kit.ts';

/** Runs the TCP transport on simulated sockets. `machineOf` places each server on one of the machines 0 to 6. */
export function tcpHarness(rig: Rig, machineOf = (id: number): number => id % 7): TransportHarness {
  return {
    clock: rig.machines[0].clock,
    addresses: async (ids) =>
      ids.map((id, i) => ({ id, host: `host${machineOf(id)}`, quorumPort: 2888 + i, electionPort: 3888 + i })),
    transport: (id) => tcpTransport({ sockets: rig.sockets[machineOf(id)] }),
    until: (condition, what) => rig.until(condition, what, 10_000),
    // The rig's `breakAfter` decides whether a partition breaks connections.
    cut: (a, b) => rig.network.partition([a], [b]),
    stall: (a, b) => rig.network.partition([a], [b]),
    heal: () => rig.network.heal(),
  };
}

export function socketsHarness(rig: Rig): SocketsHarness {
  let port = 1000;
  return {
    near: rig.sockets[1],
    far: rig.sockets[2],
    address: '10.0.0.2',
    name: 'host2',
    unknownName: 'nobody',
    foreignAddress: '10.0.0.1',
    freePort: async () => port++,
    sleep: (ms) => rig.pass(ms),
    dispose: async () => {},
  };
}
