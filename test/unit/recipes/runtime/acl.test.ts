import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type Acl, type Clock, CREATOR_ALL_ACL, digestId, type Session } from 'zab-ensemble';
import * as recipes from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { Op } from '../../../../src/base/model/codes.ts';
import type { Simulator } from '../../../../src/testing/simulator.ts';

/* Every recipe under a default ACL. Waits have no timeout: an endless retry fails the test. */

type Source = recipes.KeptSession;
/** Uses a recipe with two clients. It can be done again at the same path. */
type Use = (a: Source, b: Source, path: string, clock: Clock) => Promise<unknown>;

const SHOP: readonly Acl[] = [{ perms: 31, scheme: 'digest', id: digestId('shop:pw') }];

const pause = (clock: Clock, ms: number): Promise<void> =>
  new Promise((resolve) => clock.setTimer(ms, () => resolve()));

/** Both clients ask twice at once, so that they have to wait and to hand over. */
const contending =
  (make: (source: Source, path: string, clock: Clock) => Pick<recipes.Acquirable<recipes.Held>, 'run'>): Use =>
  (a, b, path, clock) =>
    Promise.all([a, b, a, b].map((source) => make(source, path, clock).run(() => pause(clock, 20))));

/** Runs until `work` was called. */
async function once(run: (work: () => void, options: { signal: AbortSignal }) => Promise<void>): Promise<void> {
  const done = new AbortController();
  await run(() => done.abort(), { signal: done.signal });
  expect(done.signal.aborted).toBe(true);
}

const USES: Readonly<Record<string, Use>> = {
  Lock: contending((source, path, clock) => new recipes.Lock(source, path, { clock })),
  ReadWriteLock: async (a, b, path, clock) => {
    await new recipes.ReadWriteLock(a, path, { clock }).read.run(() => {});
    await contending((source) => new recipes.ReadWriteLock(source, path, { clock }).write)(a, b, path, clock);
  },
  MultiLock: contending((source, path, clock) => new recipes.MultiLock(source, [`${path}/x`, `${path}/y`], { clock })),
  Semaphore: async (a, b, path, clock) => {
    for (const layout of ['curator', 'kazoo'] as const) {
      await contending((source) => new recipes.Semaphore(source, `${path}/${layout}`, 1, { layout, clock }))(
        a,
        b,
        path,
        clock,
      );
    }
  },
  Election: contending((source, path, clock) => ({
    run: (work) => new recipes.Election(source, path, { clock }).lead(work as never),
  })),
  Barrier: async (a, b, path, clock) => {
    const barrier = new recipes.Barrier(a, path, { clock });
    await barrier.set();
    await Promise.all([new recipes.Barrier(b, path, { clock }).wait(), pause(clock, 50).then(() => barrier.remove())]);
    await barrier.set();
  },
  DoubleBarrier: (a, b, path, clock) =>
    Promise.all([a, b].map((source) => new recipes.DoubleBarrier(source, path, 2, { clock }).run(() => {}))),
  CountdownLatch: (a, b, path, clock) => {
    const [first, second] = [a, b].map((source) => new recipes.CountdownLatch(source, path, 2, { clock }));
    return Promise.all([first.wait(), first.countDown(), second.countDown()]);
  },
  Queue: async (a, b, path, clock) => {
    const [producer, consumer] = [a, b].map(
      (source) => new recipes.Queue(source, path, { codec: recipes.text, limit: 1, clock }),
    );
    const [first] = await Promise.all([consumer.take(), producer.put('one', { delay: 50 })]);
    await first.setAside();
    await consumer.restore();
    await (await consumer.take()).release({ delay: 50 });
    const take = (): Promise<string> => consumer.run(({ value }) => value);
    expect(await Promise.all([producer.put('two'), take()])).toEqual([undefined, 'one']);
    expect(await take()).toBe('two');
  },
  SharedValue: async (a, b, path, clock) => {
    const [writer, reader] = [a, b].map(
      (source) => new recipes.SharedValue(source, path, { codec: recipes.text, initial: '', clock }),
    );
    await writer.set('a');
    expect(await reader.update((value) => `${value}b`)).toBe('ab');
  },
  Counter: (a, b, path, clock) =>
    Promise.all([a, b].map((source) => new recipes.Counter(source, path, { clock }).add())),
  Topic: (a, b, path, clock) =>
    Promise.all([a, b].map((source) => new recipes.Topic(source, path, { codec: recipes.text, clock }).publish(''))),
  IdAllocator: (a, b, path, clock) =>
    Promise.all([a, b].map((source) => new recipes.IdAllocator(source, path, { clock }).next())),
  Registration: async (a, b, path, clock) => {
    await using first = new recipes.Registration(a, `${path}/entry`, 'a', { clock });
    await first.ready();
    await using second = new recipes.Registration(b, `${path}/entry`, 'b', { clock });
    await second.ready();
  },
  Membership: async (a, _b, path, clock) => {
    await using member = new recipes.Membership(a, path, 'a', { layout: 'kazoo', clock });
    await member.ready();
  },
  Group: async (a, b, path, clock) => {
    await using group = new recipes.Group(b, path, { clock });
    await using _member = new recipes.Membership(a, path, 'a', { clock });
    await group.when((members) => members.length === 1);
  },
  ServiceDiscovery: async (a, b, path, clock) => {
    await using instances = new recipes.ServiceDiscovery(b, path, { clock }).instancesOf('mail');
    await using _registration = new recipes.ServiceDiscovery(a, path, { clock }).register({ name: 'mail', id: 'a' });
    await instances.when((found) => found.length === 1);
  },
  Partitioner: (a, _b, path, clock) =>
    once((work, options) => new recipes.Partitioner(a, path, ['item'], { clock }).run(work, options)),
  Schedule: (a, _b, path, clock) =>
    once((work, options) => new recipes.Schedule(a, path, { every: 100, clock }).run(work, options)),
  SharedMap: async (a, b, path, clock) => {
    await using first = await recipes.SharedMap.open(a, path, { codec: recipes.int, clock });
    await using second = await recipes.SharedMap.open(b, path, { codec: recipes.int, clock });
    await Promise.all([first, second].map((map) => map.update('n', (n = 0) => n + 1)));
    await first.set('brief', 1, { ttl: 50 });
    while (first.has('brief')) await pause(clock, 10);
  },
  mirrorTree: async (a, b, path, clock) => {
    await using mirror = recipes.mirrorTree(b, path, { clock });
    await mirror.ready();
    const { path: made } = await (await a.ready()).createPath(`${path}/n`, '', { mode: 'persistentSequential' });
    while (mirror.exists(made) === undefined) await pause(clock, 10);
  },
};

