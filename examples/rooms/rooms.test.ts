import { expect, onTestFinished, test } from 'vitest';
import { createTestEnsemble } from 'zab-ensemble/testing';
import { RoomClient } from './client.ts';
import { serveRooms } from './server.ts';

const poll = <T>(probe: () => T) => expect.poll(probe, { timeout: 30_000 });

test('users meet at the owner of their room, and miss no line when that instance leaves', async () => {
  const ensemble = await createTestEnsemble({ fleet: true });
  onTestFinished(() => ensemble.close());
  const servers = await Promise.all(ensemble.nodes.map((node) => serveRooms(node, '127.0.0.1')));
  const addresses = servers.map(({ address }) => address);
  const clients = [new RoomClient(addresses, 'tea', 'host'), new RoomClient(addresses.toReversed(), 'tea', 'guest')];
  onTestFinished(() => {
    for (const one of [...clients, ...servers]) one.close();
  });
  await servers[1].rooms.create('tea', 'About tea');

  const together = async (): Promise<number> => {
    await poll(() => clients.map(({ users }) => users)).toEqual(clients.map(() => ['guest', 'host']));
    await poll(() => clients[0].owner !== undefined && clients[0].owner === clients[1].owner).toBe(true);
    return addresses.indexOf(clients[0].owner!);
  };
  const say = (text: string) =>
    poll(async () => {
      const said = await Promise.allSettled(servers.map(({ rooms }) => rooms.say('tea', { user: 'host', text })));
      return said.some((one) => one.status === 'fulfilled' && one.value);
    }).toBe(true);
  await together();
  await say('before');
  const owner = await together();
  const leaving = ensemble.nodes[owner].shutdown();
  await say('during');
  await leaving;
  await poll(together).not.toBe(owner);
  await say('after');
  const lines = ['host: before', 'host: during', 'host: after'];
  await poll(() => clients.map((client) => client.lines)).toEqual([lines, lines]);

  clients[1].close();
  await poll(() => clients[0].users).toEqual(['host']);
});
