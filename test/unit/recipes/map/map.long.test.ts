import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { digestId, type EnsembleNode, Perms, type Session } from 'zab-ensemble';
import {
  bytes,
  type Codec,
  json,
  keepSession,
  type MapChange,
  type MapTransaction,
  SharedMap,
  SharedValue,
  text,
} from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { THRESHOLDS } from '../../../../src/base/util/thresholds.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { latestTree } from '../../../support/latest-tree.ts';
import { atOldServer, replaced, withoutEventZxids, withoutFeeds } from '../support/old-server.ts';

let sim: Simulator;
let session: Session;
let paths = 0;
beforeAll(async () => {
  sim = createSimulation({ seed: 7, ensemble: { extendedTypes: false } });
  await sim.start();
  session = await sim.openSession(2);
});

type Source = Parameters<typeof SharedMap.open>[0];
const number = json((value) => {
  if (typeof value !== 'number') throw new TypeError('not a number');
  return value;
});
const open = <T>(source: Source, path: string, codec: Codec<T>): Promise<SharedMap<T>> =>
  sim.run(SharedMap.open(source, path, { codec }));
const newPath = (): string => `/maps/${++paths}`;
const entriesAt = (path: string): string[] | undefined =>
  latestTree(sim)
    .getChildren(path)
    ?.filter((name) => name !== '.map')
    .sort();
const rejection = (call: Promise<unknown>) => expect(sim.run(call)).rejects;

const SOURCES: Record<string, () => Promise<EnsembleNode | Session>> = {
  'a node': async () => sim.node(1),
  'an in-process session': () => sim.openSession(1),
  'a network session': () => sim.client().connect(),
  'a server without recursive watches': async () => atOldServer(await sim.client().connect()),
};

async function two(name: string): Promise<[SharedMap<number>, SharedMap<number>]> {
  const path = newPath();
  return [await open(await SOURCES[name](), path, number), await open(sim.node(3), path, number)];
}

describe.each(Object.keys(SOURCES))('the writes of a map on %s', (name) => {
  it('shows each write when it resolves, and reads like a Map', async () => {
    const [map] = await two(name);
    const changes: MapChange<number>[] = [];
    map.on('change', (change) => changes.push(change));
    await sim.run(async () => {
      await map.set('a', 1);
      expect(map.get('a')).toBe(1);
      expect(await map.update('a', (old = 0) => old + 1)).toBe(2);
      await map.set('b', 3);
      const asMap: ReadonlyMap<string, number> = map;
      expect(new Map(asMap)).toEqual(new Map(Object.entries({ a: 2, b: 3 })));
      expect([map.size, map.has('b'), [...map.keys()], [...map.values()]]).toEqual([2, true, ['a', 'b'], [2, 3]]);
      expect([await map.delete('a'), map.has('a'), await map.delete('a')]).toEqual([true, false, false]);
      expect([await map.delete('b'), await map.update('b', () => undefined), map.size]).toEqual([true, undefined, 0]);
    });
    expect(changes.map(({ key, previous, value }) => `${key} ${previous} ${value}`)).toEqual([
      'a undefined 1',
      'a 1 2',
      'b undefined 3',
      'a 2 undefined',
      'b 3 undefined',
    ]);
  });

  it('accepts concurrent first writes, and applies the calls for a key in order', async () => {
    const maps = await two(name);
    await sim.run(Promise.all(Array.from({ length: 60 }, (_, i) => maps[i % 2].set(`key ${i % 3}`, i))));
    const [map] = maps;
    await sim.run(Promise.all([map.set('x', 1), map.delete('x'), map.set('x', 2), map.update('x', (x) => x! * 10)]));
    expect([map.size, map.get('x')]).toEqual([4, 20]);
  });

  it('loses no concurrent update', async () => {
    const maps = await two(name);
    const results = await sim.run(
      Promise.all(Array.from({ length: 40 }, (_, i) => maps[i % 2].update('n', (n = 0) => n + 1))),
    );
    expect(new Set(results).size).toBe(40);
  });

  it('compares versions, also of an entry that was recreated', async () => {
    const [map, other] = await two(name);
    await sim.run(async () => {
      expect([await map.trySet('k', 1, undefined), await other.trySet('k', 2, undefined)]).toEqual([true, false]);
      const version = map.versionOf('k');
      expect(other.versionOf('k')).toBe(version);
      await other.delete('k');
      await other.set('k', 1);
      expect(await map.trySet('k', 3, version)).toBe(false);
      expect(await map.trySet('k', 4, other.versionOf('k'))).toBe(true);
    });
  });
});

