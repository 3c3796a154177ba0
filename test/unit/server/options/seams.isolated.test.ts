import { copyFileSync, existsSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { checkData } from '../../../../src/cli/inspect.ts';
import {
  backup,
  createEnsembleNode,
  fileStorage,
  MemoryNetwork,
  memoryStorage,
  nodeSockets,
  restore,
  type Storage,
  systemClock,
} from '../../../../src/index.ts';
import { nodeFileSystem } from '../../../../src/nodejs/disk/file-system.ts';
import { withSecrets } from '../../../../src/seams/secret-sockets.ts';
import { SeamGuard } from '../../../../src/server/options/seam-guard.ts';
import { customFileSystem, customSockets, customStorage } from '../../../../src/server/options/seams.ts';
import { createTestEnsemble } from '../../../../src/testing/index.ts';
import { temporaryDirectory } from '../../../support/directories.ts';
import { eventually } from '../../../support/waiting.ts';

/* Mistakes with an application's own seams. */

type Callback = (...args: unknown[]) => void;
type Method = (argument: unknown, done: Callback) => unknown;

const clock = systemClock();
const member = { id: 1, servers: [{ id: 1, host: '127.0.0.1', quorumPort: 1, electionPort: 2 }] };

let warnings: string[];
const warn = (_level: string, message: unknown): void => void warnings.push(String(message));
beforeEach(() => {
  warnings = [];
  vi.spyOn(console, 'error').mockImplementation((line) => warn('warn', line));
});
afterEach(() => void vi.restoreAllMocks());

function changed(name: keyof Storage, change: (real: Method) => Method, storage = memoryStorage()): Storage {
  return Object.freeze(Object.assign(storage, { [name]: change((storage[name] as Method).bind(storage)) }));
}

async function write(options: object): Promise<void> {
  const node = createEnsembleNode({ ...member, standalone: true, storage: memoryStorage(), ...options });
  try {
    await node.start();
    await node.session.set('/a', 'x');
  } finally {
    await node.stop();
  }
}

const failure = (code: string, text: string): object => ({ code, message: expect.stringContaining(text) });
const raise = (): never => {
  throw new Error('boom');
};

describe('a node with a custom storage', () => {
  test.each<[string, (real: Method) => Method]>([
    ['passes undefined for null', (real) => (a, done) => real(a, (_, result) => done(undefined, result ?? null))],
    ['calls done after its promise', (real) => async (a, done) => real(a, done)],
    [
      'has rest parameters',
      (real) =>
        async (a, ...rest) =>
          real(a, ...rest),
    ],
    [
      'has a default for done',
      (real) =>
        async (a, done = raise) =>
          real(a, done),
    ],
    ['is bound', (real) => (async (...all: Parameters<Method>) => real(...all)).bind(null)],
  ])('works with a method that %s', async (_, change) => {
    for (const name of ['open', 'recover', 'append'] as const) await write({ storage: changed(name, change) });
    expect(warnings).toEqual([]);
  });

  test.each<[keyof Storage, string, Method]>([
    ['open', 'called done with "full" as its first argument', (_, done) => done('full')],
    ['recover', 'called done with an object as its first argument', (_, done) => done({})],
    ['recover', 'called done(null, result), but the result must be a Recovered', (_, done) => done(null)],
    ['recover', 'called done(null, result), but the result needs a Long', (_, done) => done(null, { lastZxid: 0 })],
    ['open', 'threw instead of calling done(error): boom', raise],
    ['saveSnapshot', 'returned a promise that rejected', async () => raise()],
    ['open', 'returned a promise and takes no callback', async (_) => {}],
  ])('fails if its %s %s', async (name, text, method) => {
    await expect(write({ storage: changed(name, () => method) })).rejects.toMatchObject(
      failure('STORAGE_FAILED', `storage.${name} ${text}`),
    );
  });
});

describe('a storage', () => {
  test('causes a warning while done is overdue, and can still call it', async () => {
    const hasty = { ...clock, setTimer: (_: number, fn: () => void) => clock.setTimer(0, fn) };
    let finish!: Callback;
    const storage = customStorage(
      changed('open', () => async (_, done) => void (finish = done)),
      'storage',
      warn,
    );
    const opened = new Promise((done) => storage.open({ serverId: 1, clock: hasty, logger() {} }, done));
    await eventually('the warning', () => warnings.length > 0);
    expect(warnings).toEqual([expect.stringContaining('storage.open has not called done')]);
    finish();
    expect(await opened).toBeNull();
  });

  test('has its callbacks run later, once and in order, and a late failure fails the next write', async () => {
    const dones: Callback[] = [];
    const storage = customStorage(
      changed('append', () => (_, done) => dones.push(done) !== 2 && done()),
      'storage',
      warn,
    );
    const seen: number[] = [];
    for (const call of [1, 2]) storage.append([], () => seen.push(call));
    dones[1]();
    dones[1]();
    expect(seen).toEqual([]);
    await new Promise((done) => storage.append([], done));
    expect([seen, warnings]).toEqual([[1, 2], [expect.stringContaining('storage.append called done more than once')]]);
    dones[1](new Error('no commit'));
    expect(await new Promise((done) => storage.append([], done))).toMatchObject(failure('STORAGE_FAILED', 'no commit'));
  });

  test('whose close takes no callback lets the node stop', async () => {
    await write({ storage: changed('close', () => async () => {}) });
    expect(warnings).toEqual([expect.stringContaining('storage.close returned a promise')]);
  });

  test("reports its mistakes to the node's logger", async () => {
    const logger = vi.fn();
    await write({ storage: changed('close', () => async () => {}), logger });
    expect(logger.mock.calls.join('\n')).toMatch(/^warn,storage.close returned a promise/m);
    expect(warnings).toEqual([]);
  });

  test('of this library gets no guard', () => {
    for (const storage of [memoryStorage(), fileStorage({ dataDir: 'unopened' })])
      expect(customStorage(storage, 'storage', warn)).toBe(storage);
  });

  test('can be null in a fleet', async () => {
    const options = {
      name: 'shop',
      discover: '127.0.0.1',
      dataDir: temporaryDirectory('seams'),
      signal: AbortSignal.abort(),
    };
    await expect(createEnsembleNode({ ...options, storage: null as never })).rejects.toMatchObject({ code: 'ABORTED' });
  });
});

test('an open that stays pending in real time causes a warning, and does not hold the process', async () => {
  const calls = { open: { done: 1, bringsNode: true, overdueAfter: 1 } };
  const call = (name: string, own: object, open: Method): unknown =>
    new SeamGuard('BAD_OPTIONS', warn).view({ open }, name, calls).open({ clock: own }, () => {});
  call('answered', clock, (_, done) => done());
  const resources = process.getActiveResourcesInfo();
  call('manual', { ...clock, now: () => 0, setTimer: raise }, (_, _done) => {});
  call('silent', clock, (_, _done) => {});
  expect(process.getActiveResourcesInfo()).toEqual(resources);
  await eventually('the warning', () => warnings.length > 0);
  expect(warnings).toEqual([expect.stringContaining('silent.open has not called done')]);
});

test('a transport can open and close synchronously', async () => {
  const open = { sendElection() {}, reconnectElection() {}, dial: raise, close: (done: Callback) => done() };
  await write({ transport: { open: (_: unknown, __: unknown, done: Callback) => done(undefined, open) } });
  expect(warnings).toEqual([]);
});

test.each<[string, object]>([
  ['but it lacks defer', { clock: { ...clock, defer: undefined } }],
  ['clock.now: must return a number of ms, not a bigint', { clock: { ...clock, now: process.hrtime.bigint } }],
  ['clock.now: must return a number of ms, not NaN', { clock: { ...clock, now: () => Number.NaN } }],
  ['clock.wall: must return a number of ms, not undefined', { clock: { ...clock, wall() {} } }],
  ['clock.setTimer: must take (ms, fn)', { clock: { ...clock, setTimer: setTimeout } }],
  ['but it lacks recover, append, truncate', { storage: { open() {} } }],
  ['but it lacks purge', { storage: changed('purge', () => undefined as never) }],
  ['not a function: if it creates one', { storage: memoryStorage }],
  ['not a promise', { storage: Promise.resolve() }],
  ['pass network.transport()', { transport: new MemoryNetwork(clock) }],
  ['transport.open returned a promise', { transport: { async open() {} } }],
  ['transport.open called done(null, result), but', { transport: { open: (...all: Callback[]) => all[2](null) } }],
])('a wrong seam is told: %s', async (text, options) => {
  await expect(write(options)).rejects.toMatchObject(failure('BAD_OPTIONS', text));
});

test('sockets are guarded, also with a secret', async () => {
  const plain = customSockets({ ...nodeSockets(), lookup: raise }, 'sockets', warn);
  for (const sockets of [plain, withSecrets(plain, { scope: 'test', secrets: ['secret'] })])
    expect(await new Promise((done) => sockets.lookup('localhost', done))).toMatchObject(
      failure('BAD_OPTIONS', 'sockets.lookup threw'),
    );
});

test('a file system keeps its error codes, and is refused if it lacks a method', async () => {
  const part = { open() {}, readdir: () => Promise.reject({ code: 'ENOENT' }) };
  expect(() => customFileSystem(part, 'fs')).toThrow('but it lacks stat, rename');
  const fs = customFileSystem({ ...nodeFileSystem(), ...part }, 'fs');
  expect(await new Promise((done) => fs.readdir('/', done))).toMatchObject(failure('ENOENT', 'fs.readdir'));
});

describe('a directory beside storage', () => {
  const MARKER = 'zab-ensemble.storage.cfg';

  test('is marked, so that each later use of its files is refused, until a restore into it', async () => {
    const [dataDir, target, backups] = ['seams', 'target', 'backups'].map((name) => temporaryDirectory(name));
    await write({ dataDir, storage: undefined });
    const { file } = await backup(dataDir, backups);
    for (const directory of [target, join(target, 'missing')]) await write({ dataDir: directory });
    copyFileSync(join(target, MARKER), join(dataDir, MARKER));
    const uses = [
      () => write({ dataDir, storage: undefined }),
      () => write({ dataDir, storage: fileStorage({ dataDir }) }),
      () => checkData({ ...member, dataDir }, warn),
      () => backup(dataDir, backups),
      ...['', 'version-2', 'version-2/snapshot.0'].map((part) => () => restore(join(dataDir, part), target)),
    ];
    for (const use of uses)
      await expect(use()).rejects.toMatchObject(failure('FOREIGN', `delete ${join(dataDir, MARKER)}`));
    await restore(file, target);
    expect([warnings, existsSync(join(target, MARKER))]).toEqual([[], false]);
  });

  test('is refused only if it holds a history that the storage does not use', async () => {
    const dataDir = temporaryDirectory('seams');
    mkdirSync(join(dataDir, 'version-2'));
    writeFileSync(join(dataDir, 'log.db'), '');
    await write({ dataDir });
    rmSync(join(dataDir, MARKER));
    const files = (): Storage => fileStorage({ dataDir: `${dataDir}/.`, fsync: false, preAllocSize: 0 });
    await write({ dataDir, storage: files() });
    await write({ dataDir, storage: changed('open', (real) => real, files()) });
    for (const name of ['dataDir', 'dataLogDir'])
      await expect(write({ [name]: dataDir })).rejects.toMatchObject(
        failure('FOREIGN', `${name}: ${dataDir} holds a transaction log`),
      );
    expect(warnings).toEqual([]);
  });

  test('does not make dataLogDir or fileMode effective', async () => {
    const dataDir = temporaryDirectory('seams');
    await expect(write({ dataDir, fileMode: 0o640 })).rejects.toThrow('option fileMode has no effect');
    await write({ dataDir, dataLogDir: temporaryDirectory('log') });
    expect(warnings).toEqual([expect.stringContaining('dataLogDir has no effect')]);
  });
});

describe('a test ensemble', () => {
  test.each([false, true])('runs on custom seams, with fleet %s', async (fleet) => {
    const own = { ...clock, wall: () => 1e12 };
    const network = new MemoryNetwork(own);
    const storage = vi.fn(() =>
      changed('append', (real) => (entries, done) => real(entries, (error) => done(error ?? undefined))),
    );
    await using ensemble = await createTestEnsemble({
      fleet,
      clock: own,
      storage,
      transport: () => network.transport(),
    });
    await ensemble.node(1).session.create('/a');
    expect(Number((await ensemble.restart(2)).tree.exists('/a')?.ctime)).toBe(1e12);
    expect(storage.mock.calls).toEqual([1, 2, 3].map((id) => [{ id, clock: own }]));
    await expect(ensemble.isolate(1)).rejects.toMatchObject(failure('BAD_OPTIONS', 'nothing was cut'));
    expect(warnings).toEqual([]);
  });

  test.each([
    [{ clientPort: 1 }, 'clientPort has no effect in createTestEnsemble: use clientPorts'],
    [{ dataDir: 'unused' }, 'dataDir has no effect in createTestEnsemble'],
    [{ thread: true }, 'thread has no effect in createTestEnsemble'],
    [{ storage: memoryStorage() }, 'storage: must be a function that creates one for each node'],
    [{ clock: systemClock }, 'clock: must be an object'],
  ])('refuses a node option that it cannot use (%#)', async (options, text) => {
    await expect(createTestEnsemble(options as object)).rejects.toMatchObject(failure('BAD_OPTIONS', text));
  });

  test('explains transports that do not reach each other', async () => {
    const started = createTestEnsemble({ transport: ({ clock }) => new MemoryNetwork(clock).transport() });
    await expect(started).rejects.toMatchObject(failure('CONNECTION_LOSS', 'no message reached the nodes 1, 2, 3'));
  });
});
