import { describe, expect, onTestFinished, test } from 'vitest';
import type { SimulationOptions } from '../../../src/testing/simulation-options.ts';
import { createSimulation, type Simulator } from '../../../src/testing/simulator.ts';
import { seedCount, some } from '../../support/thorough.ts';

/* Warnings are printed by default. What an operator does on purpose causes none, and a failure causes one. */

const MINUTE = 62_000;

function simulation(options: SimulationOptions): Simulator {
  // With simulated globals, the wall clocks of static members agree.
  const sim = createSimulation({ story: 100_000, simulateGlobals: !options.fleet, ...options });
  onTestFinished(() => sim.close());
  return sim;
}

const warningsOf = (sim: Simulator): string[] =>
  sim.story(Number.POSITIVE_INFINITY).match(/(?<=\b(?:warn|error): ).*/g) ?? [];

async function healthy(sim: Simulator): Promise<void> {
  await sim.settled();
  if (sim.fleet !== undefined) await sim.run(sim.fleet.restored());
}

async function startApart(sim: Simulator): Promise<void> {
  for (const id of sim.chance.shuffle([...sim.servers])) {
    sim.restart(id);
    await sim.advance(3500 / Math.max(1, sim.servers.length - 1));
  }
  await healthy(sim);
}

async function restartEach(sim: Simulator): Promise<void> {
  for (const id of sim.servers) {
    await sim.shutdown(id);
    await sim.advance(sim.chance.pick([200, 3000, 40_000]));
    sim.restart(id);
    await healthy(sim);
  }
}

async function stopAll(sim: Simulator): Promise<void> {
  const stopped = [];
  for (const id of sim.servers) {
    stopped.push(sim.shutdown(id));
    await sim.advance(sim.chance.below(20));
  }
  await sim.run(Promise.all(stopped));
}

async function add(sim: Simulator, count: number): Promise<void> {
  for (let i = 0; i < count; i++) sim.addServer();
  await healthy(sim);
}

const retire = (sim: Simulator, ids: readonly number[]): Promise<unknown> =>
  sim.run(Promise.all(ids.map((id) => sim.shutdown(id).then(() => sim.removeServer(id)))));

const SEEDS = Array.from({ length: seedCount(2, 12) }, (_, i) => i + 1);

describe.each(SEEDS)('no warning is logged, seed %i', (seed) => {
  const varied = {
    seed,
    latency: [0.1, seed % 3 === 0 ? 20 : 2],
    threadLatency: seed % 2 === 1 ? [0.05, 1] : undefined,
  } as const;

  test.each(
    some(
      [[3, 3]],
      [
        [5, 3],
        [5, 5],
      ],
    ),
  )('in the life of a fleet of %i with %i voters', async (servers, voters) => {
    const sim = simulation({ ...varied, servers, fleet: { voters } });
    await startApart(sim);
    await restartEach(sim);
    for (const id of sim.servers) {
      await add(sim, 1);
      await retire(sim, [id]);
    }
    for (const id of sim.servers) {
      await retire(sim, [id]);
      await sim.advance(3000);
      await add(sim, 1);
    }
    const blue = sim.servers;
    await add(sim, servers);
    await retire(sim, blue);
    await sim.advance(MINUTE);
    await stopAll(sim);
    await startApart(sim);
    await sim.advance(MINUTE);
    expect(warningsOf(sim)).toEqual([]);
  });

  test.each([
    [1, 0],
    [3, 1],
    [5, 0],
  ])('in the life of %i static voters and %i observers', async (servers, observers) => {
    const sim = simulation({ ...varied, servers, observers });
    await startApart(sim);
    await restartEach(sim);
    await stopAll(sim);
    await startApart(sim);
    await sim.advance(MINUTE);
    expect(warningsOf(sim)).toEqual([]);
  });
});

describe('a warning names', () => {
  const FAULTS = {
    crashed: (sim: Simulator, id: number) => sim.crash(id),
    'lost its power': (sim: Simulator, id: number) => sim.crash(id, { power: true }),
    'been cut off': (sim: Simulator, id: number) => sim.isolate(id),
  };
  const cases = (roles: readonly string[]) =>
    roles.flatMap((role) => Object.keys(FAULTS).map((fault) => [role, fault as keyof typeof FAULTS] as const));

  async function failing(options: Omit<SimulationOptions, 'seed'>, role: string, fault: keyof typeof FAULTS) {
    const sim = simulation({ seed: 1, ...options });
    await sim.start();
    await healthy(sim);
    await sim.advance(2000);
    const id = sim.servers.find((one) => sim.node(one).role === role)!;
    FAULTS[fault](sim, id);
    return { sim, id };
  }

  test.each(cases(['leading', 'following', 'observing']))('an instance that was %s and has %s', async (role, fault) => {
    const { sim, id } = await failing({ fleet: true, servers: 4 }, role, fault);
    await sim.advance(5000);
    const named = `^autopilot: server ${id} at [\\d.]+:2880 is down or late|^stopped following: no message .*\\(server ${id}\\)`;
    expect(warningsOf(sim)).toContainEqual(expect.stringMatching(named));
  });

  test.each(cases(['leading', 'following', 'observing']))(
    'a static member that was %s and has %s',
    async (role, fault) => {
      const { sim, id } = await failing({ observers: 1 }, role, fault);
      await sim.advance(2 * MINUTE);
      expect(warningsOf(sim)).toContainEqual(
        expect.stringMatching(`^Cannot open channel to ${id} at election address`),
      );
    },
  );

  test('an instance that has announced its shutdown, but does not return', async () => {
    const sim = simulation({ seed: 1, fleet: true });
    await sim.start();
    await sim.shutdown(2);
    await sim.advance(MINUTE);
    expect(warningsOf(sim)).toContainEqual(expect.stringMatching('^Cannot open channel to 2 at .*ECONNREFUSED'));
  });

  test('a static member that never answers at its address', async () => {
    const sim = simulation({ seed: 1 });
    for (const id of [1, 2]) sim.restart(id);
    await sim.advance(MINUTE);
    expect(warningsOf(sim)).toContainEqual(expect.stringMatching('^Cannot open channel to 3 at .* server3:3888'));
  });

  test('a leader whose quorum port is blocked', async () => {
    const sim = simulation({ seed: 1, fleet: true });
    await sim.start();
    const leader = sim.leader!;
    sim.network.block(leader, 2881);
    await sim.advance(5000);
    expect(warningsOf(sim)).toContainEqual(expect.stringMatching(`cannot reach the leader: .*\\(server ${leader}\\)`));
  });

  test('an instance with another secret', async () => {
    const sim = simulation({ seed: 1, fleet: true });
    await sim.start();
    sim.fleet!.settings = { ...sim.fleet!.settings, secret: 'another' };
    sim.addServer();
    await sim.advance(1000);
    expect(warningsOf(sim)).toContainEqual(expect.stringMatching('^refused a connection .*different name or secret'));
  });
});