describe.each(Object.keys(SOURCES))('the contents of a map on %s', (name) => {
  it('shows a transaction as a whole, and decodes each change once', async () => {
    const path = newPath();
    let decodes = 0;
    const counting: Codec<string> = {
      ...text,
      decode: (data) => {
        decodes++;
        return text.decode(data);
      },
    };
    const [map, writer] = [await open(await SOURCES[name](), path, counting), await open(sim.node(3), path, text)];
    const seen: string[] = [];
    map.on('change', () => seen.push([...map].sort().join(' ')));
    await sim.run(writer.transaction((tx) => ['a', 'b'].map((key) => tx.set(key, '1'))));
    await sim.run(map.sync());
    await sim.run(writer.transaction((tx) => [tx.set('c', `${tx.get('a')}!`), tx.delete('a')]));
    await sim.run(map.sync());
    expect(seen).toEqual(['a,1 b,1', 'a,1 b,1', 'b,1 c,1!', 'b,1 c,1!']);
    expect(decodes).toBe(3);
  });

  it('reports an undecodable entry, which can be replaced or deleted', async () => {
    const path = newPath();
    await session.createPath(`${path}/early`, '"text"');
    await session.create(`${path}/good`, '1');
    const map = await open(await SOURCES[name](), path, number);
    expect([[...map.keys()], [...map.unreadable.keys()]]).toEqual([['good', 'early'], ['early']]);
    const events: unknown[] = [];
    map.on('unreadable', ({ code }, key) => events.push([code, key])).on('change', (change) => events.push(change));
    await session.setData(`${path}/good`, null);
    await sim.run(map.sync());
    expect(events).toEqual([['MARSHALLING_ERROR', 'good']]);
    await rejection(map.update('good', () => 5)).toMatchObject({ code: 'MARSHALLING_ERROR', outcome: 'not-done' });
    await sim.run(Promise.all([map.set('good', 2), map.delete('early')]));
    expect([[...map], map.unreadable.size, entriesAt(path)]).toEqual([[['good', 2]], 0, ['good']]);
  });

  it('expires keys, unless they are written again', async () => {
    const [map, other] = await two(name);
    await sim.run(async () => {
      for (const key of ['plain', 'renewed', 'kept', 'updated', 'foreign']) await map.set(key, 1, { ttl: 3000 });
    });
    await sim.advance(2000);
    await sim.run(
      Promise.all([
        other.set('renewed', 2, { ttl: 3000 }),
        other.set('kept', 2),
        other.update('updated', () => 2),
        session.setData(`${map.path}/foreign`, '2'),
      ]),
    );
    expect(map.size).toBe(5);
    await sim.advance(1500);
    expect([...map.keys()].sort()).toEqual(['foreign', 'kept', 'renewed']);
    await sim.advance(2000);
    expect(entriesAt(map.path)).toEqual(['foreign', 'kept']);
    expect(sim.node(2).tree.getChildren(`${map.path}/.map`)).not.toContainEqual(expect.stringMatching(/^expires/));
  });
});

describe('keys', () => {
  const NAMES: Record<string, string> = {
    'dark mode/eu': 'dark mode%2Feu',
    '': '%',
    '%': '%25',
    '.': '%2E',
    '..': '%2E.',
    '.map': '%2Emap',
    'a.b': 'a.b',
    ['__proto__']: '__proto__',
    7: '7',
    '\0': '%00',
    größe: 'größe',
    '😀': '%F0%9F%98%80',
    '\ud83d': '%uD83D',
    '\ude00\ud83d': '%uDE00%uD83D',
    '\ufeff\ufffd': '\ufeff%EF%BF%BD',
    ['/'.repeat(1024)]: '%2F'.repeat(1024),
  };

  it('are any string, with one name each', async () => {
    const path = newPath();
    const map = await open(sim.node(1), path, text);
    await sim.run(Promise.all(Object.keys(NAMES).map((key) => map.set(key, NAMES[key], { ttl: 1e9 }))));
    for (const name of ['%41', '%2f', '50%', '.hidden', '%uD83D%uDE00', '%FF', 'a%2Eb', 'x'.repeat(1025)])
      await session.create(`${path}/${name}`, 'foreign');
    await session.create(`${path}/a.b/below`, 'foreign');
    expect(entriesAt(path)).toEqual(expect.arrayContaining(Object.values(NAMES)));
    expect(Object.fromEntries(await open(await sim.connect(), path, text))).toEqual(NAMES);
    expect(Object.keys(NAMES).map((key) => map.get(key))).toEqual(Object.values(NAMES));
    expect([map.size, map.has('toString'), map.get(7 as never)]).toEqual([Object.keys(NAMES).length, false, undefined]);
    await map.close();
  });

  it('are refused past the limit', async () => {
    const map = await open(sim.node(1), newPath(), text);
    await rejection(map.set('x'.repeat(1025), '')).toThrow('a key of 1025 characters exceeds the limit of 1024');
    await rejection(map.delete(7 as never)).toThrow('a key must be a string, not 7');
    expect(map.get('x'.repeat(1025))).toBeUndefined();
  });
});

