import { once } from 'node:events';
import { readdirSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:net';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { loopbackServers } from '../../../examples/support/ports.ts';
import {
  configFromZooCfg,
  createEnsembleNode,
  createNode,
  DataError,
  type EnsembleNode,
  type EnsembleNodeOptions,
  type ErrorCode,
  keepMembers,
  MemoryNetwork,
  memoryStorage,
  nodeSockets,
  type ServerSpec,
  systemClock,
  systemRandom,
  tcpTransport,
  ZabError,
} from '../../../src/index.ts';
import { errorOf, errorRecord } from '../../../src/server/thread/error-record.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { THREAD_FIRST } from '../../support/thorough.ts';

let directory: string;
let occupant: Server;
let port: number;
let server: ServerSpec;
const nodes: EnsembleNode[] = [];

beforeEach(async () => {
  directory = temporaryDirectory('error-codes');
  occupant = createServer().listen(0, '127.0.0.1');
  await once(occupant, 'listening');
  ({ port } = occupant.address() as { port: number });
  [server] = await loopbackServers(1);
});
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()));
  occupant.close();
});

function create(options: Partial<EnsembleNodeOptions>): EnsembleNode {
  const node = createEnsembleNode({
    id: 1,
    servers: [server],
    dataDir: directory,
    electionPortBindRetry: 1,
    ...options,
  });
  nodes.push(node);
  return node;
}

const rejectionOf = (call: () => unknown): Promise<unknown> =>
  Promise.resolve()
    .then(call)
    .then(
      () => undefined,
      (error: unknown) => error,
    );

function expectCode(error: unknown, code: ErrorCode, message: string): void {
  expect(error).toBeInstanceOf(ZabError);
  expect(error).toMatchObject({ code, message: expect.stringContaining(message) });
}

function expectBusyPort(error: unknown): void {
  expectCode(error, 'PORT_UNAVAILABLE', `cannot listen on 127.0.0.1:${port}: listen EADDRINUSE`);
  expect((error as Error).cause).toMatchObject({ code: 'EADDRINUSE' });
}

describe.each(THREAD_FIRST)('a busy port is PORT_UNAVAILABLE (thread: %s)', (thread) => {
  const ports: Record<string, () => Partial<EnsembleNodeOptions>> = {
    client: () => ({ clientPort: port, clientHost: '127.0.0.1' }),
    quorum: () => ({ servers: [{ ...server, quorumPort: port }] }),
    election: () => ({ servers: [{ ...server, electionPort: port }] }),
  };

  test.each(Object.keys(ports))('%s port: in start(), fatal and closed', async (name) => {
    const node = create({ ...ports[name](), thread });
    const fatal = new Promise((resolve) => node.once('fatal', resolve));
    expectBusyPort(await rejectionOf(() => node.start()));
    expectBusyPort(await fatal);
    expectBusyPort(await rejectionOf(() => node.closed));
  });

  test.each(['admin', 'prometheus'])('%s port: in the log, and the replica serves', async (name) => {
    let node!: EnsembleNode;
    const logged = new Promise((resolve) => {
      const logger: EnsembleNodeOptions['logger'] = (level, _text, fields) => {
        if (level === 'error') resolve(fields?.error);
      };
      node = create({ [name]: { port, host: '127.0.0.1' }, thread, logger });
    });
    await node.start();
    expectBusyPort(await logged);
  });
});

test('a busy secure client port is PORT_UNAVAILABLE', async () => {
  const node = createNode({
    id: 1,
    servers: [server],
    transport: tcpTransport(),
    storage: memoryStorage(),
    clock: systemClock(),
    random: systemRandom(),
    secureClientPort: port,
    secureClientHost: '127.0.0.1',
    secureSockets: nodeSockets(),
  });
  nodes.push(node);
  expectBusyPort(await rejectionOf(() => node.start()));
});

test('an id that is taken on a MemoryNetwork is PORT_UNAVAILABLE', async () => {
  const network = new MemoryNetwork(systemClock());
  const start = (): Promise<void> => create({ transport: network.transport(), storage: memoryStorage() }).start();
  await start();
  expectCode(await rejectionOf(start), 'PORT_UNAVAILABLE', 'already on this network');
});

