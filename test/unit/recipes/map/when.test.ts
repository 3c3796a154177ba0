import { AsyncLocalStorage } from 'node:async_hooks';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { CREATOR_ALL_ACL, READ_ACL } from 'zab-ensemble';
import { int, keepSession, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { KeyWaits } from '../../../../src/recipes/map/key-waits.ts';

/** A map at a follower, and one at the leader that writes. */
async function started(place: string) {
  const sim = createSimulation({ seed: 1 });
  onTestFinished(() => sim.close());
  const client = sim.client('gateway');
  await sim.start();
  const follower = sim.servers.find((id) => id !== sim.leader)!;
  const { clock } = client.machine;
  const source =
    place === 'a node'
      ? sim.node(follower)
      : place === 'a session'
        ? await sim.openSession(follower)
        : keepSession((signal) => client.connect({ signal }), { clock });
  const session = await sim.openSession(sim.leader!, { defaultAcl: [...CREATOR_ALL_ACL, ...READ_ACL] });
  await sim.run(session.addAuth('digest', 'writer:word'));
  const writer = await sim.run(SharedMap.open(session, '/jobs', { codec: int }));
  await sim.run(writer.set('a', 1));
  const map = await sim.run(SharedMap.open(source, '/jobs', { codec: int }));
  /** Starts a wait, and resolves when its condition has been false once. */
  const waiting = async (key: string, accept: (value: number | undefined) => boolean, options = {}) => {
    const condition = vi.fn(accept);
    const result = map.when(key, condition, options).catch((error: unknown) => error);
    await sim.until(() => condition.mock.calls.length > 0);
    return { condition, result };
  };
  return { sim, follower, source, session, writer, map, waiting };
}

describe.each(['a node', 'a session', 'a network session'])('a wait for a value, on %s', (place) => {
  it('resolves when the condition holds, for a value or for a missing key', async () => {
    const { sim, writer, waiting } = await started(place);
    const [large, gone] = [await waiting('b', (n = 0) => n > 2), await waiting('a', (n) => n === undefined)];
    for (const value of [2, 3]) await sim.run(writer.set('b', value));
    expect(await sim.run(large.result)).toBe(3);
    expect(gone.condition.mock.calls).toEqual([[1]]);
    await sim.run(writer.delete('a'));
    expect(await sim.run(gone.result)).toBeUndefined();
  });

  it('notices an expiry although no map may delete the key', async () => {
    const { sim, writer, map, waiting } = await started(place);
    map.on('failed', () => {});
    await sim.run(writer.expire('a', 5000).then(() => writer.close()));
    const { result, condition } = await waiting('a', (n) => n === undefined);
    expect(await sim.run(result)).toBeUndefined();
    expect(condition.mock.calls[0]).toEqual([1]);
  });

  it('rejects when the entry becomes unreadable, and when it already is', async () => {
    const { sim, session, map, waiting } = await started(place);
    const { result } = await waiting('a', () => false);
    await sim.run(session.setData('/jobs/a', 'no number'));
    const unreadable = { code: 'MARSHALLING_ERROR', path: '/jobs/a' };
    expect(await sim.run(result)).toMatchObject(unreadable);
    await expect(sim.run(map.when('a', () => true))).rejects.toMatchObject(unreadable);
  });

  it('ends with its timeout, its signal and its map', async () => {
    const { sim, map, waiting } = await started(place);
    const abort = new AbortController();
    const waits = [];
    for (const options of [{ timeout: 2000 }, { signal: abort.signal }, {}])
      waits.push((await waiting('a', () => false, options)).result);
    expect(await sim.run(waits[0])).toMatchObject({ code: 'OPERATION_TIMEOUT', path: '/jobs/a' });
    abort.abort();
    expect(await sim.run(waits[1])).toMatchObject({ code: 'ABORTED' });
    await sim.run(map.close());
    const closed = { code: 'ABORTED', message: expect.stringContaining('was closed') };
    expect(await sim.run(waits[2])).toMatchObject(closed);
    await expect(sim.run(map.when('a', () => true))).rejects.toMatchObject(closed);
  });
});

it.each(['a node', 'a session'])(
  'never resolves to a value that was replaced before the call, on %s',
  async (place) => {
    const { sim, follower, writer, map } = await started(place);
    sim.isolate(follower);
    await sim.run(writer.set('a', 2));
    const result = map.when('a', () => true);
    await sim.advance(100);
    sim.heal();
    expect(await sim.run(result)).toBe(2);
  },
);

it('does not take a key for expired that is renewed while its replica is cut off', async () => {
  const { sim, follower, writer, waiting } = await started('a node');
  await sim.run(writer.expire('a', 15_000));
  const { result } = await waiting('a', (n) => n !== 1);
  sim.isolate(follower);
  await sim.run(writer.set('a', 2));
  await sim.advance(16_000);
  sim.heal();
  expect(await sim.run(result)).toBe(2);
});

it.each(['a node', 'a session'])('rejects when its node stops, on %s', async (place) => {
  const { sim, follower, waiting } = await started(place);
  const { result } = await waiting('a', () => false);
  await sim.run(sim.node(follower).stop());
  expect(await sim.run(result)).toMatchObject({ code: 'NODE_STOPPED' });
});

it.each([
  ['a session', expect.objectContaining({ code: 'SESSION_EXPIRED' })],
  ['a network session', 2],
])('outlasts the end of its session only if that is kept, on %s', async (place, expected) => {
  const { sim, source, writer, waiting } = await started(place);
  const { result } = await waiting('a', (n) => n === 2);
  const { id, password } = 'tree' in source ? source.session : 'current' in source ? source.current! : source;
  await sim.run(async () => (await sim.node(sim.leader!).openSession({ resume: { id, password } })).close());
  await sim.run(writer.set('a', 2));
  expect(await sim.run(result)).toEqual(expected);
});

it("runs the condition in the caller's context, awaits it, and rejects with its error", async () => {
  const { sim, writer, map } = await started('a node');
  const [storage, seen] = [new AsyncLocalStorage<string>(), [] as unknown[]];
  const condition = async (value: number | undefined): Promise<boolean> => {
    seen.push([value, storage.getStore()]);
    if (value === 2) throw new RangeError('two');
    // The change arrives while the condition runs.
    await writer.set('a', 2).then(() => map.sync());
    return false;
  };
  await expect(sim.run(storage.run('request', () => map.when('a', condition)))).rejects.toThrow('two');
  expect(seen).toEqual([
    [1, 'request'],
    [2, 'request'],
  ]);
});

it('refuses bad arguments, and has the type that a guard proves', async () => {
  const { sim, map } = await started('a node');
  for (const call of [[1, () => true], ['a'], ['a', () => true, { ttl: 1 }]])
    await expect(Reflect.apply(map.when, map, call)).rejects.toMatchObject({ code: 'BAD_ARGUMENTS' });
  expect((await sim.run(map.when('a', (n) => n !== undefined))) satisfies number).toBe(1);
});

it('wakes only the waits of a changed key, and keeps nothing of those that have ended', async () => {
  const { sim, writer, map } = await started('a node');
  const spy = vi.spyOn(KeyWaits.prototype, 'when');
  onTestFinished(() => spy.mockRestore());
  let calls = 0;
  const accept = (value: number | undefined): boolean => ++calls > 0 && value !== undefined;
  const waits = Array.from({ length: 1000 }, (_, key) => map.when(`k${key}`, accept, { timeout: 5000 }));
  const settled = Promise.allSettled(waits);
  await sim.until(() => calls === 1000);
  await sim.run(Promise.all([writer.set('a', 2), writer.set('k7', 7), waits[7]]));
  expect((await sim.run(settled)).filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  expect([calls, (spy.mock.contexts[0] as KeyWaits<number>).isEmpty]).toEqual([1001, true]);
});
