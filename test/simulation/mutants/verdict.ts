import type { Hunt } from './hunt.ts';
import type { Mutant } from './mutant.ts';

/** `late`: killed, but after more seeds than it states, so it may need a better plan. `undecided`: the time ran out. */
export type Verdict = 'killed' | 'late' | 'undecided' | 'SURVIVED';

/**
 * How many seeds a mutant must pass to survive. Every change of the code draws all runs anew. A mutant that states
 * three times its mean passes that many seeds in one hunt of 20, and six times as many in one of 60 million.
 */
export const patienceFor = ({ seeds }: Pick<Mutant, 'seeds'>): number => 6 * seeds;

export function verdictOf(mutant: Pick<Mutant, 'seeds'>, { seeds, failure }: Hunt): Verdict {
  if (failure !== null) return seeds > mutant.seeds ? 'late' : 'killed';
  return seeds < patienceFor(mutant) ? 'undecided' : 'SURVIVED';
}
