import { promiseHooks } from 'node:v8';
import { beforeAll, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Counter, IdAllocator, int, json, type KeptSession, keepSession, SharedValue } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

let sim: Simulator;
let options: { clock: ReturnType<Simulator['machine']>['clock'] };
beforeAll(async () => {
  sim = createSimulation({ seed: 11 });
  await sim.start();
  options = { clock: sim.machine(1).clock };
});

const open = (): Promise<Session> => sim.openSession(1);

const shared = (source: Session | KeptSession, path: string) =>
  new SharedValue(source, path, { codec: json<string[]>(), initial: [], ...options });

/** Ends a session as if it had been silent for its timeout. */
async function expire({ id, password }: Session): Promise<void> {
  const other = await sim.node(1).openSession({ resume: { id, password } });
  await other.close();
}

describe('a shared value', () => {
  it('is set by version, and updated by several clients without lost updates', async () => {
    const [a, b] = [await open(), await open()];
    const [first, second] = [shared(a, '/values/list'), shared(b, '/values/list')];
    expect(await sim.run(first.get())).toMatchObject({ value: [], version: -1 });
    expect(sim.node(1).tree.exists('/values')).toBeUndefined();
    expect(await sim.run(first.trySet(['one'], -1))).toBe(true);
    expect(await sim.run(second.trySet(['two'], -1))).toBe(false);
    expect(await sim.run(second.trySet(['two'], 1))).toBe(true);
    await sim.run(first.set(['three']));
    const names = Array.from({ length: 20 }, (_, n) => `${n}`);
    await sim.run(
      Promise.all(names.map((name, n) => (n % 2 === 0 ? first : second).update((list) => [...list, name]))),
    );
    const { value, version } = await sim.run(first.get());
    expect(value.slice(1).sort()).toEqual(names.sort());
    // Changes of one client are written together.
    expect(version).toBeLessThan(3 + 20);
  });

  it('is not treated as missing when another client has created it with a value', async () => {
    const session = await open();
    const value = shared(session, '/values/made');
    await session.createPath('/values/made', '["theirs"]');
    expect(await sim.run(value.trySet(['ours'], -1))).toBe(false);
    expect((await sim.run(value.get())).value).toEqual(['theirs']);
  });

  it('skips an update that fails, and applies the others', async () => {
    const value = shared(await open(), '/values/failing');
    const changes = [
      value.update((list) => [...list, 'a']),
      value.update(() => undefined as never),
      value.update((list) => [...list, 'b']),
    ];
    const wrong = value.update(() => {
      throw new Error('a mistake of the application');
    });
    const results = await sim.run(Promise.allSettled([...changes, wrong]));
    expect(results.map(({ status }) => status)).toEqual(['fulfilled', 'rejected', 'fulfilled', 'rejected']);
    expect((results[1] as PromiseRejectedResult).reason).toMatchObject({
      code: 'BAD_ARGUMENTS',
      path: '/values/failing',
    });
    expect((await sim.run(value.get())).value).toEqual(['a', 'b']);
  });

  it('reports data that it cannot decode, and can be set again', async () => {
    const session = await open();
    const value = shared(session, '/values/broken');
    await sim.run(value.set(['fine']));
    await sim.run(session.setData('/values/broken', '{'));
    const unreadable = { code: 'MARSHALLING_ERROR', path: '/values/broken', outcome: 'not-done' };
    await expect(sim.run(value.get())).rejects.toMatchObject(unreadable);
    await expect(sim.run(value.update((list) => list))).rejects.toMatchObject(unreadable);
    await expect(sim.run(value.follow())).rejects.toMatchObject(unreadable);
    await sim.run(value.set(['mended']));
    expect((await sim.run(value.get())).value).toEqual(['mended']);
  });
});

