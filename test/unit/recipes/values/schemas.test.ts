import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { createEnsembleNode, type EnsembleNode, memoryStorage } from 'zab-ensemble';
import { json, Queue, SharedMap, SharedValue } from 'zab-ensemble/recipes';

/* A schema decides what is stored. */

let node: EnsembleNode;
let count = 0;

beforeAll(async () => {
  node = await createEnsembleNode({ storage: memoryStorage() });
});
afterAll(() => node.stop());

const pathOf = () => `/case-${count++}`;
const stored = (path: string) => node.tree.getData(path)?.json();
const schemaOf = (parse) => json({ '~standard': { version: 1, validate: (input) => ({ value: parse(input) }) } });

function required(value, type = 'number') {
  if (typeof value !== type) throw new TypeError(`not a ${type}`);
  return value;
}

class Open {
  constructor(fields) {
    Object.assign(this, fields);
  }
}

class Discreet extends Open {
  toJSON() {
    return { name: this.name };
  }
}

class Sealed {
  readonly #content: unknown;

  constructor(content) {
    this.#content = content;
  }

  get content() {
    return this.#content;
  }
}

const JUNK = { password: 'hunter2', isAdmin: true, extra: { list: [1] } };
const named = ({ name }) => ({ name });
const ada = { name: 'Ada' };
const body = { ...ada, ...JUNK };

describe.each([
  ['a schema', schemaOf],
  ['a check', json],
])('a field that %s ignores', (_, codecOf) => {
  test('is stored by no write', async () => {
    const codec = codecOf(named);
    const [map, value, jobs] = [await SharedMap.open(node, pathOf(), { codec }), pathOf(), pathOf()];
    const queue = new Queue(node.session, jobs, { codec });
    const shared = (name, initial = ada) => new SharedValue(node.session, `${value}/${name}`, { codec, initial });
    await Promise.all([
      map.set('set', body),
      map.trySet('trySet', body, undefined),
      map.update('update', () => body),
      map.transaction((tx) => [tx.set('tx', body), tx.put(queue, body)]),
      queue.putAll([body]),
      shared('set').set(body),
      shared('trySet').trySet(body, -1),
      shared('update').update(() => body),
      shared('initial', body).update((old) => old),
    ]);
    const texts = [map.path, value, jobs].flatMap((path) => [...node.tree.walk(path)].map(([, znode]) => znode.text()));
    expect(texts.filter((text) => text?.includes('Ada')).length).toBe(10);
    expect(texts.join()).not.toContain('hunter2');
  });

  test.each([
    ['in an object', ({ user }) => ({ user: named(user) }), { user: body }, { user: ada }],
    ['in a list', (list) => list.map(named), [body, ada], [ada, ada]],
    ['in a filtered list', (list) => list.map(named).filter(({ name }) => name), [JUNK, body], [{}, ada]],
    ['in a renamed object', ({ user }) => ({ owner: named(user) }), { user: body, ...JUNK }, { user: ada }],
    ['in an object that becomes a text', ({ name }) => name, body, ada],
    ['in an object that becomes an instance', ({ name }) => new Open({ name }), body, ada],
    ['although it is read', (input) => named(structuredClone(input)), body, ada],
    ['beside a renamed one', (input) => ({ is: { ...input }.on }), { on: true, ...JUNK }, { on: true }],
    ['beside a default', ({ name, id = count++ }) => ({ name, id }), body, { ...ada, id: expect.any(Number) }],
    ['with the name of a computed one', ({ name }) => ({ name, isAdmin: false }), body, ada],
    ['named __proto__', named, JSON.parse('{"name":"Ada","__proto__":{"a":1}}'), ada],
    [
      'in one variant of a union',
      (list) => list.map((one) => (one.kind ? { kind: 1, x: one.x } : { kind: 0, y: one.y })),
      [0, 1].map((kind) => ({ kind, x: 1, y: 2 })),
      [
        { kind: 0, y: 2 },
        { kind: 1, x: 1 },
      ],
    ],
  ])('is not stored %s', (_, parse, input, expected) => {
    expect(JSON.parse(codecOf(parse).encode(input))).toEqual(expected);
  });

  test.each([
    ['a loose schema', (input) => ({ ...input, more: input.name.length }), body],
    ['a renamed part that passes through', ({ user }) => ({ owner: user }), { user: body }],
    ['a renamed field that equals its default', ({ s = 30 }) => ({ ms: required(s) * 1000 }), { s: 30 }],
    ['a field that is only validated', ({ name, age }) => required(age) && { name }, { ...ada, age: 1 }],
    ['a field whose presence counts', (input) => ({ name: input.name, has: 'a' in input }), { ...ada, a: 1 }],
    ['a field that toJSON omits', ({ name, hash }) => new Discreet({ name, hash }), { ...ada, hash: 'h' }],
    ['an input that toJSON omits', (input) => new Discreet({ name: input.name, input }), { ...body, input: 1 }],
    ['a private field', ({ name, pin }) => ({ name, pin: new Sealed(pin) }), { ...ada, pin: { a: 1 } }],
    ['an input that is kept privately', (input) => new Sealed(input), body],
    ['an input that a function keeps', (input) => ({ get: (name) => input[name] }), body],
  ])('is not seen in %s', (_, parse, input) => {
    expect(JSON.parse(codecOf(parse).encode(input))).toEqual(input);
  });
});

