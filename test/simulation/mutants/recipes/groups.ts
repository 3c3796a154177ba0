import type * as rules from '../../../unit/recipes/rules/groups.ts';
import type { RecipeMutant } from '../mutant.ts';

const claim = 'src/recipes/groups/path-claim.ts';
const kept = 'src/recipes/groups/kept-znode.ts';
const tracker = 'src/recipes/runtime/watches/child-tracker.ts';
const choices = 'src/recipes/groups/choices.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'registration: the answer to an update is taken for granted',
    why: 'an update whose answer was lost may never have happened',
    rule: 'group',
    file: claim,
    find: "if (error instanceof ZabError && error.outcome === 'not-done') this.#written = before;",
    replace: 'this.#written = wanted;',
    seeds: 20,
  },
  {
    name: 'registration: an entry that was deleted stays away',
    why: 'others miss a process that lives',
    rule: 'group',
    file: kept,
    find: '(isRegistered ? !isOwnedBy(session, znode?.stat ?? null) : znode === null)',
    replace: '(!isRegistered && znode === null)',
    seeds: 10,
  },
  {
    name: 'registration: a suspended session is not looked after',
    why: 'the entry stays in doubt for ever',
    rule: 'group',
    file: kept,
    find: "'unknown', path));\n    this.#wake.abort();\n",
    replace: "'unknown', path));\n",
    seeds: 20,
  },
  {
    name: 'registration: every entry of another session is replaced',
    why: 'two processes of one id delete the entries of each other for ever',
    rule: 'rivals',
    file: claim,
    find: 'return this.#accepted === undefined || this.#creators.has(String(ephemeralOwner));',
    replace: 'return true;',
    seeds: 10,
  },
  {
    name: 'group: a read outlives the deletion of its member',
    why: 'a member that has left stays in the list',
    rule: 'group',
    file: tracker,
    find: '    this.#pending.delete(path);\n',
    replace: '',
    seeds: 50,
  },
  {
    name: 'group: missed events are not made up for',
    why: 'the list is that of before the connection was lost',
    rule: 'group',
    file: tracker,
    find: "if (event.type === 'overflow') this.scan();",
    replace: "if (event.type === 'overflow') return;",
    seeds: 20,
  },
  {
    name: 'group: a new list removes no member',
    why: 'a member that has left during a loss of the connection stays in the list',
    rule: 'group',
    file: tracker,
    find: 'if (!exists(name)) this.#drop(childPath(parent, name));',
    replace: 'void name;',
    seeds: 40,
  },
  {
    name: 'service: a sticky choice outlives its instance',
    why: 'calls go to a process that is not there',
    rule: 'service',
    file: choices,
    find: '  let own: string | undefined;\n  return (instances) => {\n',
    replace:
      '  let own: string | undefined;\n  let first: ServiceInstance<Payload>;\n  return (instances) => {\n    return (first ??= instances[0]);\n',
    seeds: 20,
  },
  {
    name: 'service: an avoided instance is not chosen without another',
    why: 'no instance is asked although one is there',
    rule: 'service',
    file: 'src/recipes/groups/service-instances.ts',
    find: 'good.length > 0 ? good : enabled',
    replace: 'good',
    seeds: 10,
  },
];
