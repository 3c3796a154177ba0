import { readdirSync, readFileSync, rmSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { freePortRanges } from '../../../examples/support/ports.ts';
import { backup, createEnsembleNode, type EnsembleNode, restore } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { thorough } from '../../support/thorough.ts';

/* Which directories can found a fleet, on real disks. */

let root: string;
let ports: number[];
let abort: AbortController;
let starts: Promise<EnsembleNode>[];

beforeEach(async () => {
  root = temporaryDirectory('seed');
  [ports, abort, starts] = [await freePortRanges(4, 3), new AbortController(), []];
});
afterEach(async () => {
  abort.abort();
  await Promise.allSettled(starts.map(async (starting) => (await starting).stop()));
});

function start(name: string, slot: number): Promise<EnsembleNode> {
  const discover = ports.slice(0, 3).map((port) => `127.0.0.1:${port}`);
  const options = {
    name: 'shop',
    dataDir: join(root, name),
    discover,
    host: '127.0.0.1',
    port: ports[slot],
    logger: () => {},
  };
  const starting = createEnsembleNode({ ...options, signal: abort.signal });
  starting.catch(() => {});
  starts.push(starting);
  return starting;
}

async function singleServer(name: string): Promise<void> {
  await using node = await createEnsembleNode({ dataDir: join(root, name) });
  await node.session.create('/data', name);
}

async function restored(name: string, ...targets: string[]): Promise<void> {
  await singleServer(name);
  const { file } = await backup(join(root, name), join(root, `${name}-backups`));
  await Promise.all(targets.map((target) => restore(file, join(root, target))));
}

const dataOf = (nodes: readonly EnsembleNode[]) => nodes.map(({ tree }) => tree.getData('/data')?.text());

function filesOf(name: string): string[] {
  const paths = (readdirSync(join(root, name), { recursive: true }) as string[]).map((path) => join(root, name, path));
  return paths
    .filter((path) => statSync(path).isFile())
    .map((path) => `${path} ${readFileSync(path).subarray(0, 4096).toString('hex')}`);
}

thorough(test)("a fleet takes a single server's data, and restarts", async () => {
  const single = await createEnsembleNode({ dataDir: join(root, 'a') });
  const starting = ['b', 'c'].map((name, i) => start(name, i + 1));
  await single.session.create('/data', 'a');
  await single.shutdown();
  const nodes = await Promise.all([start('a', 0), ...starting]);
  expect(dataOf(nodes)).toEqual(['a', 'a', 'a']);
  expect(nodes[0].ensembleId).not.toBe(single.ensembleId);
  await Promise.all(nodes.map((node) => node.shutdown()));
  expect(dataOf(await Promise.all(['c', 'a', 'b'].map(start)))).toEqual(['a', 'a', 'a']);
});

thorough(test)('one backup can be restored on several instances', async () => {
  await restored('old', 'a', 'c');
  const nodes = await Promise.all(['a', 'b', 'c'].map(start));
  expect(dataOf(nodes)).toEqual(['old', 'old', 'old']);
  await nodes[2].session.set('/data', 'new');
});

test.each<[string, () => Promise<unknown>, RegExp]>([
  ['single servers', () => Promise.all(['a', 'b'].map(singleServer)), /both have the data of a single server/],
  ['backups', () => Promise.all([restored('x', 'a'), restored('y', 'b')]), /has other data \(restored snapshot/],
])('the data of two %s is refused, and nothing is changed', async (_name, prepare, cause) => {
  await prepare();
  const before = ['a', 'b'].map(filesOf);
  void start('c', 2);
  await expect(Promise.race(['a', 'b'].map(start))).rejects.toMatchObject({
    code: 'FOREIGN',
    message: expect.stringMatching(cause),
  });
  abort.abort();
  await Promise.allSettled(starts);
  expect(['a', 'b'].map(filesOf)).toEqual(before);
});

test('data is refused by a fleet that was founded without it', async () => {
  await Promise.all([...['a', 'b', 'c'].map(start), singleServer('late')]);
  const before = filesOf('late');
  await expect(start('late', 3)).rejects.toThrow(/was founded without it/);
  expect(filesOf('late')).toEqual(before);
});

test("a member's directory is refused", async () => {
  await Promise.all((await Promise.all(['a', 'b', 'c'].map(start))).map((node) => node.stop()));
  rmSync(join(root, 'a', 'zab-ensemble.copy'));
  await expect(start('a', 0)).rejects.toThrow(/is not known to have run alone/);
});
