import { expect, onTestFinished, test, vi } from 'vitest';
import { makeZxid } from '../../../../src/index.ts';
import { PacketOutput } from '../../../../src/server/thread/packet-output.ts';
import { createSimulation } from '../../../../src/testing/index.ts';

const WRITES = 200;

/** Server 1 writes continuously. Resolves with the longest lag of the tree of another application, in simulated ms. */
async function start() {
  const sim = createSimulation({ seed: 1, latency: [0.1, 0.1], diskLatency: [0.1, 0.1], threadLatency: [0.05, 0.05] });
  onTestFinished(() => sim.close());
  await sim.start();
  const session = await sim.openSession(1);
  await sim.run(() => session.create('/a'));
  const node = sim.node(2);
  const replica = sim.replicaOf(2)!;
  const write = async (): Promise<number> => {
    let [since, longest] = [sim.now, 0];
    let shown = node.tree.lastZxid;
    const stop = sim.always('Lag', () => {
      if (!node.tree.lastZxid.eq(shown) || shown.eq(replica.tree.lastZxid))
        [since, shown] = [sim.now, node.tree.lastZxid];
      longest = Math.max(longest, sim.now - since);
      return true;
    });
    for (let i = 0; i < WRITES; i++) await sim.run(() => session.setData('/a', `${i}`));
    await sim.until(() => node.tree.getData('/a')?.text() === `${WRITES - 1}`);
    stop();
    return longest;
  };
  return { sim, node, write };
}

test('an application that waits for nothing gets transactions in batches, at most 10 ms late', async () => {
  const { write } = await start();
  const flush = vi.spyOn(PacketOutput.prototype, 'flush');
  onTestFinished(() => flush.mockRestore());
  const lag = await write();
  expect(lag).toBeGreaterThan(5);
  expect(lag).toBeLessThan(11);
  // A request and a transaction for each write of server 1, and few for the others.
  expect(flush.mock.calls.length).toBeLessThan(2.5 * WRITES);
});

test.each(['a watch', 'a change stream', 'a wait for a zxid'])('%s gets each transaction at once', async (what) => {
  const { sim, node, write } = await start();
  const stopping = new AbortController();
  const { signal } = stopping;
  if (what === 'a watch') node.watch('/a', () => {}, { signal });
  else if (what === 'a change stream') void node.changes('/b', { since: node.tree.lastZxid, signal }).next();
  else node.tree.reached(makeZxid(9, 0), { signal }).catch(() => {});
  await sim.advance(1000);
  expect(await write()).toBeLessThan(1);
  stopping.abort();
  await sim.advance(2000);
  expect(await write()).toBeGreaterThan(5);
});
