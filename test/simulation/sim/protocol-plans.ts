import type Long from 'long';
import { counterOf, epochOf, makeZxid } from '../../../src/base/model/zxid.ts';
import { Packet, type QuorumMessage } from '../../../src/zab/messages.ts';
import { drawMix } from './fault-plans.ts';
import { every, narrow, only, reboot, rounds, TICK } from './plan-kit.ts';
import type { Plan, Variation } from './proof.ts';
import { withThresholds } from './tiny-sizes.ts';

/**
 * A server that has missed commits is elected, and meets voters with a longer history. Outdated votes can cause that.
 * Here its votes overstate its history, because safety must not depend on whom the election names.
 */
export const longerHistory: Plan = narrow({
  ensemble: { election: 'fast' },
  ticks: 40,
  script: rounds(async (sim, chance, leader, [behind, other]) => {
    sim.partition([behind], [leader, other]);
    await sim.advance(chance.between(TICK, 2 * TICK));
    for (const id of sim.servers) sim.crash(id, { power: true });
    sim.heal();
    let truth: Long | undefined;
    sim.filterVotes((from, to, vote, send) => {
      if (vote.kind !== 'notification') return true;
      if (vote.leader !== behind) return false;
      if (from === behind) truth = vote.zxid;
      send({ ...vote, zxid: to === behind ? (truth ?? vote.zxid) : makeZxid(epochOf(vote.zxid), 0x7fffffff) });
      return false;
    });
    for (const id of sim.servers) sim.restart(id);
    await sim.advance(4 * TICK);
    sim.filterVotes(null);
    // Nobody keeps an overstated vote.
    for (const id of sim.servers) reboot(sim, id);
  }),
});

/**
 * The first ACKEPOCH of each follower is lost with its link, so it returns to an epoch that it has already accepted.
 */
export const lostPromises: Plan = narrow({
  ticks: 40,
  script: rounds(async (sim, _chance, leader) => {
    const lost = new Set<number>();
    sim.filterSends((from, to, message) => {
      if (message.type !== Packet.ACKEPOCH || lost.has(from)) return true;
      lost.add(from);
      sim.clock.setTimer(0, () => sim.network.reset(from, to));
      return false;
    });
    reboot(sim, leader);
    await sim.advance(8 * TICK);
    sim.filterSends(null);
  }),
});

/**
 * A deposed leader has the highest zxid, and the only server that it can reach has a later epoch without a transaction.
 */
export const emptyEpoch: Plan = (seed) =>
  narrow({
    ensemble: { election: seed % 2 === 0 ? 'basic' : 'fast' },
    ticks: 40,
    script: rounds(async (sim, _chance, leader, others) => {
      sim.partition([leader], others);
      const { epoch } = sim.node(leader);
      sim.filterSends(
        (_from, _to, message) => message.type !== Packet.PROPOSAL || epochOf(message.entry.zxid) <= epoch,
      );
      await sim.until(() => others.includes(sim.leader!), 100 * TICK);
      const next = sim.leader!;
      sim.heal();
      sim.isolate(next);
      reboot(sim, next);
      sim.filterSends(null);
      await sim.until(() => sim.leader !== undefined && sim.leader !== next, 100 * TICK);
      sim.heal();
    }),
  })(seed);

/**
 * ACKs of proposals are lost for a while, and then a follower reconnects or restarts. At times it hears nothing after a
 * TRUNC, and loses power. In the given share of the rounds the leader's ACKs arrive, so the tail is committed early.
 */
const returnWithTails = (earlyShare: number): NonNullable<Variation['script']> =>
  rounds(async (sim, chance, leader, [follower, other]) => {
    const commitsEarly = chance.chance(earlyShare);
    const isLost = (to: number, message: QuorumMessage): boolean =>
      (to === leader || !commitsEarly) && message.type === Packet.ACK && counterOf(message.zxid) !== 0;
    sim.filterSends((_from, to, message) => !isLost(to, message));
    await sim.advance(TICK);
    if (chance.chance(0.3)) reboot(sim, follower);
    else sim.network.reset(leader, follower);
    const losesPower = chance.chance(0.5);
    let isCutOff = false;
    sim.filterSends((from, to, message) => {
      if (to !== follower) return from === follower || !isLost(to, message);
      if (isCutOff) return false;
      isCutOff = losesPower && message.type === Packet.TRUNC;
      return true;
    });
    await sim.advance(2 * TICK);
    if (losesPower) reboot(sim, follower, true);
    sim.filterSends(null);
    sim.network.reset(leader, other);
  });

/** Followers commit at the leader's ACK, disks differ in speed, and links break while ACKs are in flight. */
export const earlyCommits: Plan = narrow({
  simulation: { diskLatency: [0.02, 20] },
  ensemble: { earlyCommit: true },
  workload: { pipelined: 0.5, pipeline: 5 },
  script: returnWithTails(1),
});

