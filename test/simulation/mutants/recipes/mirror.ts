import type * as rules from '../../../unit/recipes/rules/mirror.ts';
import type { RecipeMutant } from '../mutant.ts';

const tracker = 'src/recipes/runtime/watches/child-tracker.ts';
const fed = 'src/recipes/mirror/fed-tracker.ts';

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
    seeds: 80,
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
  {
    name: 'mirror: the gap in a feed is ignored',
    why: 'a new connection does not repeat the transactions in between',
    rule: 'mirror',
    file: 'src/recipes/mirror/copied-mirror.ts',
    find: 'else if (hasGap) fed?.reload();',
    replace: '',
    seeds: 20,
  },
  {
    name: 'mirror: a reply replaces a newer record',
    why: 'the reply can be handled after a record that has arrived later',
    rule: 'mirror',
    file: fed,
    find: 'stat === undefined || !isNewer(stat, znode.stat)',
    replace: 'true',
    seeds: 20,
  },
  {
    name: 'mirror: a delayed feed counts as level with its session',
    why: 'replies are then ahead of its records',
    rule: 'mirror',
    file: fed,
    find: ' && !this.#feed.isDelayed',
    replace: '',
    seeds: 20,
  },
  {
    name: 'mirror: a feed leaves out the parent',
    why: 'its Stat changes with its children',
    rule: 'mirror',
    file: 'src/server/client-port/feeds.ts',
    find: 'if (changesParent) parents.add(outer(parentOf(path)));',
    replace: '',
    seeds: 20,
  },
];
