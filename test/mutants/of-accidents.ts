import type { Mutant } from './mutant.ts';

/** Faults in what keeps out empty, foreign and diverged disks. */
export const accidentMutants: readonly Mutant[] = [
  {
    name: 'accidents: a foreign directory is accepted',
    why: 'its longer history would replace ours',
    file: 'src/zab/vote-screen.ts',
    find: 'if (!identity.isForeign(extension)) return false;',
    replace: 'return false;',
    seeds: 20,
    plan: 'foreign-disk',
  },
  {
    name: 'accidents: votes from a reused address are accepted',
    why: 'their configuration would merge two ensembles',
    file: 'src/zab/peer.ts',
    find: 'if (!this.screen.accepts(from, message)) return this.#refuse(from, message);',
    replace: '',
    seeds: 20,
    plan: 'reused-address',
  },
  {
    name: 'accidents: a healthy leader resigns for a longer history',
    why: 'a foreign directory may have no identity',
    file: 'src/zab/leader.ts',
    find: "if (this.#phase === 'broadcast' && this.#admission.rejects(handle, m)) return;",
    replace: '',
    seeds: 40,
    plan: 'foreign-disk',
  },
  {
    name: 'accidents: an empty disk votes',
    why: 'it has forgotten what it acknowledged',
    file: 'src/zab/vote-screen.ts',
    find: "(empty === 'new' && !this.knowsOfHistory)",
    replace: "empty === 'new'",
    seeds: 20,
    plan: 'empty-disk',
  },
  {
    name: 'accidents: a server in quarantine votes',
    why: 'it has quarantined what it acknowledged',
    file: 'src/zab/vote-screen.ts',
    find: "empty === 'vote'",
    replace: "empty !== 'new'",
    seeds: 50,
    plan: 'flipped-bit',
  },
  {
    name: 'accidents: equal zxids are trusted',
    why: 'they may belong to different histories',
    file: 'src/zab/learner.ts',
    find: 'own === leaders',
    replace: 'true',
    seeds: 30,
    plan: 'diverged-disk',
  },
];
