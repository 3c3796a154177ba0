import { ZabError } from '../../../src/base/model/errors.ts';
import type { Program } from '../../../src/testing/program.ts';
import { parentOf } from '../../../src/tree/paths.ts';
import { every, narrow, only, reboot, TICK, trigger } from './plan-kit.ts';
import { movingLog, type Plan } from './proof.ts';
import { withThresholds } from './tiny-sizes.ts';

function unlessRefused(error: unknown): undefined {
  if (!(error instanceof ZabError)) throw error;
}

/**
 * Sessions own these ephemerals in turn, with a `gap` in ms between two. Each changes the first one just before it
 * closes.
 */
async function ownInTurn(
  { node, chance, sleep }: Program,
  paths: readonly string[],
  gap: number,
  isOver: () => boolean,
): Promise<void> {
  const own = chance.fork(paths[0]);
  while (!isOver()) {
    const session = await node.openSession().catch(unlessRefused);
    await Promise.all(paths.map((path) => session?.create(parentOf(path)).catch(unlessRefused)));
    await session?.multi(paths.map((path) => ({ type: 'create', path, mode: 'ephemeral' }))).catch(unlessRefused);
    await sleep(own.between(TICK, 8 * TICK));
    await session?.setData(paths[0], 'leaving').catch(unlessRefused);
    await session?.close().catch(() => session.detach());
    await sleep(gap);
  }
}

const overFuzzySnapshots: Plan = narrow({
  simulation: { snapshotPause: 40 },
  ensemble: { snapCount: 10, digest: true },
  workload: { ...only({ register: 4, ephemeral: 3, container: 2, acl: 1 }), keys: 2, sessionCalls: [3, 15], left: 0 },
  script: async (sim, _chance, control) => {
    const end = sim.now + control.duration;
    const own = (paths: readonly string[], gap: number): void =>
      sim.spawn(sim.leader!, (program) => ownInTurn(program, paths, gap, () => sim.now > end));
    for (let i = 0; i < 4; i++) own([`/w/locks/${i}`], 0);
    // No later change under these parents hides a wrong pzxid.
    own(
      Array.from({ length: 16 }, (_, i) => `/w/g${i}/e`),
      4 * TICK,
    );
    const after = trigger(sim, control);
    sim.addProbe({ saved: (id) => id !== sim.leader && after(0, () => reboot(sim, id)) });
  },
});

/** Servers restart from snapshots during which much has changed, and closeSession lists all ephemerals, few or none. */
export const fuzzySnapshots: Plan = (seed) =>
  withThresholds({ closeSessionBytes: [1000, 0, 30][seed % 3] }, overFuzzySnapshots(seed));

const bySnapshot: Plan = narrow({
  simulation: { syncPause: 2 },
  ensemble: { commitLogCount: 1 },
  workload: { nodeWatch: 1, oneShot: 0.5, keys: 2, sessionCalls: [100, 1000] },
  faults: every(8, (at, chance, { servers }) => [
    { at, kind: 'isolate', servers: [chance.pick(servers)], ms: 4 * TICK },
  ]),
  script: async (sim, chance, control) => {
    const after = trigger(sim, control);
    sim.addProbe({
      installing: (id) => chance.chance(0.5) && after(chance.below(15), () => reboot(sim, id, chance.chance(0.5))),
    });
  },
});

/** Every server that has missed something gets a snapshot in many slices, and some die while they install it. */
export const snapshotSyncs: Plan = (seed) => withThresholds({ logSyncBytes: 1, syncSliceZnodes: 1 }, bySnapshot(seed));

/**
 * A process dies between a write and its sync, and the next one loses power soon after its start or after it has stored
 * an epoch.
 */
export const doubleCrashes: Plan = narrow({
  simulation: { diskLatency: [0.02, 10] },
  script: async (sim, chance, control) => {
    const after = trigger(sim, control);
    for (const id of sim.servers) sim.disk(id).durableWrites = false;
    sim.addProbe({
      appending: (id) => chance.chance(0.05) && after(1, () => reboot(sim, id)),
      epoch: (id) => chance.chance(0.1) && after(0, () => reboot(sim, id, true)),
      recovered: (id) => chance.chance(0.5) && after(chance.below(3), () => reboot(sim, id, true)),
    });
  },
});

/** Disks fail or lose power at any step of writing. Half of the runs have no snapshots, which would hide a bad log. */
export const diskFailures: Plan = (seed) =>
  narrow({
    simulation: { diskLatency: [0.02, 10] },
    ensemble: { snapCount: seed % 2 === 0 ? 1000 : 20 },
    workload: { size: 1000 },
    faults: every(3, (at, chance, { servers }) => {
      const step = { at, servers: [chance.pick(servers)], amount: chance.between(1, 10), ms: 10 };
      return [
        chance.chance(0.3)
          ? { ...step, kind: 'diskError' }
          : { ...step, kind: 'crashAtStep', how: chance.pick(['torn power', 'torn process', 'after power']) },
      ];
    }),
  })(seed);

/** Bits flip in long logs whose values span sectors. */
export const bitRot: Plan = narrow({
  simulation: { preAllocSize: 0, logSizeLimit: 1 << 20 },
  ensemble: { snapCount: 1000, digest: true },
  workload: { ...only({ register: 5, read: 1 }), size: 3000 },
  faults: every(8, (at, chance, { servers }) => [{ at, kind: 'bitRot', servers: [chance.pick(servers)], ms: 1 }]),
});

/** Servers restart often, each time with another directory for the log. */
export const movingLogs: Plan = narrow({
  simulation: { storage: movingLog({}) },
  ticks: 40,
  faults: every(4, (at, chance, { servers }) => [{ at, kind: 'crash', servers: [chance.pick(servers)], ms: 10 }]),
});
