import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from 'zab-ensemble';
import { bytes, type Codec, int, json, Queue, SharedMap, text } from 'zab-ensemble/recipes';
import { asLibrary } from '../../../../src/client/session/repeatable.ts';

/* A transaction commits what its author wrote, or fails. */

let node: EnsembleNode;
let count = 0;

beforeAll(async () => {
  node = await createEnsembleNode({ storage: memoryStorage() });
});
afterAll(() => node.stop());

const open = (codec: Codec<unknown> = json(), path = `/case-${count++}`) =>
  SharedMap.open(node, path, { codec, ordered: true });

async function shopWith(value: unknown = { left: 1 }, codec?: Codec<unknown>) {
  const shop = await open(codec);
  await shop.set('stock', value);
  return shop;
}

const refusal = (reason: string) => ({
  code: 'BAD_ARGUMENTS',
  outcome: 'not-done',
  message: expect.stringContaining(reason),
});

class Stock {
  constructor(readonly left: number) {}

  get label() {
    return (this.cached ??= `${this.left} left`);
  }
}

class Sealed {
  #left: number;

  constructor(left: number) {
    this.#left = left;
  }

  sell() {
    this.#left--;
  }

  toJSON() {
    return this.#left;
  }
}

const ofStock = json(({ left }) => new Stock(left));

describe('a change to the result of tx.get', () => {
  test.each([
    ['a field', { left: 1 }, json(), (stock) => stock.left--],
    ['a nested field', { a: [{ left: 1 }] }, json(), (stock) => stock.a[0].left--],
    ['a new field', {}, json(), (stock) => (stock.left = 1)],
    ['a deleted field', { left: 1 }, json(), (stock) => delete stock.left],
    ['an empty object', { a: {} }, json(), (stock) => (stock.a = [])],
    ['an array', [2, 1], json(), (list) => list.sort()],
    ['bytes', Uint8Array.of(1), bytes, (data) => data[0]--],
    ['a Date', { at: 0 }, json(({ at }) => ({ at: new Date(at) })), ({ at }) => at.setTime(1)],
    ['a Set', [1], json((list) => new Set(list)), (set) => set.add(2)],
    ['a cycle', {}, json((one) => Object.assign(one, { self: one, left: 1 })), ({ self }) => (self.left = 1n)],
    ['an instance', { left: 1 }, ofStock, (stock) => stock.left--],
    ['a private field', 1, json((left) => new Sealed(left)), (stock) => stock.sell()],
  ])('fails the transaction for %s', async (_, value, codec, change) => {
    const [shop, orders] = [await shopWith(value, codec), await open()];
    const sell = (tx) => {
      change(tx.in(shop).get('stock'));
      tx.in(orders).set('order', 1);
    };
    const afterSet = (tx) => {
      tx.set('stock', value);
      sell(tx);
    };
    const expected = { ...refusal('tx.set("stock", value)'), path: `${shop.path}/stock` };
    for (const [map, body] of [
      [shop, sell],
      [orders, sell],
      [shop, afterSet],
    ])
      await expect(map.transaction(body)).rejects.toMatchObject(expected);
    expect(orders.has('order')).toBe(false);
  });

  test.each([
    ['follows its tx.set', (tx, stock) => [tx.set('stock', stock), stock.left--], 'after its tx.set'],
    ['only another key gets', (tx, stock) => [stock.left--, tx.set('order', stock)], 'without storing it'],
    ['only tx.expire follows', (tx, stock) => [stock.left--, tx.expire('stock', 9000)], 'without storing it'],
  ])('fails the transaction if it %s', async (_, body, reason) => {
    const shop = await shopWith();
    await expect(shop.transaction((tx) => body(tx, tx.get('stock')))).rejects.toMatchObject(refusal(reason));
  });

  test.each([
    ['is stored', (tx, stock) => [stock.left--, tx.set('stock', stock)]],
    ['is stored in a new object', (tx, stock) => [stock.left--, tx.set('stock', { ...stock })]],
    ['is stored twice', (tx, stock) => [tx.set('stock', stock), stock.left--, tx.set('stock', stock)]],
    ['is stored again in a new object', (tx, one) => [tx.set('stock', one), one.left--, tx.set('stock', { one })]],
    ['is undone', (_, stock) => [stock.left--, stock.left++]],
    ['is moved to another key', (tx, stock) => [stock.left--, tx.set('b', stock), tx.delete('stock')]],
    ['follows the deletion', (tx, stock) => [tx.delete('stock'), stock.left--, tx.set('b', stock)]],
    ['follows a replacement', (tx, stock) => [tx.set('stock', {}), stock.left--, tx.set('b', stock)]],
    ['is for a second key', (tx, stock) => [tx.set('stock', stock), stock.left--, tx.set('b', stock)]],
    ['is for a queue', (tx, stock, queue) => [tx.set('stock', stock), stock.left--, tx.put(queue, stock)]],
  ])('is accepted if it %s', async (_, body) => {
    const [shop, queue] = [await shopWith(), new Queue(node.session, '/queue', { codec: json() })];
    await shop.transaction((tx) => body(tx, tx.get('stock'), queue));
  });

  test.each([
    ['a generated default', json(({ id = count++ }) => ({ id }))],
    ['NaN, a function and a cycle', json((one) => Object.assign(one, { n: Number.NaN, f: () => {}, self: one }))],
    ['an instance that fills a cache', ofStock],
  ])('is not seen in a value with %s', async (_, codec) => {
    const shop = await open(codec);
    await node.session.set(`${shop.path}/stock`, '{"left":1}');
    await shop.transaction((tx) => tx.get('stock').label);
  });

  test('does not replace another error', async () => {
    const shop = await shopWith();
    await expect(shop.transaction(async (tx) => tx.get('stock').left--)).rejects.toThrow('must be synchronous');
    await expect(shop.transaction((tx) => tx.get('stock').left-- && tx.get(7))).rejects.toThrow('must be a string');
  });
});

