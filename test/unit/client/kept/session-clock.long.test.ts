import { expect, test } from 'vitest';
import { keepSession, Lock, Schedule, ServiceDiscovery } from '../../../../src/recipes/index.ts';
import { createSimulation } from '../../../../src/testing/index.ts';

/* The recipes are created outside the simulated processes, so only their session leads them to the simulated clock. */

const SOURCES = {
  'an in-process session': (sim) => sim.openSession(1),
  'a network session': (sim) => sim.connect(),
  'a kept session that is not open yet': (sim) => keepSession(() => sim.connect()),
};

async function started(seed = 1) {
  const sim = createSimulation({ seed });
  await sim.start();
  return sim;
}

test.each(Object.entries(SOURCES))('a schedule on %s follows the simulated clock', async (_, open) => {
  using sim = await started();
  const due = [];
  void new Schedule(await open(sim), '/job', { every: 10_000 }).run((job) => void due.push(job.due.toISOString()));
  await sim.until(() => due.length === 3);
  expect(due[0]).toMatch(/^2020-01-01/);
  expect(Date.parse(due[2]) - Date.parse(due[0])).toBe(20_000);
});

test.each(Object.entries(SOURCES))('a timeout on %s takes simulated time', async (_, open) => {
  using sim = await started();
  await sim.run(new Lock(await sim.openSession(2), '/lock').acquire());
  const source = await open(sim);
  const began = sim.now;
  const waiting = new Lock(source, '/lock').acquire({ timeout: 100_000 });
  await expect(sim.run(waiting)).rejects.toMatchObject({ code: 'OPERATION_TIMEOUT' });
  expect((sim.now - began) / 100_000).toBeCloseTo(1, 1);
});

test.each(Object.entries(SOURCES))('load balancing on %s follows the seed', async (_, open) => {
  async function choices(seed) {
    using sim = await started(seed);
    const discovery = new ServiceDiscovery(await open(sim), '/services');
    for (const id of ['a', 'b', 'c']) discovery.register({ name: 'web', id });
    const web = discovery.instancesOf('web', 'random');
    await sim.run(web.when((instances) => instances.length === 3));
    return Array.from({ length: 30 }, () => web.choose().id).join('');
  }
  const chosen = await choices(1);
  expect(await choices(1)).toBe(chosen);
  expect(await choices(2)).not.toBe(chosen);
});

test('a kept session in a program backs off in simulated time before its first session', async () => {
  using sim = createSimulation({ seed: 1 });
  const attempts = [];
  const open = async () => {
    attempts.push(Math.round(sim.now));
    throw new Error('no server');
  };
  sim.client().spawn(() => keepSession(open, { backoff: { min: 1000 } }));
  await sim.advance(5000);
  expect(attempts).toEqual([0, 1000, 3000]);
});
