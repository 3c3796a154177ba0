import { afterEach, describe, expect, it } from 'vitest';
import type { EnsembleNode, Session } from 'zab-ensemble';
import { int, Queue, SharedMap } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';

const HOUR = 3_600_000;
const ttl = 10_000;

let sim: Simulator;

afterEach(() => sim.close());

/** Simulated machines start with clocks that are minutes apart, so this sets them right. */
function create(ensemble = {}): void {
  sim = createSimulation({ seed: 3, ensemble });
  for (const id of sim.servers) sim.machine(id).jumpWall(sim.clock.wall() - sim.machine(id).clock.wall());
}

async function begin(): Promise<void> {
  create();
  await sim.start();
}

const open = (source: EnsembleNode | Session): Promise<SharedMap<number>> =>
  sim.run(SharedMap.open(source, '/map', { codec: int }));
const follower = (): number => sim.servers.find((id) => id !== sim.leader)!;
const isStored = (key: string): boolean => sim.node(sim.leader!).tree.exists(`/map/${key}`) !== undefined;

/** The clock of this client starts right and never steps, so nothing prompts it to read the time again. */
function remote(): Promise<Session> {
  const client = sim.client('remote');
  client.machine.jumpWall(sim.clock.wall() - client.machine.clock.wall());
  return sim.run(client.connect());
}

function stepAll(ms: number): void {
  for (const id of sim.servers) sim.machine(id).jumpWall(ms);
}

/** Requires every map to show the key at each step of the simulation until `end`. */
async function expectShown(maps: SharedMap<number>[], key: string, end: number): Promise<void> {
  await sim.run(Promise.all(maps.map((map) => map.isCurrent && map.sync())));
  let isOver = false;
  sim.clock.setTimer(end - sim.now, () => (isOver = true));
  await sim.until(() => isOver || maps.some((map) => !map.has(key) || map.size !== [...map].length));
  expect(isOver).toBe(true);
}

describe.each([-HOUR, -300, 300, HOUR])('after all clocks step by %i ms', (step) => {
  it('a new key lasts for its ttl in every map', async () => {
    await begin();
    const maps = [await open(await remote()), await open(sim.node(follower()))];
    await sim.run(maps[0].set('old', 1, { ttl: 3 * HOUR }));
    maps.push(await open(sim.node(sim.leader!)));
    stepAll(step);
    await sim.advance(3000);
    maps.push(await open(await sim.openSession(1)));
    const end = sim.now + ttl;
    const hit = (map: SharedMap<number>) => map.update('new', (n = 0) => n + 1, { ttl, keepTtl: true });
    for (const [i, map] of maps.entries()) expect(await sim.run(hit(map))).toBe(i + 1);
    expect((await sim.run(maps[0].transaction((tx) => tx.ttlOf('new'))))! / ttl).toBeCloseTo(1, 1);
    await expectShown(maps, 'new', end - 2);
    await sim.advance(100);
    expect(maps.map((map) => [...map.keys()])).toEqual(maps.map(() => ['old']));
    await sim.until(() => !isStored('new'), 1000);
  });

  it("an existing key is deleted by the ensemble's time", async () => {
    await begin();
    const map = await open(sim.node(follower()));
    const end = sim.now + Math.max(0, ttl - step);
    await sim.run(map.set('old', 1, { ttl }));
    stepAll(step);
    if (step < ttl) await expectShown([map], 'old', Math.min(end, sim.now + ttl) - 100);
    if (step > -HOUR) await sim.until(() => !isStored('old'), end - sim.now + 5000);
    else await sim.advance(2000);
    expect(isStored('old')).toBe(sim.now < end);
  });

  it('an id is kept for keepId', async () => {
    await begin();
    const queue = new Queue(await remote(), '/queue', { codec: int });
    await sim.run(queue.put(0, { delay: 3 * HOUR }));
    stepAll(step);
    await sim.advance(3000);
    await sim.run(queue.put(1, { id: 'a', keepId: 2000 }).then(() => queue.run(() => {})));
    await sim.advance(1800);
    expect(await sim.run(queue.put(2, { id: 'a' }))).toBe(false);
    await sim.advance(200);
    expect(await sim.run(queue.put(3, { id: 'a' }))).toBe(true);
  });

  it('a consumer that has not noticed keeps a new delay', async () => {
    await begin();
    const consumer = new Queue(await remote(), '/queue', { codec: int });
    await sim.run(consumer.put(0, { delay: 3 * HOUR }));
    stepAll(step);
    await sim.advance(3000);
    const end = sim.now + ttl;
    await sim.run(new Queue(sim.node(1).session, '/queue', { codec: int }).put(1, { delay: ttl }));
    await sim.run(consumer.take());
    expect(Math.abs(sim.now - end)).toBeLessThan(1000);
  });
});