describe('a value that is followed', () => {
  it('keeps updating across sessions, undecodable data and a deletion', async () => {
    const session = await open();
    const kept = keepSession((signal) => sim.node(2).openSession({ signal }), options);
    const value = shared(session, '/values/live');
    const live = await sim.run(shared(kept, '/values/live').follow());
    const told: string[] = [];
    live.on('change', (now) => told.push(`${now.value}`));
    live.on('unreadable', ({ code }) => told.push(code));
    const toldOf = (what: string) => sim.until(() => told.at(-1) === what);
    expect([live.current.value, live.isCurrent]).toEqual([[], true]);
    await sim.run(value.set(['a']));
    await toldOf('a');
    await sim.run(session.setData('/values/live', '{'));
    await toldOf('MARSHALLING_ERROR');
    expect(live.current.value).toEqual(['a']);
    const before = kept.current!;
    await sim.run(expire(before));
    await sim.run(value.set(['b']));
    await toldOf('b');
    expect(kept.current).not.toBe(before);
    await sim.run(session.deleteTree('/values/live'));
    await toldOf('');
    expect(live.current).toMatchObject({ value: [], version: -1 });
    await sim.run(live.close());
    await sim.run(value.set(['c']));
    await sim.advance(1000);
    expect([told.at(-1), live.isCurrent]).toEqual(['', false]);
    await sim.run(kept.close());
  });

  it('shows a change that was made while there was no connection', async () => {
    const far = sim.client('far');
    const value = shared(await open(), '/values/far');
    const session = await far.connect({ timeout: 20_000 });
    const live = await sim.run(shared(session, '/values/far').follow());
    sim.isolate(far.id);
    await sim.until(() => !live.isCurrent);
    await sim.run(value.set(['missed']));
    expect(live.current.value).toEqual([]);
    sim.heal();
    await sim.until(() => live.current.value[0] === 'missed');
    expect(live.isCurrent).toBe(true);
  });

  it('reports that it has stopped following when its session has ended', async () => {
    const session = await open();
    const live = await sim.run(shared(session, '/values/ended').follow());
    const ends: unknown[] = [];
    live.on('end', (error) => ends.push(error));
    await sim.run(expire(session));
    await sim.until(() => ends.length === 1);
    expect([ends[0], live.isCurrent]).toEqual([expect.objectContaining({ code: 'SESSION_EXPIRED' }), false]);
  });

  it('rejects invalid arguments with the reason, and creates no znode', async () => {
    const session = await open();
    const refused = (make: () => unknown, reason: string) =>
      expect(make).toThrow(
        expect.objectContaining({ code: 'BAD_ARGUMENTS', message: expect.stringContaining(reason) }),
      );
    refused(() => new SharedValue(session, '/refused', { codec: 'json' as never, initial: 1 }), 'not "json"');
    refused(() => new SharedValue(session, '/refused', { codec: int, initial: 0.5 }), '0.5 is not a 32-bit integer');
    refused(() => new SharedValue(session, 'refused', { codec: int, initial: 0 }), 'does not begin with /');
    refused(() => new Counter(undefined as never, '/refused'), 'must be a session');
    refused(() => new IdAllocator(session, '/refused', { block: 0 }), 'a positive integer, not 0');
    refused(() => new SharedValue(session, '/refused', { codec: int, initial: 0 }).trySet(1, Number.NaN), 'not NaN');
    await expect(new Counter(session, '/refused', options).add('1' as never)).rejects.toMatchObject({
      code: 'BAD_ARGUMENTS',
    });
    expect(sim.node(1).tree.exists('/refused')).toBeUndefined();
  });
});

