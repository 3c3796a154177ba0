import type * as rules from '../../recipes/rules/values.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'exactly once: a mark may have any version',
    why: 'a transaction whose answer was lost is carried out twice',
    rule: 'counter',
    file: 'src/recipes/exactly-once.ts',
    find: 'data: null, version: mark.version }',
    replace: 'data: null }',
    seeds: 40,
  },
  {
    name: 'exactly once: a lost answer stands for done',
    why: 'an addition that the leader never got is acknowledged',
    rule: 'counter',
    file: 'src/recipes/exactly-once.ts',
    find: "        if (error.code === 'CONNECTION_LOSS') continue;\n",
    replace: "        if (isLost) return used(mark) ?? null;\n        if (error.code === 'CONNECTION_LOSS') continue;\n",
    seeds: 20,
  },
  {
    name: 'value: updates ignore the version',
    why: 'the change of another client since the read is lost',
    rule: 'counter',
    file: 'src/recipes/values/updates.ts',
    find: 'this.#znode.encode(last[1]), version, signal',
    replace: 'this.#znode.encode(last[1]), undefined, signal',
    seeds: 5,
  },
  {
    name: 'value: an unknown outcome begins again in the next session',
    why: 'the change may have been made in the session that has ended',
    rule: 'expiredCounter',
    file: 'src/recipes/in-session.ts',
    find: ' || isUnknown) throw error;',
    replace: ') throw error;',
    seeds: 40,
  },
  {
    name: 'ids: a block begins with the last id of the one before',
    why: 'two processes give out the same id',
    rule: 'ids',
    file: 'src/recipes/values/id-allocator.ts',
    find: 'last - this.#size + 1',
    replace: 'last - this.#size',
    seeds: 5,
  },
];
