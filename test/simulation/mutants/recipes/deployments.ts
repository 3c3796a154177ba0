import type * as rules from '../../../unit/recipes/rules/deployments.ts';
import type { RecipeMutant } from '../mutant.ts';

export const mutants: readonly RecipeMutant<keyof typeof rules>[] = [
  {
    name: 'deployment: a suspension puts every hold in doubt',
    why: 'the restart of the leader aborts all jobs of the fleet',
    rule: 'undisturbed',
    file: 'src/server/node/sessions/session.ts',
    find: 'this.watchOwner.hold();',
    replace: 'this.watchOwner.hold(); this.lease.isAssured = false;',
    seeds: 5,
  },
  {
    name: 'deployment: a restarted instance leaves its former session open',
    why: 'its locks and jobs wait for the expiry',
    rule: 'undisturbed',
    file: 'src/server/node/ensemble-node.ts',
    find: 'if (isFirst) this.#abandoned?.close();',
    replace: '',
    seeds: 5,
  },
  {
    name: 'deployment: a shutdown does not wait for writes',
    why: 'it fails requests that it has accepted',
    rule: 'undisturbed',
    file: 'src/client/session/drain.ts',
    find: 'return this.#writes.none();',
    replace: 'return Promise.resolve();',
    seeds: 5,
  },
  {
    name: 'deployment: a shutdown aborts the lock of a job',
    why: 'a healthy job fails',
    rule: 'undisturbed',
    file: 'src/recipes/runtime/job.ts',
    find: 'owner.drain !== drain?.root',
    replace: 'true',
    seeds: 20,
  },
];
