import { expect, test } from 'vitest';
import { tcpTransport } from '../../../src/io/transport/tcp.ts';
import { addressedAuth } from '../../../src/operations/fleet/sockets.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { outsiders, write } from '../sim/outsiders.ts';

test.each([1, 2, 3, 4, 5, 6])(
  'a slow connect-back request closes no link that has opened meanwhile, seed %d',
  async (seed) => {
    const sim = createSimulation({ seed, latency: [20, 250] });
    const servers = outsiders(sim, 10, [1, 2, 3, 4, 5], {});
    for (const server of servers) {
      const logins = addressedAuth(server.options.id, { name: 'app', secrets: ['secret'] }, new Chance(seed, 'sasl'));
      server.start({ transport: tcpTransport({ sockets: server.host.sockets, logins }) });
    }
    await write(servers, '/a');
    expect(servers.flatMap(({ lines }) => lines.filter((line) => line.startsWith('Connection broken')))).toEqual([]);
  },
);

const THREADS = { 'on its own thread': [0.05, 1], "on the application's thread": undefined } as const;

test.each(
  Object.keys(THREADS).flatMap((thread) => (['crash', 'isolate'] as const).map((fault) => [thread, fault] as const)),
)(
  'with a latency of 150 ms and a replica %s, writes resume within 5 s of the fault %s at the leader',
  async (thread, fault) => {
    const threadLatency = THREADS[thread as keyof typeof THREADS];
    using sim = createSimulation({ seed: 1, fleet: true, latency: [150, 150], threadLatency });
    await sim.start();
    await sim.advance(10_000);
    const leader = sim.leader!;
    const sessions = await Promise.all(sim.servers.filter((id) => id !== leader).map((id) => sim.openSession(id)));
    const began = sim.now;
    sim[fault](leader);
    await sim.run(Promise.any(sessions.map((session, i) => session.create(`/${i}`))));
    expect(sim.now - began).toBeLessThan(5000);
    expect(sim.story(Number.POSITIVE_INFINITY)).not.toContain('has delivered nothing');
  },
);
