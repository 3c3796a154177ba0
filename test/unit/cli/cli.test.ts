import { once } from 'node:events';
import { chmod, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { connect, createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeEach, describe, expect, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import { Op } from '../../../src/base/model/codes.ts';
import { OPEN_ACL } from '../../../src/index.ts';
import { ask } from '../../compatibility/interop/apache.ts';
import { RawClient } from '../../compatibility/interop/raw.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { run, runUnprivileged, ServerProcess } from './server-process.ts';

/* The command in processes of its own: from files, over TCP, with signals. */

let folder: string;
beforeEach(() => {
  folder = temporaryDirectory('cli');
});

/** Writes a configuration file; returns its path. */
async function config(name: string, lines: Readonly<Record<string, string | number>>): Promise<string> {
  const path = join(folder, name);
  const text = Object.entries(lines).map(([key, value]) => `${key}=${value}\n`);
  await writeFile(path, text.join(''));
  return path;
}

const freePort = async (): Promise<number> => (await freePorts(1))[0];

const standalone = async (more: Readonly<Record<string, string | number>> = {}) => {
  const clientPort = await freePort();
  const dataDir = join(folder, `data${clientPort}`);
  return {
    clientPort,
    dataDir,
    file: await config(`${clientPort}.cfg`, { clientPort, dataDir, tickTime: 200, ...more }),
  };
};

const loggedBy = (servers: Iterable<ServerProcess>): string[] =>
  [...servers].map(({ stdout, stderr }) => stdout + stderr);

/** Connects and closes, as load balancers do to see whether a port is open. */
async function probe(port: number): Promise<void> {
  for (const how of ['end', 'resetAndDestroy'] as const) {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    socket[how]();
    if (!socket.closed) await once(socket.resume(), 'close');
  }
}

const write = (client: RawClient, path: string) =>
  client.call({ op: Op.create, path, data: null, acl: OPEN_ACL, flags: 0, ttl: 0 });

/** The output of a process that has failed or was refused: a message without a stack trace. */
const PLAIN = /^(?!.*\n +at )/s;

describe('an ensemble from three configuration files', () => {
  const running = new Map<number, ServerProcess>();
  afterAll(async () => {
    for (const server of running.values()) await server[Symbol.asyncDispose]();
  });

  test('forms, serves clients, survives the loss of its leader and stops on signals', async () => {
    const addresses = await loopbackServers(5);
    const ports = new Map(
      [1, 2, 3].map((id) => [
        id,
        [addresses[3].quorumPort, addresses[3].electionPort, addresses[4].quorumPort][id - 1],
      ]),
    );
    const lines = Object.fromEntries(
      addresses
        .slice(0, 3)
        .map(({ id, host, quorumPort, electionPort }) => [
          `server.${id}`,
          `${host}:${quorumPort}:${electionPort};${host}:${ports.get(id)}`,
        ]),
    );
    for (const id of [1, 2, 3]) {
      const dataDir = join(folder, `data${id}`);
      await mkdir(dataDir);
      await writeFile(join(dataDir, 'myid'), `${id}\n`);
      running.set(
        id,
        new ServerProcess(
          await config(`zoo${id}.cfg`, { tickTime: 200, initLimit: 100, syncLimit: 50, dataDir, ...lines }),
        ),
      );
    }
    const roles = await Promise.all(
      [...running.values()].map((server) =>
        server.says(/serving: (\w+)(?: server (\d))?, epoch (\d+), clients on (\S+)/),
      ),
    );
    expect(roles.map(([, role]) => role).sort()).toEqual(['following', 'following', 'leading']);
    expect(roles.map(([, , , , clients]) => clients)).toEqual([1, 2, 3].map((id) => `127.0.0.1:${ports.get(id)}`));
    const modes = await Promise.all(
      [...ports.values()].map(async (port) => /^Mode: (.*)$/m.exec(await ask(port, 'srvr'))?.[1]),
    );
    expect(modes).toEqual(roles.map(([, role]) => (role === 'leading' ? 'leader' : 'follower')));
    const leader = roles.findIndex(([, role]) => role === 'leading') + 1;
    const others = [1, 2, 3].filter((id) => id !== leader);

    const before = loggedBy(running.values());
    const open = [
      ...ports.values(),
      ...addresses.slice(0, 3).flatMap(({ quorumPort, electionPort }) => [quorumPort, electionPort]),
    ];
    for (const port of open) await probe(port);
    for (const port of ports.values()) await ask(port, 'srvr');
    expect(loggedBy(running.values())).toEqual(before);

    const client = await RawClient.connect(ports.get(others[0]) as number);
    expect(await write(client, '/a')).toMatchObject({ err: 0 });
    await client.drop();

    for (const id of others) running.get(id)?.forget();
    expect(await running.get(leader)?.stop('SIGKILL')).toMatchObject({ code: null, signal: 'SIGKILL' });
    await Promise.all(others.map((id) => running.get(id)?.says(/serving: /)));
    const again = await RawClient.connect(ports.get(others[1]) as number);
    expect(await again.call({ op: Op.sync, path: '/' })).toMatchObject({ err: 0 });
    expect(await again.call({ op: Op.exists, path: '/a', watch: false })).toMatchObject({ err: 0 });
    await again.drop();

    const [first, second] = others.map((id) => running.get(id) as ServerProcess);
    const ends = [await first.stop('SIGTERM'), await second.stop('SIGINT')];
    expect(ends.map(({ code }) => code)).toEqual([0, 0]);
    expect(ends[0].stdout).toMatch(/INFO {2}stopping: SIGTERM\n.*INFO {2}stopped\n$/s);
    expect(ends[1].stdout).toMatch(/INFO {2}stopping: SIGINT\n.*INFO {2}stopped\n$/s);
  });
});

describe('a server without a quorum', () => {
  const running = new Map<number, ServerProcess>();
  afterAll(async () => {
    for (const server of running.values()) await server[Symbol.asyncDispose]();
  });

  test('a server that waits for its peers stops on a signal', async () => {
    const [one, two] = await loopbackServers(2);
    const lines = Object.fromEntries(
      [one, two].map((s) => [`server.${s.id}`, `${s.host}:${s.quorumPort}:${s.electionPort}`]),
    );
    await writeFile(join(folder, 'myid'), '1');
    await using server = new ServerProcess(await config('zoo.cfg', { dataDir: folder, ...lines }));
    await server.says(/INFO {2}LOOKING\n/);
    // An operator sees at once whom it cannot reach, and why.
    const address = `${two.host}:${two.electionPort}`;
    await server.says(
      new RegExp(`INFO {2}Cannot open channel to 2 at election address ${address} reason=.*ECONNREFUSED`),
    );
    const { code, stdout, stderr } = await server.stop('SIGTERM');
    expect([code, stdout]).toEqual([0, expect.stringMatching(/stopped\n$/)]);
    expect(stderr).toMatch(
      /^\S+ WARN {2}\S+: autopurge[^\n]*\n\S+ WARN {2}\S+: clientPort is not set: no client can connect\n$/,
    );
  });
});

describe('standalone servers', () => {
  test('two on one machine are independent, and data survives a restart', async () => {
    const [a, b] = [await standalone(), await standalone({ dataLogDir: join(folder, 'log') })];
    await using first = new ServerProcess(a.file);
    await using second = new ServerProcess(b.file);
    await Promise.all([first, second].map((server) => server.says(/serving: leading, epoch 1,/)));
    const client = await RawClient.connect(b.clientPort);
    expect(await write(client, '/b')).toMatchObject({ err: 0 });
    await client.drop();
    expect(await readdir(join(folder, 'log', 'version-2'))).toEqual(['log.100000001']);
    expect(await readFile(join(b.dataDir, 'myid'), 'utf8')).toBe('1');
    expect((await second.stop('SIGTERM')).code).toBe(0);
    await using third = new ServerProcess(b.file);
    await third.says(/serving: leading, epoch 2,/);
    const later = await RawClient.connect(b.clientPort);
    expect(await later.call({ op: Op.exists, path: '/b', watch: false })).toMatchObject({ err: 0 });
    await later.drop();
  });

  test('each line has time, level and text', async () => {
    const { file } = await standalone();
    await using server = new ServerProcess(file);
    await server.says(/serving/);
    const { stdout, stderr } = await server.stop('SIGTERM');
    for (const line of `${stdout}${stderr}`.trimEnd().split('\n'))
      expect(line).toMatch(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z (?:INFO |WARN |ERROR) \S/);
    expect(stdout.split('\n')[0]).toMatch(
      /zab-ensemble \d+\.\d+\.\d+ on Node\.js v\S+, process \d+: server 1, standalone, data in \S+, clients on \*:\d+$/,
    );
  });

  test('a closed log pipe does not stop the server', async () => {
    const { file, clientPort } = await standalone();
    await using server = new ServerProcess(file);
    await server.says(/serving/);
    server.process.stdout?.destroy();
    server.process.stderr?.destroy();
    const client = await RawClient.connect(clientPort);
    expect(await write(client, '/a')).toMatchObject({ err: 0 });
    await client.drop();
    expect((await server.stop('SIGTERM')).code).toBe(0);
  });
});

describe('a server that fails logs the cause and exits with 1', () => {
  test('a port in use', async () => {
    const { file, clientPort } = await standalone();
    const taken = createServer().listen(clientPort, '0.0.0.0');
    await once(taken, 'listening');
    const { code, stderr } = await run(file);
    taken.close();
    expect(code).toBe(1);
    expect(stderr).toMatch(new RegExp(`ERROR the server has failed: .*EADDRINUSE.*:${clientPort}`));
    expect(stderr).toMatch(PLAIN);
  });

  test('a data directory in use', async () => {
    const { file, dataDir } = await standalone();
    await using first = new ServerProcess(file);
    await first.says(/serving/);
    const { code, stderr } = await run(await config('other.cfg', { dataDir, clientPort: await freePort() }));
    expect(code).toBe(1);
    expect(stderr).toContain(
      `${dataDir}/zab-ensemble.lock: the data directory is in use by process ${first.process.pid}`,
    );
    expect(stderr).toMatch(PLAIN);
  });

  test('a disk that fails while it serves', async () => {
    const log = join(folder, 'log');
    const { file, clientPort } = await standalone({ dataLogDir: log });
    await using server = new ServerProcess(file);
    await server.says(/serving/);
    // Its first log file is made with the first transaction.
    await rm(log, { recursive: true });
    const client = await RawClient.dial(clientPort);
    await client.hello().catch(() => {});
    const { code, stderr } = await server.ended();
    await client.drop();
    expect(code).toBe(1);
    expect(stderr).toMatch(/ERROR the server has failed: .*ENOENT.*log\.100000001/);
    expect(stderr).toMatch(PLAIN);
  });
});

describe('an invalid configuration is reported without a stack, with exit code 2', () => {
  const SERVERS = { 'server.1': 'a:1:2', 'server.2': 'b:1:2', 'server.3': 'c:1:2' };

  test('several errors, each with its line', async () => {
    const file = await config('bad.cfg', { tickTime: 'x', clientPort: 1, secureClientPort: 'y' });
    const { code, stdout, stderr } = await run(file);
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr).toBe(
      `zab-ensemble: ${file}: line 1: tickTime=x: must be an integer from 1 to 3600000\n` +
        `${file}: line 3: secureClientPort=y: must be an integer from 0 to 65535\n${file}: dataDir: must be set\n`,
    );
  });

  test.each<[string, string | undefined, string]>([
    ['missing', undefined, 'myid: the file does not exist in dataDir. It must contain the id of this server'],
    ['no number', 'one\n', 'myid: must be an integer from 0 to 4294967295, not "one"'],
    ['of another ensemble', '4\n', 'myid: there is no line server.4'],
  ])('myid is %s', async (_, myid, message) => {
    if (myid !== undefined) await writeFile(join(folder, 'myid'), myid);
    const file = await config('zoo.cfg', { dataDir: folder, clientPort: 1, ...SERVERS });
    expect(await run(file)).toEqual({
      code: 2,
      signal: null,
      stdout: '',
      stderr: `zab-ensemble: ${file}: ${message}\n`,
    });
    expect(await readdir(folder)).not.toContain('version-2');
  });

  test('an error that only option validation detects', async () => {
    await writeFile(join(folder, 'myid'), '1');
    const file = await config('zoo.cfg', { dataDir: folder, clientPort: 1, ...SERVERS, 'server.2': 'a:1:3' });
    const { code, stderr } = await run(file);
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /zab-ensemble: \S+zoo\.cfg: option servers\[1\]\.quorumPort: must differ from servers\[0\]\.quorumPort on the same host, not 1\n$/,
    );
  });

  test('no such file', async () => {
    expect(await run(join(folder, 'none.cfg'))).toMatchObject({
      code: 2,
      stderr: `zab-ensemble: ${folder}/none.cfg: no such file\n`,
    });
  });

  test('a directory instead of the file', async () => {
    const { code, stderr } = await run(folder);
    expect([code, stderr]).toEqual([2, expect.stringMatching(/^zab-ensemble: \S+: EISDIR/)]);
    expect(stderr).toMatch(PLAIN);
  });
});

