import { counterOf } from '../../../src/base/model/zxid.ts';
import type { Fault } from '../../../src/testing/explore/faults.ts';
import type { Chance } from '../../../src/testing/time/chance.ts';
import { Packet } from '../../../src/zab/messages.ts';
import type { Stage } from './fault-plans.ts';
import { every, narrow, only, reboot, rounds, TICK } from './plan-kit.ts';
import type { Plan } from './proof.ts';

const CLIENTS = [-1, -2, -3];
const OVER_THE_WIRE = { clients: CLIENTS.length, places: (): number[] => [] };

/** Each client loses its connections once in the next three ticks. */
const disconnections = (at: number, chance: Chance, { servers }: Pick<Stage, 'servers'>): Fault[] =>
  CLIENTS.flatMap((client) => {
    const lost = at + chance.below(3 * TICK);
    return servers.map((id) => ({ at: lost, kind: 'reset', servers: [client, id] }));
  });

/** Clients with watches and writes in flight lose their connections all the time, and one server often lags. */
export const flappingClients: Plan = narrow({
  ...OVER_THE_WIRE,
  simulation: { diskLatency: [0.02, 30] },
  ensemble: { syncLimit: 5 },
  workload: {
    ...only({ register: 8, read: 6, watch: 1 }),
    pause: [0, 50],
    keys: 2,
    oneShot: 0.8,
    oneServer: 0.3,
    sessionCalls: [100, 1000],
  },
  faults: every(3, (at, chance, { servers }) => [
    { at, kind: 'partition', servers: [chance.pick(servers)], ms: 2 * TICK },
    ...disconnections(at, chance, { servers }),
  ]),
});

/**
 * One server is cut off and read-only. At times clients find no other, with sessions and zxids that it does not know.
 */
export const strandedServers: Plan = narrow({
  ...OVER_THE_WIRE,
  ensemble: { readOnlyMode: true },
  workload: { readOnly: 1, oneServer: 0, sessionCalls: [2, 10], left: 0.4, resumed: 0.8 },
  faults: (chance, stage) => {
    const [stranded, ...others] = chance.shuffle(stage.servers);
    return [
      { at: 5 * TICK, kind: 'partition', servers: [stranded], ms: stage.duration },
      ...every(14, (at) => [{ at, kind: 'crashAll', servers: others, ms: 5 * TICK }])(chance, stage),
    ];
  },
});

/** Leaders change often under sessions that move between clients and expire quickly. */
export const movingSessions: Plan = narrow({
  clients: CLIENTS.length,
  simulation: { diskLatency: [0.02, 20] },
  ensemble: { readOnlyMode: false, syncLimit: 5 },
  workload: { sessionCalls: [3, 20], left: 0.6, resumed: 0.8, timeout: [2, 10], pipelined: 0.2, pipeline: 5 },
  faults: every(10, (at, chance, { servers }) => [
    { at, kind: chance.pick(['partition', 'pause']), servers: [0], ms: 8 * TICK },
    { at, kind: 'reset', servers: chance.shuffle(servers).slice(0, 2) },
    { at, kind: chance.pick(['pause', 'isolate']), servers: [chance.pick(CLIENTS)], ms: 8 * TICK },
  ]),
});

/** The cleaner runs all the time, while children of containers are in flight on slow disks. */
export const busyCleaner: Plan = narrow({
  simulation: { diskLatency: [5, 30] },
  ensemble: { containerCheckInterval: 10 },
  workload: { ...only({ container: 10, ttl: 1 }), keys: 1, pause: [0, 30] },
  ticks: 30,
});

/** Clients compete for very little room at the port, and one is cut off for much longer than its sessions last. */
export const waitingClients: Plan = narrow({
  ...OVER_THE_WIRE,
  ensemble: { globalOutstandingLimit: 2 },
  workload: { pipelined: 0.3, pipeline: 5, timeout: [4, 8], sessionCalls: [100, 1000] },
  ticks: 50,
  faults: () => [{ at: 3 * TICK, kind: 'isolate', servers: [CLIENTS[0]], ms: 45 * TICK }],
});

/**
 * A follower is unheard for longer than its sessions last, and stays connected. Their requests arrive after the expiry.
 */
export const lateRequests: Plan = narrow({
  ensemble: { syncLimit: 15 },
  workload: { ...only({ register: 2, ephemeral: 1 }), timeout: [2, 4], sessionCalls: [100, 1000] },
  ticks: 50,
  script: rounds(async (sim, _chance, leader, [follower]) => {
    sim.partition([follower], [leader], { oneWay: true });
    await sim.advance(8 * TICK);
    sim.heal();
  }),
});

/**
 * The leader dies or is cut off, or a follower returns to it while its proposals lack a quorum. A second fault may
 * follow at once.
 */
const failovers = rounds(async (sim, chance, leader, [follower, other]) => {
  const fault = chance.pick(['reconnect', 'crash', 'partition']);
  if (fault === 'reconnect') {
    const acks: (() => void)[] = [];
    sim.filterSends((from, to, message, send) => {
      const isHeld = to === leader && message.type === Packet.ACK && counterOf(message.zxid) !== 0;
      // Those of the follower are lost, because its link is replaced.
      if (isHeld && from === other) acks.push(send);
      return !isHeld;
    });
    await sim.advance(TICK / 2);
    sim.network.reset(leader, follower);
    await sim.advance(2 * TICK);
    sim.filterSends(null);
    for (const send of acks) send();
  } else if (fault === 'crash') reboot(sim, leader);
  else {
    sim.partition([leader], [follower, other], { oneWay: chance.chance(0.5) });
    await sim.advance(7 * TICK);
    sim.heal();
  }
  await sim.advance(chance.below(2 * TICK));
  if (chance.chance(0.5)) sim.network.reset(follower, chance.pick([leader, other]));
});

/**
 * Sessions with `transparentFailover` have calls in flight at each failover. Every third seed has its replicas in
 * threads.
 */
export const transparentFailovers: Plan = (seed) =>
  narrow({
    simulation: { diskLatency: [0.5, 15], threadLatency: seed % 3 === 0 ? [0.01, 10] : undefined },
    workload: {
      transparentFailover: 1,
      pause: [0, TICK],
      pipelined: 0.4,
      pipeline: 5,
      sessionCalls: [5, 60],
      timeout: [4, 20],
    },
    tailSnapshots: seed % 2 === 0,
    ticks: 40,
    script: failovers,
  })(seed);
