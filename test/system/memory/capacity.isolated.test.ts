import { readFileSync } from 'node:fs';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { expect, onTestFinished, test } from 'vitest';
import { internalsOf } from '../../../src/client/session/internals.ts';
import { createEnsembleNode, type EnsembleNode } from '../../../src/index.ts';
import { bytes, json, Queue, SharedMap, text } from '../../../src/recipes/index.ts';
import { withoutReserve } from '../../../src/tree/budget/reserve.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { some, thorough } from '../../support/thorough.ts';

/* Compares the formulas of the page on capacity with what a server measures. */

const PAGE = readFileSync(new URL('../../../docs/operations/capacity.md', import.meta.url), 'utf8');
const HOUR = 3_600_000;
const BATCH = 500;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

/** The second cell of the table's row that begins with `label`. */
const cellOf = (label: string): string => PAGE.split(`\n| ${label} | `)[1].split(' |')[0];

type Write = (key: string, value: string) => Promise<unknown>;
type Use = (node: EnsembleNode) => Promise<Write>;

const znodes: Use = async ({ session }) => {
  await session.create('/data');
  return (key, value) => session.create(`/data/${key}`, value);
};

const entries =
  (options: { ttl?: number } = {}, suffix = ''): Use =>
  async (node) => {
    const map = await SharedMap.open(node, '/data', { codec: text });
    return (key, value) => map.set(key, value + suffix, options);
  };

const binary: Use = async (node) => {
  const map = await SharedMap.open(node, '/data', { codec: bytes });
  return (key, value) => map.set(key, Buffer.from(value));
};

const objects: Use = async (node) => {
  const map = await SharedMap.open(node, '/data', { codec: json() });
  const list = Array.from({ length: 100 }, () => ({ a: {} }));
  return (key) => map.set(key, list);
};

const elements =
  (optionsOf: (key: string) => { id?: string; delay?: number; orderingKey?: string } = () => ({})): Use =>
  async ({ session }) => {
    const queue = new Queue(session, '/data', { codec: text });
    return (key, value) => queue.put(value, optionsOf(key));
  };

/** What each of `count` further items with a key of 20 bytes adds to the `tree` and to the `memory`, in bytes. */
async function costOf(use: Use, count: number, data: number): Promise<Record<'tree' | 'memory', number>> {
  const node = await createEnsembleNode({ dataDir: temporaryDirectory('capacity'), memoryBudget: 2 ** 30 });
  onTestFinished(() => node.stop());
  const write = await use(node);
  let written = 0;
  const fill = async (): Promise<Record<'tree' | 'memory', number>> => {
    const next = (): Promise<unknown> => write(`${++written}`.padStart(20, 'k'), `${written}`.padStart(data, 'v'));
    for (let i = 0; i < count; i += BATCH) await Promise.all(Array.from({ length: BATCH }, next));
    // The second collection waits until the first has released its buffers.
    collect();
    collect();
    const { heapUsed, external } = process.memoryUsage();
    return { tree: node.metrics().memoryBudgetUsed!, memory: heapUsed + external };
  };
  // The first half fills the caches of a fixed size. The second doubles each table, whatever its load was.
  const [before, after] = [await fill(), await fill()];
  return { tree: (after.tree - before.tree) / count, memory: (after.memory - before.memory) / count };
}

test.each<[string, Use, number]>([
  ['a znode', znodes, 26],
  ['an entry of a map', entries(), 26],
  ['an entry with a `ttl`', entries({ ttl: HOUR }), 26],
  ['an element of a queue', elements(), 5],
  ['an element with a `delay`', elements(() => ({ delay: HOUR })), 5],
  ['an element with an `id`', elements((id) => ({ id })), 5],
  ['an element with an `orderingKey`', elements((orderingKey) => ({ orderingKey })), 5],
  ['an element with both', elements((id) => ({ id, delay: HOUR })), 5],
])('%s takes the bytes that the page states', async (label, use, path) => {
  const formula = cellOf(label).replaceAll('`', '').replaceAll('×', '*');
  const stated: number = runInNewContext(formula, { path, data: 10, id: 20, key: 20 });
  const { tree } = await costOf(use, BATCH, 10);
  expect(stated).toBeGreaterThan(0.99 * tree);
  expect(stated).toBeLessThan(1.03 * tree);
});

