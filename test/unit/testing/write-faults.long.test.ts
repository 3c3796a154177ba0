import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { Lock } from 'zab-ensemble/recipes';
import { explore, type Fault, replay, type Scenario } from 'zab-ensemble/testing';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { sample, some } from '../../support/thorough.ts';

/** A scenario that ends when its work is done, which takes some milliseconds without a fault. */
const brief: Scenario = async (sim) => {
  const finished = new Set();
  sim.spawn(async ({ node, server }) => {
    for (let i = 0; i < 10; i++) await node.session.set(`/seats/${server}-${i}`, 'sold').catch(() => {});
    finished.add(server);
  });
  await sim.until(() => finished.size >= 3);
};

function warnings() {
  const warn = vi.spyOn(console, 'error').mockImplementation(() => {});
  onTestFinished(() => warn.mockRestore());
  return () => warn.mock.calls.map(([message]) => message);
}

test.for(some([false], [true]))('faults hit a brief scenario, and are counted, with fleet: %s', async (fleet) => {
  const [warned, results] = [warnings(), []];
  const options = { fleet, scenario: brief };
  const totals = await explore({ ...options, seeds: 3, onRun: (result) => results.push(result) });
  const sum = (of) => results.reduce((total, result) => total + of(result), 0);
  expect(totals.injectedFaults).toBe(sum(({ injectedFaults }) => injectedFaults));
  expect(totals.plannedFaults).toBe(sum(({ faults }) => faults.length));
  for (const { injectedFaults } of results) expect(injectedFaults).toBeGreaterThan(1);
  expect(warned()).toEqual([]);
  expect((await replay(results[0].seed, { ...options, faults: results[0].faults })).digest).toBe(results[0].digest);
});

const instant = { seeds: 2, scenario: (sim) => sim.advance(0.5) };

test.for([
  [{}, 'no fault in any run'],
  [{ faults: [{ at: 5000, kind: 'crash', servers: [1] }] }, 'no fault in any run'],
  [{ faults: [{ at: 0, kind: 'crash', servers: [-1] }] }, 'no fault in any run'],
  [{ seeds: 0, faults: false }, 'a count from 1'],
  [{ seeds: [], faults: false }, 'no seeds'],
  [{ seeds: [].values(), faults: false }, 'no seeds'],
])('an exploration that has tested nothing fails: %j', async ([options, text]) => {
  await expect(explore({ ...instant, ...options })).rejects.toMatchObject({
    code: 'BAD_OPTIONS',
    message: expect.stringContaining(text),
  });
});

test.for([{ faults: false }, { faults: [] }, { faults: { density: 0 } }])(
  'an exploration can want no fault: %j',
  async (options) => {
    const warned = warnings();
    expect([(await explore({ ...instant, ...options })).injectedFaults, warned()]).toEqual([0, []]);
  },
);

test('a run without a fault among others causes a warning', async () => {
  const warned = warnings();
  const faults = [{ at: 5, kind: 'pause', servers: [1], ms: 1 }];
  await explore({ seeds: 2, faults, scenario: (sim) => sim.advance(sim.seed === 1 ? 10 : 1) });
  expect(warned()).toEqual([expect.stringContaining('no fault in 1 of 2 runs, such as seed 2')]);
});

test('a fault of a plan that no run has injected causes a warning', async () => {
  const warned = warnings();
  const faults = [0, 5000].map((at) => ({ at, kind: 'pause', servers: [1], ms: 1 }));
  await explore({ seeds: 1, faults, scenario: (sim) => sim.advance(10) });
  expect(warned()).toEqual([
    expect.stringContaining("never injected 1 of the plan's faults, such as the pause at 5000"),
  ]);
});

test('programs whose every call fails fail the exploration, and a run without programs does not', async () => {
  const options = { seeds: 1, duration: 2000, faults: { kinds: ['pause'] }, scenario: (sim) => sim.advance(2000) };
  await explore(options);
  const setup = async (sim) => sim.spawn(({ node }) => node.session.call('tpyo').catch(() => {}));
  await expect(explore({ ...options, setup })).rejects.toThrow('no successful write');
});

