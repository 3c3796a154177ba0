import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import type { Session } from 'zab-ensemble';
import {
  type Codec,
  Counter,
  decimal,
  IdAllocator,
  json,
  Queue,
  SharedMap,
  SharedValue,
  type StandardSchema,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { encoded } from '../../../../src/recipes/values/codecs.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let session: Session;
beforeAll(async () => {
  sim = createSimulation({ seed: 6, servers: 1 });
  await sim.start();
  session = await sim.openSession(1);
});
afterAll(() => sim.close());

const stored = (path: string): string | undefined => sim.node(1).tree.getData(path)?.text();
const refusal = (reason: string) => ({
  code: 'BAD_ARGUMENTS',
  outcome: 'not-done',
  message: expect.stringContaining(reason),
});

const schemaOf = <Output, Input = Output>(validate: (value: Input) => unknown): StandardSchema<Output, Input> => ({
  '~standard': { version: 1, validate: validate as (value: unknown) => unknown },
});

interface Limit {
  readonly max: number;
}

function checkLimit(value: unknown): Limit {
  if (typeof (value as Limit).max !== 'number') throw new RangeError('max: not a number');
  return value as Limit;
}

const limitSchema = schemaOf<Limit>((value) =>
  typeof value.max === 'number' ? { value } : { value, issues: [{ message: 'not a number', path: [{ key: 'max' }] }] },
);

const codecs: [string, Codec<Limit>][] = [
  ['check', json(checkLimit)],
  ['schema', json(limitSchema)],
  ['callable-schema', json(Object.assign((value: unknown) => value, limitSchema))],
  ['custom', { encode: (value) => JSON.stringify(value), decode: (data) => checkLimit(JSON.parse(text.decode(data))) }],
  ['derived', { ...json<Limit>(), decode: json(checkLimit).decode }],
];

/** All but the first pass the check as they are, and fail it as JSON. */
const bad = [{ max: '1' }, { max: Number.NaN }, { max: 1, toJSON: () => ({}) }] as Limit[];

describe.each(codecs)('a value that the %s codec would not read', (name, codec) => {
  // `json` refuses NaN before any check, and the custom codec does not use it.
  const problemOf = ({ max }: Limit) => (Number.isNaN(max) && name !== 'custom' ? '"max" is NaN' : 'max: not a number');

  it('is refused by a shared value', async () => {
    const path = `/value-${name}`;
    const value = new SharedValue(session, path, { codec, initial: { max: 0 } });
    await sim.run(value.set({ max: 1 }));
    for (const one of bad) {
      const writes = [value.set(one), value.trySet(one, 1), value.update(() => one), value.update(async () => one)];
      expect(await sim.run(Promise.allSettled(writes))).toMatchObject(
        writes.map(() => ({ reason: { ...refusal(problemOf(one)), path, cause: expect.any(Error) } })),
      );
    }
    expect(await sim.run(value.get())).toMatchObject({ value: { max: 1 }, version: 1 });
  });

  it('is refused by a queue, with the rest of its call', async () => {
    const queue = new Queue(session, `/queue-${name}`, { codec });
    for (const one of bad) {
      const puts = [queue.put(one), queue.tryPut(one), queue.putAll([{ max: 1 }, one])];
      expect(await sim.run(Promise.allSettled(puts))).toMatchObject(
        puts.map(() => ({ reason: refusal(problemOf(one)) })),
      );
    }
    expect(await sim.run(queue.tryTake())).toBeUndefined();
  });
});

it('a counter and an allocator refuse a number that their codec would not read', async () => {
  const decode = (data: Uint8Array): number => {
    if (decimal.decode(data) > 5) throw new RangeError('above 5');
    return decimal.decode(data);
  };
  const codec = { ...decimal, decode };
  const counter = new Counter(session, '/small', { codec });
  expect(await sim.run(Promise.allSettled([counter.add(4), counter.add(4), counter.add(1)]))).toMatchObject([
    { value: 4 },
    { reason: refusal('above 5') },
    { value: 5 },
  ]);
  await expect(sim.run(new IdAllocator(session, '/small', { codec }).next())).rejects.toMatchObject(refusal('above 5'));
  expect(stored('/small')).toBe('5');
});

describe('a check', () => {
  it('also runs in a direct call of encode', () => {
    expect(() => json(checkLimit).encode(bad[0])).toThrow('max: not a number');
    expect(() => json(limitSchema).encode(bad[2])).toThrow('max: not a number');
  });

  it('that transforms gets the JSON, and does not change what is stored', async () => {
    const codec = json((value) => {
      if (typeof value !== 'string') throw new TypeError('not a string');
      return new Date(value);
    });
    const value = new SharedValue(session, '/date', { codec, initial: new Date(0) });
    const later = (date: Date): Date => new Date(date.getTime() + 1);
    expect(await sim.run(Promise.all([value.update(later), value.update(later)]))).toEqual([new Date(1), new Date(2)]);
    expect(stored('/date')).toBe('"1970-01-01T00:00:00.002Z"');
  });

  it('may reject the initial value, which is then never stored', async () => {
    const seen = new Set<string | undefined>();
    const stop = sim.node(1).watch('/placeholder', () => void seen.add(stored('/placeholder')), { recursive: true });
    const value = new SharedValue<Limit | null>(session, '/placeholder', { codec: json(checkLimit), initial: null });
    expect((await sim.run(value.get())).value).toBeNull();
    expect(await sim.run(value.update((limit) => limit ?? { max: 1 }))).toEqual({ max: 1 });
    stop();
    expect([...seen]).toEqual(['', '{"max":1}']);
  });

  it('that is async is refused', async () => {
    const value = new SharedValue<unknown>(session, '/async-check', {
      codec: json(async (one) => checkLimit(one)),
      initial: {},
    });
    await expect(sim.run(value.set({}))).rejects.toMatchObject(refusal('asynchronous'));
  });

  it('must be a function or a schema', () => {
    expect(() => json({ parse: checkLimit } as never)).toThrow(expect.objectContaining(refusal('Standard Schema')));
  });
});

describe('a schema', () => {
  /** Has a default, and an output that is not a valid input. */
  const tags = schemaOf<string[], { list?: string }>(({ list = 'none' }) => ({ value: list.split(',') }));

  it('has its input written and stored, and its output read', async () => {
    const value = new SharedValue(session, '/tags', { codec: json(tags), initial: {} });
    expect((await sim.run(value.get())).value).toEqual(['none']);
    const append = (tag: string) => value.update((all) => ({ list: [...all, tag].join() }));
    expect(await sim.run(Promise.all([append('a'), append('b')]))).toEqual([
      ['none', 'a'],
      ['none', 'a', 'b'],
    ]);
    expect(stored('/tags')).toBe('{"list":"none,a,b"}');
  });

  it('has its input put into a queue, and its output delivered', async () => {
    const queue = new Queue(session, '/tag-queue', { codec: json(tags) });
    await sim.run(queue.put({ list: 'a,b' }));
    expect(await sim.run(queue.run(({ value }) => value))).toEqual(['a', 'b']);
  });

  it('gives the initial value as an output, and refuses one that is invalid', async () => {
    const length = json(schemaOf<number, string>((value) => ({ value: value.length })));
    const value = new SharedValue(session, '/length', { codec: length, initial: 'abc' });
    expect((await sim.run(value.get())).value).toBe(3);
    expect(await sim.run(value.trySet('ab', -1))).toBe(true);
    expect(() => new SharedValue(session, '/invalid', { codec: json(limitSchema), initial: bad[0] })).toThrow(
      expect.objectContaining(refusal('max: not a number')),
    );
  });

  it('has its issues in the cause, and the first of them in the message', async () => {
    const issues = Array.from({ length: 7 }, (_, n) => ({ message: 'wrong', path: ['list', n] }));
    const queue = new Queue(session, '/issues', { codec: json(schemaOf<number>(() => ({ issues }))) });
    await expect(sim.run(queue.put(1))).rejects.toMatchObject({
      ...refusal('list.3: wrong; list.4: wrong; and 2 more'),
      cause: { issues },
    });
  });

  it('that is asynchronous is refused', () => {
    const codec = json(schemaOf<number>(() => Promise.reject(new Error('never handled'))));
    expect(() => new SharedValue(session, '/async', { codec, initial: 0 })).toThrow(
      expect.objectContaining(refusal('asynchronous')),
    );
  });
});

type Loose = { id?: string; n?: number; at?: number | Date; big?: bigint; a?: Loose; list?: Loose[] };
let count = 0;
const next = (): string => `id-${++count}`;
const codecOf = (parse: (input: Loose) => unknown) =>
  json(schemaOf<unknown, Loose>((input) => ({ value: parse(input) })));
const withId = ({ id = next(), ...rest }: Loose): Loose => ({ id, ...rest });
const id = expect.stringMatching(/^id-\d+$/);

describe('a generated default', () => {
  it.each<[string, (input: Loose) => unknown, Loose, unknown]>([
    ['a field', withId, { n: 1 }, { n: 1, id }],
    ['a field that was given', withId, { id: 'own' }, { id: 'own' }],
    ['a nested field', ({ a }) => ({ a: withId(a!) }), { a: {} }, { a: { id } }],
    [
      'the elements of a list',
      ({ list }) => ({ list: list!.map(withId) }),
      { list: [{}, { id: 'own' }, {}] },
      { list: [{ id }, { id: 'own' }, { id }] },
    ],
    ['a field beside a transformed one', ({ id = next(), n }) => ({ id, n: 2 * n! }), { n: 1 }, { n: 1, id }],
    ['a field beside computed ones', ({ id = next(), n }) => ({ id, m: n, link: `/${id}` }), { n: 1 }, { n: 1, id }],
    ['a time that has not advanced yet', ({ at = 5 }) => ({ at: new Date(at) }), {}, { at: new Date(5).toISOString() }],
    ['nothing that would change the output', ({ n = 1 }) => ({ n: 2 * n }), {}, {}],
    ['nothing that would change its type', ({ at = new Date(5), big = 1n }) => ({ at, big }), {}, {}],
  ])('is stored for %s', async (_, parse, input, expected) => {
    const path = `/default-${next()}`;
    const value = new SharedValue(session, path, { codec: codecOf(parse), initial: input });
    const written = await sim.run(value.update(() => input));
    expect(JSON.parse(stored(path)!)).toEqual(expected);
    expect((await sim.run(value.get())).value).toEqual(written);
  });

  it('is the same for each map and each delivery', async () => {
    const codec = codecOf(withId);
    await using a = await sim.run(SharedMap.open(session, '/generated', { codec }));
    await sim.run(a.set('key', {}));
    await using b = await sim.run(SharedMap.open(session, '/generated', { codec }));
    expect(b.get('key')).toEqual(a.get('key'));
    const queue = new Queue(session, '/generated-queue', { codec });
    await sim.run(queue.put({}));
    const first = await sim.run(queue.take());
    await sim.run(first.release());
    expect((await sim.run(queue.take())).value).toEqual(first.value);
  });

  it('is stored by a check, and by a codec that wraps another', () => {
    expect(JSON.parse(json((value) => withId(value as Loose)).encode({}) as string)).toEqual({ id });
  });

  it('is refused if the input cannot hold it', async () => {
    const queue = new Queue(session, '/unstable', { codec: codecOf((input) => ({ ...input, id: next() })) });
    await expect(sim.run(queue.put({}))).rejects.toMatchObject(refusal('another result each time'));
  });
});

describe('the search for defaults', () => {
  it('does not run the schema for each element of a list', () => {
    let runs = 0;
    const codec = codecOf(({ list }) => {
      runs++;
      return { list: list!.map(withId) };
    });
    codec.encode({ list: Array(1000).fill({}) });
    expect(runs).toBeLessThan(10);
  });

  it.each<[string, object, number]>([
    ['fields in another order', { list: [], n: 1, id: 'own' }, 1],
    ['one default', { list: [], n: 1 }, 3],
    ['two defaults', { list: [] }, 4],
  ])('runs the schema no more than needed for %s, and builds no fingerprint', (_, input, expected) => {
    let runs = 0;
    const codec = codecOf(({ id = next(), n = 1, list }) => {
      runs++;
      return { id, n, list };
    });
    using stringify = vi.spyOn(JSON, 'stringify');
    const data = encoded(codec, input, '/a') as string;
    const fingerprints = stringify.mock.calls.filter(([, replacer]) => replacer !== undefined);
    expect([runs, fingerprints]).toEqual([expected, []]);
    expect(Object.keys(JSON.parse(data)).sort()).toEqual(['id', 'list', 'n']);
  });

  it('is stored beside an output that JSON cannot hold', () => {
    const codec = codecOf(({ id = next(), at = Infinity }) => ({ id, at, tags: new Set([1n]), format: () => id }));
    expect(JSON.parse(encoded(codec, {}, '/a') as string)).toEqual({ id });
  });

  it('leaves the input as it is if the output has a cycle', () => {
    const codec = codecOf((input) => Object.assign(input, { a: input }));
    expect(encoded(codec, { n: 1 }, '/a')).toBe('{"n":1}');
  });
});

it('refuses a default of the current time that JSON cannot hold', () => {
  const codec = json((value) => {
    const { at = new Date() } = value as { at?: unknown };
    if (!(at instanceof Date)) throw new TypeError('not a Date');
    return { at };
  });
  expect(() => encoded(codec, {} as never, '/a')).toThrow(/the default of at is the current time/);
});
