import { Lifecycle, type Transitions } from '../../base/util/lifecycle.ts';

/**
 * - `starting`: has not served yet. Changes of the tree are recovery, which no watch reports.
 * - `suspended`: has served, and has no leader now.
 * - `aborted`: was stopped or has failed while starting. `start()` keeps rejecting with the same error.
 * - `stopped`: has ended in any other state.
 */
type NodeStatus = 'created' | 'starting' | 'serving' | 'suspended' | 'aborted' | 'stopped';

const TRANSITIONS: Transitions<NodeStatus> = {
  created: ['starting', 'stopped'],
  starting: ['serving', 'aborted'],
  serving: ['suspended', 'stopped'],
  suspended: ['serving', 'stopped'],
  aborted: [],
  stopped: [],
};

export class NodeLifecycle extends Lifecycle<NodeStatus> {
  /** The error that has ended the node, if any. */
  cause: Error | null = null;

  constructor() {
    super(TRANSITIONS, 'created');
  }

  /** Whether the node has served and has not ended. */
  get isRunning(): boolean {
    return this.state === 'serving' || this.state === 'suspended';
  }

  get hasEnded(): boolean {
    return this.state === 'aborted' || this.state === 'stopped';
  }

  end(cause: Error | null): void {
    this.enter(this.state === 'starting' ? 'aborted' : 'stopped');
    this.cause = cause;
  }
}