test('beside private fields, only a schema is trusted to read all that it needs', () => {
  const [ofSchema, ofCheck] = [
    schemaOf(({ name }) => new Sealed(name)),
    json((input) => input.name && new Sealed(input)),
  ];
  expect([ofSchema, ofCheck].map((codec) => JSON.parse(codec.encode(body)))).toEqual([ada, body]);
});

test('a schema that reads the clock does not keep an ignored field when that advances', () => {
  for (let tick = 1; tick < 12; tick++) {
    let runs = 0;
    const codec = schemaOf(({ name }) => ({ name, age: Number(++runs > tick) }));
    expect(codec.encode(body)).not.toContain('hunter2');
  }
});

test('the search for ignored fields does not run the schema for each of them', () => {
  let runs = 0;
  const codec = schemaOf((list) => ++runs && list.map(named));
  codec.encode(Array.from({ length: 1000 }, (_, i) => ({ ...ada, [`junk${i}`]: i })));
  expect(runs).toBeLessThan(6);
});

const ms = (seconds) => required(seconds) * 1000;
const timed = ({ t, n }) => ({ t: ms(t), n });
const timedList = (list) => list.map(timed);
const bump = (old) => ({ ...old, n: old.n + 1 });
const renaming = ({ a_b, c_d, n }) => ({ aB: required(a_b), cD: c_d, n });
const migrating = ({ v, t, ...rest }) => ({ ...rest, v: 2, t: v === 1 ? ms(t) : t });
const sorted = (list) => list.toSorted();
const cents = (list) => list.map((euros) => required(euros) * 100);
const euros = (list) => list.map((amount) => amount / 100);
const indexes = (list) => list.map((page) => page - 1);
const pages = (list) => list.map((index) => index + 1);
const lists = ({ todo, done }) => ({ todo: timedList(todo), done: timedList(done) });
const variant = ({ n, t }) => ({ n, t: n === 0 ? ms(t) : t * n });
const ranked = ({ role, n }) => ({ role: role === 'admin' ? role : 'user', n });
const at = (t: number, n = 0, more = {}) => ({ t, n, ...more });
const EITHER = 'can be a copy or a new input';
const RENAMED = { a_b: 1, c_d: 2, n: 0 };

const UPDATES = Object.entries({
  'map.update': async (codec, path, change) => (await SharedMap.open(node, path, { codec })).update('k', change),
  'value.update': (codec, path, change, initial) =>
    new SharedValue(node.session, `${path}/k`, { codec, initial }).update(change),
  'tx.set': async (codec, path, change) =>
    (await SharedMap.open(node, path, { codec })).transaction((tx) => tx.set('k', change(tx.get('k')))),
});

const storing = (update) => async (parse, old, change) => {
  const path = pathOf();
  await node.session.set(`${path}/k`, JSON.stringify(old));
  await update(schemaOf(parse), path, change, old);
  return stored(`${path}/k`);
};

const invalid = ({ list, text, pin, n }) => ({
  list: new Set(list),
  text: new RegExp(required(text, 'string')),
  pin: new Sealed(required(pin)),
  n,
});
const INVALID = { list: [1], text: 'a+', pin: 7, n: 0 };

