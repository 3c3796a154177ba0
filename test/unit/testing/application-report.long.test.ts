import { expect, onTestFinished, test, vi } from 'vitest';
import { json, keepSession, Lock, Queue, Schedule, SharedMap } from 'zab-ensemble/recipes';
import { Chance, createSimulation, type ExploreOptions, explore, type Scenario, Violation } from 'zab-ensemble/testing';
import { drawFleetFaults, fleetDuration } from '../../../src/testing/fleet/default-faults.ts';

async function failureOf(scenario: Scenario, options?: Partial<ExploreOptions>) {
  const lines: string[] = [];
  const print = (line: string) => lines.push(line);
  const error = await explore({
    seeds: 1,
    faults: false,
    shrinkRuns: 0,
    player: false,
    print,
    scenario,
    ...options,
  }).catch((thrown) => thrown);
  return { error, printed: lines.join('\n') };
}

test('a report names the writer and the key, and the error serialises without the run', async () => {
  const { error, printed } = await failureOf(async (sim) => {
    const map = await SharedMap.open(await sim.connect(), '/map', { codec: json() });
    await map.transaction((tx) => tx.set('a/b', tx.has('absent')));
    await (await sim.openSession(2)).create('/plain', 'x');
    throw new Error('wrong');
  });
  expect(printed).toMatch(/client 1 {2}sets key "a\/b" of \/map to false\n.*server 2 {2}creates \/plain with x\n/);
  expect(printed).not.toMatch(/absent|\/\.map/);
  expect(Object.keys(error.toJSON())).toEqual(['name', 'message', 'stack', 'cause']);
});

test('a report shows a scheduled run that was repeated', async () => {
  const { printed } = await failureOf(async (sim) => {
    let runs = 0;
    sim.always('Once', () => runs < 2);
    sim.spawn(1, ({ node }) =>
      new Schedule(node.session, '/job', { every: 1000, attempts: 2, backoff: () => 0 }).run(() => {
        throw new Error(`run ${++runs}`);
      }),
    );
    await sim.advance(10_000);
  });
  expect(printed).toMatch(/(starts the run of \/job for \S+)\n.*\1 again, after server 1/);
});

test('a violation of the protocol is reported with its messages', async () => {
  const { printed } = await failureOf(async (sim) => sim.kernel.fail(new Violation('NoGap', 'a gap')));
  expect(printed).toContain('with every message');
});

test('a fault waits for a holder', async () => {
  const { printed } = await failureOf(
    async (sim) => {
      await sim.advance(500);
      await new Lock(await sim.connect(), '/lock').acquire();
      await sim.advance(4000);
      throw new Error('end');
    },
    { faults: [{ at: 0, kind: 'pause', servers: [1], how: 'holder' }] },
  );
  expect(printed).toContain('fault: pause client 1 for');
});

test.for([
  ['holder beforeReply', 2500, [2500, 2600]],
  ['holder afterReply', 2500, [2500, 2600]],
  ['holder beforeReply', 5000, [3000, 3100]],
  ['holder', 2500, [400, 1500]],
])('a fault at a %s that writes after %i ms is due within %j', async ([how, writesAt, [from, to]]) => {
  let [pausedAt, paused, replies] = [0, [], 0];
  await explore({
    seeds: 1,
    faults: [{ at: 0, kind: 'pause', servers: [2], how }],
    setup: (sim) => sim.run(new Lock(sim.node(1).session, '/lock').acquire()),
    fleet: true,
    scenario: async (sim) => {
      const began = sim.now;
      sim.spawn(1, ({ node, sleep }) => sleep(writesAt).then(() => node.session.create('/a').then(() => replies++)));
      sim.spawn(2, ({ node, sleep }) => sleep(100).then(() => node.session.create('/of-a-bystander')));
      await sim.until(() => (paused = sim.servers.filter((id) => sim.machine(id).pausedUntil > 0)).length > 0);
      pausedAt = sim.now - began;
      expect([paused, replies]).toEqual([[1], how.endsWith('afterReply') ? 1 : 0]);
    },
  });
  expect(pausedAt).toBeGreaterThan(from - 50);
  expect(pausedAt).toBeLessThan(to);
});

test('the long faults of a fleet come at every moment, and its pause never follows its deployment', () => {
  using sim = createSimulation({ seed: 1, fleet: true });
  const plans = Array.from({ length: 100 }, (_, seed) => drawFleetFaults(new Chance(seed, 'plan'), sim, 120_000));
  const long = plans.flat().filter(({ how }) => how.startsWith('holder'));
  expect(new Set(long.map(({ kind, how }) => `${kind} ${how}`)).size).toBe(3 * 3);
  const phaseOf = ({ at }) => Math.floor(at / 30_000);
  for (const plan of plans) {
    const pause = plan.find((fault) => fault.kind === 'pause' && long.includes(fault));
    const before = plan.filter((fault) => !fault.write && phaseOf(fault) === phaseOf(pause) - 1);
    // The deployment's phase has most of the twelve short faults.
    expect(before.length).toBeLessThan(6);
  }
});

