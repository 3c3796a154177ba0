import type { Mutant } from './mutant.ts';

const file = 'src/server/replica/ensemble-time.ts';

/** Faults in the time that a leader writes into transactions. */
export const timeMutants: readonly Mutant[] = [
  {
    name: 'time: a leader stamps with its own clock',
    why: 'its clock may be the wrong one',
    file,
    find: 'if (this.#readings.size === 0) return wall;',
    replace: 'if (this.#readings.size >= 0) return wall;',
    plan: 'wrong-clocks',
    seeds: 10,
  },
  {
    name: 'time: of two clocks the slower always wins',
    why: 'after a failover the slower survivor may be the wrong one',
    file,
    find: 'const before = this.#agreed ?? this.#chooseAtStart(lower, upper, now);',
    replace: 'const before = lower;',
    plan: 'wrong-clocks',
    seeds: 10,
  },
  {
    name: 'time: after a cold start the slower clock always wins',
    why: 'a clock that is behind the last transaction is the wrong one',
    file,
    find: 'now + lower < last - CLOCK_TOLERANCE',
    replace: 'false',
    plan: 'wrong-clocks',
    seeds: 10,
  },
  {
    name: 'time: after a cold start the faster clock always wins',
    why: 'it would make stored data expire',
    file,
    find: 'now + lower < last - CLOCK_TOLERANCE',
    replace: 'true',
    plan: 'wrong-clocks',
    seeds: 10,
  },
  {
    name: 'time: a new leader waits for pings to learn the clocks',
    why: 'its first transactions precede them',
    file: 'src/server/replica/pings.ts',
    find: 'if (extension?.clock === undefined || !this.#peer.config.ensemble.ids.has(serverId)) return;',
    replace: 'if (extension?.clock === undefined || serverId >= 0) return;',
    plan: 'wrong-clocks',
    seeds: 10,
  },
];