describe.each(UPDATES)('%s', (_, update) => {
  const storedAfter = storing(update);

  test.each([
    ['a field', timed, at(30), bump, at(30, 1)],
    ['a field beside one that is changed in place', timed, at(30), (old) => ++old.n && old, at(30, 1)],
    ['a whole value', ms, 30, (old) => old, 30],
    ['a nested field', ({ a }) => ({ a: timed(a) }), { a: at(30) }, ({ a }) => ({ a: bump(a) }), { a: at(30, 1) }],
    ['a field of an instance', (input) => new Open(timed(input)), at(30), bump, at(30, 1)],
    ['an absent field', ({ t = 30, n, d = 7 }) => ({ t: ms(t), n, d }), { n: 0 }, bump, { n: 1, d: 7 }],
    ['a field that the schema limits', ({ t, n }) => ({ t: Math.min(t, 9), n }), at(30), bump, at(30, 1)],
    ['a computed field', ({ n }) => ({ n, one: 1 }), { n: 0 }, bump, { n: 1 }],
    ['outputs that are no input', invalid, INVALID, bump, { ...INVALID, n: 1 }],
    ['renamed fields', renaming, RENAMED, bump, { ...RENAMED, n: 1 }],
    ['a renamed field beside a changed one', renaming, RENAMED, (old) => ({ ...old, a_b: 5 }), { ...RENAMED, a_b: 5 }],
    ['a renamed field beside an omitted one', renaming, RENAMED, ({ cD: _, ...old }) => old, { a_b: 1, n: 0 }],
    ['elements', timedList, [at(1), at(2)], (list) => [at(3), list[1]], [at(3), at(2)]],
    ['changed elements', timedList, [at(1), at(2), at(3)], (list) => list.slice(1).map(bump), [at(2, 1), at(3, 1)]],
    ['a changed element behind a new one', timedList, [at(1)], ([one]) => [at(5), bump(one)], [at(5), at(1, 1)]],
    ['an element behind one with its input', timedList, [at(1)], (list) => [at(1, 1), ...list], [at(1, 1), at(1)]],
    ['a duplicated element', timedList, [at(1), at(2)], (list) => [...list, list[0]], [at(1), at(2), at(1)]],
    [
      'an element in another list',
      lists,
      { todo: [at(1), at(2)], done: [] },
      ({ todo }) => ({ done: [todo.shift()], todo }),
      { todo: [at(2)], done: [at(1)] },
    ],
    ['outputs that were inputs too', indexes, [1, 2, 3], (list) => [...list, 9], [1, 2, 3, 9]],
    [
      'an element whose output was the input of another',
      timedList,
      [at(1, 1), at(1000, 2)],
      (list) => list.slice(0, 1),
      [at(1, 1)],
    ],
    [
      'a field of all elements that only swaps its values',
      (list) => list.map(({ t, n }) => ({ t: -t, n })),
      [at(1), at(-1)],
      (list) => list.map(bump),
      [at(1, 1), at(-1, 1)],
    ],
    [
      'a list beside one with a new element of the same value',
      ({ ts, ids }) => ({ ts: ts.map(ms), ids }),
      { ts: [1], ids: [] },
      (old) => ({ ...old, ids: [1000] }),
      { ts: [1], ids: [1000] },
    ],
    ['a value that a default parameter gets', timed, at(30), (old = at(0)) => ({ ...old, n: 1 }), at(30, 1)],
  ])('keeps the stored form of %s', async (_, parse, old, change, expected) => {
    expect(await storedAfter(parse, old, change)).toEqual(expected);
  });
});

describe.each(UPDATES)('%s', (_, update) => {
  const storedAfter = storing(update);

  test.each([
    ['a converted field', timed, at(30), (old) => ({ ...old, t: 31 }), at(31)],
    ['renamed fields', renaming, RENAMED, ({ aB }) => ({ a_b: aB, n: 1 }), { a_b: 1, n: 1 }],
    ['a migrated field', migrating, { v: 1, t: 30 }, (old) => ({ ...old, t: 5 }), { v: 2, t: 5 }],
    [
      'a migrated field beside a converted one',
      (input) => ({ ...migrating(input), u: ms(input.u) }),
      { v: 1, t: 30, u: 2 },
      (old) => ({ ...old, t: 5 }),
      { v: 2, t: 5, u: 2 },
    ],
    ['a sorted list', sorted, [3, 1, 2], (list) => list.slice(1), [2, 3]],
    ['a list whose inputs were outputs too', cents, [1, 100], (list) => [...euros(list), 5], [1, 100, 5]],
    ['a list that overlaps its outputs', indexes, [1, 2, 3], (list) => [...pages(list), 9], [1, 2, 3, 9]],
    ['a shortened list that overlaps them', indexes, [1, 2, 3, 4], (list) => pages(list).slice(1), [2, 3, 4]],
    [
      'elements whose inputs were outputs too',
      timedList,
      [at(1), at(1000)],
      (list) => list.map(({ t }) => at(t / 1000, 1)),
      [at(1, 1), at(1000, 1)],
    ],
    ['a variant that does not convert a field', variant, at(1), bump, at(1000, 1)],
    ['the source of a computed field', ({ n }) => ({ n, m: n }), { n: 0 }, ({ n }) => ({ n: n + 1, m: 1 }), { n: 1 }],
    [
      'an element that resembles an old one',
      (list) => list.map(({ t, ...rest }) => ({ ...ranked(rest), t: ms(t) })),
      [at(1, 0, { role: 'owner' })],
      ([{ n }]) => [at(2, n + 1, { role: 'user' })],
      [at(2, 1, { role: 'user' })],
    ],
  ])('takes the change of %s as input', async (_, parse, old, change, expected) => {
    expect(await storedAfter(parse, old, change)).toEqual(expected);
  });
});

