import { AsyncLocalStorage } from 'node:async_hooks';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { Clock } from 'zab-ensemble';
import { type Codec, Counter, IdAllocator, json, SharedValue } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let clock: Clock;
beforeAll(async () => {
  sim = createSimulation({ seed: 4, servers: 1 });
  await sim.start();
  clock = sim.machine(1).clock;
});
afterAll(() => sim.close());

const pause = (ms: number): Promise<void> => new Promise((resolve) => clock.setTimer(ms, () => resolve()));
const shared = async <T = string[]>(path: string, codec: Codec<T> = json(), initial = [] as T) =>
  new SharedValue(await sim.openSession(1), path, { codec, initial, clock });
const stored = async <T>(value: SharedValue<T>): Promise<T> => (await sim.run(value.get())).value;
const append = (name: string, ms?: number) => (list: string[]) =>
  ms === undefined ? [...list, name] : pause(ms).then(() => [...list, name]);

describe('an async update', () => {
  it('stores its result, in one batch with the others', async () => {
    const value = await shared('/async');
    const results: string[][] = await sim.run(
      Promise.all([append('a', 10), append('b'), append('c', 1)].map((one) => value.update(one))),
    );
    expect(results).toEqual([['a'], ['a', 'b'], ['a', 'b', 'c']]);
    expect(await sim.run(value.get())).toMatchObject({ value: ['a', 'b', 'c'], version: 1 });
  });

  it('that never settles is cancelled by its own limits, and does not block the others', async () => {
    const value = await shared('/endless');
    const never = (list: string[]) => new Promise<string[]>(() => list.push('altered'));
    const leaving = new AbortController();
    const given = Promise.allSettled([
      value.update(never, { timeout: 100 }),
      value.update(never, { signal: leaving.signal }),
    ]);
    expect(await sim.run(value.update(append('a'), { timeout: 1000 }))).toEqual(['a']);
    leaving.abort();
    expect(await sim.run(given)).toMatchObject([
      {
        reason: {
          code: 'OPERATION_TIMEOUT',
          outcome: 'not-done',
          message: expect.stringMatching(/\/endless.*function has not returned/),
        },
      },
      { reason: { code: 'ABORTED', outcome: 'not-done' } },
    ]);
  });

  it('that is slow is called once if nothing has changed, and is not starved by fast ones', async () => {
    const value = await shared('/slow');
    let calls = 0;
    const slow = (list: string[]) => append(`slow ${++calls}`, 2000)(list);
    expect(await sim.run(value.update(slow))).toEqual(['slow 1']);
    let isDone = false;
    const fast = async () => {
      while (!isDone) await value.update(append('fast')).then(() => pause(100));
    };
    const [list] = await sim.run(Promise.all([value.update(slow).finally(() => (isDone = true)), fast()]));
    expect(list.filter((name) => name !== 'fast')).toEqual(['slow 1', 'slow 3']);
  });

  it('skips a change that rejects, and one whose caller aborted while the batch waited', async () => {
    const value = await shared('/gaps');
    const wrong = new Error('no');
    const calls = [
      value.update(append('a'), { timeout: 100 }),
      value.update(() => Promise.reject(wrong)),
      value.update(append('b', 200)),
    ];
    expect(await sim.run(Promise.allSettled(calls))).toMatchObject([
      { reason: { outcome: 'not-done' } },
      { reason: wrong },
      { value: ['b'] },
    ]);
    expect(await stored(value)).toEqual(['b']);
  });
});

it('calls each function in the async context of its caller, even when it is repeated', async () => {
  const values = [await shared('/context'), await shared('/context')];
  const request = new AsyncLocalStorage<number>();
  const seen: [number, number | undefined][] = [];
  const update = (n: number) =>
    values[n % 2].update((list) => {
      seen.push([n, request.getStore()]);
      return append(`${n}`, n < 3 ? undefined : 1)(list);
    });
  await sim.run(Promise.all([0, 1, 2, 3, 4, 5].map((n) => request.run(n, update, n))));
  expect(seen.length).toBeGreaterThan(6);
  expect(seen.filter(([own, found]) => own !== found)).toEqual([]);
});

