import type * as rules from '../../../unit/recipes/rules/map.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'map: each znode of a transaction is applied separately',
    why: 'a listener sees half of the transaction',
    rule: 'map',
    file: 'src/recipes/map/contents.ts',
    find: '    step.changes.push({ path, write });\n',
    replace: '    step.changes.push({ path, write });\n    this.apply();\n',
    seeds: 5,
  },
  {
    name: 'map: the index is not told of a new key',
    why: 'list omits that key',
    rule: 'map',
    file: 'src/recipes/map/contents.ts',
    find: '      this.#order?.changed(entry.key);\n',
    replace: '',
    seeds: 5,
  },
  {
    name: 'map: a write resolves before the map shows it',
    why: 'the next get returns the old value',
    rule: 'map',
    file: 'src/recipes/map/planner.ts',
    find: 'applied: () => this.#catchUp(round, attempt, true),',
    replace: '',
    seeds: 5,
  },
  {
    name: 'map: a transaction does not check the deletion counters',
    why: 'a recreated entry has the version that was read',
    rule: 'map',
    file: 'src/recipes/map/draft.ts',
    find: "      if (isIncremented) division.change(callers, [{ type: 'setData', path, data: null }]);\n",
    replace: '',
    seeds: 20,
  },
  {
    name: 'map: a sweep deletes a key that has been renewed',
    why: 'the key was due when the sweep began',
    plan: 'recipes',
    file: 'src/recipes/map/sweeper.ts',
    find: 'if (!isDue(parts.contents.expiries.get(key), now) || draft.isWritten(key)) continue;',
    replace: 'if (!parts.contents.expiries.has(key)) continue;',
    seeds: 40,
  },
  {
    name: 'map: a cut omits the znodes that changed while its first read was in flight',
    why: 'their transactions are shown in part',
    rule: 'map',
    file: 'src/recipes/mirror/cut.ts',
    find: '      } else second.add(path);\n',
    replace: '      }\n',
    seeds: 20,
  },
];
