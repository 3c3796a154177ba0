import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { type MultiOperation, type Session, ZabError } from 'zab-ensemble';
import { type Hold, Semaphore } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { latestTree } from '../../../support/latest-tree.ts';
import { replaced } from '../support/old-server.ts';

const WAY = 10;

let sim: Simulator;
let followers: number[];
beforeEach(async () => {
  sim = createSimulation({ seed: 3, latency: [WAY, WAY], diskLatency: [0.01, 0.01] });
  await sim.start();
  followers = sim.servers.filter((id) => id !== sim.leader);
});
afterEach(() => sim.close());

const times = <T>(length: number, make: (n: number) => T): T[] => Array.from({ length }, (_, n) => make(n));
const count = (path: string): number => latestTree(sim).getChildren(path)?.length ?? 0;
const open = (n = 0): Promise<Session> => sim.openSession(followers[n]);

describe.each([
  ['curator', '/s/leases', '/s/locks'],
  ['kazoo', '/s', '/s-__lock__'],
] as const)('a free permit in the layout of %s', (layout, permits, tickets) => {
  const of = (session: Session, limit: number): Semaphore => new Semaphore(session, '/s', limit, { layout });

  it('takes one transaction, and 150 take one round trip together', async () => {
    const semaphore = of(await open(), 200);
    await sim.run(semaphore.run(() => {}));
    const [before, start] = [latestTree(sim).lastZxid, sim.now];
    const holds = await sim.run(Promise.all(times(150, () => semaphore.acquire())));
    expect(latestTree(sim).lastZxid.subtract(before).toNumber()).toBe(150);
    expect(Math.round((sim.now - start) / WAY)).toBe(2);
    expect(holds.every(({ token }, i) => i === 0 || token.gt(holds[i - 1].token))).toBe(true);
  });

  it('goes to as many calls of a burst as the limit allows, and the others queue in order', async () => {
    const semaphores = [of(await open(0), 100), of(await open(1), 100)];
    await sim.run(semaphores[0].run(() => {}));
    const granted: [number, Hold][] = [];
    const calls = times(150, (n) => semaphores[n % 2].acquire().then((hold) => granted.push([n, hold])));
    await sim.advance(3 * WAY);
    expect(granted).toHaveLength(100);
    await sim.advance(100 * WAY);
    expect([granted.length, count(permits), count(tickets)]).toEqual([100, 100, 50]);
    await sim.run(Promise.all([...granted.map(([, hold]) => hold.release()), ...calls]));
    for (const side of [0, 1])
      expect(granted.map(([n]) => n).filter((n) => n % 2 === side)).toEqual(times(75, (n) => 2 * n + side));
  });

  it('is not delayed by a waiter that has died, and leaves a permit for it', async () => {
    const [dying, semaphore] = [of(await open(0), 3), of(await open(1), 3)];
    const holds = await sim.run(Promise.all(times(3, () => semaphore.acquire())));
    dying.acquire().catch(() => {});
    await sim.until(() => count(tickets) === 1);
    sim.crash(followers[0]);
    await sim.run(Promise.all(holds.map((hold) => hold.release())));
    const start = sim.now;
    expect(await sim.run(Promise.all(times(2, () => semaphore.tryAcquire())))).not.toContain(undefined);
    expect(Math.round((sim.now - start) / WAY)).toBe(2);
    semaphore.acquire().catch(() => {});
    await sim.until(() => count(tickets) === 2);
    expect(count(permits)).toBe(2);
  });

  it('is not taken from a waiter that has counted it and has not created it yet', async () => {
    const [session, other] = [await open(0), of(await open(1), 1)];
    const [reached, resume] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const multi = async (operations: MultiOperation[]) => {
      if (!operations.some(({ type }) => type === 'delete')) return session.multi(operations);
      reached.resolve();
      return resume.promise.then(() => session.multi(operations));
    };
    const hold = await sim.run(other.acquire());
    const waiter = of(replaced(session, { multi }), 1).acquire();
    await sim.until(() => count(tickets) === 1);
    await sim.run(Promise.all([hold.release(), reached.promise]));
    // This client has looked before the waiter had a ticket.
    const late = await open(1);
    let looks = 2;
    const exists = (path: string) => (looks-- > 0 ? Promise.resolve(null) : late.exists(path));
    const overtaking = of(replaced(late, { exists }), 1).acquire({ timeout: 50 * WAY });
    await expect(sim.run(overtaking)).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
    resume.resolve();
    await sim.run(waiter);
    expect(count(permits)).toBe(1);
  });
});

it.each([1, 3])('tokens increase in the order of the grants, with a limit of %i', async (limit) => {
  const tokens: Hold['token'][] = [];
  const session = await open();
  const task = async (n: number): Promise<void> => {
    for (let round = 0; round < 10; round++) {
      await new Semaphore(session, '/s', limit).run(({ token }) => void tokens.push(token));
      await new Promise((resolve) => sim.clock.setTimer((n * 37 + round * 11) % 90, resolve));
    }
  };
  await sim.run(Promise.all(times(5, task)));
  expect(tokens.filter((token, i) => i > 0 && token.lte(tokens[i - 1]))).toEqual([]);
});

it('tryAcquire gets a permit whose release its server has not applied yet', async () => {
  const [holder, trying] = [await open(), await sim.openSession(sim.leader!)];
  const hold = await sim.run(new Semaphore(holder, '/s', 1).acquire());
  await sim.advance(5 * WAY);
  await sim.run(hold.release());
  expect(sim.treeOf(sim.leader!).getChildren('/s/leases')).toHaveLength(1);
  expect(await sim.run(new Semaphore(trying, '/s', 1).tryAcquire())).toBeDefined();
});

it('calls that keep trying neither starve a waiter nor write while all permits are taken', async () => {
  const [waiting, trying] = [new Semaphore(await open(0), '/s', 1), new Semaphore(await open(1), '/s', 1)];
  const hold = await sim.run(trying.acquire());
  const waiter = waiting.acquire();
  await sim.advance(10 * WAY);
  const before = latestTree(sim).lastZxid;
  for (let i = 0; i < 20; i++) expect(await sim.run(trying.tryAcquire())).toBeUndefined();
  expect(latestTree(sim).lastZxid).toEqual(before);
  await sim.run(hold.release());
  expect(await sim.run(Promise.all(times(20, () => trying.tryAcquire())))).toEqual(times(20, () => undefined));
  await sim.run(waiter);
});

it.each([
  ['request', false],
  ['reply', true],
])('a permit whose %s is lost is created once', async (_, isApplied) => {
  const session = await open();
  await sim.run(new Semaphore(session, '/s', 2).acquire());
  let isFirst = true;
  const create = async (...args: Parameters<Session['create']>) => {
    if (!isFirst) return session.create(...args);
    isFirst = false;
    if (isApplied) await session.create(...args);
    throw new ZabError('CONNECTION_LOSS', 'it is lost', 'unknown');
  };
  await sim.run(new Semaphore(replaced(session, { create }), '/s', 2).acquire());
  expect([isFirst, count('/s/leases'), count('/s/locks')]).toEqual([false, 2, 0]);
});

it('a call that times out while its permit is in flight leaves none', async () => {
  const semaphore = new Semaphore(await open(), '/s', 2);
  await expect(sim.run(semaphore.acquire({ timeout: WAY }))).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  await sim.until(() => count('/s/leases') === 1);
  await sim.until(() => count('/s/leases') === 0, 20 * WAY);
});
