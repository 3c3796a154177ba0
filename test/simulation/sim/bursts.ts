import type { Session } from '../../../src/api/session.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { narrow, reboot, rounds, TICK } from './plan-kit.ts';
import type { Plan } from './proof.ts';
import { withThresholds } from './tiny-sizes.ts';

const BURST = 300;

/** Then all sessions of a follower have one share between them. */
const needsLinkOrder = (seed: number): boolean => new Chance(seed, 'link order').chance(0.3);

/** Sends all writes at once, with a sync after every `syncEvery`. */
function flood(session: Session, path: string, syncEvery: number) {
  const progress = { answered: 0 };
  const writes = Array.from({ length: BURST }, (_, i) => {
    const write = session.setData(path, `${i + 1}`).finally(() => progress.answered++);
    if (i % syncEvery === syncEvery - 1) session.sync().catch(() => {});
    return write;
  });
  return { progress, results: Promise.allSettled(writes) };
}

/** SessionOrder: the n-th write of a burst makes version n, so none was skipped or overtaken. */
async function checkOrder({ results }: ReturnType<typeof flood>, mayFail: boolean): Promise<void> {
  for (const [i, result] of (await results).entries()) {
    if (result.status === 'rejected' && !mayFail)
      throw new Violation('WaitFree', `write ${i + 1} of a burst fails: ${result.reason}`);
    if (result.status === 'fulfilled' && result.value.version !== i + 1)
      throw new Violation('SessionOrder', `write ${i + 1} of a burst makes version ${result.value.version}`);
  }
}

/** WaitFree: a burst neither ends the epoch nor makes another session wait for it. */
async function burst(sim: Simulator, chance: Chance, leader: number): Promise<void> {
  const at = chance.pick(sim.servers);
  const flooder = await sim.openSession(at);
  const others = sim.servers.filter((id) => id !== at);
  const quiet = await sim.openSession(needsLinkOrder(sim.seed) || chance.chance(0.3) ? chance.pick(others) : at);
  const { path } = await flooder.create('/burst-', '', { mode: 'ephemeralSequential' });
  const { epoch } = sim.node(leader);
  const load = flood(flooder, path, chance.pick([20, 100, BURST]));
  await sim.advance(chance.between(0, 3));
  await quiet.sync();
  await quiet.create(`${path}-quiet`, '', { mode: 'ephemeral' });
  if (load.progress.answered === BURST)
    throw new Violation('WaitFree', 'a sync and a write wait for the whole burst of another session');
  await Promise.all([quiet.close(), checkOrder(load, false)]);
  await flooder.close();
  if (sim.node(leader).epoch !== epoch) throw new Violation('WaitFree', 'a burst ends the epoch');
}

/** The flooder's server loses its link. SessionOrder: no write of the burst takes effect after a later sync. */
async function interruptedBurst(sim: Simulator, chance: Chance, leader: number, [at]: number[]): Promise<void> {
  const flooder = await sim.openSession(at);
  const { path } = await flooder.create('/burst-', '', { mode: 'ephemeralSequential' });
  const load = flood(flooder, path, BURST);
  await sim.until(() => load.progress.answered >= 20);
  if (chance.chance(0.3)) reboot(sim, leader);
  else sim.network.reset(leader, at);
  await checkOrder(load, true);
  await sim.until(() => flooder.state !== 'suspended');
  await sim.settled();
  if (flooder.state !== 'connected') return;
  await flooder.sync();
  const before = await flooder.getData(path);
  await sim.advance(TICK);
  const after = await flooder.getData(path);
  if (after.stat.version !== before.stat.version || after.text() !== `${after.stat.version}`)
    throw new Violation(
      'SessionOrder',
      `after a sync ${path} goes from version ${before.stat.version} to write ${after.text()}`,
    );
  await flooder.close();
}

/** NoHang: the calls of a round are answered. */
async function bounded(sim: Simulator, round: Promise<void>): Promise<void> {
  const timer = sim.clock.setTimer(100 * TICK, () =>
    sim.kernel.fail(new Violation('NoHang', 'a burst is not answered')),
  );
  await round.finally(() => sim.clock.clearTimer(timer));
}

/** Bursts of writes that are far larger than the windows of leader and followers, next to the usual clients. */
export const bursts: Plan = (seed) => {
  const chance = new Chance(seed, 'bursts');
  const thresholds = {
    proposalWindowBytes: chance.pick([2000, 5000]),
    requestWindowBytes: chance.pick([3000, 20_000, 1 << 20]),
    fairShareBytes: chance.pick([512, 2000]),
    proposalTurnMs: chance.pick([0, 10]),
  };
  const plan = narrow({
    simulation: { threadLatency: chance.chance(0.3) ? [0.01, 0.5] : undefined },
    workload: { clientsPerServer: 1 },
    ticks: 25,
    linkOrder: needsLinkOrder(seed),
    script: rounds((sim, own, leader, others) =>
      bounded(sim, own.chance(0.7) ? burst(sim, own, leader) : interruptedBurst(sim, own, leader, others)),
    ),
  });
  // The last round outlasts the faults, and needs the windows too.
  return withThresholds(thresholds, plan(seed), []);
};
