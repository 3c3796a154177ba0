import type { Mutant } from './mutant.ts';

const ELECTION = 'docs/internals/protocol/election.md';

/** Faults that leave a connected majority without a leader. The liveness mode finds them. */
export const partitionMutants: readonly Mutant[] = [
  {
    name: 'liveness: a silent election link is kept',
    why: `after an outage, the election would wait for a retransmission (${ELECTION}#connections)`,
    file: 'src/zab/election/reachability.ts',
    find: "this.#host.out.act({ kind: 'dropElection', peer: server });",
    replace: '',
    plan: 'liveness',
    seeds: 40,
  },
  {
    name: 'liveness: an outdated candidate fetches no history',
    why: `the only server that reaches a quorum could never lead (${ELECTION}#partial-partitions)`,
    file: 'src/zab/election/fast-election.ts',
    find: 'lacksVotes ? candidacy.historyToFetch : undefined',
    replace: 'undefined',
    plan: 'liveness',
    seeds: 30,
  },
  {
    name: 'liveness: a leader counts only with a quorum of followers',
    why: `servers that reach only the leader would never follow it (${ELECTION}#partial-partitions)`,
    file: 'src/zab/election/fast-election.ts',
    find: 'if (this.#isProvenLeader(from, vote, n))',
    replace: 'if (false)',
    plan: 'liveness',
    seeds: 20,
  },
  {
    name: 'liveness: a candidate with a blocked quorum port gets votes',
    why: `it would win every election, and nobody could follow it (${ELECTION}#partial-partitions)`,
    file: 'src/zab/election/candidacy.ts',
    find: 'return this.probes < AVOIDANCE_PROBES &&',
    replace: 'return false &&',
    plan: 'liveness',
    seeds: 60,
  },
  {
    name: 'liveness: a quorum link that delivers nothing is kept',
    why: 'heartbeats would keep a leader with a blocked port in office (docs/internals/protocol/extension.md#failure-detection)',
    file: 'src/zab/stall-detector.ts',
    find: 'return Math.max(this.#toLearner.stalls, this.#toLeader.stalls);',
    replace: 'return 0;',
    plan: 'liveness',
    seeds: 60,
  },
];
