import { MessageChannel, type MessagePort } from 'node:worker_threads';
import { describe, expect, it } from 'vitest';
import { systemClock, type Transport } from 'zab-ensemble';
import { type TransportHarness, transportConformance } from 'zab-ensemble/testing';
import { portTransport } from './port-transport.ts';

/*
 * Checks the transport against the package's conformance suite. It runs in one thread, which makes no difference to a
 * MessagePort.
 */

async function make(): Promise<TransportHarness> {
  const lines = new Map<number, Map<number, MessagePort>>();
  const transports = new Map<number, Transport>();
  return {
    clock: systemClock(),
    async addresses(ids) {
      for (const id of ids) lines.set(id, new Map());
      for (const [a, ofA] of lines)
        for (const [b, ofB] of lines) {
          if (a >= b) continue;
          const { port1, port2 } = new MessageChannel();
          ofA.set(b, port1);
          ofB.set(a, port2);
        }
      for (const [id, ofId] of lines) transports.set(id, portTransport(ofId));
      return ids.map((id) => ({ id, host: 'thread', quorumPort: id, electionPort: id }));
    },
    transport: (id) => transports.get(id) as Transport,
    async dispose() {
      for (const ports of lines.values()) for (const port of ports.values()) port.close();
    },
  };
}

/** These are the reasons for which a test cannot run here. A plain `it(name, run)` reports such a test as skipped. */
const EXPECTED_SKIPS = [
  'the harness has no cut',
  'the harness has no stall',
  'the links have no bytesSent',
  'the transport has no setServers',
  'the transport has no dropElection',
  'the transport has no backOffElection',
  'the transport does not wait for an address that is in use',
  'the servers of the harness do not compete for ports',
];

describe('a transport over MessagePorts', () => {
  const skip = (reason: string): void => expect(EXPECTED_SKIPS).toContain(reason);
  for (const { name, run } of transportConformance(make)) it(name, () => run({ skip }));
});
