import { describe, expect, it } from 'vitest';
import { keepSession, mirrorTree, SharedMap, type TreeMirror, text } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { Packet } from '../../../../src/zab/messages.ts';

/** Creates `/n/late` through a server, and from then on requires the mirror to show it or to admit its age. */
async function writeLate(sim: Simulator, id: number, mirror: TreeMirror): Promise<void> {
  await sim.run(sim.node(id).session.set('/n/late', ''));
  const writtenAt = sim.now;
  sim.always(
    'staleness bounds the age of a missing write',
    () => mirror.staleness >= sim.now - writtenAt || mirror.exists('/n/late') !== undefined,
  );
  await sim.until(() => mirror.staleness < 5000, 200_000);
  expect(mirror.exists('/n/late')).toBeDefined();
}

it.each(['an event', 'a reply'])('a thawed client is not fresh because it finds %s in its socket', async (what) => {
  const sim = createSimulation({ seed: 1, servers: 1 });
  await sim.start();
  const client = sim.client();
  const kept = keepSession((signal) => client.connect({ signal }), { clock: sim.machine(client.id).clock });
  const mirror = mirrorTree(kept, '/n');
  await sim.run(mirror.ready());
  const session = await kept.ready();
  if (what === 'a reply') {
    sim.network.slow(1, client.id, { latency: { min: 100, max: 100 } });
    session.exists('/').catch(() => {});
    await sim.advance(50);
  }
  sim.pause(client.id, 120_000);
  if (what === 'an event') await sim.run(sim.node(1).session.set('/n/early', ''));
  await sim.advance(50_000);
  await writeLate(sim, 1, mirror);
});

describe.each([
  ['one thread', undefined],
  ['a replica thread', [0.01, 5] as const],
])('with %s', (_, threadLatency) => {
  it.each(['leader', 'follower'])('a thawed %s is not fresh because it finds pings in its socket', async (role) => {
    const sim = createSimulation({ seed: 1, threadLatency });
    await sim.start();
    const [first, other] = sim.servers.filter((id) => id !== sim.leader);
    const id = role === 'leader' ? (sim.leader as number) : first;
    const mirror = mirrorTree(sim.node(id), '/n');
    await sim.advance(5000);
    sim.pause(id, 120_000);
    await sim.advance(50_000);
    await writeLate(sim, other, mirror);
  });

  it('a leader that froze before it served is not fresh because it finds acknowledgements', async () => {
    const sim = createSimulation({ seed: 1, threadLatency });
    await sim.start();
    const old = sim.leader as number;
    const mirrors = new Map(sim.servers.map((id) => [id, mirrorTree(sim.node(id), '/n')]));
    let frozen = 0;
    sim.filterSends((_from, to, { type }) => {
      if (type === Packet.ACK && frozen === 0 && to !== old) sim.pause((frozen = to), 120_000);
      return true;
    });
    sim.crash(old);
    await sim.until(() => frozen !== 0);
    sim.restart(old);
    await sim.advance(50_000);
    await writeLate(sim, old, mirrors.get(frozen)!);
  });
});

describe.each([
  ['idle', undefined],
  ['only receiving events', '/other'],
  ['following constant change', '/n'],
])('a network client that is %s', (_, path) => {
  it.each(['mirror', 'map'])('keeps the staleness of a %s near a third of its session timeout', async (kind) => {
    const sim = createSimulation({ seed: 1, servers: 1 });
    await sim.start();
    const client = sim.client();
    const session = await client.connect({ timeout: 6000 });
    const view =
      kind === 'mirror'
        ? mirrorTree(session, '/n', { maxDelay: Number.POSITIVE_INFINITY })
        : await sim.run(SharedMap.open(session, '/n', { codec: text }));
    session.watch('/other', () => {}, { recursive: true });
    await sim.until(() => view.isCurrent);
    // Several writes happen in each round trip.
    sim.network.slow(1, client.id, { latency: { min: 100, max: 100 } });
    const has = (i: number): boolean => ('get' in view ? view.get(String(i)) : view.getData(`/n/${i}`)) !== undefined;
    const writtenAt: number[] = [];
    let most = 0;
    for (let i = 0; i < 400; i++) {
      await sim.advance(25);
      if (path !== undefined) await sim.run(sim.node(1).session.set(`${path}/${i}`, ''));
      if (path === '/n') writtenAt.push(sim.now);
      expect(view.staleness).toBeGreaterThanOrEqual(sim.now - (writtenAt.find((_, at) => !has(at)) ?? sim.now));
      most = Math.max(most, view.staleness);
    }
    expect(most).toBeLessThan(2300);
  });
});
