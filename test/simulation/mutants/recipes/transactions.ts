import type * as rules from '../../../unit/recipes/rules/transactions.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'transaction: the puts of a function that has thrown are kept',
    why: 'a job has no order',
    rule: 'together',
    file: 'src/recipes/map/attempt.ts',
    find: 'lookupsIn(this.steps.slice(this.#stepsBefore))',
    replace: "this.steps.slice(this.#stepsBefore).filter((step) => 'queue' in step)",
    seeds: 3,
  },
  {
    name: 'transaction: only the reads of the first map are checked',
    why: 'two orders take the same item',
    rule: 'together',
    file: 'src/recipes/map/draft.ts',
    find: 'if (put) addPut(changes, this.parts, key, put, version);',
    replace:
      'if (put) addPut(changes, this.parts, key, put, [...this.#journal.drafts.values()][0] === this ? version : undefined);',
    seeds: 3,
  },
  {
    name: 'transaction: a fence is checked only by its own process',
    why: 'a write that is in flight follows the end of the hold',
    rule: 'together',
    file: 'src/recipes/runtime/writer/exactly-once.ts',
    find: 'const guards = guardsOf(fences);',
    replace: 'const guards = [];',
    seeds: 12,
  },
  {
    name: 'transaction: a key is readable until it is deleted',
    why: 'an instance that is cut off returns it for ever',
    rule: 'together',
    file: 'src/recipes/map/contents.ts',
    find: 'return deadline !== undefined && deadline <= this.time.now;',
    replace: 'return false;',
    seeds: 3,
  },
  {
    name: 'transaction: a shared one whose reply was lost counts as a conflict',
    why: 'its calls are applied twice',
    plan: 'recipes',
    file: 'src/recipes/runtime/writer/exactly-once.ts',
    find: "if (ofMarker.code === 'BAD_VERSION' && isLost) break;",
    replace: "if (ofMarker.code === 'BAD_VERSION' && isLost) throw ofMarker;",
    seeds: 40,
  },
];
