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
