import { expect, test, vi } from 'vitest';
import { internalsOf } from '../../../../src/client/session/internals.ts';
import { createEnsembleNode, memoryStorage } from '../../../../src/index.ts';
import { json, SharedMap, text } from '../../../../src/recipes/index.ts';
import { eventually } from '../../../support/waiting.ts';

const NOTHING = { data: 0, objects: 0 };
const LONG = 'x'.repeat(10_000);

class Opaque {}

test.each([
  ['text', () => LONG, 10, 0],
  ['a flat object', () => ({ LONG }), 10, 0],
  ['binary data', () => [new Uint8Array(30_000)], 30, 0],
  ['small objects', () => Array.from({ length: 1000 }, (_, i) => ({ a: [i] })), 0, 120],
  ['an instance of a class', () => new Opaque(), 0, 80],
])('%s counts until its key is deleted', async (_, decode, data, objects) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { maps } = internalsOf(node.session).account;
  const map = await SharedMap.open(node, '/map', { codec: { encode: () => Buffer.from(LONG), decode } });
  for (let i = 0; i < 2; i++) await map.set('key', decode());
  expect([maps.data, maps.objects].map((bytes) => Math.round(bytes / 1000))).toEqual([data, objects]);
  await map.delete('key');
  expect(maps).toEqual(NOTHING);
});

test('a map counts until it is closed or its session ends', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { maps } = internalsOf(node.session).account;
  const session = await node.openSession();
  await session.set('/map/key', LONG);
  const [map] = await Promise.all([node, session].map((from) => SharedMap.open(from, '/map', { codec: text })));
  expect(maps.data).toBe(20_006);
  await map.close();
  expect(maps.data).toBe(10_003);
  await session.close();
  await eventually('the release', () => maps.data === 0);
  expect(maps).toEqual(NOTHING);
});

test('a small map opens in a process whose memory is exhausted', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  using _spy = vi.spyOn(internalsOf(node.session).account.memory, 'isExhausted').mockReturnValue(true);
  for (let i = 0; i < 20; i++) await node.session.set(`/map/k${i}`, JSON.stringify(LONG));
  expect((await SharedMap.open(node, '/map', { codec: json() })).size).toBe(20);
});

test.each([
  [false, []],
  [true, [[100]]],
])('a map that is large (%s) asks for a collection when it has been opened', async (isLarge, calls) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { account } = internalsOf(node.session);
  vi.spyOn(account, 'isLarge').mockReturnValue(isLarge);
  using _spare = vi.spyOn(account.memory, 'spare').mockReturnValue(400);
  using collect = vi.spyOn(account.memory, 'collect');
  await SharedMap.open(node, '/map', { codec: text });
  expect(collect.mock.calls).toEqual(calls);
});

test.each([
  [4000, 'opened'],
  [1, 'QUOTA_EXCEEDED'],
])('with %d MB to spare, a map whose values show only after a collection is %s', async (megabytes, outcome) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  for (let i = 0; i < 100; i++) await node.session.set(`/map/k${i}`, LONG);
  const { account } = internalsOf(node.session);
  let isCollected = false;
  vi.spyOn(account, 'isLarge').mockReturnValue(true);
  using _spare = vi.spyOn(account.memory, 'spare').mockReturnValue(megabytes * 1e6);
  using _collect = vi.spyOn(account.memory, 'collect').mockImplementation((bytes) => {
    isCollected ||= account.maps.data >= bytes;
  });
  using _exhausted = vi.spyOn(account.memory, 'isExhausted').mockImplementation(() => isCollected);
  const opening = SharedMap.open(node, '/map', { codec: text });
  expect(await opening.then(() => 'opened').catch(({ code }) => code)).toBe(outcome);
});

test.each([
  ['copies of an empty map', () => ({ ...text }), 'QUOTA_EXCEEDED'],
  ['maps with listeners', () => text, 'QUOTA_EXCEEDED'],
  ['maps without listeners', () => text, 'opened'],
])('with exhausted memory, another open beside many %s depends on their memory', async (what, codec, outcome) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { account } = internalsOf(node.session);
  using exhausted = vi.spyOn(account.memory, 'isExhausted').mockReturnValue(false);
  vi.spyOn(account, 'isLarge').mockImplementation(({ objects }) => objects > 100_000);
  const open = () => SharedMap.open(node, '/map', { codec: codec() });
  const maps = await Promise.all(Array.from({ length: 110 }, open));
  if (what.endsWith('with listeners')) for (const map of maps) map.on('change', () => {});
  exhausted.mockReturnValue(true);
  expect(
    await open()
      .then(() => 'opened')
      .catch(({ code }) => code),
  ).toBe(outcome);
  await Promise.all(maps.map((map) => map.close()));
  await open();
});

test('the copies of a small map are refused together when the memory is exhausted', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { account } = internalsOf(node.session);
  using _spy = vi.spyOn(account.memory, 'isExhausted').mockReturnValue(true);
  vi.spyOn(account, 'isLarge').mockImplementation(({ data }) => data > 500_000);
  for (let i = 0; i < 20; i++) await node.session.set(`/map/k${i}`, LONG);
  const open = (codec = { ...text }) => SharedMap.open(node, '/map', { codec });
  const maps = [await open(text), await open()];
  await expect(open()).rejects.toThrow(/QUOTA_EXCEEDED.*The map is already open/);
  expect([...maps, await open(text)].map(({ size }) => size)).toEqual([20, 20, 20]);
});

test.each(['node', 'session'])('a renewal does not decode a large value again on a %s', async (kind) => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { maps } = internalsOf(node.session).account;
  const decode = vi.fn(text.decode);
  const source = kind === 'node' ? node : await node.openSession();
  const map = await SharedMap.open(source, '/map', { codec: { encode: text.encode, decode } });
  await map.set('key', LONG, { ttl: 60_000 });
  const [version, used] = [map.versionOf('key'), { ...maps }];
  decode.mockClear();
  for (const ttl of [600_000, 6_000_000]) await map.expire('key', ttl);
  expect([decode.mock.calls.length, map.get('key'), map.ttlOf('key') > 600_000, maps]).toEqual([0, LONG, true, used]);
  expect(map.versionOf('key')).not.toBe(version);
  await map.set('key', LONG.toUpperCase(), { ttl: 60_000 });
  expect(map.get('key')).toBe(LONG.toUpperCase());
  await map.delete('key');
  expect(maps).toEqual(NOTHING);
});

test('a map counts the paths by which it finds rewritten entries, which it keeps only while it is small', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const { maps } = internalsOf(node.session).account;
  const map = await SharedMap.open(node, '/map', { codec: text });
  const bytesPerEntry = async (count: number, value: string): Promise<number> => {
    const keys = Array.from({ length: count }, (_, i) => `k${i}`);
    await Promise.all(keys.map((key) => map.set(key, value)));
    expect([...map.values()]).toEqual(keys.map(() => value));
    return maps.objects / count;
  };
  const plain = await bytesPerEntry(1000, 'a');
  expect(await bytesPerEntry(1000, 'b')).toBeGreaterThan(plain + 50);
  await bytesPerEntry(2000, 'c');
  expect(await bytesPerEntry(2000, 'd')).toBe(plain);
});

test('a rewritten key can be deleted and created again', async () => {
  await using node = await createEnsembleNode({ storage: memoryStorage() });
  const map = await SharedMap.open(node, '/map', { codec: text });
  for (const value of ['a', 'b', 'c']) {
    for (let i = 0; i < 2; i++) await map.set('key', value);
    expect([...map]).toEqual([['key', value]]);
    await map.delete('key');
    expect([...map]).toEqual([]);
  }
});
