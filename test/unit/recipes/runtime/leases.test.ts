import { afterEach, describe, expect, it } from 'vitest';
import type { Session } from 'zab-ensemble';
import { Lock } from 'zab-ensemble/recipes';
import { createSimulation, type SimulationOptions } from 'zab-ensemble/testing';
import type { Simulator } from '../../../../src/testing/simulator.ts';
import { EMBARGO_PATH } from '../../../../src/tree/paths.ts';
import { Packet } from '../../../../src/zab/messages.ts';
import { backupOf } from '../../../simulation/sim/backup.ts';

/* How long a hold stays valid without a leader, and what keeps two holders apart when sessions end early. */

const TIMEOUT = 12_000;

let sim: Simulator;
afterEach(() => sim.close());

async function start(options: Partial<SimulationOptions> = {}, before = () => {}) {
  sim = createSimulation({ seed: 65, ensemble: { leaderTimeout: 1000 }, ...options });
  before();
  await sim.start();
  const [own, other] = sim.servers.filter((id) => id !== sim.leader);
  const session = await sim.openSession(own, { timeout: TIMEOUT });
  return { own, other, leader: sim.leader!, session, hold: await sim.run(lockOf(session).acquire()) };
}

const lockOf = (session: Session): Lock => new Lock(session, '/lock');

/** The simulated ms until `condition` holds. */
async function timeUntil(condition: () => boolean): Promise<number> {
  const from = sim.now;
  await sim.until(condition);
  return sim.now - from;
}

describe.each([
  ['without a thread', {}],
  ['with a thread', { threadLatency: [0.1, 2] }],
])('%s', (_name, options) => {
  it.each(['shutdown', 'crash', 'isolate'])('a hold survives the %s of the leader', async (fault) => {
    const { leader, session, hold } = await start(options);
    const states: string[] = [];
    session.on('state', (state) => states.push(state));
    await sim[fault](leader);
    await sim.advance(2 * TIMEOUT);
    expect(states).toEqual(['suspended', 'connected']);
    expect(hold.signal.aborted).toBe(false);
  });

  it('a holder without a quorum keeps its hold for at most half its timeout', async () => {
    const { other, leader, session, hold } = await start(options);
    for (const id of [other, leader]) sim.crash(id);
    const suspended = await timeUntil(() => session.state === 'suspended');
    expect(hold.signal.aborted).toBe(false);
    expect(suspended + (await timeUntil(() => hold.signal.aborted))).toBeLessThanOrEqual(TIMEOUT / 2);
    expect(hold.signal.reason).toMatchObject({ code: 'CONNECTION_LOSS' });
  });

  it('a hold ends with its node, also while the session is suspended', async () => {
    const { own, other, leader, session, hold } = await start(options);
    for (const id of [other, leader]) sim.crash(id);
    await sim.until(() => session.state === 'suspended');
    expect(hold.signal.aborted).toBe(false);
    await sim.stop(own, { node: true });
    expect(hold.signal.aborted).toBe(true);
  });

  it('a process that has slept through its timeout gets no grace', async () => {
    const { own, hold } = await start(options);
    sim.isolate(own);
    sim.pause(own, 2 * TIMEOUT);
    await sim.advance(2 * TIMEOUT + 10);
    expect(hold.signal.aborted).toBe(true);
  });
});

it('a hold ends with the connection under a leader that promises no lease', async () => {
  const withoutLeases = () =>
    sim.filterSends((_from, _to, message) => {
      delete message.extension?.leases;
      return true;
    });
  const { leader, session, hold } = await start({}, withoutLeases);
  sim.crash(leader);
  await sim.until(() => session.state === 'suspended');
  expect(hold.signal.aborted).toBe(true);
});

describe('after a restore', () => {
  async function restore(): Promise<void> {
    const replica = sim.replicaOf(sim.leader!)!;
    replica.restore(backupOf(replica.tree), () => {});
    await sim.until(() => sim.leader !== undefined && sim.treeOf(sim.leader).has(EMBARGO_PATH));
  }

  it.each(['an in-process', 'a network'])('%s session waits for a holder that is cut off', async (kind) => {
    const { own, other, hold } = await start();
    sim.isolate(own);
    await restore();
    await sim.until(() => sim.node(other).serving);
    const session = await (kind === 'a network' ? sim.connect() : sim.openSession(other));
    const next = lockOf(session).acquire();
    await sim.until(() => sim.treeOf(other).getChildren('/lock')?.length === 1);
    expect(hold.signal.aborted).toBe(false);
    await sim.run(next);
    expect(hold.signal.aborted).toBe(true);
  });

  it('a holder counts whose grant the leader has not committed yet', async () => {
    const { own, other, leader, session, hold } = await start();
    await sim.run(hold.release());
    await sim.advance(100);
    sim.filterSends((from, _to, { type }) => from === leader || type !== Packet.ACK);
    const early = await sim.run(lockOf(session).acquire());
    expect(sim.treeOf(leader).getChildren('/lock')).toEqual([]);
    sim.isolate(own);
    sim.filterSends(null);
    await restore();
    await sim.until(() => sim.node(other).serving);
    await sim.run(lockOf(await sim.openSession(other)).acquire());
    expect(early.signal.aborted).toBe(true);
  });

  it('nobody waits for holders that have heard of it', async () => {
    const { other, hold } = await start();
    await restore();
    expect(await timeUntil(() => !sim.treeOf(sim.leader ?? other).has(EMBARGO_PATH))).toBeLessThan(TIMEOUT / 4);
    expect(hold.signal.aborted).toBe(true);
  });
});
