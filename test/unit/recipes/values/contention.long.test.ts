import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { CountdownLatch, Counter, decimal, IdAllocator, json, SharedValue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { latestTree } from '../../../support/latest-tree.ts';
import { replaced } from '../support/old-server.ts';

let sim: Simulator;
beforeEach(async () => {
  sim = createSimulation({ seed: 5, maxEvents: 1_000_000 });
  await sim.start();
});
afterEach(() => sim.close());

const PATH = '/hot';
const QUEUE = '/hot/mark-turns';

const times = <T>(length: number, make: (n: number) => T): T[] => Array.from({ length }, (_, n) => make(n));
const tree = () => latestTree(sim);
const tickets = (): readonly string[] => tree().getChildren(QUEUE) ?? [];
const sessions = (count: number): Promise<Session[]> =>
  Promise.all(times(count, (n) => sim.openSession(sim.servers[n % 3])));
const atFollower = (): Promise<Session> => sim.openSession(sim.servers.find((id) => id !== sim.leader)!);
const pause = (ms: number): Promise<void> => new Promise((resolve) => sim.clock.setTimer(ms, () => resolve()));

/** The leader does not have this codec, so each addition is a compare-and-set. */
const counterOf = (session: Session, initial = 0): Counter =>
  new Counter(session, PATH, { codec: { ...decimal }, initial });

/** The number of transactions, including those that failed. */
async function costOf(work: () => Promise<unknown>): Promise<number> {
  const before = tree().lastZxid;
  await sim.run(work());
  await sim.advance(100);
  return tree().lastZxid.subtract(before).toNumber();
}

/** Repeats `call` until the returned function is called, which resolves to the number of calls. */
function repeating(call: () => Promise<unknown>): () => Promise<number> {
  let isStopped = false;
  const loop = (async () => {
    let count = 0;
    for (; !isStopped; count++) await call();
    return count;
  })();
  return () => {
    isStopped = true;
    return sim.run(loop);
  };
}

/** Every compare-and-set loop, with a new recipe object for each call. */
const loops: [string, (session: Session) => Promise<unknown>][] = [
  ['Counter.add', (session) => counterOf(session).add()],
  [
    'SharedValue.update',
    (session) => new SharedValue(session, PATH, { codec: json<number>(), initial: 0 }).update((n) => n + 1),
  ],
  ['IdAllocator.next', (session) => new IdAllocator(session, PATH).next()],
  ['CountdownLatch.countDown', (session) => new CountdownLatch(session, PATH, 100_000).countDown()],
];

describe.each(loops)('%s', (_name, call) => {
  it('gives the leader, the followers and a network client equal shares', async () => {
    const stops = [...(await sessions(3)), await sim.connect()].map((session) => repeating(() => call(session)));
    await sim.advance(1500);
    const counts = await Promise.all(stops.map((stop) => stop()));
    expect(Math.min(...counts)).toBeGreaterThan(Math.max(...counts) / 2);
  });

  it('costs at most one transaction for each concurrent call of a session', async () => {
    const session = await atFollower();
    await sim.run(call(session));
    expect(await costOf(() => Promise.all(times(60, () => call(session))))).toBeLessThanOrEqual(60);
  });

  it('costs a few transactions for each of many sessions, and leaves no queue', async () => {
    const all = await sessions(45);
    await sim.run(call(all[0]));
    expect(await costOf(() => Promise.all(all.map(call)))).toBeLessThan(7 * all.length);
    expect(tree().exists(QUEUE)).toBeUndefined();
  });
});

describe('the updates of different objects', () => {
  it('share a transaction, each with its own codec', async () => {
    const session = await atFollower();
    const results = await sim.run(
      Promise.allSettled([
        counterOf(session, 10).add(),
        new SharedValue(session, PATH, { codec: text, initial: '' }).update((digits) => `${digits}0`),
        new SharedValue(session, PATH, { codec: json(() => JSON.parse('{')), initial: 0 }).update(() => 0),
        counterOf(session).add(),
      ]),
    );
    expect(results).toMatchObject([
      { value: 11 },
      { value: '110' },
      { reason: { code: 'MARSHALLING_ERROR' } },
      { value: 111 },
    ]);
    expect(tree().exists(PATH)?.version).toBe(1);
  });

  it('do not fail because one of them is too large', async () => {
    const session = await atFollower();
    const append = (suffix: string) =>
      new SharedValue(session, PATH, { codec: text, initial: '' }).update((all) => all + suffix);
    expect(await sim.run(Promise.allSettled(['a', 'x'.repeat(2 ** 20), 'b'].map(append)))).toMatchObject([
      { value: 'a' },
      { reason: { code: 'BAD_ARGUMENTS', outcome: 'not-done' } },
      { value: 'ab' },
    ]);
  });
});

/** Tickets of a session that is alive but never proceeds. */
async function stalled(count: number, duration = 500): Promise<Session> {
  const session = await atFollower();
  await sim.run(session.createPath(PATH, '0'));
  await sim.run(session.create(QUEUE, null, { mode: 'container' }));
  const mode = 'ephemeralSequential';
  await sim.run(Promise.all(times(count, (n) => session.create(`${QUEUE}/${n}_${duration}_`, null, { mode }))));
  await sim.advance(100);
  return session;
}

describe('the queue', () => {
  it('is not used without contention', async () => {
    const counter = counterOf(await atFollower());
    await sim.run(counter.add());
    const inSequence = async () => {
      for (let i = 0; i < 20; i++) await counter.add();
    };
    expect(await costOf(inSequence)).toBe(20);
  });

  it('costs little more than one transaction for each call of busy sessions', async () => {
    const stops = (await sessions(3)).map((session) => repeating(() => counterOf(session).add()));
    const cost = await costOf(() => pause(1500));
    await Promise.all(stops.map((stop) => stop()));
    expect(cost / Number(tree().getData(PATH)!.text())).toBeLessThan(1.5);
  });

  it.each([
    [20, 500, 1000],
    [1, 10 ** 9, 6000],
  ])('drops %i stalled tickets that ask for %i ms in one wait', async (count, duration, timeout) => {
    await stalled(count, duration);
    const adds = (await sessions(3)).map((session) => counterOf(session).add(1, { timeout }));
    expect((await sim.run(Promise.all(adds))).sort()).toEqual([1, 2, 3]);
    await sim.until(() => tree().exists(QUEUE) === undefined, 1000);
  });

  it('delays the additions that the leader computes by one turn if its tickets have stalled', async () => {
    await stalled(20);
    const adds = (await sessions(3)).map((session) => new Counter(session, PATH).add(1, { timeout: 1000 }));
    expect([(await sim.run(Promise.all(adds))).sort(), tickets()]).toEqual([[1, 2, 3], []]);
  });

  it.each(['pause', 'crash'])('moves on after a %s of the process at its front', async (fault) => {
    const victim = sim.servers.find((id) => id !== sim.leader)!;
    const session = await sim.openSession(victim, { timeout: 40_000 });
    const counter = counterOf(await sim.openSession(sim.leader!));
    const stop = repeating(() => counter.add(1, { timeout: 1500 }));
    await sim.advance(100);
    counterOf(session)
      .add()
      .catch(() => {});
    await sim.until(() => tickets().some((name) => name.startsWith(session.id.toString(16))));
    if (fault === 'pause') sim.pause(victim, 5000);
    else sim.crash(victim);
    await sim.advance(1600);
    expect(tickets()).toEqual([]);
    await stop();
  });

  it('loses the ticket of a call that is cancelled, which is not done', async () => {
    await stalled(1);
    await expect(sim.run(counterOf(await atFollower()).add(1, { timeout: 200 }))).rejects.toMatchObject({
      code: 'OPERATION_TIMEOUT',
      outcome: 'not-done',
    });
    await sim.advance(100);
    expect([tickets().length, tree().getData(PATH)!.text()]).toEqual([1, '0']);
  });

  it.each([decimal, { ...decimal }])('gives a slow update function a turn that is long enough (%#)', async (codec) => {
    const counter = new Counter(await sim.openSession(sim.leader!), PATH, { codec });
    const stop = repeating(() => counter.add().then(() => pause(50)));
    const value = new SharedValue(await atFollower(), PATH, { codec: decimal, initial: 0 });
    const slow = value.update((n) => pause(1500).then(() => n + 1_000_000), { timeout: 10_000 });
    await sim.run(slow);
    const count = await stop();
    expect(await sim.run(counter.get())).toBe(1_000_000 + count);
  });
});

describe('a queue that an operator has changed', () => {
  it('is skipped by a session that may not join it', async () => {
    const owner = await stalled(1, 5000);
    await sim.run(owner.setAcl(QUEUE, [{ perms: 1, scheme: 'world', id: 'anyone' }]));
    expect(await sim.run(counterOf(await atFollower()).add(1, { timeout: 400 }))).toBe(1);
  });

  it('gets only one ticket from a session that may not delete them', async () => {
    const owner = await stalled(1);
    await sim.run(owner.setAcl(QUEUE, [{ perms: 7, scheme: 'world', id: 'anyone' }]));
    const counter = counterOf(await atFollower());
    for (let i = 0; i < 3; i++) await sim.run(counter.add()).then(() => sim.advance(100));
    expect(tickets()).toHaveLength(2);
  });

  it('does not recreate a deleted znode as a container', async () => {
    const operator = await stalled(1);
    const session = await atFollower();
    const create: Session['create'] = async (path, ...rest) => {
      if (path.startsWith(QUEUE)) await operator.deleteTree(PATH);
      return session.create(path, ...rest);
    };
    expect(await sim.run(counterOf(replaced(session, { create }), 10).add())).toBe(11);
    await sim.advance(120_000);
    expect(tree().getData(PATH)?.text()).toBe('11');
  });
});
