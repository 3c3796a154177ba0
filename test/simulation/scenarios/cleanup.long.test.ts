import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { level, stage } from './kit.ts';

test.each([1, 50, 5000])(
  'every %i ms the leader looks for expired znodes, and deletes each once',
  async (containerCheckInterval) => {
    const { sim } = stage({ seed: 30, ensemble: { tickTime: 2000, containerCheckInterval } });
    await sim.start();
    const leader = sim.leader!;
    const session = await sim.openSession(leader);
    const ttl = 10_000;
    const paths = Array.from({ length: 20 }, (_, k) => `/ttl-${k}`);
    for (const path of paths) await session.create(path, null, { mode: 'persistentTtl', ttl });
    const { tree } = sim.node(leader);
    const last = tree.lastZxid;
    const end = sim.now + ttl;
    await sim.until(() => paths.every((path) => tree.exists(path) === undefined));
    // Part of a simulated second is allowed for disk latency.
    expect(sim.now - end).toBeLessThan(containerCheckInterval + 500);
    await level(sim, leader, ...sim.servers.filter((id) => id !== leader));
    expect(tree.lastZxid.sub(last).toNumber()).toBe(paths.length);
    await finale(sim);
  },
);
