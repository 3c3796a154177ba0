import type * as rules from '../../../unit/recipes/rules/procedures.ts';
import type { RecipeMutant } from '../mutant.ts';

const pending = 'src/tree/pending-tree.ts';
const runner = 'src/tree/procedure-runner.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'procedure: reads what is applied only',
    why: 'it overwrites a change that is proposed and not committed',
    rule: 'transfers',
    file: pending,
    find: 'return change.exists ? new ZnodeData(change.data, change.words, 0, change.children) : undefined;',
    replace: 'return this.#tree.getData(path);',
    seeds: 5,
  },
  {
    name: 'procedure: a deleted child is still in the list',
    why: 'the list of children has every change that is proposed',
    rule: 'transfers',
    file: pending,
    find: '      else names.delete(name);\n',
    replace: '',
    seeds: 5,
  },
  {
    name: 'procedure: the index of changed children misses new changes',
    why: 'it is kept while there are proposed changes',
    rule: 'transfers',
    file: 'src/tree/outstanding.ts',
    find: '    if (this.#byParent !== null) this.#link(change, this.#byParent);\n',
    replace: '',
    seeds: 5,
  },
  {
    name: 'procedure: a refused operation undoes only itself',
    why: 'all of a call or nothing',
    rule: 'transfers',
    file: runner,
    find: 'return [responseTxn(JSON.stringify({ refused: { path, isCreate } })), ...txns];',
    replace: 'return [responseTxn(outcome.answer), ...txns.slice(0, at)];',
    seeds: 5,
  },
  {
    name: 'procedure: one that throws ends the leader',
    why: 'it fails alone',
    rule: 'transfers',
    file: 'src/server/replica/procedures.ts',
    find: 'return failure(Err.systemError, { problem });',
    replace: 'throw error;',
    seeds: 5,
  },
  {
    name: 'procedure: a call over the wire is handed on as it came',
    why: 'the leader runs only what the session’s server can answer',
    rule: 'transfers',
    file: 'src/server/client-port/bodies.ts',
    find: ' : shownPart(part);',
    replace: ' : part;',
    seeds: 5,
  },
  {
    name: 'procedure: a refusal keeps its writes in the leader’s view',
    why: 'a refusal or a throw writes nothing',
    rule: 'transfers',
    file: runner,
    find: 'if (outcome.err !== undefined) parts.discard();',
    replace: '',
    seeds: 5,
  },
  {
    name: 'procedure: a refusal that is caught does not count',
    why: 'a refusal decides the call',
    rule: 'transfers',
    file: 'src/server/replica/procedures.ts',
    find: 'if (refusal !== null) return failure(',
    replace: 'if (refusal !== null && value === undefined) return failure(',
    seeds: 5,
  },
];