describe('a direct read inside a function', () => {
  const times = (call: (i: number) => Promise<unknown>) => Promise.all(Array.from({ length: 6 }, (_, i) => call(i)));

  test.each(
    Object.entries({
      get: (map) => map.get('seat') === undefined,
      has: (map) => !map.has('seat'),
      versionOf: (map) => map.versionOf('seat') === undefined,
      ttlOf: (map) => map.ttlOf('seat') === undefined,
    }),
  )('is checked for %s, in the same map, a second one of its path and a joined one', async (_, isFree) => {
    for (const kind of ['own', 'second', 'joined']) {
      const [one, orders] = [await open(int), await open()];
      const maps = [one, await open(int, one.path)];
      const taken = await times((i) =>
        (kind === 'joined' ? orders : maps[i % 2]).transaction((tx) => {
          const seats = tx.in(maps[kind === 'joined' ? 0 : i % 2]);
          if (!isFree(maps[kind === 'joined' ? 0 : (i + Number(kind === 'second')) % 2])) return false;
          seats.set('seat', i);
          return true;
        }),
      );
      expect([kind, taken.filter(Boolean)]).toEqual([kind, [true]]);
    }
  });

  test('is checked in an update', async () => {
    const map = await open(int);
    await times(() => map.update('n', () => (map.get('n') ?? 0) + 1));
    await times((i) => map.update(`${i % 2}`, (own) => (map.has(`${1 - (i % 2)}`) ? own : 1)));
    expect([map.get('n'), map.size]).toEqual([6, 2]);
  });

  test('returns frozen values with the codec of its map, and sees the writes of the transaction', async () => {
    const shop = await shopWith();
    const [shared, raw] = [shop.get('stock'), await open(text, shop.path)];
    await shop.transaction((tx) => {
      expect(shop.get('stock')).toBe(shared);
      tx.set('stock', { left: 0 });
      expect([shop.get('stock'), raw.get('stock')]).toEqual([{ left: 0 }, '{"left":0}']);
      expect(Object.isFrozen(shop.get('stock'))).toBe(true);
      tx.delete('stock');
      expect([shop.get('stock'), shop.get(undefined), shop.has('k'.repeat(2000))]).toEqual([
        undefined,
        undefined,
        false,
      ]);
    });
  });
});

describe('a direct read that cannot be checked', () => {
  const READS_OF_ALL = Object.entries({
    size: (map) => map.size,
    keys: (map) => [...map.keys()],
    values: (map) => [...map.values()],
    entries: (map) => [...map.entries()],
    iteration: (map) => [...map],
    forEach: (map) => map.forEach(() => {}),
    list: (map) => map.list(),
  });

  test.each(READS_OF_ALL)('is refused for %s', async (_, read) => {
    const [map, other] = [await shopWith(), await open()];
    const second = await open(json(), map.path);
    const calls = [
      () => map.transaction(() => read(map)),
      () => map.transaction(() => read(second)),
      () => map.update('a', () => [read(map)]),
      () => other.transaction((tx) => [tx.in(map), read(map)]),
    ];
    for (const call of calls) await expect(call()).rejects.toMatchObject(refusal('[...map.keys()] before the call'));
    expect(() => read(map)).not.toThrow();
  });

  test.each([...READS_OF_ALL, ['get', (map) => map.get('a')]])('is refused for %s before tx.in', async (_, read) => {
    const [map, other] = [await open(), await open()];
    await expect(other.transaction((tx) => [read(map), tx.in(map)])).rejects.toMatchObject(
      refusal('tx.in(map).get(key)'),
    );
  });

  test('is allowed for another map, and for the same path in another ensemble', async () => {
    await using foreign = await createEnsembleNode({ storage: memoryStorage() });
    const [map, settings] = [await open(), await shopWith()];
    const old = await SharedMap.open(foreign, map.path, { codec: json() });
    await old.set('a', 1);
    await map.transaction((tx) => tx.set('copy', [settings.get('stock'), settings.size, old.get('a'), old.size]));
    expect(map.get('copy')).toEqual([{ left: 1 }, 1, 1, 1]);
  });

  test('is allowed for a listener that runs meanwhile', async () => {
    const [map, other] = [await open(), await open()];
    const seen: unknown[] = [];
    other.on('change', () => seen.push(map.size, map.has('a'), other.size));
    await map.transaction((tx) => {
      tx.set('a', 1);
      // A draft applies the pending changes of its map in this way.
      asLibrary(() => other.emit('change', { key: 'k' }));
      tx.in(other);
    });
    expect(seen).toEqual([0, false, 0]);
  });
});
