import { Lifecycle, type Transitions } from '../../base/util/lifecycle.ts';

/**
 * - `normal`: takes every input. Only in this state can it begin to serve.
 * - `repairing`: has no role while its history is quarantined, and ignores votes and completed writes.
 * - `stopping`, `failing`: the protocol takes its last step, on request or after an error.
 * - `stopped`, `failed`: takes no input, because a late write could make the stored data inconsistent.
 */
type ReplicaStatus = 'normal' | 'repairing' | 'stopping' | 'failing' | 'stopped' | 'failed';

const TRANSITIONS: Transitions<ReplicaStatus> = {
  normal: ['repairing', 'stopping', 'failing'],
  repairing: ['normal', 'stopping', 'failing'],
  stopping: ['stopped', 'failing'],
  failing: ['failed'],
  stopped: [],
  failed: [],
};

export class ReplicaLifecycle extends Lifecycle<ReplicaStatus> {
  constructor() {
    super(TRANSITIONS, 'normal');
  }

  get hasFailed(): boolean {
    return this.state === 'failing' || this.state === 'failed';
  }

  get hasEnded(): boolean {
    return this.state === 'stopped' || this.state === 'failed';
  }
}
