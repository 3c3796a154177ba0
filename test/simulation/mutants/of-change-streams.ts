import type { Mutant } from './mutant.ts';

const plan = 'change-streams';

/** Faults in `node.changes`. */
export const changeStreamMutants: readonly Mutant[] = [
  {
    name: 'a stream forgets what its full buffer has dropped',
    why: 'a slow consumer must get it from the log',
    file: 'src/server/node/changes/live-buffer.ts',
    find: 'this.restart(this.to);',
    replace: '{ this.#selections.clear(); this.#bytes = 0; }',
    plan,
    seeds: 10,
  },
  {
    name: 'a stream stays live across an election',
    why: 'it has not seen what the replica applied while it was not serving',
    file: 'src/server/node/changes/change-stream.ts',
    find: 'if (!zxidEquals(this.#live.to, lastZxid)) this.#live.restart(lastZxid);',
    replace: '',
    plan,
    seeds: 10,
  },
  {
    name: 'a stream reads the entry at its position again',
    why: 'each transaction is delivered once',
    file: 'src/server/replica/log-batches.ts',
    find: 'history.entriesAfter(after, upTo)',
    replace: 'history.entriesAfter(after.sub(1), upTo)',
    plan,
    seeds: 10,
  },
  {
    name: 'a stream reads proposals',
    why: 'the end of the log might never be committed',
    file: 'src/server/replica/log-batches.ts',
    find: 'const { after, upTo } = query;',
    replace: 'const { after } = query; const upTo = history.lastLogged;',
    plan,
    seeds: 10,
  },
  {
    name: 'a stream trusts a truncated list of ephemerals',
    why: 'it would miss deletions',
    file: 'src/tree/closed-paths.ts',
    find: 'listed : [...listed, UNLISTED]',
    replace: 'listed : listed',
    plan,
    seeds: 80,
  },
];
