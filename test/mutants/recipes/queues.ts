import type * as rules from '../../recipes/rules/queues.ts';
import type { RecipeMutant } from '../mutant.ts';

const producer = 'src/recipes/queues/producer.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'queue: an element is put again when the answer is lost',
    why: 'a lost answer does not tell whether the element is there',
    rule: 'lostAnswers',
    file: producer,
    find: 'await transactions(place).multi(operations, signal);',
    replace: 'await steadily(session, signal, () => session.multi(operations, { signal }));',
    seeds: 10,
  },
  {
    name: 'queue: two producers use the same room',
    why: 'the queue may have changed since its elements were counted',
    rule: 'queue',
    file: producer,
    find: 'data: null, version });',
    replace: 'data: null });',
    seeds: 10,
  },
  {
    name: 'queue: delayed elements do not count',
    why: 'the limit holds for all elements',
    rule: 'queue',
    file: producer,
    find: '(later?.numChildren ?? 0) + ',
    replace: '',
    seeds: 10,
  },
  {
    name: 'queue: an element that is done is taken',
    why: 'another consumer may have finished it since the list was read',
    rule: 'queue',
    file: 'src/recipes/queues/taker.ts',
    find: "{ type: 'check', path },",
    replace: "{ type: 'check', path: folders.entries },",
    seeds: 30,
  },
  {
    name: 'queue: a call that was given up keeps its elements',
    why: 'nobody works on them, and no other consumer gets them',
    rule: 'queue',
    file: 'src/recipes/queues/consumer.ts',
    find: 'for (const delivery of left) delivery.release().catch(() => {});',
    replace: '',
    seeds: 10,
  },
  {
    name: 'queue: an element that cannot be read stays taken',
    why: 'it takes the room of others until the session ends',
    rule: 'queue',
    file: 'src/recipes/queues/taker.ts',
    find: 'claim.setAside(data).then(() => unreadable(reason), unreadable);',
    replace: 'unreadable(reason);',
    seeds: 10,
  },
  {
    name: 'queue: priorities are ignored',
    why: 'an element of a lower number goes first',
    rule: 'order',
    file: 'src/recipes/queues/layout.ts',
    find: 'a.priority - b.priority || ',
    replace: '',
    seeds: 5,
  },
];
