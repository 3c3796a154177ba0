import { expect, test } from 'vitest';
import { createSimulation } from '../../../src/testing/simulator.ts';

/* Calls that wait for the earlier ones of their process, and the ends of sessions and nodes. */

const VALUE = new Uint8Array(300_000);

async function burst() {
  const sim = createSimulation({ seed: 1 });
  await sim.start();
  const node = sim.node(sim.leader);
  const session = await sim.openSession(node.id);
  await session.create('/a');
  const writes = Promise.allSettled(Array.from({ length: 40 }, () => session.setData('/a', VALUE)));
  return { node, writes };
}

test('node.sync() shows all earlier writes of its process', async () => {
  const { node } = await burst();
  await node.sync();
  expect(node.tree.exists('/a').version).toBe(40);
});

test('a leader that stops answers them first', async () => {
  const { node, writes } = await burst();
  await node.stop();
  expect((await writes).filter(({ status }) => status === 'fulfilled')).toHaveLength(40);
});

test('a leader with its own thread leaves', async () => {
  const sim = createSimulation({ seed: 1, threadLatency: [1, 2], ensemble: { reconfigEnabled: true } });
  await sim.start();
  const node = sim.node(sim.leader);
  await node.leave();
  expect([node.role, node.members.servers.length]).toEqual(['stopped', 2]);
});

test('the signal of close() ends the wait for a quorum, and the session is closed later', async () => {
  const sim = createSimulation({ seed: 1 });
  await sim.start();
  const session = await sim.node(1).openSession({ transparentFailover: true });
  for (const id of [2, 3]) sim.crash(id);
  await sim.until(() => session.state === 'suspended');
  const limit = new AbortController();
  const closing = session.close({ signal: limit.signal }).catch((error) => error.code);
  limit.abort();
  expect(await closing).toBe('ABORTED');
  sim.restart(2);
  await sim.until(() => session.state === 'closed');
});
