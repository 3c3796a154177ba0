import BTree from 'sorted-btree';
import { afterEach, expect, it, vi } from 'vitest';
import { CREATOR_ALL_ACL, createEnsembleNode, memoryStorage } from 'zab-ensemble';
import { type MapListOptions, SharedMap, text } from 'zab-ensemble/recipes';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import { internalsOf } from '../../../../src/client/session/internals.ts';
import { backupOf } from '../../../simulation/sim/backup.ts';
import { resetThresholds } from '../../../simulation/sim/tiny-sizes.ts';
import { numbered, QueueBed } from '../support/queue-bed.ts';

const bed = new QueueBed();
const { run } = bed;

afterEach(() => {
  resetThresholds();
  vi.restoreAllMocks();
});

/** A codec that cannot read the value `bad`. */
const codec = {
  encode: text.encode,
  decode(data: Uint8Array): string {
    if (text.decode(data) === 'bad') throw new TypeError('a bad value');
    return text.decode(data);
  },
};

const open = (source = bed.sim.node(1)) => run(SharedMap.open(source, '/map', { codec, ordered: true }));
const fill = (map: SharedMap<string>, keys: readonly string[], options = {}) =>
  run(Promise.all(keys.map((key) => map.set(key, `of ${keys.indexOf(key)}`, options))));
const keysOf = (map: SharedMap<string>, options?: MapListOptions) => map.list(options).map(([key]) => key);
const refusal = (part: string) =>
  expect.objectContaining({ code: 'BAD_ARGUMENTS', path: '/map', message: expect.stringContaining(part) });

it('every page has the keys that a filter of the sorted keys has', async () => {
  // Code units put an emoji before U+FFFF, and the names of the znodes have yet another order.
  const units = ['', '\0', '/', '1', 'a', '\ud83d', '😀', '\uffff'];
  const keys = [...new Set(units.flatMap((first) => units.map((second) => first + second)))].sort();
  const written = await open();
  await fill(written, keys.toReversed());
  const loaded = await open();
  const missing = ['.', 'a\0\0', 'b', '\uffff\uffff\uffff'];
  const entries = keys.map((key) => [key, written.get(key)]);
  for (const map of [written, loaded]) {
    expect(map.list()).toEqual(entries);
    for (const prefix of [undefined, ...units, 'a\uffff', ...missing]) {
      const afters = [undefined, ...keys, ...missing];
      const matches = (after?: string) =>
        keys.filter((key) => key.startsWith(prefix ?? '') && (after === undefined || key > after));
      for (const limit of [undefined, 0, 3])
        expect(afters.map((after) => keysOf(map, { prefix, after, limit })).join('|')).toBe(
          afters.map((after) => matches(after).slice(0, limit)).join('|'),
        );
    }
  }
  expect([keysOf(loaded, { limit: 0 }), keysOf(loaded, { limit: 1 })]).toEqual([[], ['']]);
});

it.each(['node', 'session'])('a listener lists the whole transaction, on a %s', async (kind) => {
  const map = await open(kind === 'node' ? undefined : await bed.open());
  await fill(map, ['b', 'c', 'd']);
  const pages = new Set<string>();
  map.on('change', () => pages.add(map.list().join(' ')));
  await run(map.transaction((tx) => [tx.delete('b'), tx.set('c', 'new'), tx.set('a', 'new')]));
  expect([...pages]).toEqual(['a,new c,new d,of 2']);
  await run(map.delete('c').then(() => map.set('c', 'again')));
  expect(map.list({ after: 'b', limit: 1 })).toEqual([['c', 'again']]);
});

it('a page is full behind expired keys, readable or not, also when the map is closed', async () => {
  const map = (await open()).on('unreadable', () => {});
  await fill(map, numbered(100), { ttl: 5000 });
  const lenient = await run(SharedMap.open(bed.sim.node(1), '/map', { codec: text }));
  await run(Promise.all([lenient.set('5', 'bad', { ttl: 5000 }), map.set('50', 'lasts', { ttl: 60_000 })]));
  await fill(map, ['a', 'b']);
  expect(keysOf(map, { limit: 2 })).toEqual(['0', '1']);
  // No map is left to delete them.
  await run(Promise.all([map.close(), lenient.close()]));
  await bed.sim.advance(20_000);
  expect(map.list({ limit: 2 }).join(' ')).toBe('50,lasts a,of 0');
});

it.each(['MARSHALLING_ERROR', 'NO_AUTH'])('only the page of an unreadable entry throws %s', async (code) => {
  const owner = await bed.open();
  await owner.addAuth('digest', 'owner:4f7a1c');
  const early = (await open(await bed.open())).on('unreadable', () => {});
  await fill(early, ['a', 'c']);
  await run(owner.create('/map/b', 'bad', code === 'NO_AUTH' ? { acl: CREATOR_ALL_ACL } : {}));
  // A session hears nothing of a new znode that it may not read.
  const maps = [await open(await bed.open()), ...(code === 'NO_AUTH' ? [] : [early])];
  for (const map of maps) {
    await run(map.sync());
    for (const options of [{}, { limit: 2 }, { prefix: 'b' }, { after: 'a' }])
      expect(() => map.list(options)).toThrow(expect.objectContaining({ code, path: '/map/b' }));
    const others = [{ limit: 1 }, { prefix: 'a' }, { after: 'b' }];
    expect(others.map((options) => keysOf(map, options))).toEqual([['a'], ['a'], ['c']]);
  }
  await run(owner.delete('/map/b'));
  for (const map of maps) expect(await run(map.sync().then(() => keysOf(map)))).toEqual(['a', 'c']);
});