/** Makes three writes once, with the fault at the second. Resolves to what the writer saw and what the tree has. */
async function writes(role: string, fault: Partial<Fault>, duration = 1000, seed = 1) {
  const seen = [];
  let result: string[];
  const write = async (session) => {
    await session.delete('/missing').catch(() => {});
    for (const name of 'abc') {
      const outcome = await session.create(`/${name}`, '', { timeout: 500 }).catch((error) => error.outcome);
      seen.push(outcome.path ?? outcome);
      if (outcome === 'unknown') return;
    }
  };
  const { failure } = await runSeed(seed, {
    fleet: true,
    duration,
    faults: [{ at: 0, write: 2, servers: [0], ms: 8000, ...fault }],
    setup: async (sim) => role === 'client' && sim.client(),
    scenario: async (sim) => {
      const [follower, witness] = sim.servers.filter((id) => id !== sim.leader);
      if (role.endsWith('client'))
        (sim.clients[0] ?? sim.client()).spawn(({ connect }) => seen.length || connect().then(write));
      else sim.spawn(role === 'leader' ? sim.leader : follower, ({ node }) => seen.length || write(node.session));
      await sim.advance(6000);
      const stored = [...'abc'].filter((name) => sim.node(witness).tree.exists(`/${name}`));
      result = [seen.join(' '), stored.join('')];
      expect(sim.clients.every(({ id }) => sim.isUp(id))).toBe(role !== 'client' || fault.kind !== 'crash');
    },
  });
  expect(failure).toBeNull();
  return result;
}

describe.each(some(['follower'], ['leader', 'client']))('a fault aims at a %s that writes', (role) => {
  test.for(
    sample(
      [
        ['isolate', 'beforeReply', '/a unknown'],
        ['crash', 'beforeReply', '/a'],
        ['pause', 'beforeReply', '/a'],
        ['isolate', 'afterReply', '/a /b unknown'],
        ['crash', 'afterReply', '/a /b'],
      ],
      3,
    ),
  )('%s %s', async ([kind, how, seen]) => {
    for (const seed of [1, 2, 3, 4]) expect(await writes(role, { kind, how }, 1000, seed)).toEqual([seen, 'ab']);
  });
});

test.each([true, false])(
  'a follower is hit before its reply, and its write is committed (earlyCommit: %s)',
  async (earlyCommit) => {
    const { failure } = await runSeed(1, {
      fleet: true,
      simulation: { ensemble: { earlyCommit } },
      faults: [{ at: 0, kind: 'pause', servers: [0], how: 'beforeReply' }],
      scenario: async (sim) => {
        const follower = sim.servers.find((id) => id !== sim.leader);
        sim.spawn(follower, ({ node }) => node.session.create('/a'));
        await sim.until(() => sim.machine(follower).pausedUntil > 0);
        if (earlyCommit) await sim.advance(100);
        expect([sim.leader, follower].map((id) => sim.node(id).tree.exists('/a') !== undefined)).toEqual([true, false]);
      },
    });
    expect(failure).toBeNull();
  },
);

test("a fault at a write spares a holder's pause and what follows it, but then happens", async () => {
  const { failure } = await runSeed(1, {
    fleet: true,
    faults: [
      { at: 0, kind: 'pause', servers: [2], ms: 500, how: 'holder beforeReply' },
      { at: 0, kind: 'crash', servers: [2], how: 'beforeReply' },
    ],
    setup: (sim) => new Lock(sim.node(1).session, '/lock').acquire(),
    scenario: async (sim) => {
      const began = sim.now;
      sim.spawn(1, async ({ node, sleep }) => {
        for (; ; await sleep(200)) await node.session.set('/a', 'b');
      });
      await sim.until(() => !sim.isUp(1));
      expect(sim.story(10_000)).toMatch(/fault: .* pause 1 for 500 ms/);
      expect(sim.now - began).toBeGreaterThan(3500);
    },
  });
  expect(failure).toBeNull();
});

test('a fault lapses if its write comes after the duration', async () => {
  expect(await writes('follower', { kind: 'crash', how: 'beforeReply' }, 0)).toEqual(['/a /b /c', 'abc']);
});

test('a client that the scenario itself has created is not aimed at', async () => {
  expect((await writes('late client', { kind: 'crash', how: 'beforeReply' }))[1]).toContain('ab');
});

test.for([
  ['setup', true],
  ['scenario', false],
])('without a holder, its pause takes the write of a client from the %s: %s', async ([creator, isHit]) => {
  const { failure } = await runSeed(1, {
    faults: [{ at: 0, kind: 'pause', servers: [1], how: 'holder afterReply' }],
    setup: (sim) => creator === 'setup' && sim.client(),
    scenario: async (sim) => {
      const client = sim.clients[0] ?? sim.client();
      client.spawn(async ({ connect, sleep }) => {
        for (const session = await connect(); ; await sleep(300)) await session.set('/a', 'b').catch(() => {});
      });
      await sim.advance(5000);
      expect([client.id, 1].map((id) => sim.machine(id).pausedUntil > 0)).toEqual([isHit, !isHit]);
    },
  });
  expect(failure).toBeNull();
});

test.for([
  [{ kind: 'crash', write: 0 }, /write must be an integer from 1/],
  [{ kind: 'slowDisk', how: 'afterReply' }, /only crash, isolate, pause can aim at a writer/],
])('%j is refused', async ([fault, message]) => {
  await expect(runSeed(1, { scenario: brief, faults: [{ at: 0, servers: [1], ...fault }] })).rejects.toThrow(message);
});