test('a procedure that throws shows its line once for all seeds, and not in the trace', async () => {
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const readOwner = (tx) => tx.getData('/owner').text();
  const stories = [];
  await explore({
    seeds: 2,
    faults: false,
    simulation: { ensemble: { procedures: { readOwner } } },
    scenario: async (sim) => {
      await expect((await sim.connect()).call('readOwner')).rejects.toThrow('SYSTEM_ERROR');
      stories.push(sim.story(1000));
    },
  });
  expect(warn.mock.calls.map(([text]) => text)).toEqual([expect.stringMatching(/TypeError.*\n +at readOwner /)]);
  expect(stories[0]).toContain('procedure readOwner threw');
  expect(stories[0]).not.toContain('at readOwner');
});

test('a fault waits for the middle of a scheduled run', async () => {
  const { error } = await failureOf(
    async (sim) => {
      let runs = 0;
      sim.spawn(({ node, sleep }) =>
        new Schedule(node.session, '/job', { every: 10_000 }).run(async () => {
          const own = ++runs;
          await sleep(200);
          if (runs !== own) sim.kernel.fail(new Error('two runs overlap'));
        }),
      );
      await sim.advance(50_000);
    },
    { fleet: true, faults: [{ at: 10_000, kind: 'pause', servers: [1], how: 'holder', ms: 26_000 }] },
  );
  expect(error.message).toContain('two runs overlap');
});

test('a skipped fault and a shutdown that times out are both reported', async () => {
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  const { printed } = await failureOf(
    async (sim) => {
      sim.spawn(1, ({ node, sleep }) => {
        for (let i = 0; i < 2; i++) void new Lock(node.session, '/lock').run(() => sleep(60_000));
      });
      await sim.advance(500);
      await sim.shutdown(1, { timeout: 500 });
      throw new Error('end');
    },
    { fleet: true, shrinkRuns: 1, faults: [{ at: 0, kind: 'lostDisk', servers: [1, 2] }] },
  );
  expect(printed).toMatch(/^shrinking seed 1: end\n.*the shutdown timed out while waiting for jobs.*its node stops/s);
  expect(warn.mock.calls.join()).toMatch(/lostDisk 1,2 .* was skipped/);
});

test.for([
  [101, true, 1],
  [102, false, 0],
  [30_000, true, 0],
] as const)('faults of up to %i ms, with a lock: %s, cause %i warnings', async ([longest, holds, warnings]) => {
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  await explore({
    seeds: 2,
    faults: { kinds: ['pause'], longest },
    setup: async (sim) => holds && new Lock(await sim.openSession(1), '/lock').acquire(),
    scenario: (sim) => sim.advance(5000),
  });
  expect(warn.mock.calls.filter(([message]) => /outlast a session/.test(`${message}`))).toHaveLength(warnings);
});

test.for([
  [{}, 20_000],
  [{ maxSessionTimeout: 5000 }, 5000],
  [{ minSessionTimeout: 100_000 }, 100_000],
  [{ sessionTimeout: 60_000 }, 60_000],
] as const)('a fleet with %j gets a deployment, and faults that outlast %i ms', ([ensemble, timeout]) => {
  using sim = createSimulation({ seed: 1, fleet: true, ensemble });
  const faults = drawFleetFaults(new Chance(1, 'faults'), sim, fleetDuration(sim));
  const long = faults
    .filter(({ write }) => write === undefined)
    .filter(({ at, ms }) => ms > timeout && ms < 3 * timeout && at + ms < fleetDuration(sim));
  expect(long.map(({ kind }) => kind.replace('isolate', 'partition')).sort()).toEqual(['partition', 'pause']);
  expect(faults.map(({ kind }) => kind)).toContain('deploy');
});

test.each([
  ['node.session', (node) => node.session],
  ['a kept session', (node) => keepSession((signal) => node.openSession({ signal }))],
])("an assertion that a queue's listener rethrows fails the run and names its job, on %s", async (_, sourceOf) => {
  const { error, printed } = await failureOf(async (sim) => {
    sim.spawn(1, async ({ node, sleep }) => {
      const queue = new Queue(sourceOf(node), '/orders', { codec: json() });
      queue.on('failed', (thrown) => Promise.reject(thrown));
      await queue.putAll(Array.from({ length: 30 }, (_, i) => ({ id: `o${i}` })));
      await queue.work(({ value }) => (value.id === 'o29' ? Promise.reject(new Error('o7 is unpaid')) : sleep(10)));
    });
    await sim.advance(5000);
  });
  expect(error.message).toContain('o7 is unpaid');
  expect(printed).toContain('starts job {"id":"o7"} of /orders');
});