/** Base classes, parts of the recipes above, and exports that create no znodes. */
const OTHERS = [
  'Acquirable',
  'KeptZnode',
  'LiveList',
  'ServiceInstances',
  'ServiceRegistration',
  'holdZnode',
  'json',
  'keepSession',
  'uriOf',
];

let sim: Simulator;
let clock: Clock;
let local: Source;
let remote: Source;
let strangers: readonly Source[];
const created = new Map<string, readonly Acl[]>();

beforeAll(async () => {
  sim = createSimulation({ seed: 29, threadLatency: [0.01, 0.1] });
  await sim.start();
  sim.addProbe({
    applied: (_server, { body }) => {
      for (const part of body.type === Op.multi ? body.txns : [body])
        if ('ephemeral' in part) created.set(part.path, part.acl);
    },
  });
  clock = sim.machine(1).clock;
  const openLocal = async (signal: AbortSignal): Promise<Session> => {
    const session = await sim.node(1).openSession({ signal, defaultAcl: CREATOR_ALL_ACL });
    await session.addAuth('digest', 'shop:pw');
    return session;
  };
  const auth = [{ scheme: 'digest', credential: 'shop:pw' }];
  const client = sim.client();
  [local, remote, ...strangers] = [
    openLocal,
    () => client.connect({ auth, defaultAcl: SHOP, servers: [2] }),
    () => sim.node(1).openSession(),
    () => client.connect({ servers: [3] }),
  ].map((open) => recipes.keepSession(open, { clock }));
});
afterAll(() => sim.close());

async function renew(kept: Source): Promise<void> {
  const session = await sim.run(kept.ready());
  await sim.run(session.close());
  await sim.until(() => kept.current !== undefined && kept.current !== session);
}

async function reconnect(kept: Source): Promise<void> {
  const session = await sim.run(kept.ready());
  sim.crash(2);
  await sim.until(() => session.state === 'suspended');
  sim.restart(2);
  await sim.settled();
  await sim.run(session.ready());
}

/** Settles like `work`, or fails after a minute of simulated time. */
async function finished(work: Promise<unknown>): Promise<unknown> {
  let isOver = false;
  const over = (): void => void (isOver = true);
  work.then(over, over);
  await sim.until(() => isOver);
  return work;
}

it('has a row for every recipe', () => {
  const exported = Object.entries(recipes).filter(([, value]) => typeof value === 'function');
  expect([...Object.keys(USES), ...OTHERS].sort()).toEqual(exported.map(([name]) => name).sort());
});

describe.each(Object.entries(USES))('%s', (name, use) => {
  const path = `/${name}/below/recipe`;

  it('gives every znode the default ACL, also after a lost connection and in later sessions', async () => {
    created.clear();
    await finished(use(local, remote, path, clock));
    await reconnect(remote);
    await finished(use(remote, local, path, clock));
    for (const kept of [local, remote]) await renew(kept);
    await finished(use(local, remote, path, clock));
    expect([...created.keys()]).toContain(`/${name}`);
    expect(Object.fromEntries(created)).toEqual(Object.fromEntries([...created.keys()].map((at) => [at, SHOP])));
  });

  it('refuses a client without the identity at once', async () => {
    for (const stranger of strangers) {
      await sim.run(async () => (await stranger.ready()).sync());
      created.clear();
      const begun = sim.now;
      await expect(finished(use(stranger, stranger, path, clock))).rejects.toMatchObject({ code: 'NO_AUTH' });
      // Simulated time, and less than the pause before any retry.
      expect([sim.now - begun < 1000, [...created.keys()]]).toEqual([true, []]);
    }
  });
});
