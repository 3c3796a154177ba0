import type { Fault } from '../../../src/testing/explore/faults.ts';
import { every, narrow, TICK } from './plan-kit.ts';
import type { Plan } from './proof.ts';

const COMMON_FAULTS = ['crash', 'powerLoss', 'partition', 'reset', 'crashAll'] as const;

/**
 * Every kind of call, session and common fault in one short run. It finds most mutants sooner than runs that draw a few
 * of each.
 */
export const dense: Plan = narrow({
  simulation: { observers: 1, diskLatency: [0.02, 10], logSizeLimit: 4096 },
  ensemble: { snapCount: 30, commitLogCount: 20, digest: true, containerCheckInterval: 200 },
  workload: {
    mix: {
      register: 6,
      multi: 3,
      ephemeral: 3,
      sequential: 1,
      container: 2,
      ttl: 1,
      acl: 4,
      read: 6,
      syncedRead: 2,
      watch: 1,
      nodeSync: 1,
    },
    clientsPerServer: 1,
    keys: 2,
    pipeline: 5,
    pipelined: 0.3,
    oneShot: 0.5,
    nodeWatch: 1,
    sessionCalls: [5, 40],
    left: 0.3,
    resumed: 0.5,
    timeout: [4, 20],
  },
  clients: 3,
  ticks: 70,
  faults: (chance, stage) => {
    const kinds = chance.shuffle(COMMON_FAULTS);
    let count = 0;
    return every(7, (at): Fault[] => {
      const kind = kinds[count++ % kinds.length];
      const ms = chance.between(TICK, 5 * TICK);
      if (kind === 'crashAll') return [{ at, kind, servers: stage.servers, how: 'power', ms: 10 }];
      const other = chance.pick(stage.servers);
      return [{ at, kind, ms, servers: kind === 'reset' ? [0, other] : [chance.pick([0, other])] }];
    })(chance, stage);
  },
});

/** The members change every few ticks under load, at times twice at once or while a server dies. */
export const memberChurn: Plan = narrow({
  simulation: { servers: 4, diskLatency: [0.02, 10] },
  ensemble: { reconfigEnabled: true },
  workload: { clientsPerServer: 1 },
  faults: every(6, (at, chance, { servers }) => {
    const change = (): Fault => ({
      at,
      kind: 'members',
      how: chance.pick(['observe', 'observe', 'remove', 'only']),
      servers: [chance.pick([0, 0, 0, ...servers]), chance.pick(servers)],
    });
    const faults: Fault[] = [change(), { at: at + 3 * TICK, kind: 'members', how: 'add', servers }];
    if (chance.chance(0.3)) faults.push(change());
    if (chance.chance(0.4))
      faults.push({ at: at + chance.below(15), kind: 'crash', servers: [chance.pick([0, ...servers])], ms: 2 * TICK });
    return faults;
  }),
});
