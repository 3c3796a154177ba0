import assert from 'node:assert/strict';
import { once } from 'node:events';
import { closeSync, cpSync, openSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { get } from 'node:http';
import { join } from 'node:path';
import { after, describe, it } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { connect, createEnsembleNode, type EnsembleNodeOptions, restore } from 'zab-ensemble';
import { freePorts, loopbackServers } from '../../../../examples/support/ports.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { runCommand, ServerProcess } from './server-process.ts';

/* What depends on the operating system: files, locks, paths, ports, threads and processes. main.ts runs this. */

const root = temporaryDirectory('smoke with spaces');

const single = async (name: string): Promise<EnsembleNodeOptions> => ({
  id: 1,
  servers: await loopbackServers(1),
  dataDir: join(root, name),
});

/** Starts a node, creates the znodes and stops it. Resolves with the number of children of the root. */
async function runOnce(options: EnsembleNodeOptions, paths: readonly string[] = []): Promise<number> {
  const node = createEnsembleNode(options);
  try {
    await node.start();
    const session = await node.openSession();
    for (const path of paths) await session.create(path, 'data');
    return (await session.getChildren('/')).children.filter((name) => name !== 'zookeeper').length;
  } finally {
    await node.stop();
  }
}

const paths = (prefix: string, count: number): string[] => Array.from({ length: count }, (_, i) => `/${prefix}${i}`);

describe(`an embedded replica on ${process.platform}`, () => {
  it('keeps its data across restarts, with and without a thread', async () => {
    const options = await single('restarts');
    assert.equal(await runOnce(options, ['/a']), 1);
    assert.equal(await runOnce({ ...options, thread: true }, ['/b']), 2);
    assert.equal(await runOnce(options), 2);
  });

  it('purges old snapshots, with the log in another directory', async () => {
    const options = { ...(await single('purge')), dataLogDir: join(root, 'log'), snapCount: 10, snapRetainCount: 3 };
    await runOnce(options, paths('n', 200));
    const snapshots = readdirSync(join(root, 'purge', 'version-2')).filter((name) => name.startsWith('snapshot.'));
    assert.ok(snapshots.length >= 3 && snapshots.length <= 5, snapshots.join());
    assert.equal(await runOnce(options), 200);
  });

  it('starts an epoch although another program has an epoch file open for a moment', async () => {
    const options = await single('reader');
    await runOnce(options);
    const reader = openSync(join(root, 'reader', 'version-2', 'acceptedEpoch'), 'r');
    await Promise.all([runOnce(options), sleep(1500).then(() => closeSync(reader))]);
  });

  it('takes over the lock of a terminated worker thread without waiting, in a long path', async () => {
    const options = await single('long'.repeat(30));
    const program = `const { parentPort, workerData } = require('node:worker_threads');
      require('zab-ensemble').createEnsembleNode(workerData).start().then(() => parentPort.postMessage('started'));`;
    const worker = new Worker(program, { eval: true, workerData: options });
    const log: string[] = [];
    const logged: EnsembleNodeOptions = { ...options, logger: (_level, line) => void log.push(line) };
    try {
      await once(worker, 'message');
      await assert.rejects(runOnce(logged), /in use by process/);
    } finally {
      await worker.terminate();
    }
    await runOnce(logged);
    assert.doesNotMatch(log.join('\n'), /waiting up to/);
  });

  it('refuses to restore a snapshot without the log that continues it', async () => {
    const options = await single('stale');
    await runOnce({ ...options, snapCount: 10 }, paths('n', 30));
    await runOnce(options, ['/later']);
    const directory = join(root, 'stale', 'version-2');
    const [snapshot] = readdirSync(directory).filter((name) => name.startsWith('snapshot.'));
    await assert.rejects(restore(join(directory, snapshot), join(root, 'unused')), /the files next to it continue/);
  });
});

const free = await freePorts(12);
const ports = [0, 4, 8].map((i) => ({
  quorum: free[i],
  election: free[i + 1],
  client: free[i + 2],
  admin: free[i + 3],
}));
const servers = [1, 2, 3].map((id) => new ServerProcess(root, id, ports));
const [first, second] = servers;
const killAll = (): Promise<unknown> => Promise.all(servers.map((server) => server.kill()));
const startAll = (): Promise<unknown> => Promise.all(servers.map((server) => server.start()));
const written: string[] = [];

async function write(prefix: string): Promise<void> {
  await using session = await connect(servers.map(({ address }) => address).join(), { openTimeout: 60_000 });
  for (const path of paths(prefix, 80)) written.push((await session.create(path, 'data')).path);
}

async function verify(): Promise<void> {
  for (const { address, log } of servers) {
    await using session = await connect(address);
    await session.sync('/');
    const found = (await session.getChildren('/')).children.map((name) => `/${name}`);
    assert.deepEqual(found.sort(), [...written, '/zookeeper'].sort());
    assert.doesNotMatch(log, /waiting up to|ERROR/);
  }
}

describe(`three server processes on ${process.platform}`, () => {
  after(killAll);

  it('replicate writes, and lock their directories', async () => {
    await startAll();
    await write('a');
    await verify();
    await assert.rejects(runCommand(first.configFile), /in use by process/);
  });

  it('survive a kill of the leader, and of all', async () => {
    const leader = servers.find(({ log }) => log.includes('serving: leading')) as ServerProcess;
    await leader.kill();
    await write('b');
    await leader.start();
    await killAll();
    await startAll();
    await verify();
  });

  it('synchronise a server that has lost its history', async () => {
    await first.kill();
    rmSync(join(first.dataDir, 'version-2'), { recursive: true });
    await first.start();
    await verify();
  });

  it('serve the admin page', async () => {
    for (const path of ['/', '/app.js', '/readyz']) {
      // Under Wine, `fetch` cannot connect.
      const [response] = await once(
        get({ host: '127.0.0.1', port: second.ports.admin, path, agent: false }),
        'response',
      );
      assert.equal(response.resume().statusCode, 200);
    }
  });

  it('are inspected, backed up and restored with the commands', async () => {
    await runCommand('--check', second.configFile);
    assert.match(await runCommand('shell', second.address, 'get', '/a0'), /data/);
    assert.match(await runCommand('history', second.dataDir, '/a0'), /create/i);
    const [file] = (await runCommand('backup', second.configFile, join(root, 'backups'))).split('\n');
    assert.match(await runCommand('show', file), /\/b79/);
    cpSync(file, join(root, 'renamed.bak'));
    for (const [i, source] of [file, join(root, 'backups'), join(root, 'renamed.bak')].entries()) {
      await runCommand('restore', source, join(root, `restored ${i}`));
      assert.equal(await runOnce(await single(`restored ${i}`)), written.length);
    }
  });

  it('save a new membership in the configuration file, and restart with it', async () => {
    await runCommand('shell', second.address, 'reconfig', '-remove', '1');
    await second.logged(/are saved in/);
    assert.match(readFileSync(second.configFile, 'latin1'), /^dynamicConfigFile=/m);
    await second.kill();
    await second.start();
  });
});
