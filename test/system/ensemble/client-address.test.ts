import { expect, onTestFinished, test, vi } from 'vitest';
import { freePorts } from '../../../examples/support/ports.ts';
import { nodeSockets } from '../../../src/nodejs/net/sockets.ts';
import { eventually } from '../../support/waiting.ts';
import { DiskRig } from './disk-rig.ts';

const LOOPBACK = '127.0.0.1';

test.each([
  ['without credentials', LOOPBACK, {}],
  ['with credentials', '::', { enforceAuthSchemes: ['sasl'], saslUsers: { app: '5f1c0e7a93b24d68a1c7e90b3d4f6a82' } }],
  ['with insecure', '::', { insecure: true }],
])('a client port %s that the configuration moves to all addresses listens on %s', async (_, expected, options) => {
  const rig = await DiskRig.create({ voters: 3, tickTime: 100, reconfigEnabled: true });
  onTestFinished(() => rig.close());
  const [first, second] = await freePorts(2);
  const sockets = nodeSockets();
  const listenOn = sockets.listen.bind(sockets);
  // The test records the requested address, and listens only on loopback.
  const listen = vi.spyOn(sockets, 'listen').mockImplementation((_host, ...rest) => listenOn(LOOPBACK, ...rest));
  await Promise.all([
    rig.start(1, { clientPort: first, clientHost: LOOPBACK, sockets, ...options }),
    rig.start(2),
    rig.start(3),
  ]);
  await rig.node(1).reconfigure({ add: [{ ...rig.servers[0], client: { host: '0.0.0.0', port: second } }] });
  await eventually('the port has moved', () => listen.mock.calls.length === 2);
  expect(listen.mock.calls[1].slice(0, 2)).toEqual([expected, second]);
});