it('rejects a value that would not round-trip', async () => {
  const value = await shared<unknown>('/wrong');
  const promise = Promise.resolve(1);
  for (const wrong of [promise, undefined, Number.NaN, new Map([[1, 2]]), { a: [new Set([1])] }, { rate: promise }]) {
    await expect(sim.run(value.set(wrong))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS', path: '/wrong' });
  }
  expect(sim.node(1).tree.exists('/wrong')).toBeUndefined();
  await sim.run(value.set({ a: {}, b: undefined, c: Object.assign(new Set([1]), { toJSON: () => [1] }) }));
  expect(await stored(value)).toEqual({ a: {}, c: [1] });
  const own = await shared<unknown>('/own', {
    encode: (one) => JSON.stringify(one instanceof Map ? [...one] : one),
    decode: json().decode,
  });
  for (const wrong of [promise, undefined])
    await expect(sim.run(own.set(wrong))).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  await sim.run(own.set(new Map([[1, 2]])));
  expect(await stored(own)).toEqual([[1, 2]]);
  const session = await sim.openSession(1);
  expect(() => new IdAllocator(session, '/wrong', 100 as never)).toThrow('the options must be an object, not 100');
  await expect(new Counter(session, '/wrong').add(1, 500 as never)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
});

describe('after an operator has deleted the znode', () => {
  it('a counter restarts', async () => {
    const session = await sim.openSession(1);
    const counter = new Counter(session, '/deleted/counter', { initial: 10, clock });
    await sim.run(counter.add(5));
    await sim.run(session.deleteTree('/deleted'));
    expect(await sim.run(counter.add())).toBe(11);
  });

  it('an allocator refuses until the znode is set again', async () => {
    const session = await sim.openSession(1);
    const ids = new IdAllocator(session, '/deleted/ids', { block: 1, clock });
    expect(await sim.run(ids.next())).toBe(1);
    await sim.advance(100);
    await sim.run(session.deleteTree('/deleted'));
    expect(await sim.run(ids.next())).toBe(2);
    const loss = {
      code: 'DATA_INCONSISTENCY',
      path: '/deleted/ids',
      message: expect.stringContaining('up to at least 2'),
    };
    for (let i = 0; i < 2; i++) await expect(sim.run(ids.next())).rejects.toMatchObject(loss);
    await sim.run(session.createPath('/deleted/ids', '500'));
    expect(await sim.run(ids.next())).toBe(501);
  });

  it('an allocator reports it even if another one has passed its ids since', async () => {
    const session = await sim.openSession(1);
    const [old, fresh] = [1, 100].map((block) => new IdAllocator(session, '/passed', { block, clock }));
    await sim.run(old.next()).then(() => sim.advance(100));
    await sim.run(session.deleteTree('/passed').then(() => fresh.next()));
    expect(await sim.run(old.next())).toBe(2);
    await sim.advance(100);
    await expect(sim.run(old.next())).rejects.toThrow('deleted and recreated');
    expect(await sim.run(old.next())).toBe(101);
  });
});

it.each(['cold', 'warm'])(
  'an update of a %s value sees that its znode was replaced by one of the same version',
  async (state) => {
    const path = `/replaced-${state}`;
    const operator = await sim.openSession(1);
    const value = await shared(path, json<number>(), 0);
    await (state === 'warm' ? sim.run(value.set(5)) : operator.create(path, '5'));
    let started!: () => void;
    const replaced = new Promise<void>((resolve) => (started = resolve)).then(async () => {
      await operator.deleteTree(path);
      await operator.create(path, '1000');
      if (state === 'warm') await operator.setData(path, '1000');
    });
    const result = value.update(async (old) => {
      started();
      await replaced;
      return old + 1;
    });
    expect(await sim.run(result)).toBe(1001);
  },
);
