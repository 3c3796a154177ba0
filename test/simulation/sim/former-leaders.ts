import { epochOf, formatZxid } from '../../../src/base/model/zxid.ts';
import type { RunOptions } from '../../../src/testing/explore/run.ts';
import { Violation } from '../../../src/testing/probes/probe.ts';
import type { Simulator } from '../../../src/testing/simulator.ts';
import { Chance } from '../../../src/testing/time/chance.ts';
import { Packet } from '../../../src/zab/messages.ts';
import { Streams } from './change-streams.ts';
import { narrow, reboot, rounds, TICK, trigger } from './plan-kit.ts';

const BOUND = 100 * TICK;
const ENDINGS = ['pause', 'partition', 'kill', 'empty epoch'] as const;
type Ending = (typeof ENDINGS)[number];

/** The leader is paused, cut off or killed with a tail, and returns when the next one has committed something. */
async function depose(sim: Simulator, chance: Chance, how: Ending, leader: number, others: number[]): Promise<void> {
  const { epoch } = sim.node(leader);
  let next = epoch;
  if (how === 'empty epoch') {
    // No proposal of the next leader arrives, so its tail is all of its epoch.
    sim.filterSends((_from, _to, message) => message.type !== Packet.PROPOSAL || epochOf(message.entry.zxid) <= epoch);
    reboot(sim, leader);
    await sim.until(() => sim.leader !== undefined && sim.node(sim.leader).epoch > epoch, BOUND);
    next = sim.node(sim.leader!).epoch;
  } else {
    // The followers get a part of the tail, which the leader does not know to be committed.
    sim.filterSends((_from, to, message) => to !== leader || message.type !== Packet.ACK);
    await sim.advance(TICK / 4);
  }
  const former = sim.leader ?? leader;
  const rest = [leader, ...others].filter((id) => id !== former);
  sim.partition([former], rest);
  if (how === 'empty epoch')
    sim
      .node(former)
      .openSession()
      .then(
        (session) => session.close(),
        () => {},
      );
  await sim.advance(TICK);
  sim.filterSends(null);
  if (how === 'pause') sim.pause(former, 8 * TICK);
  if (how === 'kill') sim.crash(former, { power: chance.chance(0.5) });
  await sim.until(() => sim.leader !== undefined && sim.node(sim.leader).epoch > next, BOUND);
  await sim.advance(chance.between(0, 3 * TICK));
  sim.heal();
  sim.restart(former);
  await sim.advance(Math.max(0, sim.machine(former).pausedUntil - sim.now));
}

/**
 * - NoNeedlessSnapshot: no server gets a snapshot.
 * - TreeOutlivesTail: a process that has served keeps its tree. So the workload's calls have no unknown outcome, and
 *   the change streams lose no history.
 * - TruncatesOnlyTheTail: no server truncates an entry that is on the disk of its leader, and from an earlier epoch.
 */
function check(sim: Simulator): void {
  const fail = (rule: string, what: string): void => sim.kernel.fail(new Violation(rule, what));
  const hasServed = new Set(sim.servers);
  sim.addProbe({
    booted: (id) => hasServed.delete(id),
    serving: (id, serving) => serving && hasServed.add(id),
    installing: (id, zxid) => fail('NoNeedlessSnapshot', `server ${id} gets a snapshot of ${formatZxid(zxid)}`),
    shown: (id) => hasServed.has(id) && fail('TreeOutlivesTail', `server ${id} replaces its tree`),
    received(from, to, _link, message) {
      if (message.type !== Packet.TRUNC) return;
      const { ledger } = sim.checks;
      const dropped = ledger.log(to).entries[ledger.proposals.find(message.zxid)!.depth + 1];
      if (dropped !== undefined && dropped.epoch < sim.node(from).epoch && ledger.log(from).has(dropped))
        fail('TruncatesOnlyTheTail', `server ${to} truncates ${dropped}, which server ${from} has`);
    },
  });
}

/** Former leaders truncate their tails and get the difference. Some lose power or their link in the middle of that. */
export function formerLeaders(seed: number): RunOptions {
  const drawn = new Chance(seed, 'former leaders');
  // With one entry in memory the difference comes from the log. No process restarts then, because it would remember too
  // little of its own log to truncate it.
  const restarts = drawn.chance(0.6);
  const run = narrow({
    simulation: { logSizeLimit: 4096, threadLatency: drawn.chance(0.25) ? [0.01, 5] : undefined },
    ensemble: { commitLogCount: restarts ? 500 : 1, snapCount: 10_000 },
    workload: { transparentFailover: 1, clientsPerServer: 1, timeout: [20, 40] },
    tailSnapshots: false,
    ticks: 60,
    script: (sim, chance, control) => {
      const after = trigger(sim, control);
      sim.addProbe({
        truncating(id) {
          const { leader = id } = sim;
          if (chance.chance(0.5)) return;
          if (restarts && chance.chance(0.7)) after(chance.below(20), () => reboot(sim, id, true));
          else after(chance.below(5), () => sim.network.reset(id, leader));
        },
      });
      const endings = restarts ? ENDINGS : ENDINGS.slice(0, 2);
      const script = rounds((_sim, _chance, leader, others) =>
        depose(sim, chance, chance.pick(endings), leader, others),
      );
      return script(sim, chance, control);
    },
  })(seed);
  return {
    ...run,
    scenario: async (sim, control) => {
      check(sim);
      const streams = new Streams(sim);
      await run.scenario(sim, control);
      return streams.finish();
    },
  };
}
