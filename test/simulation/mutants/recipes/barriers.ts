import type * as rules from '../../../unit/recipes/rules/barriers.ts';
import type { RecipeMutant } from '../mutant.ts';

const gathering = 'src/recipes/barriers/barrier-round.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'barrier: the server may be behind',
    why: 'it may not know yet that the barrier was set',
    rule: 'barrier',
    file: 'src/recipes/barriers/barrier.ts',
    find: '      await synced(session, this.#path, signal);\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'double barrier: members that have gone count',
    why: 'a member may die or give up after the others have seen it',
    rule: 'doubleBarrier',
    file: gathering,
    find: "members.map((name) => ({ type: 'check', path: childPath(this.#parent, name) }));",
    replace: '[];',
    seeds: 130,
  },
  {
    name: 'double barrier: members that leave count for the next round',
    why: 'a round has all of its members at the same time',
    rule: 'doubleBarrier',
    file: gathering,
    find: 'if (earlier !== undefined) {',
    replace: 'if (earlier === path) {',
    seeds: 10,
  },
  {
    name: 'double barrier: the first member does not wait for the others',
    why: 'all leave together',
    rule: 'doubleBarrier',
    file: gathering,
    find: 'if (other !== name) await this.#awaitDeparture(other, signal);',
    replace: 'void other;',
    seeds: 5,
  },
  {
    name: 'latch: the last of several counts at a time wins',
    why: 'a latch whose counts are lost never opens',
    rule: 'latch',
    file: 'src/recipes/barriers/countdown-latch.ts',
    find: ', version: state.version }',
    replace: ' }',
    seeds: 10,
  },
];
