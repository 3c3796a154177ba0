import { afterEach, describe, expect, it } from 'vitest';
import { mirrorTree, SharedMap, SharedValue, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Packet } from '../../../../src/zab/messages.ts';

let sim: Simulator;
afterEach(() => sim.close());

describe.each([
  ['one thread', undefined],
  ['a replica thread', [0.01, 5] as const],
])('with %s', (_, threadLatency) => {
  async function begin(role: string): Promise<{ id: number; other: number }> {
    sim = createSimulation({ seed: 1, threadLatency, ensemble: { tickTime: 2000 } });
    await sim.start();
    const [first, other] = sim.servers.filter((id) => id !== sim.leader);
    return { id: role === 'leader' ? (sim.leader as number) : first, other };
  }

  it.each(['leader', 'follower'])('a cut-off %s says so while it still serves, and recovers', async (role) => {
    const { id } = await begin(role);
    const [node, session] = [sim.node(id), await sim.openSession(id)];
    const map = await sim.run(SharedMap.open(node, '/map', { codec: text }));
    const live = await sim.run(new SharedValue(session, '/value', { codec: text, initial: '' }).follow());
    const mirrors = [mirrorTree(node, '/map'), mirrorTree(session, '/map')];
    await sim.run(mirrors[1].ready());
    const events = mirrors.map((): boolean[] => []);
    for (const [i, mirror] of mirrors.entries()) mirror.on('current', (isCurrent) => events[i].push(isCurrent));
    const states = (): boolean[] => [map, live, ...mirrors].map(({ isCurrent }) => isCurrent);
    await sim.advance(10_000);
    expect(states()).toEqual([true, true, true, true]);

    sim.isolate(id);
    await sim.advance(4100);
    expect([node.serving, ...states()]).toEqual([true, false, false, false, false]);
    const ready = Promise.all(mirrors.map((mirror) => mirror.ready().then(() => mirror.isCurrent)));
    sim.heal();
    expect(await sim.run(ready)).toEqual([true, true]);
    expect(states()).toEqual([true, true, true, true]);
    expect(events).toEqual([
      [false, true],
      [false, true],
    ]);
  });

  it.each(['leader', 'follower'])('staleness on a %s bounds the age of every missing write', async (role) => {
    const { id, other } = await begin(role);
    const mirrors = [mirrorTree(sim.node(id), '/n'), mirrorTree(await sim.openSession(id), '/n')];
    expect(mirrors[1].staleness).toBe(Number.POSITIVE_INFINITY);
    const writer = await sim.openSession(other, { transparentFailover: true, timeout: 40_000 });
    await sim.run(writer.create('/n', ''));
    /** When each version was acknowledged. */
    const written = [sim.now];
    let isWriting = true;
    const writing = (async () => {
      while (isWriting) {
        await writer.setData('/n', '');
        written.push(sim.now);
        await new Promise<void>((resolve) => sim.clock.setTimer(200, resolve));
      }
    })();
    const observe = async (ms: number): Promise<number> => {
      let most = 0;
      for (const end = sim.now + ms; sim.now < end; await sim.advance(100)) {
        for (const mirror of mirrors) {
          const missing = written[(mirror.exists('/n')?.version ?? -1) + 1] ?? sim.now;
          expect(mirror.staleness).toBeGreaterThanOrEqual(sim.now - missing);
          most = Math.max(most, mirror.staleness);
        }
      }
      return most;
    };
    await observe(3000);
    expect(await observe(5000)).toBeLessThan(4500);
    // Pings keep arriving, late.
    for (const peer of sim.servers) if (peer !== id) sim.network.slow(peer, id, { latency: { min: 2000, max: 2000 } });
    await observe(8000);
    sim.isolate(id);
    expect(await observe(20_000)).toBeGreaterThan(15_000);
    isWriting = false;
    await sim.run(writing);
  });
});

it('staleness on the leader covers a write that only a follower has committed', async () => {
  sim = createSimulation({ seed: 1, ensemble: { tickTime: 2000 } });
  await sim.start();
  const [id, other] = [sim.leader!, sim.servers.find((server) => server !== sim.leader)!];
  const [mirror, writer] = [mirrorTree(sim.node(id), '/n'), await sim.openSession(other)];
  await sim.advance(3000);
  sim.filterSends((_from, to, { type }) => to !== id || type !== Packet.ACK);
  await sim.run(writer.create('/n', ''));
  await sim.advance(5000);
  expect(sim.treeOf(id).has('/n')).toBe(false);
  expect(mirror.staleness).toBeGreaterThanOrEqual(5000);
  sim.filterSends(null);
  await sim.run(writer.setData('/n', ''));
  await sim.advance(2000);
  expect(mirror.staleness).toBeLessThan(2000);
});

it('a single server is never stale, and a network mirror ages without its server', async () => {
  sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  const [local, remote] = [mirrorTree(sim.node(1), '/'), mirrorTree(await sim.connect(), '/')];
  await sim.run(remote.ready());
  await sim.advance(20_000);
  expect(local.staleness).toBe(0);
  expect(remote.staleness).toBeLessThan(10_000);
  sim.crash(1);
  await sim.advance(20_000);
  expect(remote.staleness).toBeGreaterThanOrEqual(20_000);
  expect(remote.staleness).toBeLessThan(30_000);
});
