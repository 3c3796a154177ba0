import type * as rules from '../../../unit/recipes/rules/mirror.ts';
import type { RecipeMutant } from '../mutant.ts';

const tracker = 'src/recipes/runtime/watches/child-tracker.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'mirror: a change during a read is forgotten',
    why: 'the answer may be from before the change, and no other event follows',
    rule: 'mirror',
    file: tracker,
    find: '    else pending.again = isScan || pending.again === true;\n',
    replace: '',
    seeds: 10,
  },
  {
    name: 'mirror: only the lost connection is made up for, not what it has missed',
    why: 'servers do not repeat the events of a persistent watch',
    rule: 'mirror',
    file: tracker,
    find: "if (event.type === 'overflow') this.scan();",
    replace: "if (event.type === 'overflow') return;",
    seeds: 10,
  },
  {
    name: 'mirror: changes are shown before all of their moment has been read',
    why: 'the parts of a transaction show one after the other',
    rule: 'mirror',
    file: tracker,
    find: 'this.#waiting.size + this.#pending.size > 0',
    replace: 'this.#waiting.size > 0',
    seeds: 10,
  },
  {
    name: 'mirror: children that have gone without an event stay',
    why: 'they were deleted while there was no connection',
    rule: 'mirror',
    file: tracker,
    find: 'if (!exists(name)) this.#drop(childPath(parent, name));',
    replace: 'void name;',
    seeds: 10,
  },
];