describe.each(UPDATES)('%s', (name, update) => {
  const storedAfter = storing(update);

  test.each([
    ['a field under its new name', renaming, RENAMED, (old) => ({ ...old, cD: 5 }), 'its schema computes "cD"'],
    ['another instance', invalid, INVALID, (old) => ({ ...old, pin: new Sealed(8) }), 'Sealed'],
    ['a sorted list that is converted', (list) => sorted(list.map(ms)), [3, 1, 2], (l) => l.slice(1), 'rearranges'],
    ['a filtered one', (list) => list.map(ms).filter(Boolean), [0, 1, 2], (list) => list.slice(1), 'rearranges'],
    [
      'the only renamed field under its new name',
      ({ a_b, n }) => ({ aB: a_b, n }),
      { a_b: 1, n: 0 },
      (old) => ({ ...old, aB: 5 }),
      'its schema computes "aB"',
    ],
    ['a copy that another variant converts', variant, at(1), (old) => ({ ...old, n: 2 }), '"t" in another way'],
    ['an element that was an input and an output', cents, [1, 100], (list) => euros(list).slice(1), EITHER],
    ['an old output among old inputs', cents, [1, 2], (list) => [100, ...euros(list)], EITHER],
    ['a duplicated number', cents, [1, 2], (list) => [...list, list[0]], EITHER],
    [
      'a changed element in another list',
      lists,
      { todo: [at(1)], done: [] },
      ({ todo }) => ({ todo: [], done: todo.map(bump) }),
      `"done.0.t" equals an old output`,
    ],
    ['a cycle', timed, at(1), (old) => Object.assign(old, { n: old }), 'refers to itself'],
  ])('refuses %s', async (_, parse, old, change, reason) => {
    const refusal = { code: 'BAD_ARGUMENTS', outcome: 'not-done', message: expect.stringContaining(reason) };
    await expect(storedAfter(parse, old, change)).rejects.toMatchObject(refusal);
  });

  test('keeps only those ignored fields that were stored', async () => {
    const newer = name === 'tx.set' ? {} : { isAdmin: false };
    const change = (old) => ({ ...bump(old), ...JUNK });
    expect(await storedAfter(timed, at(30, 0, { isAdmin: false }), change)).toEqual(at(30, 1, newer));
    const list = [at(1, 0, { x: 1 }), at(2, 0, { x: 2 })];
    expect(await storedAfter(timedList, list, ([, last]) => [at(3, 0, JUNK), last])).toEqual([at(3), list[1]]);
  });
});

describe.each(UPDATES.filter(([name]) => name !== 'tx.set'))('%s', (_, update) => {
  test.each([
    ['no parameter', timed, at(1, 0, { x: 1 }), () => at(1000), at(1000, 0, { x: 1 })],
    ['an unused one', ranked, { role: 'owner', n: 0 }, (_old) => ({ role: 'user', n: 0 }), { role: 'user', n: 0 }],
  ])('takes the result of a function with %s as input', async (_, parse, old, change, expected) => {
    expect(await storing(update)(parse, old, change)).toEqual(expected);
  });
});

test('the initial value of a shared value keeps its form', async () => {
  const value = new SharedValue(node.session, pathOf(), { codec: schemaOf(timed), initial: at(30) });
  expect(await Promise.all([value.update(bump), value.update(bump)])).toEqual([at(30_000, 1), at(30_000, 2)]);
});

test('a transaction keeps the stored form of a value that it moves, or has read directly', async () => {
  const map = await SharedMap.open(node, pathOf(), { codec: schemaOf(timed) });
  await map.set('a', at(30));
  await map.transaction((tx) => {
    const value = tx.get('a');
    tx.delete('a');
    tx.set('b', value);
    tx.set('b', bump(map.get('b')));
  });
  expect(stored(`${map.path}/b`)).toEqual(at(30, 1));
});

test('an async function without a parameter returns input', async () => {
  const value = new SharedValue(node.session, pathOf(), { codec: schemaOf(timed), initial: at(1) });
  expect(await value.update(async () => at(1000))).toEqual(at(1_000_000));
});

test('a function without a parameter can copy what it reads from its map', async () => {
  const map = await SharedMap.open(node, pathOf(), { codec: schemaOf(timed) });
  await map.set('a', at(30));
  expect(await map.update('a', () => bump(map.get('a')))).toEqual(at(30_000, 1));
});

test('a transaction that has only tested a key writes input', async () => {
  const map = await SharedMap.open(node, pathOf(), { codec: schemaOf(timed) });
  await map.set('a', at(1));
  await map.transaction((tx) => tx.has('a') && tx.versionOf('a') && tx.set('a', at(1000)));
  expect(stored(`${map.path}/a`)).toEqual(at(1000));
});