it('a map lists its last state without a connection, and then what it has missed', async () => {
  const writer = await open();
  await fill(writer, ['b', 'c', 'd']);
  const client = bed.sim.client('reader');
  const map = await open(await run(client.connect({ timeout: 20_000 })));
  bed.sim.isolate(client.id);
  await run(writer.transaction((tx) => [tx.delete('b'), tx.delete('c'), tx.set('a', 'new')]));
  await run(writer.set('c', 'again'));
  await bed.sim.until(() => !map.isCurrent);
  expect(keysOf(map)).toEqual(['b', 'c', 'd']);
  bed.sim.heal();
  await run(map.sync());
  expect(map.list().join(' ')).toBe('a,new c,again d,of 2');
});

it('a map lists the state of a restored backup', async () => {
  const map = await open();
  await fill(map, ['b', 'c']);
  const replica = bed.sim.replicaOf(1);
  const backup = backupOf(replica.tree);
  await run(map.transaction((tx) => [tx.delete('b'), tx.set('a', 'new'), tx.set('c', 'new')]));
  expect(keysOf(map)).toEqual(['a', 'c']);
  replica.restore(backup, () => {});
  await bed.sim.until(() => map.has('b'));
  expect(map.list().join(' ')).toBe('b,of 0 c,of 1');
});

it('the index follows a burst and an opening in slices, without a call of list', async () => {
  Object.assign(THRESHOLDS, { recipeSliceItems: 5, recipeSlices: 2 });
  const { set } = BTree.prototype;
  let [inTurn, most] = [0, 0];
  const added = vi.spyOn(BTree.prototype, 'set').mockImplementation(function (this: BTree, ...args) {
    if (inTurn++ === 0) bed.sim.machine(1).clock.defer(() => (inTurn = 0));
    most = Math.max(most, inTurn);
    return set.apply(this, args);
  });
  const removed = vi.spyOn(BTree.prototype, 'delete');
  const map = await open();
  const keys = numbered(200);
  await run(map.transaction((tx) => keys.map((key) => tx.set(key, ''))));
  await bed.sim.advance(100);
  expect(added).toHaveBeenCalledTimes(200);
  await run((await open()).close());
  expect(added).toHaveBeenCalledTimes(400);
  expect(most).toBeLessThanOrEqual(25);
  await run(map.transaction((tx) => keys.map((key) => tx.delete(key))));
  await bed.sim.advance(100);
  expect(removed.mock.contexts.at(-1).size).toBe(0);
});

it('the backlog of the index stays bounded while keys come and go faster than it follows', async () => {
  const map = await open();
  // Without a budget, no slice runs.
  Object.assign(THRESHOLDS, { recipeSlices: 0 });
  for (const key of numbered(30)) await run(map.set(key, '').then(() => map.delete(key)));
  await fill(map, ['a']);
  const removed = vi.spyOn(BTree.prototype, 'delete');
  expect(keysOf(map)).toEqual(['a']);
  expect(removed.mock.calls.length).toBeLessThan(5);
});

it('the index counts in the memory of the map', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { maps } = internalsOf(node.session).account;
  for (const key of numbered(10)) await node.session.set(`/map/${key}`, '');
  await SharedMap.open(node, '/map', { codec });
  const plain = maps.objects;
  const map = await SharedMap.open(node, '/map', { codec, ordered: true });
  expect(maps.objects - 2 * plain).toBeGreaterThan(10 * 30);
  await map.close();
  expect(maps.objects).toBe(plain);
});

it('list needs the option ordered, and refuses invalid options', async () => {
  const openWith = (options: object) => run(SharedMap.open(bed.sim.node(1), '/map', { codec, ...options }));
  for (const map of [await openWith({}), await openWith({ ordered: false })])
    expect(() => map.list()).toThrow(refusal('ordered: true'));
  await expect(openWith({ ordered: 'yes' })).rejects.toEqual(refusal('ordered must be true or false'));
  const map = await open();
  for (const [options, message] of [
    ['a', 'must be an object'],
    [{ prefx: 'a' }, 'the closest match is prefix'],
    [{ offset: 10 }, 'as after'],
    [{ prefix: 1 }, 'the prefix must be'],
    ...[1, null].map((after) => [{ after }, 'after must be']),
    ...[-1, 1.5, Number.NaN, '10', null].map((limit) => [{ limit }, 'the limit must be']),
  ])
    expect(() => map.list(options)).toThrow(refusal(message));
  expect(map.list({ limit: Number.POSITIVE_INFINITY })).toEqual([]);
});
