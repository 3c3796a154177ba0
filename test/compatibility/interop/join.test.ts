import { join } from 'node:path';
import { afterEach, expect, test } from 'vitest';
import { freePorts, loopbackServers } from '../../../examples/support/ports.ts';
import type { EnsembleNode } from '../../../src/index.ts';
import { connect, createEnsembleNode } from '../../../src/index.ts';
import { temporaryDirectory } from '../../support/directories.ts';
import { eventually, within } from '../../support/waiting.ts';
import { type ApacheServer, apacheServer, modeOf } from './apache.ts';
import { catchUp } from './catch-up.ts';

/* A replica joins an ensemble of Apache's servers, which knows nothing of it, and leaves again. */

const folder = temporaryDirectory('join');
let apaches: ApacheServer[] = [];
let node: EnsembleNode | undefined;
afterEach(async () => {
  await node?.stop();
  await Promise.all(apaches.map((server) => server.stop()));
});

test('through the election port of any member', async () => {
  const servers = await loopbackServers(3);
  const [ownPort, quorumPort, electionPort, ...clientPorts] = await freePorts(6);
  apaches = servers.map(({ id }, k) =>
    apacheServer({
      id,
      dir: join(folder, String(id)),
      clientPort: clientPorts[k],
      servers,
      config: { reconfigEnabled: 'true', tickTime: 1000, initLimit: 20, syncLimit: 10 },
    }),
  );
  await Promise.all(apaches.map((server) => server.start()));
  await eventually('they serve', async () =>
    (await Promise.all(apaches.map(modeOf))).every((mode) => mode !== undefined),
  );

  const { host, electionPort: theirs } = servers[0];
  node = await within(
    'it joins',
    createEnsembleNode({
      join: `${host}:${theirs}`,
      self: { host, quorumPort, electionPort },
      clientPort: ownPort,
      dataDir: join(folder, 'ours'),
      tickTime: 1000,
      initLimit: 20,
      syncLimit: 10,
    }),
  );
  const { id } = node;
  expect(node.members.servers.map((server) => server.id).sort((a, b) => a - b)).toEqual([1, 2, 3, id]);
  await using client = await connect(`127.0.0.1:${clientPorts[1]}`);
  await catchUp(client);
  expect((await client.getConfig()).servers.find((server) => server.id === id)).toMatchObject({
    quorumPort,
    client: { port: ownPort },
  });
  await within('it leaves', node.leave());
  await catchUp(client);
  expect((await client.getConfig()).servers.map((server) => server.id)).toEqual([1, 2, 3]);
});