describe('values', () => {
  it('are frozen deeply, including dates and collections', async () => {
    const rich = json(() => ({ list: [{ n: 1 }], at: new Date(0), tags: new Set(['a']), by: new Map([['a', {}]]) }));
    const map = await open(sim.node(1), newPath(), rich as Codec<ReturnType<typeof rich.decode>>);
    await sim.run(map.set('k', 0 as never));
    const value = map.get('k')!;
    expect(() => value.list[0].n++).toThrow(TypeError);
    expect(() => value.list.pop()).toThrow(TypeError);
    expect(() => value.at.setTime(1)).toThrow(TypeError);
    expect(() => value.tags.add('b')).toThrow(TypeError);
    expect(() => Object.assign(value.by.get('a')!, { n: 1 })).toThrow(TypeError);
    expect(map.get('k')).toBe(value);
  });

  it('have their binary data copied for each reader', async () => {
    const path = newPath();
    const nested: Codec<{ parts: Uint8Array[] }> = {
      encode: ({ parts }) => parts[0],
      decode: (data) => ({ parts: [data] }),
    };
    const [raw, wrapped] = [await open(sim.node(1), path, bytes), await open(sim.node(1), path, nested)];
    raw.on('change', ({ value }) => value?.fill(9));
    await sim.run(raw.set('k', Uint8Array.of(1)));
    for (const data of [raw.get('k')!, ...raw.values(), wrapped.get('k')!.parts[0]]) data.fill(9);
    expect([raw.get('k')![0], wrapped.get('k')!.parts[0][0]]).toEqual([1, 1]);
  });

  it('are refused if readers would reject them', async () => {
    const map = await open(sim.node(1), newPath(), number);
    await rejection(map.set('k', 'one' as never)).toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
    await rejection(map.set('k', 1, { ttl: 0 })).toThrow('the ttl must be a positive number of ms, not 0');
  });
});

describe('a transaction', () => {
  it('reads its own writes, and writes nothing if it throws, is asynchronous or is too large', async () => {
    const map = await open(await sim.connect(), newPath(), text);
    let leaked: MapTransaction<string> | undefined;
    const failing = map.transaction((tx) => {
      leaked = tx;
      tx.set('a', 'own');
      throw new Error(tx.get('a'));
    });
    await rejection(failing).toThrow('own');
    expect(() => leaked?.set('a', '')).toThrow('the transaction has ended');
    await rejection(map.transaction(async (tx) => tx.set('a', ''))).toThrow('must be synchronous');
    const large = map.transaction((tx) => ['a', 'b'].map((key) => tx.set(key, 'x'.repeat(600_000))));
    await rejection(large).toMatchObject({ code: 'BAD_ARGUMENTS', outcome: 'not-done' });
    await sim.run(map.set('b', ''));
    expect(entriesAt(map.path)).toEqual(['b']);
  });

  const INTERFERENCE: Record<string, (map: SharedMap<number>) => Promise<unknown>> = {
    'was replaced': (map) => map.set('read', 5),
    'was deleted and recreated': (map) => map.delete('read').then(() => map.set('read', 5)),
    'was absent and has been created': (map) => map.set('absent', 5),
    'was recreated with the whole map': async (map) => {
      await session.deleteTree(map.path);
      await map.set('read', 5);
      await map.transaction((tx) => tx.set('other', tx.get('read')!));
    },
  };

  it.each(Object.keys(INTERFERENCE))('is repeated if a key that it read %s', async (name) => {
    const path = newPath();
    const other = await open(sim.node(2), path, number);
    await sim.run(other.set('read', 1));
    await sim.run(other.transaction((tx) => tx.set('other', tx.get('read')!)));
    const own = await sim.openSession(1);
    let interfering: Promise<unknown> | undefined;
    // Its marker is created after the function has run.
    const create: Session['create'] = async (...args) => {
      await (interfering ??= INTERFERENCE[name](other));
      return own.create(...args);
    };
    const map = await open(replaced(own, { create }), path, number);
    await sim.run(map.transaction((tx) => tx.set('copy', tx.get('absent') ?? tx.get('read')!)));
    expect(map.get('copy')).toBe(5);
  });
});

