import type * as rules from '../../../unit/recipes/rules/shares.ts';
import type { RecipeMutant } from '../mutant.ts';

const division = 'src/recipes/partitioner/division.ts';
const works = 'src/recipes/partitioner/item-works.ts';
const runner = 'src/recipes/schedules/runner.ts';
const pacer = 'src/recipes/schedules/pacer.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'partitioner: the plan is made once',
    why: 'items of a process that has left go to the others',
    rule: 'partitioner',
    file: division,
    find: 'const isRight = next === seen.value;',
    replace: 'const isRight = next === seen.value || seen.version > 1;',
    seeds: 10,
  },
  {
    name: 'partitioner: an item that left does not end its work',
    why: 'another process waits for the item until the work has ended',
    rule: 'partitioner',
    file: works,
    find: 'if (!items.has(item)) end.abort();',
    replace: 'if (items.size > 7) end.abort();',
    seeds: 10,
  },
  {
    name: 'partitioner: an item that came back is forgotten',
    why: 'the earlier work may still be ending when the item comes back',
    rule: 'partitioner',
    file: works,
    find: 'if (end.signal.aborted && this.#items.has(item)) this.#begin(item);',
    replace: '',
    seeds: 20,
  },
  {
    name: 'schedule: a time that was done is due again',
    why: 'a job starts at most once for each time',
    rule: 'schedule',
    file: pacer,
    find: 'const next = times.next(last);',
    replace: 'const next = times.next(last - 1);',
    seeds: 10,
  },
  {
    name: 'schedule: waits until its clock is past the last time',
    why: 'one process with a wrong clock must not stop the job for all',
    rule: 'schedule',
    file: pacer,
    find: 'last - MAX_AHEAD <= now && now < next',
    replace: 'now < next',
    seeds: 90,
  },
  {
    name: 'schedule: the own clock always wins',
    why: 'the elected process may be on the machine whose clock is wrong',
    rule: 'wrongClock',
    file: 'src/recipes/schedules/clock-poll.ts',
    find: 'correction: isRight ? 0 : earliest - wall,',
    replace: 'correction: 0,',
    seeds: 30,
  },
  {
    name: 'schedule: skipped due times are not recorded',
    why: 'every due time ends in an outcome',
    rule: 'outcomesAtMostOnce',
    file: runner,
    find: '...withOutcome(found.history, missed), through: last',
    replace: '...found.history, through: last',
    seeds: 5,
  },
  {
    name: 'schedule: a job that gives up is done',
    why: 'a job may return when its signal is aborted, with its work unfinished',
    rule: 'outcomesAtMostOnce',
    file: 'src/recipes/schedules/attempt.ts',
    find: '!signal.aborted || !(hasSignal || overdue?.aborted);',
    replace: 'true;',
    seeds: 10,
  },
  {
    name: 'schedule: the attempt of a dead process is not repeated',
    why: 'a run with attempts left is made at least once',
    rule: 'outcomesAtLeastOnce',
    file: 'src/recipes/schedules/runs.ts',
    find: "recorded a result',\n  delay: 0,",
    replace: "recorded a result',",
    seeds: 50,
  },
  {
    name: 'schedule: a start that is taken back stays passed',
    why: 'the due time would have no outcome',
    rule: 'outcomesAtMostOnce',
    file: runner,
    find: ', through: due - 1 }, last: due - 1 };',
    replace: ' } };',
    seeds: 90,
  },
  {
    name: 'partitioner: the plan of single items outlives its planner',
    why: 'its members keep their locks, so the slots never begin',
    rule: 'slots',
    file: division,
    find: 'this.#plan.get({ signal })).value).length > 0',
    replace: 'this.#plan.get({ signal })).value).length > 99',
    seeds: 30,
  },
];
