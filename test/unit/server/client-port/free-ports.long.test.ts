import { createConnection } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { connect, createEnsembleNode, memoryStorage, nodeSockets, type Sockets } from '../../../../src/index.ts';
import { listenOnEach } from '../../../../src/io/transport/listen-addresses.ts';
import { clientOf } from '../../../../src/server/options/open-ports.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { has } from '../../../support/prerequisites.ts';
import { Authority } from '../../io/tls/certificates.ts';

const host = '127.0.0.1';
const single = { id: 1, standalone: true, servers: [{ id: 1, host, quorumPort: 1, electionPort: 2 }] };

test.runIf(has('openssl')).for([false, true])('port 0 selects free ports, with thread: %s', async (thread) => {
  const dataDir = temporaryDirectory('ports');
  const { key, cert } = new Authority('CA').sign({ subject: '/CN=server' });
  const lines: string[] = [];
  const node = createEnsembleNode({
    ...single,
    dataDir,
    thread,
    logger: (_level, line) => lines.push(line),
    fourLetterWords: ['conf'],
    clientHost: host,
    clientPort: 0,
    secureClientHost: host,
    secureClientPort: 0,
    clientTls: { key, cert, clientAuth: 'none' },
    admin: { port: 0 },
    prometheus: { port: 0 },
  });
  onTestFinished(() => node.stop());
  expect(node.ports).toEqual({});
  await node.start();
  const { client, secureClient, admin, prometheus } = node.ports;

  await (await connect(`${host}:${client}`)).close();
  await (await connect(`${host}:${secureClient}`, { tls: { rejectUnauthorized: false } })).close();
  expect((await fetch(`http://${host}:${prometheus}/metrics`)).status).toBe(200);
  const conf = await fetch(`http://${host}:${admin}/commands/conf`);
  expect(await conf.json()).toMatchObject({ client_port: client });
  const word = await text(createConnection(client!, host).end('conf'));
  expect(word).toContain(`clientPort=${client}\nsecureClientPort=${secureClient}\n`);
  for (const port of [client, secureClient, admin, prometheus]) expect(lines.join('\n')).toContain(`${host}:${port}`);
  await node.stop();
  expect(node.ports).toEqual({});
});

const nodeOn = (sockets: Sockets) =>
  createEnsembleNode({ ...single, storage: memoryStorage(), sockets, clientHost: host, clientPort: 0 });

test('the start waits for the number of a port that opens late', async () => {
  const real = nodeSockets();
  const sockets: Sockets = { ...real, listen: (...args) => void setTimeout(() => real.listen(...args), 100) };
  await using node = nodeOn(sockets);
  await node.start();
  expect(node.ports.client).toBeGreaterThan(0);
});

test('the start fails if custom sockets do not report the port', async () => {
  const listener = { close: (done: () => void) => void setImmediate(done) };
  const listen: Sockets['listen'] = (_host, _port, _accept, done) => void setImmediate(done, null, listener);
  const sockets = { ...nodeSockets(), listen };
  await using node = nodeOn(sockets);
  await expect(node.start()).rejects.toMatchObject({
    code: 'PORT_UNAVAILABLE',
    message: expect.stringContaining('does not report the port'),
  });
});

test('all addresses of a name get the port of the first', () => {
  const requested: number[] = [];
  const results: unknown[] = [];
  listenOnEach(
    [host, '::1'],
    0,
    (_address, port, done) => {
      requested.push(port);
      done(null, { port: port || 4711, close: () => {} });
    },
    (result) => results.push(result),
  );
  expect([requested, results]).toMatchObject([[0, 4711], [{ port: 4711 }]]);
});

test('port 0 is not published in the membership', () => {
  expect(clientOf({ clientPort: 0 })).toBeUndefined();
});
