import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { Queue, Schedule, SharedMap, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { sample } from '../../../support/thorough.ts';
import { ACTIVITIES, type Activity, aborted, type Part } from '../support/activities.ts';
import { Meter } from '../support/meter.ts';
import { numbered } from '../support/queue-bed.ts';

const MINUTE = 60_000;
const DAY = 86_400_000;

let sim: Simulator;

beforeEach(async () => {
  sim = createSimulation({ seed: 5, servers: 1 });
  await sim.start();
});
afterEach(() => sim.close());

const workerAfter =
  (delayed: number): Activity =>
  async ({ source, path, clock, signal }) => {
    const queue = new Queue(source, path, { codec: text, clock });
    if (delayed > 0) await queue.putAll(numbered(delayed), { delay: DAY });
    await queue.work(() => {}, { signal });
  };

/** The recipes that wait for a time, or that could poll. */
const WAITING: Readonly<Record<string, Activity>> = {
  'a worker on an empty queue': workerAfter(0),
  'a worker with a job for tomorrow': workerAfter(1),
  'a worker with many jobs for tomorrow': workerAfter(40),
  'a producer on a full queue': async ({ source, path, clock, signal }) => {
    const queue = new Queue(source, path, { codec: text, clock, limit: 1 });
    for (;;) await queue.put('', { signal });
  },
  'a map with a key that expires tomorrow': async ({ source, path, clock, signal }) => {
    await using map = await SharedMap.open(source, path, { codec: text, clock });
    await map.set('key', '', { ttl: DAY });
    await aborted(signal);
  },
  Schedule: ({ source, path, clock, signal }) =>
    new Schedule(source, path, { every: 1000 * DAY, clock }).run(() => {}, { signal }),
};

/** Three sessions that all run the same recipes. */
async function fleetOf(activity: Activity) {
  const meters: Meter[] = [];
  const errors: unknown[] = [];
  const { signal } = new AbortController();
  const work: Part['work'] = async (_, hold) => void (await Promise.race([aborted(signal), aborted(hold.signal)]));
  for (let i = 0; i < 3; i++)
    meters.push(new Meter(await sim.openSession(1, { timeout: 40_000 }), sim.machine(1).clock));
  const add = (name: string): void => {
    for (const [i, { session, clock }] of meters.entries()) {
      const part = { source: session as never, clock, label: `${i}`, path: `/${name}`, signal, work };
      activity(part).catch((error: unknown) => errors.push(error));
    }
  };
  return { meters, errors, add };
}

it.each(sample(Object.entries({ ...ACTIVITIES, ...WAITING }), 4))(
  'the idle cost of %s does not grow with their number',
  async (name, activity) => {
    const { meters, errors, add } = await fleetOf(activity);
    const total = (): number => meters.reduce((sum, { timers, requests }) => sum + timers + requests, 0);
    const [settling, period] = name in WAITING ? [6 * MINUTE, 11 * MINUTE] : [MINUTE / 4, 2 * MINUTE];
    const costAfterAdding = async (names: string[]): Promise<number> => {
      for (const one of names) add(one);
      await sim.advance(settling);
      const before = total();
      await sim.advance(period);
      return total() - before;
    };
    const few = await costAfterAdding(numbered(10).map((i) => `first-${i}`));
    const many = await costAfterAdding(numbered(40));
    // One timer or request of each further recipe exceeds this.
    expect(many - few).toBeLessThan(40);
    // Only the session that has created the znode can hold it.
    if (name !== 'holdZnode') expect(errors).toEqual([]);
  },
);

describe.each(Object.entries(WAITING))('%s', (_, activity) => {
  it.each(['stop', 'shutdown'] as const)('leaves no timer after the %s of its node', async (how) => {
    const { meters, add } = await fleetOf(activity);
    add('one');
    await sim.advance(2 * MINUTE);
    await sim.run(sim.node(1)[how]());
    await sim.advance(5000);
    expect(meters.map(({ pending }) => pending.size)).toEqual([0, 0, 0]);
  });
});