describe('over a slow link', () => {
  async function far(): Promise<Session> {
    const client = sim.client();
    const opened = await client.connect();
    for (const id of sim.servers) sim.network.slow(id, client.id, { latency: { min: 20, max: 20 } });
    return opened;
  }

  it('does not refuse on the basis of outdated state', async () => {
    const path = newPath();
    const [map, other] = [await open(await far(), path, number), await open(sim.node(1), path, number)];
    await sim.run(other.set('k', 1));
    expect(map.has('k')).toBe(false);
    expect(await sim.run(map.trySet('k', 2, other.versionOf('k')))).toBe(true);
  });

  it.each([
    ['with', (plain: Session) => plain],
    ['without', withoutEventZxids],
  ])('keeps up with transactions that never pause, %s zxids in events', async (_, wrap) => {
    const path = newPath();
    const [map, other] = [await open(wrap(await far()), path, number), await open(sim.node(1), path, number)];
    const sums = new Set<number>();
    map.on('change', () => sums.add([...map.values()].reduce((sum, n) => sum + n, 0)));
    let isDone = false;
    const writing = (async () => {
      for (let i = 0; !isDone; i++) {
        await other.transaction((tx) => {
          tx.set('hot', (tx.get('hot') ?? 0) - 1);
          const key = i % 2 === 0 ? `new ${i}` : `old ${sim.chance.between(0, 30)}`;
          tx.set(key, (tx.get(key) ?? 0) + 1);
        });
      }
    })();
    await sim.until(() => (map.get('hot') ?? 0) < -200, 5000);
    await sim.run(map.set('own', 0, { timeout: 2000 }));
    isDone = true;
    await sim.run(writing);
    expect([...sums]).toEqual([0]);
  });

  // Only a map without a feed reads the new value after the reply.
  it.each([
    { when: 'before the reply', wrap: (plain: Session) => plain, timeout: 10, says: 'OPERATION_TIMEOUT' },
    { when: 'after the reply', wrap: withoutFeeds, timeout: 35, says: 'does not show it yet' },
  ])('reports an unknown outcome for a write that is cancelled $when', async ({ wrap, timeout, says }) => {
    const map = await open(wrap(await far()), newPath(), number);
    await sim.run(map.set('k', 0));
    await rejection(map.set('k', timeout, { timeout })).toMatchObject({
      code: 'OPERATION_TIMEOUT',
      outcome: 'unknown',
      message: expect.stringContaining(says),
    });
    await sim.until(() => map.get('k') === timeout);
    await sim.run(map.set('k', 0));
  });
});

describe('expiry', () => {
  it('is completed by open if no map was open', async () => {
    const path = newPath();
    const first = await open(sim.node(1), path, number);
    await sim.run(first.transaction((tx) => Array.from({ length: 450 }, (_, i) => tx.set(`${i}`, i, { ttl: 500 }))));
    await first.close();
    await sim.advance(2000);
    expect(entriesAt(path)).toHaveLength(450);
    expect((await open(await sim.connect({ maxRequestBytes: 4096 }), path, number)).size).toBe(0);
  });

  it.each([3_600_000, -3_600_000])("follows the leader's clock in a client that is %d ms off", async (skew) => {
    const { clock: inner } = sim.machine(1);
    const clock = replaced(inner, { wall: () => inner.wall() + skew });
    const map = await sim.run(SharedMap.open(sim.node(1), newPath(), { codec: number, clock }));
    await sim.run(map.set('k', 1, { ttl: 3000 }));
    await sim.advance(2900);
    expect(map.has('k')).toBe(true);
    await sim.until(() => !map.has('k'), 500);
  });

  it('is not delayed in a client that opens later with a slow clock', async () => {
    const { clock: inner } = sim.machine(1);
    const clock = replaced(inner, { wall: () => inner.wall() - 3_600_000 });
    const first = await open(sim.node(1), newPath(), number);
    await sim.run(first.set('k', 1, { ttl: 3000 }).then(() => first.close()));
    await sim.advance(2000);
    const map = await sim.run(SharedMap.open(sim.node(1), first.path, { codec: number, clock }));
    await sim.until(() => !map.has('k'), 1500);
  });

  it('reports an entry that cannot be deleted, and deletes the others', async () => {
    const map = await open(sim.node(1), newPath(), number);
    const errors: unknown[] = [];
    map.on('failed', (error) => errors.push(error));
    await sim.run(map.transaction((tx) => ['a', 'b', 'c'].map((key) => tx.set(key, 1, { ttl: 500 }))));
    await session.create(`${map.path}/b/child`);
    await sim.advance(2000);
    expect([map.size, entriesAt(map.path), errors]).toMatchObject([0, ['b'], [{ code: 'NOT_EMPTY' }]]);
    await session.delete(`${map.path}/b/child`);
    await sim.until(() => entriesAt(map.path)?.length === 0);
  });
});