thorough(
  test.each<[string, string, Use, number, number]>([
    ['znodes, and queues of large elements', 'znodes', znodes, 30_000, 500],
    ['znodes, and queues of large elements', 'a queue', elements(), 8000, 2000],
    ['open maps of text', 'no ttl', entries(), 20_000, 500],
    ['open maps of text', 'a ttl', entries({ ttl: HOUR }), 20_000, 500],
    ['open maps of tiny values, or of text beyond Latin-1', 'tiny', entries(), 30_000, 5],
    ['open maps of tiny values, or of text beyond Latin-1', 'binary', binary, 30_000, 5],
    ['open maps of tiny values, or of text beyond Latin-1', 'wide', entries({}, '€'), 8000, 2000],
    ['open maps of JSON with many small objects', 'lists', objects, 4000, 0],
  ]),
)('the factor of %s holds: %s', { timeout: 60_000 }, async (label, _, use, count, data) => {
  const { tree, memory } = await costOf(use, count, data);
  // The budget adds the size of the tree once, for the copy that a snapshot brings.
  const ratio = (memory + tree) / tree / Number.parseFloat(cellOf(label));
  expect(ratio).toBeGreaterThan(0.6);
  expect(ratio).toBeLessThan(1.15);
});

const VIEWS: [string, (key: string) => object][] = [
  ['an ordering key each', (orderingKey) => ({ orderingKey })],
  ['no key', () => ({})],
  ['a delay', () => ({ delay: HOUR })],
  ['an ordering key for two', (key) => ({ orderingKey: `${Number(key) >> 1}` })],
];

test.each(some(VIEWS.slice(0, 1), VIEWS.slice(1)))(
  'the budget plans what a consumer needs for elements with %s',
  { timeout: 60_000 },
  async (_, optionsOf) => {
    const node = await createEnsembleNode({ dataDir: temporaryDirectory('capacity'), memoryBudget: 2 ** 30 });
    onTestFinished(() => node.stop());
    const queue = new Queue(node.session, '/data', { codec: text });
    // The tables of this many elements have just doubled.
    for (let i = 0; i < 8500; i += BATCH)
      await Promise.all(Array.from({ length: BATCH }, (_, j) => queue.put('', optionsOf(`${i + j}`))));
    const heapWithView = async (): Promise<number> => {
      const consumer = new Queue(await node.openSession(), '/data', { codec: text });
      for (let i = 0; i < 3; i++) await (await consumer.tryTake())?.release();
      collect();
      return process.memoryUsage().heapUsed;
    };
    const { account } = internalsOf(node.session);
    // The first consumer also compiles the code. The second shares its names, which are an eighth of a view.
    const [first, second] = [await heapWithView(), await heapWithView()];
    const planned = account!.viewBytes / 2;
    expect(PAGE).toContain(`${planned / 8500} bytes`);
    expect((second - first) / planned).toBeGreaterThan(0.6);
    expect((second - first) / planned).toBeLessThan(0.9);
  },
);

test('a volume allows the budget that the page states', () => {
  // The storage's own tests show that the tree and the reserve get a fifth of the volume.
  const [small, large] = [1, 10].map((gibibytes) => withoutReserve((gibibytes * 2 ** 30) / 5) / 2 ** 20);
  expect(PAGE).toContain(`1 GiB allows ${Math.floor(small)} MiB, and 10 GiB allows ${(large / 1024).toFixed(1)} GiB`);
  expect(6 * small).toBeGreaterThan(1024);
});
