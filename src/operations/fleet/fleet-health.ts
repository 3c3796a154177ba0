/* What the autopilot sees and does, as the admin page shows it (docs/operations/admin-page.md#check-the-fleets-health). */

/** Why an instance is unhealthy. */
export type Problem =
  'down' | 'synchronising' | 'hung disk' | 'lagging' | 'flapping' | 'cut off' | 'shutting down' | 'short of space';

export interface InstanceDiagnosis {
  readonly id: number;
  /** That of its discovery port, if the leader knows it. */
  readonly address: string | null;
  readonly role: 'voter' | 'observer' | 'non-member';
  /** Whether it could take over a vote now. */
  readonly isSpare: boolean;
  readonly problems: readonly Problem[];
  /** The voters that it does not reach, although they are up. */
  readonly cutOffFrom: readonly number[];
}

/** A fleet as its leader sees it. */
export interface FleetHealth {
  readonly targetVoters: number;
  readonly failuresTolerated: number;
  /** The machine or zone that has a majority of the votes, if any. */
  readonly majorityIn: string | null;
  readonly instances: readonly InstanceDiagnosis[];
}

/** A change of the membership that an autopilot has attempted. */
export interface Decision {
  /** The leader's epoch, and how many changes it had completed before. Together they order the decisions. */
  readonly epoch: number;
  readonly step: number;
  readonly leaderId: number;
  /** By the leader's clock, in ms since 1970. */
  readonly time: number;
  readonly text: string;
  readonly failure?: string;
}
