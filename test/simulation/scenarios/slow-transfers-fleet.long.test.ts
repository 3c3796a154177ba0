import { expect, test } from 'vitest';
import { finale } from '../../../src/testing/explore/finale.ts';
import { createSimulation } from '../../../src/testing/simulator.ts';
import { some, thorough } from '../../support/thorough.ts';
import { snapshotsForTails } from '../sim/tail-snapshots.ts';
import { begin, create, isPacket } from './kit.ts';

/* With a fleet's defaults, a snapshot of a minute outlasts initLimit and replaceAfter. */

const SNAPSHOT_TIME = 60_000;
const ZNODES = 60;
const SIZE = 100_000;

/** A fleet whose first leader is down, and needs a snapshot because it has an uncommitted write. */
async function fleetOf(servers, voters) {
  const sim = createSimulation({ seed: 1, servers, fleet: { voters }, ensemble: { commitLogCount: 1 } });
  await sim.start();
  const former = sim.leader;
  const session = await sim.openSession(former);
  for (let i = 0; i < ZNODES; i++) await session.create(`/n${i}`, new Uint8Array(SIZE));
  await finale(sim);
  snapshotsForTails(sim);
  sim.isolate(former);
  begin(session, '/uncommitted');
  await sim.advance(50);
  sim.crash(former, { power: true });
  await sim.until(() => sim.leader !== undefined);
  await create(await sim.openSession(sim.leader), '/a', '/b');
  sim.heal();
  return { sim, former };
}

/** The start of the instance must resolve after one slow snapshot, and it must write while its links stay slow. */
async function expectOneSnapshot(sim, id) {
  const began = sim.now;
  let snapshots = 0;
  let hasWritten = false;
  sim.addProbe({ received: (_from, to, _link, message) => to === id && isPacket(message, 'SNAP') && snapshots++ });
  for (const other of sim.servers) sim.network.slow(other, id, { bytesPerMs: (ZNODES * SIZE) / SNAPSHOT_TIME });
  sim.spawn(id, async ({ node }) => {
    await node.session.set('/written', '');
    hasWritten = true;
  });
  sim.restart(id);
  await sim.until(() => hasWritten || snapshots > 1, 2 * SNAPSHOT_TIME);
  expect(snapshots).toBe(1);
  expect(sim.now - began).toBeGreaterThan(SNAPSHOT_TIME);
}

test.each(
  some(
    [['could be replaced by a spare', 4, 3]],
    [
      ['keeps its vote', 3, 3],
      ['could be removed', 5, 5],
    ],
  ),
)('a voter that %s completes a slow snapshot', async (_name, servers, voters) => {
  const { sim, former } = await fleetOf(servers, voters);
  await expectOneSnapshot(sim, former);
  await finale(sim);
});

test.each(some([3], [5]))('a bare quorum of %i voters waits for a slow snapshot', async (voters) => {
  const { sim, former } = await fleetOf(voters, voters);
  for (const id of sim.servers.filter((other) => other !== former).slice(voters >> 1)) sim.crash(id);
  await expectOneSnapshot(sim, former);
});

thorough(test)('a new instance joins by a slow snapshot', async () => {
  const { sim, former } = await fleetOf(3, 3);
  sim.removeServer(former);
  await expectOneSnapshot(sim, sim.addServer().id);
  await finale(sim);
});