describe.each([-HOUR, -300])('a set-back by %i ms', (step) => {
  it('right before a write lets only one trySet win', async () => {
    await begin();
    const maps = [await open(await remote()), await open(sim.node(1))];
    await sim.run(maps[0].set('old', 1, { ttl }));
    stepAll(step);
    for (const key of 'abc') {
      const wins = await sim.run(Promise.all(maps.map((map) => map.trySet(key, 1, undefined, { ttl: 250 }))));
      expect(wins.sort()).toEqual([false, true]);
    }
  });

  it('leaves a new key its ttl on a node that is then cut off', async () => {
    await begin();
    const id = follower();
    const map = await open(sim.node(id));
    await sim.run(map.set('old', 1, { ttl: HOUR }));
    stepAll(step);
    await sim.advance(3000);
    await sim.run(map.set('new', 1, { ttl }));
    sim.isolate(id);
    await sim.advance(ttl - 100);
    expect([map.get('new'), map.size]).toEqual([1, 2]);
    await sim.advance(101);
    expect([map.get('new'), map.size]).toEqual([undefined, 1]);
  });
});

describe.each([1, 2])('two voters start, and the clock of server %i is wrong', (wrong) => {
  async function startTwo(skew: number): Promise<SharedMap<number>> {
    sim.machine(wrong).jumpWall(skew);
    for (const id of [1, 2]) sim.restart(id);
    await sim.until(() => [1, 2].every((id) => sim.leader !== undefined && sim.serves(id, sim.leader)));
    return open(sim.node(1));
  }

  it.each([
    { skew: -HOUR, outage: 0, keys: ['new', 'old'], warning: 'behind the last transaction' },
    { skew: HOUR, outage: 0, keys: ['new', 'old'], warning: 'the earlier one counts' },
    { skew: HOUR, outage: 2 * HOUR, keys: ['new', 'old'], warning: 'the earlier one counts' },
    // The servers cannot distinguish this case from the previous one.
    { skew: -HOUR, outage: 2 * HOUR, keys: ['old'], warning: 'ends early by that difference' },
  ])('by $skew ms after an outage of $outage ms', async ({ skew, outage, keys, warning }) => {
    await begin();
    await sim.run((await open(sim.node(1))).set('old', 1, { ttl: outage + HOUR / 2 }));
    await sim.advance(100);
    for (const id of sim.servers) sim.crash(id);
    stepAll(outage);
    await sim.run((await startTwo(skew)).set('new', 1, { ttl: HOUR / 2 }));
    expect([sim.leader, sim.story(1000)]).toEqual([2, expect.stringContaining(warning)]);
    sim.restart(3);
    await sim.advance(5000);
    expect([...(await open(sim.node(3))).keys()].sort()).toEqual(keys);
  });

  it.each([-HOUR, HOUR])('by %i ms in a new ensemble', async (skew) => {
    create({ autocreate: true });
    await sim.run((await startTwo(skew)).set('new', 1, { ttl: HOUR / 2 }));
    expect(sim.story(1000)).toContain('nothing is stored yet');
    sim.restart(3);
    await sim.advance(5000);
    expect((await open(sim.node(3))).get('new')).toBe(1);
  });
});
