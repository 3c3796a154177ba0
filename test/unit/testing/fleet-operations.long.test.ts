import { describe, expect, test } from 'vitest';
import { createSimulation, type Fault } from 'zab-ensemble/testing';
import { runSeed } from '../../../src/testing/explore/run.ts';
import { shrink } from '../../simulation/sim/failing-runs.ts';
import { sample } from '../../support/thorough.ts';

async function started(options = {}) {
  const sim = createSimulation({ seed: 1, fleet: true, ...options });
  await sim.start();
  return sim;
}

describe('a simulated fleet', () => {
  test.each([
    [undefined, 1000],
    [[0.1, 0.5], 600],
  ])('has the defaults of production (threadLatency %j)', async (threadLatency, leaderTimeout) => {
    using sim = await started({ threadLatency });
    const session = await sim.openSession(sim.servers.find((id) => id !== sim.leader));
    await sim.advance(2000);
    const began = sim.now;
    sim.pause(sim.leader, 30_000);
    await session.create('/through-the-election');
    expect(sim.now - began).toBeGreaterThan(0.7 * leaderTimeout);
    expect(sim.now - began).toBeLessThan(leaderTimeout + 600);
  });

  test('starts a program when its instance is a member, also on an added one', async () => {
    using sim = createSimulation({ seed: 1, fleet: true });
    const members = [];
    sim.spawn(({ node, server }) => members.push([server, node.id, node.members.servers.length]));
    await sim.start();
    sim.addServer();
    await sim.settled();
    expect(members.sort().join(' ')).toBe('1,1,3 2,2,3 3,3,3 4,4,4');
  });

  test('keeps its data and its clients while every instance is replaced', async () => {
    using sim = await started();
    const client = await sim.connect();
    await client.create('/kept', '', { mode: 'ephemeral' });
    for (const id of sim.servers) {
      sim.addServer();
      await sim.settled();
      await sim.shutdown(id);
      sim.removeServer(id);
    }
    await sim.advance(5000);
    expect(sim.servers).toEqual([4, 5, 6]);
    expect(await client.exists('/kept')).toBeDefined();
    for (const method of ['node', 'crash', 'isolate'])
      expect(() => sim[method](1)).toThrow('server 1 has been deleted, as by a deployment; sim.servers is now 4,5,6');
  });

  test('shuts an instance down that is still waiting for the others', async () => {
    using sim = createSimulation({ seed: 1, fleet: true });
    sim.restart(1);
    await sim.advance(2000);
    expect(sim.states()).toContain('server 1 is starting');
    await sim.shutdown(1);
    expect([sim.machine(1).up, sim.errorOf(1)]).toEqual([false, null]);
    await sim.start();
  });

  test('does not give an emptied disk its old id', async () => {
    using sim = await started();
    sim.crash(1);
    sim.disk(1).remove('/data');
    await expect(sim.start()).rejects.toThrow(/^StableIdentity.*use removeServer and addServer/);
  });

  test.each([
    { observers: 1 },
    { servers: 2 },
    { servers: [{ id: 1, weight: 2 }] },
    { fleet: { voters: 0 } },
    { fleet: 3 },
  ])('refuses %j', (options) => expect(started(options)).rejects.toMatchObject({ code: 'BAD_OPTIONS' }));
});

describe("an operator's fault", () => {
  test.each<[Omit<Fault, 'at'>, number, string, number]>(
    sample(
      [
        [{ kind: 'deploy', how: 'rolling', servers: [2] }, 3, '1,2,3', 3],
        [{ kind: 'deploy', how: 'surge', servers: [2] }, 3, '4,5,6', 4],
        [{ kind: 'deploy', how: 'blueGreen', servers: [2] }, 3, '4,5,6', 6],
        [{ kind: 'scaleOut', servers: [1, 2] }, 3, '1,2,3,4,5', 5],
        [{ kind: 'scaleIn', servers: [1, 2, 3] }, 5, '3,4,5', 5],
        [{ kind: 'lostDisk', servers: [2] }, 3, '1,3,4', 3],
        [{ kind: 'lostDisk', how: 'shutdown', servers: [3] }, 3, '1,2,4', 3],
        [{ kind: 'machineLoss', how: 'permanent', servers: [1] }, 4, '2,3,5,6', 4],
        [{ kind: 'newAddress', how: 'swap', servers: [1, 2, 3] }, 3, '1,2,3', 3],
      ],
      3,
    ),
  )('%j takes %i instances to %s', async (fault, servers, after, peak) => {
    const starts: number[] = [];
    let most = 0;
    const { failure } = await runSeed(1, {
      simulation: { fleet: true, servers },
      faults: [{ at: 1500, ms: 100, ...fault }],
      scenario: async (sim) => {
        for (const id of sim.servers) sim.spawn(id, ({ server }) => starts.push(server));
        sim.always('Counted', () => (most = Math.max(most, sim.servers.length)));
        await sim.advance(12_000);
        expect([sim.servers.join(), most]).toEqual([after, peak]);
        expect(starts).toEqual(expect.arrayContaining(sim.servers));
        if (after === '1,2,3') expect(starts).toHaveLength(6);
      },
    });
    expect(failure).toBeNull();
  });

  test('shrinks like any other', async () => {
    const options = {
      fleet: true,
      faults: (['pause', 'deploy', 'crash'] as const).map((kind) => ({
        at: 0,
        kind,
        servers: [2],
        ms: 1,
        how: 'surge',
      })),
      scenario: (sim) => {
        sim.always('KeepsServer2', () => sim.servers.includes(2));
        return sim.advance(4000);
      },
    };
    expect((await shrink(await runSeed(1, options), options)).faults).toMatchObject([{ kind: 'deploy' }]);
  });

  test.each([
    ['deploy', false, 'the fault deploy needs the option fleet'],
    ['members', true, 'the fault members is not available with the option fleet'],
  ])('%s is refused with fleet: %s', async (kind, fleet, message) => {
    const { failure } = await runSeed(1, { fleet, faults: { kinds: [kind] }, scenario: (sim) => sim.advance(1) });
    expect(failure?.message).toBe(message);
  });
});
