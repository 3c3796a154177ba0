import type { Change } from '../../simulation/mutants/build.ts';

/** The change that removes each optimisation. */
export const OPTIMISATIONS: Readonly<Record<string, Change>> = {
  TransientMap: {
    file: 'src/base/util/transient-map.ts',
    find: 'export class TransientMap',
    replace: 'export { SteadyMap as TransientMap }; class Unused',
  },
};
