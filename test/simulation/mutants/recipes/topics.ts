import type * as rules from '../../../unit/recipes/rules/topics.ts';
import type { RecipeMutant } from '../mutant.ts';

const rule = 'sameMessages';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'topic: a position stands for its whole transaction',
    why: 'a subscriber that resumes gets some messages again',
    rule,
    file: 'src/server/node/changes/formats.ts',
    find: '++count <= skipped',
    replace: '++count <= 0',
    seeds: 10,
  },
  {
    name: 'topic: a subscription skips what its replica has caught up on',
    why: 'it is told of no transaction while the replica is not serving',
    rule,
    file: 'src/server/node/changes/change-streams.ts',
    find: 'stream.skipTo(this.#last); stream.resume();',
    replace: 'stream.skipTo(this.#host.replica.tree.lastZxid); stream.resume();',
    seeds: 10,
  },
  {
    name: 'topic: a subscription skips the messages in its buffer',
    why: 'a slow subscriber must get them all',
    rule,
    file: 'src/server/node/changes/live-buffer.ts',
    find: 'if (this.#selections.length === 0) this.from = zxid;',
    replace: 'this.restart(zxid);',
    seeds: 10,
  },
  {
    name: 'topic: a transaction that is undone keeps its message',
    why: 'a message is sent exactly if its transaction commits',
    rule,
    file: 'src/recipes/map/attempt.ts',
    find: 'this.#messages.length = this.#messageCallers.length;',
    replace: '',
    seeds: 10,
  },
  {
    name: 'topic: messages have no marker',
    why: 'after a lost reply the transaction is sent again',
    rule,
    file: 'src/recipes/runtime/writer/exactly-once.ts',
    find: 'data: note, version: marker.version }',
    replace: "data: note, version: marker.path.includes('.topic') ? -1 : marker.version }",
    seeds: 40,
  },
];
