import type { Mutant } from './mutant.ts';

/** Faults in the restore of a running ensemble. */
export const restoreMutants: readonly Mutant[] = [
  {
    name: 'a restore stays in the epochs of its ensemble',
    why: 'the ensemble of a backup may have issued later zxids',
    file: 'src/server/replica/restore.ts',
    find: 'heardEpoch, epoch, epochAfterBackup',
    replace: 'heardEpoch, epochAfterBackup',
    plan: 'restores',
    seeds: 10,
  },
  {
    name: 'a restart forgets the epoch that a restore needs',
    why: 'a leader can crash between its new snapshot and its new epoch',
    file: 'src/server/replica/store-recovery.ts',
    find: 'if (endsInRestore(sink.tree))',
    replace: 'if (false)',
    plan: 'restores',
    seeds: 110,
  },
  {
    name: 'the epoch of an interrupted restore is out of reach',
    why: 'the member that has accepted it must be able to return',
    file: 'src/zab/roles/leader.ts',
    find: 'config.clockEpoch?.() ?? 0',
    replace: '0',
    plan: 'restores',
    seeds: 60,
  },
  {
    name: 'a restore keeps the sessions of its backup',
    why: 'their clients have seen another history',
    file: 'src/server/replica/restored-state.ts',
    find: '...[...tree.sessions.values()].map(({ id }) => id), ',
    replace: '',
    plan: 'restores',
    seeds: 10,
  },
  {
    name: 'equal zxids mean equal data for watches',
    why: 'a backup of another ensemble reuses zxids',
    file: 'src/tree/tree-diff.ts',
    find: ' && before.data(old) === after.data(now)',
    replace: '',
    plan: 'restores',
    seeds: 15,
  },
  {
    name: 'a dropped restore is reported as successful',
    why: 'another leader can continue with the old state',
    file: 'src/server/replica/restore.ts',
    find: 'if (this.#host.tree() === restore.tree)',
    replace: 'if (restore.tree)',
    plan: 'restores',
    seeds: 40,
  },
];
