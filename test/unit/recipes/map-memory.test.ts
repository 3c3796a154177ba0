import { expect, test, vi } from 'vitest';
import { internalsOf } from '../../../src/client/session/internals.ts';
import { createEnsembleNode, memoryStorage } from '../../../src/index.ts';
import { json, SharedMap, text } from '../../../src/recipes/index.ts';
import { eventually } from '../../support/waiting.ts';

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
