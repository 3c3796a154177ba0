import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { type ByteSocket, connect, createEnsembleNode, nodeSockets, TlsError } from 'zab-ensemble';

/* An ensemble that grows by `join` and shrinks again, a replica in a thread, and TLS for clients and between servers. */

const show = (title: string, ...values: unknown[]): void => console.log(title, JSON.stringify(values));

const host = '127.0.0.1';
const probes = Array.from({ length: 11 }, () => createServer());
await Promise.all(probes.map((probe) => new Promise<void>((resolve) => probe.listen(0, host, resolve))));
const [secureClientPort, ...ports] = probes.map((probe) => (probe.address() as AddressInfo).port);
await Promise.all(probes.map((probe) => new Promise((resolve) => probe.close(resolve))));
const address = (id: number) => ({ host, quorumPort: ports[2 * id - 2], electionPort: ports[2 * id - 1] });

const request = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -subj /CN=test -addext subjectAltName=IP:${host}`;
execFileSync('openssl', [...request.split(' '), '-keyout', 'key.pem', '-out', 'cert.pem'], { stdio: 'ignore' });
const cert = readFileSync('cert.pem', 'utf8');
const tls = { key: readFileSync('key.pem', 'utf8'), cert, ca: cert };

const first = createEnsembleNode({
  id: 1,
  servers: [{ id: 1, ...address(1) }],
  reconfigEnabled: true,
  dataDir: 'data-1',
  clientHost: host,
  secureClientPort,
  clientTls: tls,
  superUsers: [{ scheme: 'x509', id: 'CN=test' }],
});
await first.start();
const session = await connect(`${host}:${secureClientPort}`, { tls, timeout: 40_000 });
await session.createPath('/a/b', 'over TLS');
show(
  'untrusted',
  await connect(`${host}:${secureClientPort}`, { tls: {} }).catch((error: unknown) => error instanceof TlsError),
);
await new Promise<void>((resolve) => {
  const socket: ByteSocket = nodeSockets({ connectTls: tls }).connect(host, secureClientPort, {
    opened() {
      show('socket', socket.isSecure, socket.peerCertificate !== undefined);
      socket.destroy();
      resolve();
    },
    data() {},
    ended() {},
    closed() {},
  });
});

const join = `${host}:${address(1).electionPort}`;
const second = await createEnsembleNode({ join, self: address(2), id: 2, dataDir: 'data-2' });
const threaded = { join, self: address(3), dataDir: 'data-3', thread: true };
const third = await createEnsembleNode(threaded);
await session.ready();
await session.sync('/');
show(
  'joined',
  (await session.getConfig()).servers.length,
  second.tree.getData('/a/b')?.text(),
  third.tree.getData('/a/b')?.text(),
);
await third.stop();
const again = await createEnsembleNode(threaded);
const local = await again.openSession();
await local.deleteTree('/a');
show('thread', again.id === third.id, again.tree.getData('/a') == null);
await local.close();
await again.leave();
await session.ready();
show(
  'observer',
  (await session.reconfigure({ add: [{ id: 2, ...address(2), role: 'observer' }] })).servers.map(({ id, role }) => [
    id,
    role,
  ]),
);
await first.ready();
show('removed', (await first.reconfigure({ remove: [2] })).servers.length);
await session.close();
await Promise.all([first.stop(), second.stop()]);

const servers = [4, 5].map((id) => ({ id, ...address(id) }));
const secured = servers.map(({ id }) =>
  createEnsembleNode({
    id,
    servers,
    dataDir: `data-${id}`,
    quorumTls: tls,
    quorumSasl: { username: 'peer', password: 'secret' },
  }),
);
await Promise.all(secured.map((node) => node.start()));
const leaving = await secured[0].openSession();
await leaving.create('/mine', 'kept', { mode: 'ephemeral' });
await leaving.detach();
const resumed = await secured[1].openSession({ resume: { id: leaving.id, password: leaving.password } });
await resumed.sync('/');
show('quorum TLS', leaving.state, secured[1].tree.getData('/mine')?.text());
await resumed.close();
await Promise.all(secured.map((node) => node.stop()));
