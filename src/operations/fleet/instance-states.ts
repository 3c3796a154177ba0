import { Lifecycle, type Transitions } from '../../base/util/lifecycle.ts';

/**
 * - `claiming`: locks the data directory, reads or chooses the server id, and opens the discovery port (claim.ts).
 * - `verifying`: looks for a *twin*, which is a running instance with the same stored id, as after a directory was
 *   copied. The other instances treat the id as *tentative* meanwhile.
 * - `searching`: finds the ensemble, or founds it by a ballot among the instances (founding.ts).
 * - `restoring`: puts a backup into the directory, as the *seed* from which the ensemble is founded.
 * - `joining`: has a node, and waits until that serves as a member (joining.ts).
 * - `abandoning`: stops the node, because the ensemble was lost before the node got any data (lost-ensemble.ts).
 * - `serving`: the start has resolved. The node can still lose and regain its quorum.
 * - `closed`: the start has failed or the node has ended, so the directory and the port are released.
 */
type InstanceStage =
  'claiming' | 'verifying' | 'searching' | 'restoring' | 'joining' | 'abandoning' | 'serving' | 'closed';

const TRANSITIONS: Transitions<InstanceStage> = {
  claiming: ['verifying', 'searching', 'closed'],
  verifying: ['searching', 'closed'],
  searching: ['restoring', 'joining', 'closed'],
  restoring: ['searching', 'closed'],
  joining: ['serving', 'abandoning', 'closed'],
  abandoning: ['searching', 'closed'],
  serving: ['closed'],
  closed: [],
};

export class InstanceLifecycle extends Lifecycle<InstanceStage> {
  constructor() {
    super(TRANSITIONS, 'claiming');
  }
}
