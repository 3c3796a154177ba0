import { describe } from 'vitest';
import { freePorts } from '../../../../examples/support/ports.ts';
import { nodeSockets } from '../../../../src/nodejs/net/sockets.ts';
import { withSecrets } from '../../../../src/seams/secret-sockets.ts';
import type { Sockets } from '../../../../src/seams/sockets.ts';
import type { SocketsHarness } from '../../../../src/testing/conformance/sockets/bench.ts';
import { socketsConformance } from '../../../../src/testing/conformance/sockets/suite.ts';
import { itConforms } from '../../../support/conformance.ts';
import { some } from '../../../support/thorough.ts';
import { Authority } from '../tls/certificates.ts';

const authority = new Authority('authority');
const ca = authority.cert;
const server = { ...authority.sign({ subject: '/CN=server' }), ca };
const client = { ...authority.sign({ subject: '/CN=client' }), ca };

const harness = (near: Sockets, far: Sockets) => async (): Promise<SocketsHarness> => ({
  near,
  far,
  address: '127.0.0.1',
  name: 'localhost',
  unknownName: 'nobody.invalid',
  foreignAddress: '203.0.113.1',
  freePort: async () => (await freePorts(1))[0],
  sleep: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  dispose: async () => {},
});

describe.each(some(['TLSv1.3'], ['TLSv1.2']))('sockets over %s', (maxVersion) => {
  const near = nodeSockets({ connectTls: { ...client, maxVersion } });
  itConforms(socketsConformance(harness(near, nodeSockets({ listenTls: server }))));
});

describe('sockets with a secret', () => {
  const sockets = (...secrets: string[]): Sockets => withSecrets(nodeSockets(), { scope: 'test', secrets });
  itConforms(socketsConformance(harness(sockets('b'), sockets('a', 'b'))));
});
