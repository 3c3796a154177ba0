import type { ServerAddress } from '../seams/transport.ts';
import type { LearnerHandle } from '../zab/learner-handle.ts';

/** What the fleet layer provides to a replica. It contains no functions, so that it can be sent to a thread. */
export interface Guidance {
  /** The credentials with which the servers authenticate to each other. */
  readonly name: string;
  readonly secret: string;
  /** Whether this server id has never served, so that an empty history cannot mean lost writes. */
  readonly isNew: boolean;
  /** The current addresses of this server and of others. They override those in the configuration. */
  readonly addresses: readonly ServerAddress[];
  /** The latest committed configuration that another server of the ensemble has reported. */
  readonly config: string | undefined;
  readonly failuresTolerated: number;
}

/** A learner that is synchronised with the leader and responds to its pings. */
export interface HealthyLearner {
  readonly id: number;
  /** False for an observer, which does not acknowledge proposals. */
  readonly isFollower: boolean;
}

/** The calls from the fleet layer into a replica. */
export interface Guided {
  /** Must first be called before the replica starts. */
  guide(guidance: Guidance): void;
  /** Empty unless this server leads. */
  readonly healthyLearners: readonly HealthyLearner[];
}

/** The synchronised learners that have sent a message since `since`, in monotonic ms. */
export const healthyLearners = (learners: Iterable<LearnerHandle>, since: number): HealthyLearner[] =>
  [...learners]
    .filter(({ phase, lastHeard }) => phase === 'active' && lastHeard >= since)
    .map(({ serverId, isParticipant }) => ({ id: serverId as number, isFollower: isParticipant }));
