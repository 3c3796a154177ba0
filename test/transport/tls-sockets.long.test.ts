import { describe, it } from 'vitest';
import { freePorts } from '../../examples/support/ports.ts';
import { nodeSockets } from '../../src/host/net/sockets.ts';
import type { SocketsHarness } from '../../src/testing/conformance/sockets-bench.ts';
import { socketsConformance } from '../../src/testing/conformance/sockets-conformance.ts';
import { Authority } from '../tls/certificates.ts';

const authority = new Authority('authority');
const ca = authority.cert;
const server = { ...authority.sign({ subject: '/CN=server' }), ca };
const client = { ...authority.sign({ subject: '/CN=client' }), ca };

const harness = (maxVersion: 'TLSv1.2' | 'TLSv1.3') => async (): Promise<SocketsHarness> => ({
  near: nodeSockets({ connectTls: { ...client, maxVersion } }),
  far: nodeSockets({ listenTls: server }),
  address: '127.0.0.1',
  name: 'localhost',
  unknownName: 'nobody.invalid',
  foreignAddress: '203.0.113.1',
  freePort: async () => (await freePorts(1))[0],
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  dispose: async () => {},
});

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('sockets over %s', (version) => {
  for (const { name, run } of socketsConformance(harness(version))) it(name, run);
});
