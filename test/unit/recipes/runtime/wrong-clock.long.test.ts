import { afterEach, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Queue, Schedule, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const HOUR = 3_600_000;
const DELAY = 20_000;

let sim: Simulator;
let leader: number;
let followers: number[];
/** The correct wall clock, minus the time of the simulation. */
let epoch: number;

const now = (): number => sim.now + epoch;

async function begin(): Promise<void> {
  sim = createSimulation({ seed: 3 });
  epoch = sim.machine(1).clock.wall() - sim.now;
  for (const id of sim.servers) sim.machine(id).jumpWall(Math.round(now() - sim.machine(id).clock.wall()));
  await sim.start();
  leader = sim.leader as number;
  followers = sim.servers.filter((id) => id !== leader);
}

afterEach(() => sim.close());

/** How far the time of a new transaction is off, in whole seconds. */
async function errorOfStamp(session: Session): Promise<number> {
  const { mtime } = await sim.run(session.setData('/', ''));
  return Math.abs(Math.round((mtime - now()) / 1000));
}

describe.each([2 * HOUR, -2 * HOUR])('a clock that steps by %i ms', (step) => {
  it.each(['leader', 'follower'])('on the %s makes nothing early and nothing late', async (role) => {
    await begin();
    const wrong = role === 'leader' ? leader : followers[0];
    const ids = [wrong, followers[1]];
    const sessions = [await sim.openSession(wrong), await sim.openSession(followers[1])];
    const maps = await sim.run(
      Promise.all(sessions.map((session) => SharedMap.open(session, '/map', { codec: text }))),
    );
    const queues = sessions.map((session) => new Queue(session, '/queue', { codec: text }));
    const added = new Map<string, number>();
    const [expired, delivered, runs] = [[], [], []] as number[][];
    const add = async (when: string): Promise<void> => {
      for (const i of [0, 1]) {
        const name = `${when} ${ids[i]}`;
        added.set(name, now());
        await sim.run(Promise.all([maps[i].set(name, '', { ttl: DELAY }), queues[i].put(name, { delay: DELAY })]));
      }
    };
    maps[1].on('change', ({ key, value }) => value === undefined && expired.push(now() - added.get(key)! - DELAY));
    const leaving = new AbortController();
    const { signal } = leaving;
    const schedule = new Schedule(sessions[0], '/job', { every: 5000 });
    const running = schedule.run(({ due }) => runs.push(now() - due.getTime()), { signal });
    await add('before');
    await sim.advance(2000);
    sim.machine(wrong).jumpWall(step);
    await add('after');
    // A consumer that starts late cannot go by how long it has seen an element.
    await sim.advance(DELAY / 2);
    while (delivered.length < 4) {
      const delivery = await sim.run(queues[0].take());
      delivered.push(now() - added.get(delivery.value)! - DELAY);
      await sim.run(delivery.done());
    }
    await sim.until(() => expired.length === 4 && runs.length >= 4);
    leaving.abort();
    await sim.run(running);
    const off = (all: number[]): number[] => all.filter((ms) => ms < -2 || ms > 2000);
    expect([off(expired), off(delivered), off(runs)]).toEqual([[], [], []]);
  });

  it('does not release an element early to a client over the network', async () => {
    await begin();
    const client = sim.client('worker');
    client.machine.jumpWall(Math.round(now() - client.machine.clock.wall()) + step);
    const queue = new Queue(await sim.run(client.connect()), '/queue', { codec: text });
    const local = new Queue(await sim.openSession(leader), '/queue', { codec: text });
    for (const [producer, consumer] of [
      [queue, local],
      [local, queue],
    ]) {
      const due = now() + DELAY;
      await sim.run(producer.put('', { delay: DELAY }));
      await sim.advance(DELAY / 2);
      await sim.run((await sim.run(consumer.take())).done());
      expect(Math.abs(now() - due)).toBeLessThan(1000);
    }
  });
});

describe.each([2 * HOUR, -2 * HOUR])('a step of %i ms', (step) => {
  it.each([0, 1])('on survivor %i is outvoted from the first transaction after a failover', async (which) => {
    await begin();
    sim.machine(followers[which]).jumpWall(step);
    await sim.advance(3000);
    const errors: number[] = [];
    sim.crash(leader);
    sim.addProbe({ applied: (_server, { header }) => void errors.push(Math.abs(header.time - now())) });
    await sim.until(() => followers.every((id) => sim.node(id).serving && sim.node(id).leaderId !== leader));
    expect(await errorOfStamp(await sim.openSession(followers[0]))).toBe(0);
    expect(errors.filter((ms) => ms > 1000)).toEqual([]);
  });

  it('is followed if it is the majority', async () => {
    await begin();
    const session = await sim.openSession(leader);
    for (const id of followers) sim.machine(id).jumpWall(step);
    epoch += step;
    await sim.advance(3000);
    expect(await errorOfStamp(session)).toBe(0);
  });
});

it('delivers at once when all clocks step past a delay together', async () => {
  await begin();
  const queue = new Queue(await sim.openSession(leader), '/queue', { codec: text });
  await sim.run(queue.put('', { delay: HOUR }));
  for (const id of sim.servers) sim.machine(id).jumpWall(2 * HOUR);
  const steppedAt = sim.now;
  await sim.run(queue.take());
  expect(sim.now - steppedAt).toBeLessThan(5000);
});

it('does not take late answers for slow clocks', async () => {
  await begin();
  const session = await sim.openSession(leader);
  for (const id of followers) sim.network.slow(id, leader, { latency: { min: 1500, max: 1500 } });
  await sim.advance(8000);
  const sentAt = now();
  expect(Math.abs((await sim.run(session.setData('/', ''))).mtime - sentAt)).toBeLessThan(100);
});

it('names a wrong clock in the log, and no correct one', async () => {
  await begin();
  const skews = (): string[] =>
    sim
      .story(1000)
      .split('\n')
      .filter((line) => line.includes('clock skew'));
  await sim.advance(5000);
  expect(skews()).toEqual([]);
  sim.machine(followers[0]).jumpWall(2 * HOUR);
  await sim.until(() => skews().length > 0);
  expect(skews()).toEqual([expect.stringContaining(`server ${followers[0]} is 7200 s ahead`)]);
});
