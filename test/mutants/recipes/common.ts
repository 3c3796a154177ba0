import type * as rules from '../../recipes/rules/common.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'lease: a connection counts as proof that the session lives',
    why: 'a holder at a follower that is cut off keeps a clear signal beside the next holder',
    rule: 'clearSignals',
    file: 'src/recipes/lease.ts',
    find: 'const DURATION = 1 / 2;',
    replace: 'const DURATION = 100;',
    seeds: 20,
  },
  {
    name: 'cleanup: it is awaited for as long as it takes',
    why: 'a shutdown without a quorum never ends',
    rule: 'shutdown',
    file: 'src/recipes/cleanup.ts',
    find: 'limit - clock.now(), () => resolve())',
    replace: 'limit - clock.now(), () => {})',
    seeds: 50,
  },
];
