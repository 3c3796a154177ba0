import type * as rules from '../../../unit/recipes/rules/sessions.ts';
import type { RecipeMutant } from '../mutant.ts';

const queue = 'src/client/session/set-queue.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'set: later calls overtake it',
    why: 'a read sees every earlier write of its session',
    rule: 'sets',
    file: queue,
    find: 'return !isOwn;',
    replace: 'return false;',
    seeds: 5,
  },
  {
    name: 'set: it loses the race for the first write',
    why: 'concurrent first writes all succeed',
    rule: 'sets',
    file: 'src/client/session/set.ts',
    find: "if (!(error instanceof ZabError && error.code === 'NODE_EXISTS')) throw error;",
    replace: 'throw error;',
    seeds: 15,
  },
  {
    name: 'set: a timeout during its batch is not-done',
    why: 'a write that was sent can still be applied',
    rule: 'sets',
    file: queue,
    find: 'for (const call of calls) call.cxid = 1;',
    replace: '',
    seeds: 5,
  },
  {
    name: 'set: one that has timed out is sent with its batch',
    why: 'a call with the outcome not-done changes nothing',
    rule: 'sets',
    file: queue,
    find: 'calls = all.filter((call) => !call.settled);',
    replace: 'calls = all;',
    seeds: 30,
  },
];