describe('pending writes', () => {
  it('are refused past the limit, and rejected by close', async () => {
    const map = await open(sim.node(1), newPath(), text);
    const writes = Array.from({ length: 100_001 }, (_, i) => map.set(`${i}`, '').catch((error: unknown) => error));
    expect(await sim.run(writes[100_000])).toMatchObject({ code: 'OVERLOADED', outcome: 'not-done' });
    await map.close();
    expect((await sim.run(Promise.all(writes)))[99_999]).toMatchObject({ code: 'ABORTED', outcome: 'not-done' });
  });

  it('are limited in size', async () => {
    const map = await open(sim.node(1), newPath(), text);
    const value = 'x'.repeat(2 ** 19);
    const writes = Array.from({ length: 1025 }, () => map.set('k', value).catch((error: unknown) => error));
    expect(await sim.run(writes[1024])).toMatchObject({ code: 'OVERLOADED' });
    await map.close();
  });

  it('start only when there is a slot, and can be cancelled until then', async () => {
    const map = await open(sim.node(1), newPath(), number);
    let [running, most] = [0, 0];
    const started = new Set<number>();
    const write = (i: number) =>
      map.update(`${i}`, () => {
        if (!started.has(i)) most = Math.max(most, ++running);
        started.add(i);
        return i;
      });
    const writes = Array.from({ length: 20_000 }, (_, i) => write(i).then(() => running--));
    const cancel = new AbortController();
    const cancelled = [map.set('x', 1, { signal: cancel.signal }), map.set('x', 2, { timeout: 0 })];
    const last = map.update('x', (x = 10) => x + 1);
    cancel.abort();
    expect(await sim.run(Promise.allSettled(cancelled))).toMatchObject([
      { reason: { code: 'ABORTED', outcome: 'not-done' } },
      { reason: { code: 'OPERATION_TIMEOUT', outcome: 'not-done' } },
    ]);
    await sim.run(Promise.all(writes));
    expect([await sim.run(last), map.size]).toEqual([11, 20_001]);
    expect(most).toBeLessThanOrEqual(32 * 128);
  });

  it('for one key do not delay other keys', async () => {
    const map = await open(sim.node(1), newPath(), number);
    const busy = Array.from({ length: 20_000 }, (_, i) => map.set('busy', i));
    await sim.run(map.set('other', 1));
    expect(map.get('busy') ?? 0).toBeLessThan(10_000);
    await sim.run(Promise.all(busy));
    expect(map.get('busy')).toBe(19_999);
  });
});

it('writes and expires keys after node.session was closed', async () => {
  const map = await open(sim.node(1), newPath(), number);
  await sim.run(map.set('brief', 1, { ttl: 500 }));
  await sim.run(sim.node(1).session.close());
  await sim.advance(2000);
  expect(map.size).toBe(0);
  await sim.run(sim.node(1).session.close());
  await sim.run(map.set('k', 1).then(() => map.sync()));
  expect(map.get('k')).toBe(1);
});

it('passes the errors of listeners to its node', async () => {
  const node = sim.node(1);
  const errors: string[] = [];
  node.on('listenerError', (_, listener) => errors.push(listener));
  onTestFinished(() => void node.off('listenerError'));
  for (const source of [node, node.session, await sim.openSession(1)]) {
    const map = await open(source, newPath(), number);
    map.on('change', () => {
      throw new Error('a bug');
    });
    await sim.run(map.set('k', 1));
  }
  expect(errors).toEqual(Array(3).fill('event change'));
});

