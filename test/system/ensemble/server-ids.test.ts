import { afterEach, expect, test } from 'vitest';
import type { ServerSpec } from '../../../src/index.ts';
import { eventually } from '../../support/waiting.ts';
import { ask } from '../../unit/server/client-port/ask.ts';
import { PortRig } from '../../unit/server/client-port/rig.ts';

/* Servers are numbered as their operators like: from 0, from 1001, or by their addresses. */

let rig: PortRig;
afterEach(() => rig.end());

const numbered = (ids: readonly number[]): ServerSpec[] =>
  ids.map((id, k) => ({
    id,
    host: `h${k}`,
    quorumPort: 2888,
    electionPort: 3888,
    role: k === 3 ? 'observer' : 'participant',
  }));

test.each([
  ['from 0', [0, 1, 2, 3]],
  // Three of them have the same low byte.
  ['from 1001', [1001, 1257, 1002, 1513]],
  ['by their addresses', [0x0a000001, 0xc0a80001, 0xc0a80101, 0xffffffff]],
])('numbered %s', async (_, ids) => {
  rig = await PortRig.start({ voters: 3, servers: numbered(ids), fourLetterWords: ['*'] });
  const { leader, others } = await rig.roles();
  expect(ids.slice(0, 3)).toContain(leader.id);
  const sessions = await Promise.all([...rig.nodes.values()].map((node) => node.openSession({ timeout: 20_000 })));
  expect(new Set(sessions.map(({ id }) => id.toString())).size).toBe(4);
  for (const [k, session] of sessions.entries()) await session.create(`/own-${k}`, null, { mode: 'ephemeral' });
  for (const id of ids) expect(await ask(rig.port(id), 'conf')).toContain(`\nserverId=${id}\n`);

  const { id } = leader;
  await rig.kill(id);
  const follower = others.find((node) => ids.indexOf(node.id) < 3)!;
  await eventually('the others have a leader', () =>
    others.every(({ serving, leaderId }) => serving && leaderId !== id),
  );
  await eventually('a session of a follower goes on', () => sessions[ids.indexOf(follower.id)].state === 'connected');
  await sessions[ids.indexOf(follower.id)].create('/after');
  await rig.start(id);
  await rig.verify([]);
});

test('a lone server that others may join is a leader to its clients, and a standalone one is not', async () => {
  rig = await PortRig.start({ voters: 1, fourLetterWords: ['*'] });
  expect(await ask(rig.port(1), 'srvr')).toContain('\nMode: leader\n');
  expect(await ask(rig.port(1), 'stat')).toContain('\nMode: leader\n');
  expect(await ask(rig.port(1), 'mntr')).toMatch(/^zk_server_state\tleader\nzk_peer_state\tleading - broadcast$/m);
  await rig.kill(1);
  await rig.start(1, { standalone: true });
  expect(await ask(rig.port(1), 'srvr')).toContain('\nMode: standalone\n');
});
