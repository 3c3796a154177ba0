import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:net';
import { join } from 'node:path';
import { type ConnectionOptions, connect as connectTls, createServer } from 'node:tls';
import { freePortRanges } from '../../../../examples/support/ports.ts';
import { SaslClient } from '../../../../src/io/auth/sasl-client.ts';
import { keyOf } from '../../../../src/io/tls/secret-key.ts';
import { AuthStatus, encodeAuthPacket } from '../../../../src/io/wire/quorum-auth.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';
import { impostorOf } from '../../../unit/io/tls/impostor.ts';
import { healthy, InstanceProcess, Ledger } from '../../../unit/operations/fleet/instance-process.ts';
import type { Runtime } from './runtimes.ts';

/* What depends on the runtime of a fleet: above all its TLS. The instances run on that runtime, and the checks here. */

const HOST = '127.0.0.1';
const NAME = 'smoke';
const SCOPE = `fleet ${NAME}`;
/** The metrics port of an instance follows its three other ports. */
const METRICS = 3;
const SECRET = randomBytes(32).toString('hex');

/** Whether a discovery port responds to the first message of an instance. */
const responds = (port: number, options: ConnectionOptions): Promise<boolean> =>
  new Promise((resolve, reject) => {
    const socket = connectTls({ host: HOST, port, ...options }).on('error', () => {});
    socket.setTimeout(30_000, () => reject(new Error('the port neither responds nor closes')));
    socket.on('secureConnect', () => socket.write(encodeAuthPacket(AuthStatus.inProgress, SaslClient.first)));
    let hasResponded = false;
    socket.on('data', () => {
      hasResponded = true;
      socket.destroy();
    });
    socket.on('close', () => resolve(hasResponded));
  });

async function refusesClients(port: number): Promise<void> {
  const { key, cert, name } = keyOf(SCOPE, SECRET);
  const other = keyOf(SCOPE, 'another secret');
  const anonymous = { servername: name, rejectUnauthorized: false };
  const clients: Record<string, ConnectionOptions> = {
    'the key': { ...anonymous, key, cert },
    'no certificate': anonymous,
    'another key': { ...anonymous, key: other.key, cert: other.cert },
    'the certificate without its key': impostorOf(SCOPE, SECRET),
    'TLS 1.2': { ...anonymous, key, cert, maxVersion: 'TLSv1.2' },
  };
  const served: string[] = [];
  for (const [client, options] of Object.entries(clients)) if (await responds(port, options)) served.push(client);
  assert.deepEqual(served, ['the key']);
  // What an aborted handshake leaves open keeps the instance from exiting.
  for (let i = 0; i < 20; i++) {
    const socket = connect(port, HOST);
    await once(socket, 'connect');
    connectTls({ socket, ...anonymous }).on('error', () => {});
    await once(socket.resetAndDestroy(), 'close');
  }
}

/** Takes the ports of a dead instance, with its certificate but without its key, until the others have tried them. */
async function refusesServer(port: number): Promise<void> {
  let [attempts, handshakes] = [0, 0];
  const servers = [0, 1, 2].map((i) =>
    createServer({ ...impostorOf(SCOPE, SECRET), requestCert: true }, (socket) => {
      socket
        .on('error', () => {})
        .once('data', () => {
          handshakes++;
          socket.destroy();
        });
    })
      .on('connection', (raw) => raw.on('close', () => attempts++))
      .listen(port + i, HOST),
  );
  try {
    await eventually('connections to the impostor', () => attempts >= 4);
    assert.equal(handshakes, 0, 'an instance has sent data to an impostor');
  } finally {
    for (const server of servers) server.close();
  }
}

async function servesMetrics(port: number): Promise<void> {
  const text = await (await fetch(`http://${HOST}:${port}/metrics`, { headers: { connection: 'close' } })).text();
  for (const name of ['znode_count', 'memory_budget_bytes', 'process_resident_memory_bytes', 'fsynctime_count'])
    assert.match(text, new RegExp(`^${name}\\b.* [1-9]`, 'm'));
}

/** The instances take the runtimes in turn. `program` is instance-program.ts in a project that has the package. */
export async function checkFleet(runtimes: readonly Runtime[], program: string): Promise<void> {
  const root = temporaryDirectory('fleet', { parent: join(program, '..') });
  const ports = await freePortRanges(5, 4);
  const discover = ports.slice(0, 3).map((port) => `${HOST}:${port}`);
  const all: InstanceProcess[] = [];
  const start = (options: object = {}): InstanceProcess => {
    const i = all.length;
    const own = {
      host: HOST,
      port: ports[i],
      dataDir: join(root, `${i}`),
      thread: i === 1,
      prometheus: { host: HOST, port: ports[i] + METRICS },
      commitLogCount: 1,
      snapCount: 20,
    };
    const command = [...runtimes[i % runtimes.length].command, program, 'zab-ensemble'];
    all.push(new InstanceProcess(command, { name: NAME, discover, secret: SECRET, ...own, ...options }));
    return all[i];
  };
  const ledger = new Ledger();
  const write = async (instances: readonly InstanceProcess[]): Promise<void> => {
    await Promise.all(instances.map((instance) => ledger.write(instance, randomBytes(450_000).toString('hex'))));
    await Promise.all(instances.flatMap((instance) => Array.from({ length: 50 }, () => ledger.write(instance))));
    await ledger.verify(instances);
  };
  try {
    const instances = [start(), start(), start()];
    await healthy(instances);
    await write(instances);
    for (const port of ports.slice(0, instances.length)) await servesMetrics(port + METRICS);

    const [late, stranger] = [start(), start({ secret: 'another secret' })];
    instances.push(late);
    await healthy(instances);
    await late.logged('receiving a snapshot');
    await ledger.verify([late]);

    await stranger.logged('authentication failed');
    assert.equal(await stranger.call('status'), null);
    await stranger.stop();
    for (const port of ports.slice(0, instances.length)) await refusesClients(port);

    const statuses = await Promise.all(instances.map((instance) => instance.call('status')));
    const leader = statuses.findIndex((status) => status?.role === 'leading');
    await instances.splice(leader, 1)[0].kill();
    await refusesServer(ports[leader]);
    await write(instances);
    await healthy(instances);

    for (const instance of instances) await instance.stop();
    for (const { log } of all) assert.doesNotMatch(log, /^error|does not encrypt, so/im);
  } catch (error) {
    for (const [i, { log }] of all.entries()) console.error(`--- instance ${i}\n${log}`);
    throw error;
  } finally {
    await Promise.all(all.map((instance) => instance.kill()));
  }
}
