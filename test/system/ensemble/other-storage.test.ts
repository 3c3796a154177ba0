import { readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setEnvironmentData } from 'node:worker_threads';
import { describe, expect, test } from 'vitest';
import { freePortRanges, loopbackServers } from '../../../examples/support/ports.ts';
import {
  createEnsembleNode,
  DataError,
  type EnsembleNode,
  type FleetOptions,
  fileStorage,
} from '../../../src/index.ts';
import { bundle } from '../../support/bundle.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { sample, THREAD_FIRST, thorough } from '../../support/thorough.ts';
import { eventually } from '../../support/waiting.ts';

/* Nodes whose option `storage` comes or goes while they keep their `dataDir`. */

const MODULE = await bundle(new URL('./storage-module.ts', import.meta.url));
const MARKER = 'zab-ensemble.storage.cfg';

async function start(options: object): Promise<EnsembleNode> {
  const node = await createEnsembleNode({ logger: () => {}, ...options } as FleetOptions);
  if ('servers' in options) await node.start();
  return node;
}

async function write(options: object, path: string): Promise<void> {
  await using node = await start(options);
  await node.session.create(path);
}

async function pathsOf(options: object): Promise<string[] | undefined> {
  await using node = await start(options);
  return node.tree.getChildren('/')?.filter((name) => name !== 'zookeeper');
}

/** Every entry of a directory, with the content of the files. */
const contentOf = (directory: string): string[][] =>
  readdirSync(directory, { recursive: true, withFileTypes: true }).map((entry) => {
    const path = join(entry.parentPath, entry.name);
    return [path, entry.isFile() ? readFileSync(path, 'latin1').replace(/\0+$/, '') : ''];
  });

async function expectRefusal(options: { readonly dataDir: string }, wayOut: string): Promise<void> {
  const before = contentOf(options.dataDir);
  const attempt = start(options).then((node) => node.stop());
  await expect(attempt).rejects.toBeInstanceOf(DataError);
  await expect(attempt).rejects.toMatchObject({ code: 'FOREIGN', message: expect.stringContaining(wayOut) });
  expect(contentOf(options.dataDir)).toEqual(before);
}

const fleet = async (): Promise<object> => ({
  name: 'shop',
  voters: 1,
  discover: `127.0.0.1:${(await freePortRanges(1, 3))[0]}`,
});

const FORMS: Record<string, () => Promise<object>> = {
  'a single server': async () => ({}),
  'a static member': async () => ({ id: 1, servers: await loopbackServers(1) }),
  'an instance': fleet,
};

describe.each(THREAD_FIRST)('with thread %s', (thread) => {
  /** The options for a storage that keeps its data in `directory`. A thread uses the directory of the last call. */
  function storageIn(directory: string): object {
    if (!thread) return { storage: new Proxy(fileStorage({ dataDir: directory }), { get: boundMember }) };
    setEnvironmentData('storage', directory);
    return { thread: { module: MODULE } };
  }

  thorough(test.each(sample(Object.keys(FORMS), 2)))(
    '%s refuses to ignore its files, and to return to them',
    async (form) => {
      const dataDir = temporaryDirectory('data');
      const onFiles = { ...(await FORMS[form]()), dataDir, thread };
      const onStorage = { ...onFiles, ...storageIn(temporaryDirectory('storage')) };
      await write(onFiles, '/files');
      await expectRefusal(onStorage, `move ${join(dataDir, 'version-2')} away`);
      expect(await pathsOf(onFiles)).toEqual(['files']);

      const unused = { dataDir: temporaryDirectory('unused') };
      const elsewhere = { ...onFiles, ...unused, ...storageIn(temporaryDirectory('storage')) };
      await write(elsewhere, '/storage');
      await expectRefusal({ ...onFiles, ...unused }, `delete ${join(unused.dataDir, MARKER)}`);
      expect(await pathsOf(elsewhere)).toEqual(['storage']);
    },
  );

  test('a fleet is founded from a directory only with a storage of that directory', async () => {
    const [dataDir, other] = [temporaryDirectory('data'), temporaryDirectory('storage')];
    await write({ dataDir }, '/files');
    const instance = { ...(await fleet()), dataDir };
    await expectRefusal({ ...instance, ...storageIn(other) }, 'version-2 away');
    expect(contentOf(other)).toEqual([]);
    const lines: string[] = [];
    const logger = (_level: string, line: string): void => void lines.push(line);
    expect(await pathsOf({ ...instance, ...storageIn(dataDir), logger })).toEqual(['files']);
    expect([lines.filter((line) => line.includes('storage')), readdirSync(dataDir).includes(MARKER)]).toEqual([
      [],
      false,
    ]);
  });

  test('no fleet is founded from a marked directory', async () => {
    const dataDir = temporaryDirectory('data');
    await write({ dataDir, ...storageIn(temporaryDirectory('storage')) }, '/storage');
    for (const options of [{ thread }, storageIn(dataDir)])
      await expectRefusal({ ...(await fleet()), dataDir, ...options }, MARKER);
  });
});

/** Makes a proxy a wrapper that hides its target. */
function boundMember(target: object, key: string | symbol): unknown {
  const member: unknown = Reflect.get(target, key);
  return typeof member === 'function' ? member.bind(target) : member;
}

const ENSEMBLES: Record<string, () => Promise<object[]>> = {
  'a running fleet moves': async () => {
    const discover = (await freePortRanges(3, 3)).map((port) => `127.0.0.1:${port}`).join();
    return Array(3).fill({ name: 'shop', discover });
  },
  'static members move': async () => {
    const servers = await loopbackServers(3);
    return servers.map(({ id }) => ({ id, servers }));
  },
};

test.each(sample(Object.keys(ENSEMBLES), 2))('%s to another storage and back, one at a time', async (form) => {
  const members = await ENSEMBLES[form]();
  const dataDirs = members.map(() => temporaryDirectory('data'));
  const optionsOf = (i: number): object => ({ ...members[i], dataDir: dataDirs[i] });
  const nodes = await Promise.all(dataDirs.map((_, i) => start(optionsOf(i))));
  const written: string[] = [];

  async function roll(prepare: (dataDir: string) => void, more: () => object, wayOut: string): Promise<void> {
    for (const [i, dataDir] of dataDirs.entries()) {
      await eventually('three voters', () =>
        nodes.every(
          ({ serving, members }) => serving && members.servers.filter(({ role }) => role !== 'observer').length === 3,
        ),
      );
      written.push(`write-${written.length}`);
      await nodes[i].session.create(`/${written.at(-1)}`);
      await nodes[i].shutdown();
      const options = { ...optionsOf(i), ...more() };
      await expect(start(options)).rejects.toThrow(wayOut);
      prepare(dataDir);
      nodes[i] = await start(options);
      expect(nodes[i].tree.getChildren('/')?.sort()).toEqual([...written, 'zookeeper']);
    }
  }

  try {
    const { ensembleId } = nodes[0];
    await roll(
      (dataDir) => renameSync(join(dataDir, 'version-2'), join(temporaryDirectory('old'), 'version-2')),
      () => ({ storage: fileStorage({ dataDir: temporaryDirectory('storage') }) }),
      'version-2 away',
    );
    await roll(
      (dataDir) => rmSync(join(dataDir, MARKER)),
      () => ({}),
      MARKER,
    );
    expect(nodes.map((node) => node.ensembleId)).toEqual(Array(3).fill(ensembleId));
  } finally {
    await Promise.all(nodes.map((node) => node.stop()));
  }
});
