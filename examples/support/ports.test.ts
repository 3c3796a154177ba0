import { expect, test } from 'vitest';
import { freePorts, loopbackServers } from './ports.ts';

test('no port is returned twice, even before it is opened', async () => {
  const [some, servers, more] = await Promise.all([freePorts(300), loopbackServers(100), freePorts(300)]);
  const ports = [...some, ...servers.flatMap(({ quorumPort, electionPort }) => [quorumPort, electionPort]), ...more];
  expect(new Set(ports).size).toBe(800);
  // Outgoing connections use ports from 32768 up.
  for (const port of ports) expect(port >= 10_000 && port < 32_000, `port ${port}`).toBe(true);
});