/** The voters change while followers commit early, and servers lose power in the middle of the change. */
export const earlyChanges: Plan = narrow({
  simulation: { servers: 4, diskLatency: [0.02, 20] },
  ensemble: { earlyCommit: true, reconfigEnabled: true },
  workload: { ...only({ register: 2, syncedRead: 1 }), pause: [0, 30] },
  ticks: 60,
  faults: every(6, (at, chance, { servers }) => [
    { at, kind: 'members', servers: chance.shuffle(servers).slice(0, chance.pick([2, 3, 3])), how: 'only' },
    {
      at: at + chance.between(0, 40),
      kind: 'crashAll',
      how: 'power',
      servers: chance.shuffle(servers).slice(0, chance.between(1, 4)),
      ms: TICK,
    },
  ]),
});

/** A follower acknowledges proposals, reconnects and truncates them. Just then they reach one other follower. */
export const withdrawnAcks: Plan = narrow({
  simulation: { servers: 5 },
  ticks: 40,
  ensemble: { syncLimit: 8 },
  script: rounds(async (sim, _chance, leader, [returning, late]) => {
    const held: { to: number; send: () => void }[] = [];
    let hasTruncated = false;
    sim.filterSends((from, to, _message, send) => {
      if (from !== leader || to === returning) return true;
      held.push({ to, send });
      return false;
    });
    await sim.advance(TICK);
    sim.addProbe({ truncated: (server) => void (hasTruncated ||= server === returning) });
    sim.network.reset(leader, returning);
    const end = sim.now + 3 * TICK;
    await sim.until(() => hasTruncated || sim.now > end);
    sim.crash(returning, { power: true });
    for (const { to, send } of held.splice(0)) {
      if (to === late) send();
      else held.push({ to, send });
    }
    await sim.advance(TICK / 2);
    sim.filterSends(null);
    for (const { send } of held) send();
    sim.restart(returning);
  }),
});

/** The leader is removed from the members while proposals follow the change. */
export const handOvers: Plan = narrow({
  simulation: { diskLatency: [0.02, 20] },
  ensemble: { reconfigEnabled: true },
  workload: { ...only({ register: 1 }), pause: [0, 30] },
  ticks: 60,
  faults: every(8, (at, chance, { servers }) => [
    { at, kind: 'members', servers: chance.shuffle(servers).slice(0, chance.pick([1, 1, 2])), how: 'only' },
    { at: at + 4 * TICK, kind: 'members', servers, how: 'add' },
  ]),
});

/** Followers return with uncommitted tails over several log files. */
export const truncations: Plan = narrow({
  simulation: { logSizeLimit: 1024 },
  ensemble: { snapCount: 1000, syncLimit: 8 },
  workload: { ...only({ register: 1, sequential: 1 }), size: 1000, clientsPerServer: 3 },
  script: (sim, chance, control) => {
    // No disk fails here, so no node may. A restart would hide it.
    sim.addProbe({ stopped: (_id, error) => error !== null && sim.kernel.fail(error) });
    return returnWithTails(0.25)(sim, chance, control);
  },
});

/** Five voters in two groups with unequal weights, where a majority is often no quorum. */
export const weightedGroups: Plan = narrow({
  simulation: { servers: [3, 1, 1, 2, 1].map((weight, i) => ({ id: i + 1, weight, group: i < 3 ? 0 : 1 })) },
  workload: { clientsPerServer: 1 },
  faults: drawMix,
});

/** A leader that is cut off must resign in time. It returns with a tail when the next one has committed something. */
export const isolatedLeaders: Plan = narrow({
  ensemble: { commitLogCount: 500, snapCount: 1000 },
  ticks: 50,
  script: rounds(async (sim, _chance, leader, others) => {
    sim.partition([leader], others);
    await sim.until(() => !sim.node(leader).serving, 6 * TICK);
    await sim.advance(4 * TICK);
    sim.heal();
  }),
});

const withLaggingVoter: Plan = narrow({
  ensemble: { commitLogCount: 1, election: 'fast' },
  ticks: 50,
  script: rounds(async (sim, _chance, leader, [behind]) => {
    sim.isolate(behind);
    await sim.advance(2 * TICK);
    sim.filterSends((_from, to) => to !== leader);
    await sim.advance(TICK);
    sim.crash(leader, { power: true });
    sim.filterSends(null);
    reboot(sim, behind);
    sim.heal();
    sim.isolate(leader);
    await sim.until(() => sim.leader !== undefined, 100 * TICK);
    sim.heal();
  }),
});

/**
 * The leader dies with proposals in flight, and its successor needs the vote of a server that only a snapshot brings up
 * to date.
 */
export const laggingVoters: Plan = (seed) => withThresholds({ logSyncBytes: 1 }, withLaggingVoter(seed));
