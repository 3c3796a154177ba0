import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import type { SharedOptions } from '../../../src/testing/simulation-options.ts';
import { createSimulation, type Simulator } from '../../../src/testing/simulator.ts';
import { begin, bringLedBy3, create, names } from './kit.ts';

const TICK = 100;
/** Half of initLimit. */
const OVERDUE = 5 * TICK;

async function ledBy3(ensemble: SharedOptions = {}): Promise<Simulator> {
  const sim = createSimulation({
    seed: 1,
    story: 10_000,
    ensemble: { tickTime: TICK, syncLimit: 10, autocreate: true, ...ensemble },
  });
  await bringLedBy3(sim);
  return sim;
}

const told = (sim: Simulator): string => sim.story(10_000);

test.each(['fast', 'basic'] as const)(
  'a follower with a hung disk serves, sits out a %s election and returns',
  async (election) => {
    const sim = await ledBy3({ election });
    sim.disk(2).hang();
    const session = await sim.openSession(2);
    await sim.advance(2 * OVERDUE);
    await create(session, '/a');
    expect(told(sim)).toMatch(/server 2 +warn: the disk is stalled: a log write has not completed after \d+ ms/);
    expect(sim.node(2).metrics().overdueWrite).toBeGreaterThan(OVERDUE);

    // Server 2 has the longest history in memory.
    sim.partition([3], [1]);
    begin(session, '/b');
    await sim.advance(TICK);
    sim.crash(3, { power: true });
    sim.heal();
    sim.restart(3);
    await sim.until(
      () => sim.leader !== undefined && sim.serves(1, sim.leader) && sim.serves(3, sim.leader),
      20 * TICK,
    );
    expect(sim.node(2).role).toBe('looking');

    sim.disk(2).resume();
    await finale(sim);
    expect(sim.node(2).metrics().overdueWrite).toBe(0);
    expect(told(sim)).toContain('the overdue write has completed');
  },
);

test('a server whose disk hangs only at the epoch that it has won steps down before initLimit', async () => {
  const sim = createSimulation({ seed: 1, servers: 5, ensemble: { tickTime: TICK, initLimit: 100 } });
  await sim.start();
  const [winner] = sim.servers.filter((id) => id !== sim.leader).slice(-1);
  sim.disk(winner).hang();
  sim.crash(sim.leader!);
  await sim.until(() => sim.leader !== undefined, 15 * TICK);
  expect(sim.story(1000)).toMatch(new RegExp(`server ${winner} +warn: stopped leading: a disk write is overdue`));
});

test('a leader with a hung disk commits through its followers, and then steps down', async () => {
  const sim = await ledBy3();
  sim.disk(3).hang();
  await create(await sim.openSession(1), '/a');
  await sim.until(() => sim.leader === 2, 3 * OVERDUE);
  expect(names(sim, 2)).toEqual(['a']);
});

test.each([1, 2, 3])('%i servers whose disks all hang keep their leader and their write', async (servers) => {
  const sim = createSimulation({ seed: 1, servers, ensemble: { tickTime: TICK } });
  await sim.start();
  const session = await sim.openSession(1);
  const { epoch } = sim.node(1);
  for (const id of sim.servers) sim.disk(id).hang();
  const created = session.create('/a', '');
  await sim.advance(10 * OVERDUE);
  for (const id of sim.servers) sim.disk(id).resume();
  await created;
  expect(sim.node(1).epoch).toBe(epoch);
});

test('a follower leaves when more than maxLearnerBacklog waits for its hung disk', async () => {
  const sim = await ledBy3({ maxLearnerBacklog: 20_000 });
  const session = await sim.openSession(3);
  sim.disk(1).hang();
  for (let i = 0; i < 30; i++) await session.create(`/n${i}`, 'x'.repeat(1000));
  await sim.until(() => !sim.node(1).serving, 2 * OVERDUE);
  sim.disk(1).resume();
  await finale(sim);
});

test.each([
  ['follower', 1],
  ['leader', 3],
])('a %s with a hung disk leaves within two ticks when the others commit too much', async (_role, hung) => {
  const sim = await ledBy3({ maxLearnerBacklog: 1 << 20, syncLimit: 100, initLimit: 200 });
  const session = await sim.openSession(2);
  await create(session, '/a');
  sim.disk(hung).hang();
  const write = async (megabytes: number) => {
    for (let i = 0; i < 2 * megabytes; i++) await session.setData('/a', new Uint8Array(1 << 19)).catch(() => {});
  };
  // So much may be uncommitted, which is no reason to leave.
  await write(6);
  await sim.advance(5 * TICK);
  expect(sim.node(hung).serving).toBe(true);
  await write(2);
  await sim.until(() => !sim.node(hung).serving, 2 * TICK);
  await sim.advance(10 * TICK);
  expect([sim.node(hung).role, sim.node(2).serving]).toEqual(['looking', true]);
  sim.disk(hung).resume();
  await finale(sim);
});

test('a hung snapshot is reported, and deposes no leader', async () => {
  const sim = await ledBy3({ snapCount: 4 });
  sim.disk(3).hang(/tmp\./);
  const session = await sim.openSession(3);
  await create(session, '/a', '/b', '/c', '/d');
  await sim.advance(4 * OVERDUE);
  expect(told(sim)).toContain('a snapshot write has not completed');
  expect(sim.node(3).metrics().overdueWrite).toBeGreaterThan(OVERDUE);
  expect(sim.leader).toBe(3);
});

test('stop completes although the disk hangs, and the lock outlasts the write', async () => {
  const sim = await ledBy3();
  sim.disk(1).hang(/^write/);
  await create(await sim.openSession(3), '/a');
  const since = sim.now;
  await sim.stop(1, { node: true });
  expect(sim.now - since).toBeCloseTo(5000);
  const isLocked = (): Promise<boolean> =>
    sim.run(
      new Promise((resolve) => {
        sim
          .disk(1)
          .lock('/data/zab-ensemble.lock', (error, unlock) =>
            error === null ? unlock?.(() => resolve(false)) : resolve(true),
          );
      }),
    );
  expect(await isLocked()).toBe(true);
  sim.disk(1).resume();
  await sim.advance(TICK);
  expect(await isLocked()).toBe(false);
  sim.restart(1);
  await finale(sim);
});
