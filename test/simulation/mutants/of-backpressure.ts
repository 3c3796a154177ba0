import type { Mutant } from './mutant.ts';

const queue = 'src/server/replica/fair-queue.ts';
const gate = 'src/server/replica/proposal-gate.ts';
const window = 'src/server/replica/request-window.ts';

/** Faults in the queues in front of the leader. */
export const backpressureMutants: readonly Mutant[] = [
  {
    name: 'backpressure: a learner always gets the log',
    why: 'the writes that pile up while the log is read must not end every attempt to catch up',
    file: 'src/server/replica/log-transfers.ts',
    find: `    if (failed === 'log twice') return clock.defer(() => this.#host.step(() => this.#giveUp(link, 'it failed twice')));
    const bearable = Math.min(account.limit('learners') + footprintOf(published.tree), maxLearnerBacklog);
    if (failed !== 'snapshot') this.#scans.set(link, HELD_DURING_SCAN * bearable);
`,
    replace: '',
    seeds: 40,
    plan: 'liveness',
  },
  {
    name: 'backpressure: a DIFF ends with the first piece of the log',
    why: 'a learner gets every entry before NEWLEADER, also while the leader waits for its disk',
    file: 'src/zab/roles/sync-backlog.ts',
    find: 'if (value === null) return false;',
    replace: 'if (value === null) return true;',
    seeds: 200,
    plan: 'tiny-sizes',
  },
  {
    name: 'backpressure: first come, first served',
    why: 'a flood delays another session by one round (docs/internals/resources.md#fair-queuing)',
    file: queue,
    find: '    flow.round += Math.floor(flow.used / THRESHOLDS.fairShareBytes);\n',
    replace: '',
    seeds: 5,
    plan: 'bursts',
  },
  {
    name: 'backpressure: a request overtakes its session’s requests queued at a follower',
    why: 'the writes of a session keep their order',
    file: window,
    find: 'if (this.queue.length === 0 && this.#hasCapacity) this.#pass(message);',
    replace: 'if (this.queue.length % 50 === 49 || this.#hasCapacity) this.#pass(message);',
    seeds: 10,
    plan: 'bursts',
  },
  {
    name: 'backpressure: a sync is sent after a flood',
    why: 'the leader answers the syncs of a link in order, so it would delay those of other sessions',
    file: window,
    find: '      else if (this.#holds(sessionId, message)) return;\n',
    replace: '',
    seeds: 40,
    plan: 'bursts',
  },
  {
    name: 'backpressure: sessions overtake each other on every link',
    why: 'a ZooKeeper server expects all responses in request order',
    file: 'src/server/replica/backpressure.ts',
    find: 'learner.extension?.sessionOrder ?',
    replace: 'learner.serverId !== null ?',
    seeds: 20,
    plan: 'bursts',
  },
  {
    name: 'backpressure: a failed write keeps its place in the window',
    why: 'every write becomes one transaction, even if it fails',
    file: window,
    find: '  applied({ clientId, cxid }: TxnHeader): void {\n',
    replace: '  applied({ clientId, cxid, type }: TxnHeader): void {\n    if (type === -1) return;\n',
    seeds: 10,
    plan: 'bursts',
  },
  {
    name: 'backpressure: nothing wakes the leader after a pause',
    why: 'requests that ran out of time in one turn resume in the next',
    file: gate,
    find: '    this.#isPaused = false;\n    if (',
    replace: '    this.#isPaused = this.queue.length > 0;\n    if (',
    seeds: 10,
    plan: 'bursts',
  },
];
