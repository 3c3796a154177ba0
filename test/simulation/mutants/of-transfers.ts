import type { Mutant } from './mutant.ts';

/** Faults in the deadlines of long transfers. */
export const transferMutants: readonly Mutant[] = [
  {
    name: 'transfer: a leader gives up its term during a transfer',
    why: 'a bare quorum whose transfer outlasts initLimit never elects a leader',
    file: 'src/zab/roles/leader.ts',
    find: '    this.#establishBy = deadline;\n',
    replace: '',
    plan: 'slow-transfers',
    seeds: 12,
  },
  {
    name: 'transfer: a learner does not report its progress',
    why: 'the leader cannot see a transfer that is in the buffers',
    file: 'src/zab/roles/learner.ts',
    find: 'if (this.#reportsProgress) this.ctx.out.send(this.link, PROGRESS);',
    replace: '',
    plan: 'slow-transfers',
    seeds: 12,
  },
  {
    name: 'transfer: a learner counts only whole packets as progress',
    why: 'one large znode can take longer than initLimit',
    file: 'src/zab/roles/learner.ts',
    find: 'this.link.bytesReceived ?? this.#lastHeard',
    replace: 'this.#lastHeard',
    plan: 'slow-transfers',
    seeds: 12,
  },
  {
    name: 'transfer: a learner reports progress without any',
    why: 'a stalled transfer holds both servers for ever',
    file: 'src/zab/roles/learner.ts',
    find: ' || !(hasReceived || hasStored)',
    replace: '',
    plan: 'slow-transfers',
    seeds: 12,
  },
  {
    name: 'transfer: a synchronised follower is not told to wait for a slow one',
    why: 'it leaves a leader that needs it',
    file: 'src/zab/roles/learner-handle.ts',
    find: 'if (this.extension?.progress === true) this.out.send(this.link, PROGRESS);',
    replace: '',
    plan: 'slow-transfers',
    seeds: 12,
  },
  {
    name: 'transfer: the source of a history ignores progress',
    why: 'a fetch that outlasts initLimit never completes',
    file: 'src/zab/sync/history-source.ts',
    find: 'm.touches === null ? this.#sync.advanced(handle) : undefined',
    replace: 'undefined',
    plan: 'history-fetches',
    seeds: 12,
  },
];
