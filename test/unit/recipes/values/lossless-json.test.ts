import { runInNewContext } from 'node:vm';
import Long from 'long';
import { afterAll, beforeAll, expect, test, vi } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from 'zab-ensemble';
import { json, Lock, Queue, SharedMap, SharedValue, text } from 'zab-ensemble/recipes';

let node: EnsembleNode;
let map: SharedMap<unknown>;

beforeAll(async () => {
  node = await createEnsembleNode({ storage: memoryStorage(), procedures: { echo: (_, result) => ({ result }) } });
  map = await SharedMap.open(node, '/map', { codec: json() });
});
afterAll(() => node.stop());

class Secret {
  readonly #pin = 1234;
  get pin() {
    return this.#pin;
  }
}

class Sealed {
  readonly #pin = 1234;
  matches(pin: number) {
    return pin === this.#pin;
  }
}

const pins = new WeakMap<object, number>();

class Compiled {
  constructor() {
    pins.set(this, 1234);
  }
  get pin() {
    return pins.get(this);
  }
}

class Filter {
  declare status?: string;
}

class Search extends Filter {
  get statuses() {
    return this.status?.split(',') ?? [];
  }
}

class Row {
  id = 7;
  note = undefined;
  save() {}
}

const nested = (depth: number): unknown => JSON.parse(`${'['.repeat(depth)}${']'.repeat(depth)}`);
const circular: Record<string, unknown> = {};
circular.self = circular;

test.each<[string, unknown]>([
  ['is NaN', Number.NaN],
  ['is -Infinity', Number.NEGATIVE_INFINITY],
  ['is a bigint', 1n],
  ['is a function', () => {}],
  ['is a symbol', Symbol('a')],
  ['is undefined', [undefined]],
  ['is an invalid Date', new Date('never')],
  ['Error, which JSON would lose: use error.message', Object.assign(new Error('declined'), { code: 1 })],
  ['TypeError', runInNewContext('new TypeError("declined")')],
  ['Uint8Array, which JSON would lose: omit it, or use Buffer.from', Uint8Array.of(1)],
  ['Buffer', Buffer.of(1)],
  ['ArrayBuffer', new ArrayBuffer(1)],
  ['Headers, which JSON would lose: use [...value]', new Headers({ a: 'b' })],
  ['URLSearchParams', new URLSearchParams('a=b')],
  ['Map', new Map()],
  ['RegExp', /a/],
  ['Promise, which JSON would lose: await it first', Promise.resolve()],
  ['Secret', new Secret()],
  ['Sealed', new Sealed()],
  ['Heir', new (class Heir extends Sealed {})()],
  ['Compiled', new Compiled()],
  ['Filter', Object.defineProperty(new Filter(), 'status', { value: 'open' })],
  ['is a Long, which would not compare as a number once it is stored: use its toString()', Long.fromInt(7)],
  ['is a Long', Object.assign(Object.create({ __isLong__: true }), { low: 7, high: 0 })],
  ['is NaN', { toJSON: () => ({ total: Number.NaN }) }],
  ['refers to itself', circular],
  ['exceeds the limit of 1000 levels', nested(100_000)],
])('a value that %s is refused (%#)', async (problem, part) => {
  const value = { order: [{ part }] };
  const refusal = { code: 'BAD_ARGUMENTS', outcome: 'not-done', message: expect.stringContaining(problem) };
  const checked = new Queue(node.session, '/queue', { codec: json((parsed) => parsed) });
  for (const write of [map.set('lost', value), checked.put(value), node.session.call('echo', value)]) {
    await expect(write).rejects.toMatchObject(refusal);
    await expect(write).rejects.toThrow('its property "order.0.part');
  }
  expect(map.has('lost')).toBe(false);
});

test.each<[string, unknown, unknown]>([
  ['a Date', new Date(0), '1970-01-01T00:00:00.000Z'],
  ['a URL', new URL('https://example.com/'), 'https://example.com/'],
  ['a row of a database', new Row(), { id: 7 }],
  ['an instance whose fields are all absent', new Filter(), {}],
  ['such an instance with a getter', new Search(), {}],
  ['what an earlier release has stored for a Long', { ...Long.UONE }, { low: 1, high: 0, unsigned: true }],
  ['an error with toJSON', Object.assign(new Error(), { toJSON: () => ({ code: 1 }) }), { code: 1 }],
  ['an object without a prototype', Object.create(null), {}],
  ['an object of another realm', runInNewContext('({ a: [{}] })'), { a: [{}] }],
  ['a value at the limit of nesting', nested(1000), nested(1000)],
])('%s is stored', async (_, value, read) => {
  await map.set('kept', value);
  expect(JSON.stringify(map.get('kept'))).toBe(JSON.stringify(read));
  expect(JSON.stringify((await node.session.call('echo', value)).result)).toBe(JSON.stringify(read));
});

test('a fencing token is refused, and its text is stored', async () => {
  const token = await new Lock(node.session, '/lock').run((hold) => hold.token);
  await expect(map.update('token', () => ({ token }))).rejects.toThrow('toString()');
  await map.set('token', token.toString());
  expect(BigInt(map.get('token'))).toBe(token.toBigInt());
});

test('the enumerable properties of a prototype are not visited', async () => {
  const table = vi.fn();
  await map.set(
    'row',
    Object.assign(Object.create(Object.defineProperty({}, 'table', { get: table, enumerable: true })), { id: 7 }),
  );
  expect([map.get('row'), table.mock.calls]).toEqual([{ id: 7 }, []]);
});

test('one level past the limit is refused, and a map reads a deeper value that another writer has stored', async () => {
  await expect(map.set('deep', nested(1001))).rejects.toThrow('exceeds the limit of 1000 levels');
  await node.session.set('/map/deep', `${'['.repeat(20_000)}${']'.repeat(20_000)}`);
  await map.sync();
  expect([map.get('deep'), await map.transaction((tx) => tx.get('deep'))].map(Array.isArray)).toEqual([true, true]);
});

test.each([
  ['a predicate', json((value) => typeof value === 'string'), 'the check of json() returned true'],
  ['an assertion', json(() => {}), 'the check of json() returned undefined'],
  ['a codec without a result', { ...text, decode() {} }, 'decoded it as undefined'],
])('%s is refused in every recipe', async (_, codec, problem) => {
  await expect((await SharedMap.open(node, '/checked', { codec })).set('a', 'mail')).rejects.toThrow(problem);
  await expect(new Queue(node.session, '/mails', { codec }).put('mail')).rejects.toThrow(problem);
  await expect(new SharedValue(node.session, '/value', { codec, initial: '' }).set('mail')).rejects.toThrow(problem);
  await node.session.set('/stored', '"mail"');
  await expect(new SharedValue(node.session, '/stored', { codec, initial: '' }).get()).rejects.toThrow(problem);
});
