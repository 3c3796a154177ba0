import { ZabError } from '../../../src/base/model/errors.ts';
import { ProcessDied } from '../../../src/testing/awaitable.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { SharedOptions } from '../../../src/testing/simulation-options.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';

/** The longest wait of a looking server before it repeats its vote, ms. */
const RESEND = 2000;

/**
 * MajorityCommits: a connected majority with healthy disks commits within a bound, whatever the others suffer
 * meanwhile.
 */
export async function majorityCommits(
  sim: Simulator,
  majority: readonly number[],
  bound: number,
  despite: string,
): Promise<void> {
  const deadline = sim.now + bound;
  let hasCommitted = false;
  const write = async (id: number): Promise<void> => {
    const session = await sim.openSession(id);
    hasCommitted = true;
    await session.detach();
  };
  const unlessRefused = (error: Error): void => {
    if (!(error instanceof ZabError || error instanceof ProcessDied)) sim.kernel.fail(error);
  };
  // Several at a time, because a write to a leader that is gone waits until that is noticed.
  for (let i = 0; !hasCommitted; i++) {
    if (sim.now > deadline)
      throw new Violation(
        'MajorityCommits',
        `servers ${majority} commit nothing within ${bound} ms, ${despite}; ${sim.states()}`,
      );
    const id = majority[i % majority.length];
    if (sim.isUp(id) && sim.node(id).serving) write(id).catch(unlessRefused);
    await sim.advance(bound / 100);
  }
}

/** Makes each sync of a disk take between `min` and `max` ms. Returns the function that ends this. */
export function slowDown(sim: Simulator, id: number, min: number, max: number): () => void {
  const disk = sim.disk(id);
  const usual = disk.latency;
  disk.latency = { ...usual, durable: [min, max] };
  return () => {
    disk.latency = usual;
  };
}

/**
 * The servers of a minority get hung disks, slow disks or no network, at times while DNS is down. The rest must commit,
 * also after the loss of their leader, before any of this ends.
 */
export async function grayMinority(
  sim: Simulator,
  chance: Chance,
  minority: readonly number[],
  options: SharedOptions,
): Promise<void> {
  const { tickTime } = sim;
  const [initTime, syncTime] = [(options.initLimit ?? 10) * tickTime, (options.syncLimit ?? 5) * tickTime];
  const majority = sim.servers.filter((id) => !minority.includes(id));
  const isDnsDown = chance.chance(0.4);
  if (isDnsDown) for (const { host } of sim.specs) sim.network.failLookups(host);
  const faults = minority.map((id) => ({ id, kind: chance.pick(['hung', 'hung', 'slow', 'silent']) }));
  const ends = faults.map(({ id, kind }) => {
    if (kind === 'slow') return slowDown(sim, id, tickTime, chance.between(1, 2) * initTime);
    if (kind === 'hung') sim.disk(id).hang();
    else sim.isolate(id);
    return () => sim.disk(id).resume();
  });
  const despite = `with ${[...faults.map(({ id, kind }) => `${id} ${kind}`), `DNS ${isDnsDown ? 'down' : 'up'}`].join(', ')}`;
  sim.note(`gray failures: ${despite}`);
  // Each server of the minority may win one election in vain.
  const bound = syncTime + (minority.length + 1) * initTime + 2 * RESEND;
  await majorityCommits(sim, majority, bound, despite);
  await sim.advance(chance.below(2 * syncTime));
  const { leader } = sim;
  if (leader !== undefined && !minority.includes(leader)) {
    // A new process has no last known addresses, so without DNS the leader only loses its followers.
    if (isDnsDown) sim.pause(leader, syncTime + tickTime);
    else {
      sim.crash(leader);
      sim.restart(leader);
    }
    await sim.advance(isDnsDown ? syncTime + 2 * tickTime : tickTime);
  }
  await majorityCommits(sim, majority, bound, `${despite}, after a failover`);
  for (const end of ends) end();
  sim.heal();
}