describe('codecs', () => {
  const schemaOf = <T>(decode: (value: never) => T) => ({
    '~standard': { version: 1 as const, validate: (value: unknown) => ({ value: decode(value as never) }) },
  });

  it.each<[string, Codec<unknown>]>([
    ['an assertion', json(() => {})],
    ['a predicate', json((value) => typeof value === 'number')],
    ['a decode without a result', { encode: String, decode: () => {} }],
  ])('cannot replace a value by the result of %s', async (_, codec) => {
    const path = newPath();
    await session.createPath(`${path}/old`, '41');
    const map = await open(sim.node(2), path, codec);
    expect([map.has('old'), map.unreadable.get('old')?.code]).toEqual([true, 'MARSHALLING_ERROR']);
    await rejection(map.update('old', () => 1)).toMatchObject({ code: 'MARSHALLING_ERROR' });
    await rejection(map.set('new', 1)).toThrow(/^BAD_ARGUMENTS.*must return the value/);
  });

  it('can check booleans', async () => {
    const map = await open(sim.node(1), newPath(), json(Boolean));
    await sim.run(map.set('k', false));
    expect(map.get('k')).toBe(false);
  });

  it('are not schemas', async () => {
    const codec = { ...schemaOf(Number), encode: String, decode: Number };
    await expect(open(sim.node(1), newPath(), codec)).rejects.toThrow('pass json(schema)');
    const rejecting = { ...codec, decode: (): number => JSON.parse('') };
    const value = () => new SharedValue(session, newPath(), { codec: rejecting, initial: 1 }).set(1);
    await rejection((async () => value())()).toThrow('pass json(schema)');
  });

  it('lose no unknown field in an update, and restore none that they know', async () => {
    type Value = { a?: number; inner: { b: number } };
    const path = newPath();
    const stored = () => JSON.parse(sim.node(2).tree.getData(`${path}/k`)!.text());
    await session.createPath(`${path}/k`, '{"a":1,"x":[2],"inner":{"b":1,"y":3}}');
    const strip = ({ a, formerA, inner }: Value & { formerA?: number }): Value => ({
      a: a ?? formerA,
      inner: { b: inner.b },
    });
    const map = await open(sim.node(2), path, json(schemaOf(strip)) as Codec<Value>);
    await sim.run(map.update('k', () => ({ inner: { b: 2 } })));
    expect(stored()).toEqual({ x: [2], inner: { b: 2, y: 3 } });
    await session.setData(`${path}/k`, '{"formerA":1,"inner":{"b":1}}');
    await sim.run(map.update('k', (old) => ({ inner: old!.inner })));
    expect(stored()).toEqual({ inner: { b: 1 } });
  });
});

describe('errors', () => {
  it('name the entry of an oversized or denied write', async () => {
    const map = await open(await sim.connect(), newPath(), text);
    const naming = (code: string, path: string) => ({ code, path, message: expect.not.stringContaining('mark-') });
    await rejection(map.set('big', 'x'.repeat(1.1e6))).toMatchObject(naming('BAD_ARGUMENTS', `${map.path}/big`));
    const local = await open(sim.node(1), map.path, text);
    await rejection(local.set('big', 'x'.repeat(1.1e6))).toMatchObject(naming('BAD_ARGUMENTS', `${map.path}/big`));
    await session.setAcl(`${map.path}/.map`, [{ scheme: 'world', id: 'anyone', perms: Perms.READ }]);
    const reader = await open(await sim.connect(), map.path, text);
    await rejection(reader.set('k', '')).toMatchObject(naming('NO_AUTH', `${map.path}/k`));
    await rejection(reader.transaction((tx) => tx.set('k', ''))).toMatchObject(naming('NO_AUTH', map.path));
  });

  it('state the limit of a ttl', async () => {
    const map = await open(sim.node(1), newPath(), text);
    await rejection(map.set('k', '', { ttl: 1e18 })).toThrow('exceeds the limit of 2^53 - 1');
  });

  it('explain that an entry has children, which costs the expiry of others nothing', async () => {
    const own = await sim.openSession(1);
    let sent = 0;
    const multi: Session['multi'] = (...args) => {
      sent++;
      return own.multi(...args);
    };
    const map = await open(replaced(own, { multi }), newPath(), number);
    await sim.run(map.transaction((tx) => [...'abcdefgh'].map((key) => tx.set(key, 1, { ttl: 2000 }))));
    await session.create(`${map.path}/a/lock`);
    await rejection(map.delete('a')).toThrow(`NOT_EMPTY ${map.path}/a: the entry cannot be deleted or expire`);
    sent = 0;
    await sim.until(() => entriesAt(map.path)?.length === 1);
    expect(sent).toBe(1);
  });
});