test('--audit-log FILE records who changes what', async () => {
  const { file, clientPort } = await standalone();
  const path = join(folder, 'audit.log');
  await using server = new ServerProcess('--audit-log', path, file);
  await server.says(/serving: /);
  const client = await RawClient.connect(clientPort);
  await write(client, '/a');
  await client.drop();
  const { stdout } = await server.stop('SIGTERM');
  const lines = (await readFile(path, 'utf8')).split('\n');
  expect(lines).toHaveLength(4);
  expect(lines[1]).toMatch(
    /^\S+ INFO {2}session=0x\w+\tuser=127.0.0.1\tip=127.0.0.1\toperation=create\tznode=\/a\tznode_type=persistent\tresult=success$/,
  );
  expect(stdout).not.toContain('operation=');
  const refused = await run('--audit-log', folder, file);
  expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining('--audit-log: EISDIR')]);
});

describe('the command line', () => {
  test('--check reads the file and starts nothing', async () => {
    const { file, dataDir, clientPort } = await standalone({ maxResponseCacheSize: 10 });
    const { code, stdout, stderr } = await run('--check', file);
    expect([code, stdout]).toEqual([
      0,
      `${file} is in order: server 1, standalone, data in ${dataDir}, clients on *:${clientPort}\n`,
    ]);
    expect(stderr).toMatch(/WARN {2}\S+: line 4: maxResponseCacheSize=10 has no effect: responses are not cached\n/);
    expect(await readdir(folder)).toEqual([`${clientPort}.cfg`]);
  });

  test('--strict rejects a file with a misspelt key', async () => {
    const { file } = await standalone({ maxClientCnxn: 10 });
    const { code, stdout, stderr } = await run('--strict', file);
    expect([code, stdout, stderr]).toEqual([2, '', expect.stringContaining('the closest match is maxClientCnxns')]);
  });

  test('--check reports directories that this user cannot write, and creates nothing', async () => {
    const { file, dataDir } = await standalone({ dataLogDir: join(folder, 'file', 'log') });
    const [files, log] = [join(dataDir, 'version-2'), join(dataDir, 'version-2', 'log.1')];
    await mkdir(files, { recursive: true });
    for (const path of [join(folder, 'file'), log]) await writeFile(path, '');
    for (const [path, mode] of [
      [folder, 0o755],
      [log, 0o400],
      [files, 0o777],
      [dataDir, 0o555],
    ] as const)
      await chmod(path, mode);
    const { code, stdout, stderr } = await runUnprivileged('--check', file);
    await chmod(dataDir, 0o755);
    expect([code, stdout]).toEqual([2, '']);
    expect(stderr.slice(stderr.indexOf('zab-ensemble: '))).toBe(
      `zab-ensemble: ${file}: ${dataDir}: cannot be written by this user (EACCES)\n` +
        `${file}: ${log}: cannot be written by this user (EACCES)\n` +
        `${file}: ${folder}/file: is not a directory\n`,
    );
    expect(await readdir(dataDir)).toEqual(['version-2']);
  });

  test('--log-format json and --log-level configure the log', async () => {
    const { file } = await standalone();
    await using server = new ServerProcess('--log-format', 'json', '--log-level=WARN', file);
    const [line] = await server.says(/^.*autopurge.*\n/, 'stderr');
    expect(JSON.parse(line)).toEqual({
      time: expect.any(String),
      level: 'warn',
      message: expect.stringContaining('autopurge'),
    });
    await writeFile(file, 'tickTime=x');
    const bad = await run('--log-format', 'json', file);
    expect([bad.code, bad.stdout, JSON.parse(bad.stderr)]).toMatchObject([
      2,
      '',
      { level: 'error', message: expect.stringContaining('tickTime=x') },
    ]);
    expect((await server.stop('SIGTERM')).stdout).toBe('');
  });
});

describe('usage', () => {
  test.each([['--help'], ['-h']])('%s prints the usage', async (option) => {
    expect(await run(option)).toMatchObject({
      code: 0,
      stdout: expect.stringMatching(/^Usage: zab-ensemble .*<zoo\.cfg>/),
      stderr: '',
    });
  });

  test('--version', async () => {
    const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { version: string };
    expect(await run('--version')).toMatchObject({ code: 0, stdout: `${version}\n`, stderr: '' });
  });

  test.each([[[]], [['a', 'b']], [['--bogus', 'a']], [['--log-level', 'loud', 'a']], [['--log-format=xml', 'a']]])(
    '%j is refused',
    async (args) => {
      const { code, stdout, stderr } = await run(...args);
      expect([code, stdout]).toEqual([2, '']);
      expect(stderr).toContain('Usage: zab-ensemble');
      expect(stderr).toMatch(PLAIN);
    },
  );
});
