import type * as rules from '../../../unit/recipes/rules/space.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'full tree: the leader ignores which job a write belongs to',
    why: 'other writers of the session take the room that its jobs need',
    rule: 'drains',
    file: 'src/tree/budget/advances.ts',
    find: 'else this.#announced.set(session, path);',
    replace: '',
    seeds: 4,
  },
  {
    name: 'full tree: a job does not announce its calls of the session',
    why: 'a call of the session is not repeated after a refusal, so it must be announced beforehand',
    rule: 'drains',
    file: 'src/recipes/queues/worker.ts',
    find: 'this.#shortage.isRecent',
    replace: 'false',
    seeds: 8,
  },
];