it('reports an entry that the session may not read, also to a writer', async () => {
  const path = newPath();
  await session.createPath(`${path}/secret`, '1', {
    acl: [{ scheme: 'digest', id: digestId('a:b'), perms: Perms.ALL }],
  });
  const map = await open(await sim.connect(), path, number);
  expect(map.unreadable.get('secret')).toMatchObject({ code: 'NO_AUTH' });
  await rejection(map.set('secret', 2)).toMatchObject({ code: 'NO_AUTH' });
});

it('continues in the next session of a kept session, and reports only what changed', async () => {
  const path = newPath();
  let gap: Promise<unknown> | undefined;
  const connect = async (signal: AbortSignal): Promise<Session> => {
    await gap;
    return sim.connect({ signal });
  };
  const kept = keepSession(connect, { clock: sim.machine(1).clock });
  const map = await open(kept, path, number);
  await sim.run(Promise.all([map.set('same', 1), map.set('gone', 1)]));
  const events: unknown[] = [];
  map.on('change', ({ key }) => events.push(key)).on('current', (isCurrent) => events.push(isCurrent));
  // The key is deleted between the two sessions.
  gap = Promise.resolve().then(async () => {
    await kept.current!.close();
    await session.delete(`${path}/gone`);
  });
  await sim.run(gap);
  await sim.run(map.set('new', 1));
  expect([events[0], events.slice(1).sort()]).toEqual([false, ['gone', 'new', true]]);
});

it.each([{}, { threadLatency: [0.01, 0.1] as const }])(
  'follows a replaced tree as one step with %j',
  async (options) => {
    const own = createSimulation({ seed: 3, ...options });
    await own.start();
    const [behind, ahead] = own.servers.filter((id) => id !== own.leader);
    const [map, writer] = await own.run(
      Promise.all([behind, ahead].map((id) => SharedMap.open(own.node(id), '/map', { codec: number }))),
    );
    await own.run(map.transaction((tx) => ['same', 'changed', 'gone'].map((key) => tx.set(key, 1))));
    const seen: string[] = [];
    map.on('change', ({ key }) => seen.push(`${key}: ${[...map].sort().join(' ')}`));
    // The leader no longer has these transactions for the follower.
    const { commitLogBytes, logSyncBytes } = THRESHOLDS;
    onTestFinished(() => void Object.assign(THRESHOLDS, { commitLogBytes, logSyncBytes }));
    Object.assign(THRESHOLDS, { commitLogBytes: 1, logSyncBytes: 1 });
    own.isolate(behind);
    await own.until(() => !own.node(behind).serving);
    await own.run(Promise.all([writer.set('changed', 2), writer.delete('gone'), writer.set('new', 3)]));
    const snapshots = (): number => own.node(own.leader!).metrics().snapshotsSent;
    const before = snapshots();
    own.heal();
    await own.run(map.sync());
    await own.until(() => snapshots() === before + 1);
    expect(seen.sort()).toEqual(['changed', 'gone', 'new'].map((key) => `${key}: changed,2 new,3 same,1`));
  },
);

it('stays readable after close and after its node has shut down, and refuses writes', async () => {
  const path = newPath();
  const [closed, stopped] = [await open(sim.node(1), path, number), await open(sim.node(3), path, number)];
  await sim.run(closed.set('k', 1, { ttl: 60_000 }));
  await closed.close();
  await rejection(closed.set('k', 2)).toMatchObject({ code: 'ABORTED', outcome: 'not-done' });
  await sim.run(stopped.sync());
  await sim.run(sim.node(3).shutdown());
  await rejection(stopped.set('k', 2)).toMatchObject({ code: 'NODE_STOPPED', outcome: 'not-done' });
  expect([closed.get('k'), closed.isCurrent, stopped.get('k'), stopped.isCurrent]).toEqual([1, false, 1, false]);
});