describe('a configuration error is BAD_OPTIONS', () => {
  const configFile = (...lines: string[]): string => {
    const file = join(directory, 'zoo.cfg');
    writeFileSync(file, [`dataDir=${directory.replaceAll('\\', '/')}`, ...lines].join('\n'));
    return file;
  };

  test('a thread module that cannot be loaded', async () => {
    const error = await rejectionOf(() => create({ thread: { module: join(directory, 'none.js') } }).start());
    expectCode(error, 'BAD_OPTIONS', 'option thread.module: cannot load');
    expect((error as Error).cause).toMatchObject({ code: 'ERR_MODULE_NOT_FOUND' });
  });

  test('a missing key store that is to be reloaded', async () => {
    const file = configFile('secureClientPort=2281', 'ssl.keyStore.location=./none.p12', 'client.certReload=true');
    expectCode(await rejectionOf(() => configFromZooCfg(file)), 'BAD_OPTIONS', 'ssl.keyStore.location=./none.p12');
  });

  test('a syntax error in the file of keepMembers', async () => {
    const file = configFile('a=\\uzzzz');
    expectCode(await rejectionOf(() => keepMembers(file, '1', [server])), 'BAD_OPTIONS', `${file}: line 2`);
  });

  test('TLS options that cannot be used', async () => {
    const tls = { pfx: new Uint8Array([1, 2, 3]) };
    expectCode(await rejectionOf(() => nodeSockets({ listenTls: tls })), 'BAD_OPTIONS', 'TLS options');
    expectCode(await rejectionOf(() => tcpTransport({ quorumTls: tls })), 'BAD_OPTIONS', 'TLS options');
  });
});

test('keepMembers rejects with ENOENT if the file is missing', async () => {
  expectCode(await rejectionOf(() => keepMembers(join(directory, 'none'), '1', [server])), 'ENOENT', 'none');
});

test('join names its own option, and reports a dataDir that is a file', async () => {
  const { id: _id, ...self } = server;
  const dataDir = join(directory, 'file');
  writeFileSync(dataDir, '');
  const joinAt = (address: string) => rejectionOf(() => createEnsembleNode({ join: address, self, dataDir }));
  expectCode(await joinAt('127.0.0.1:abc'), 'BAD_OPTIONS', 'join: "127.0.0.1:abc" is not a valid host or host:port');
  expectCode(await joinAt(`127.0.0.1:${port}`), 'ENOTDIR', dataDir);
});

test('a dataDir with a null byte is BAD_OPTIONS', async () => {
  expectCode(await rejectionOf(() => create({ dataDir: 'a\0b' })), 'BAD_OPTIONS', 'option dataDir');
});

test('the version-2 of a data directory is not accepted as dataDir', async () => {
  const first = create({});
  await first.start();
  await first.openSession();
  await first.stop();
  const dataDir = join(directory, 'version-2');
  const before = readdirSync(dataDir);
  expectCode(await rejectionOf(() => create({ dataDir }).start()), 'BAD_OPTIONS', 'Specify its parent directory');
  expect(readdirSync(dataDir)).toEqual(before);
});

test('a data directory can be named version-2', async () => {
  const dataDir = join(directory, 'version-2');
  for (const path of ['/first', '/second']) {
    const node = create({ dataDir });
    await node.start();
    await (await node.openSession()).create(path);
    expect(node.tree.exists('/first')).toBeTruthy();
    await node.stop();
  }
});

test('a path in place of a certificate is BAD_OPTIONS', async () => {
  const error = await rejectionOf(() => tcpTransport({ quorumTls: { key: 'key.pem', cert: 'cert.pem' } }));
  expectCode(error, 'BAD_OPTIONS', "pass the file's contents");
});

test('a DataError keeps its class and cause across threads', () => {
  const error = errorOf(structuredClone(errorRecord(new DataError('CORRUPT', 'a', { cause: new Error('b') }))));
  expect(error).toBeInstanceOf(DataError);
  expect(error).toMatchObject({ code: 'CORRUPT', message: 'a', cause: { message: 'b' } });
});