describe('a counter', () => {
  it('gives each call its own sum, and many of them cost a few transactions', async () => {
    const counter = new Counter(await open(), '/counters/many', options);
    const before = sim.node(1).tree.lastZxid;
    const sums = await sim.run(Promise.all(Array.from({ length: 1000 }, () => counter.add())));
    expect(sums).toEqual(Array.from({ length: 1000 }, (_, n) => n + 1));
    expect(sim.node(1).tree.lastZxid.subtract(before).toNumber()).toBeLessThan(10);
    expect([await sim.run(counter.add(-0.5)), await sim.run(counter.get())]).toEqual([999.5, 999.5]);
  });

  it('refuses an amount that would leave the range of its codec, and counts the others', async () => {
    const counter = new Counter(await open(), '/counters/int', { ...options, codec: int, initial: 2 ** 31 - 2 });
    const [one, two, three] = await sim.run(Promise.allSettled([counter.add(1), counter.add(1), counter.add(-1)]));
    expect([one, three]).toEqual([2 ** 31 - 1, 2 ** 31 - 2].map((value) => ({ status: 'fulfilled', value })));
    expect(two).toMatchObject({ reason: { code: 'BAD_ARGUMENTS' } });
  });

  it('does not apply a call that was aborted in time, and reports an abort that came too late', async () => {
    const counter = new Counter(await open(), '/counters/given-up', options);
    await expect(sim.run(counter.add(1, { signal: AbortSignal.abort() }))).rejects.toMatchObject({
      code: 'ABORTED',
      outcome: 'not-done',
    });
    expect(await sim.run(counter.add(1))).toBe(1);
    sim.isolate(1);
    const late = [counter.add(1, { timeout: 100 }), counter.add(1, { timeout: 200 })];
    await Promise.all(late.map((call) => expect(sim.run(call)).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' })));
    sim.heal();
    await sim.settled();
    expect(await sim.run(counter.get())).toBeLessThanOrEqual(3);
  });
});

describe('ids', () => {
  it('increase and are unique across several processes, and most cost no request', async () => {
    const allocators = [await open(), await open()].map(
      (session) => new IdAllocator(session, '/ids', { ...options, block: 100 }),
    );
    const before = sim.node(1).tree.lastZxid;
    const lists = allocators.map(async (allocator) => {
      const ids: number[] = [];
      for (let i = 0; i < 1000; i++) ids.push(await allocator.next());
      return ids;
    });
    const [a, b] = await sim.run(Promise.all(lists));
    expect(new Set([...a, ...b]).size).toBe(2000);
    for (const ids of [a, b]) expect([...ids].sort((x, y) => x - y)).toEqual(ids);
    expect(sim.node(1).tree.lastZxid.subtract(before).toNumber()).toBeLessThan(60);
  });

  it('go to a burst of calls in order, and a block wakes only the calls that it serves', async () => {
    const session = await open();
    const promisesPerCall = async (count: number): Promise<number> => {
      const ids = new IdAllocator(session, `/burst-of-${count}`, { ...options, block: 10 });
      let promises = 0;
      const stop = promiseHooks.onInit(() => promises++);
      const got = await sim.run(Promise.all(Array.from({ length: count }, () => ids.next()))).finally(() => stop());
      expect(got).toEqual(Array.from({ length: count }, (_, i) => i + 1));
      return promises / count;
    };
    expect(await promisesPerCall(1000)).toBeLessThan(2 * (await promisesPerCall(100)));
  });

  it('skip a call that was aborted while it waited', async () => {
    const ids = new IdAllocator(await open(), '/ids-with-abort', { ...options, block: 1 });
    const impatient = new AbortController();
    const calls = [ids.next(), ids.next({ signal: impatient.signal }).catch(({ code }) => code), ids.next()];
    impatient.abort();
    expect(await sim.run(Promise.all(calls))).toEqual([1, 'ABORTED', 2]);
  });

  it('are allocated until the reserved ones run out, even after the session has ended', async () => {
    const session = await open();
    const ids = new IdAllocator(session, '/ids-of-one', { ...options, block: 3 });
    expect(await sim.run(ids.next())).toBe(1);
    await sim.advance(100);
    await sim.run(session.close());
    const rest: number[] = [];
    const end = async () => {
      for (;;) rest.push(await ids.next());
    };
    await expect(sim.run(end())).rejects.toMatchObject({ code: 'SESSION_EXPIRED' });
    expect(rest[0]).toBe(2);
    expect(rest.length).toBeLessThan(6);
  });
});
