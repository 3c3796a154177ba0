import type { ServerSpec } from '../../api/members.ts';
import type { ServerAddress } from '../../seams/transport.ts';
import type { ExtensionMetrics } from '../replica/hooks.ts';

/*
 * What the two halves of a fleet's instance tell each other. The half beside the application discovers the other
 * instances and sends *guidance*. The half beside the replica runs the autopilot and returns its *verdict*. Both are in
 * `operations/fleet`. Their messages are declared here, because the link to a replica thread carries them.
 */

/** The credentials of a fleet. The first secret is used, and all are accepted. */
export interface FleetLogin {
  readonly name: string;
  readonly secrets: readonly string[];
}

/** The failure domains of an instance, besides its address. */
export interface Place {
  /** The option `zone`. */
  readonly zone?: string;
  /** Equal for all processes and containers of one kernel. */
  readonly machine: string;
}

/** What an instance of a fleet says about itself. */
export interface InstanceReport {
  /** The instance's current addresses; undefined until it knows them. */
  readonly spec?: ServerSpec;
  /** Whether the instance is shutting down. */
  readonly isLeaving: boolean;
  /** Undefined in a test ensemble. */
  readonly place?: Place;
}

/** The options of the autopilot. Times are in ms. */
export interface AutopilotOptions {
  /** The target number of voters. */
  readonly voters: number;
  /** How long a member is down before it counts as dead. */
  readonly replaceAfter: number;
  /** How long an instance is up before it can get a vote. */
  readonly stableAfter: number;
}

/** What the fleet layer provides to a replica. It contains no functions, so that it can be sent to a thread. */
export interface Guidance extends FleetLogin {
  /** The current addresses of this server and of others. */
  readonly addresses: readonly ServerAddress[];
  /** The ids of the instances whose release cannot run beside this one. */
  readonly incompatible: readonly number[];
  /** Whether this server id has never served, so that an empty history cannot mean lost writes. */
  readonly isNew: boolean;
  /** Whether the start waits even if this server is a member, because its secrets do not suit the fleet. */
  readonly isHeldBack: boolean;
  /** The latest committed configuration that another server of the ensemble has reported. */
  readonly config: string | undefined;
  /** How many messages from other ensembles the discovery port has had since the node was created. */
  readonly foreignRefusals: number;
  /** The warning about another ensemble of this name, while one of its instances is known. */
  readonly split: string | undefined;
  readonly autopilot: AutopilotOptions;
  /** The wall-clock time from which the metric `backupAge` counts, in ms. Set if this instance takes backups. */
  readonly backedUpAt?: number;
  /** This instance, and what the others have said on the discovery port. */
  readonly instances: readonly (InstanceReport & { readonly id: number })[];
}

/** The conclusions of the leader's autopilot. */
export interface Verdict {
  readonly failuresTolerated: number;
  /** The instances that are shutting down and need not wait any longer. A learner is told only about itself. */
  readonly released: readonly number[];
  /** Whether one machine or zone has a majority of the votes. Undefined without a leader. */
  readonly isConcentrated?: boolean;
  /** Only at the leader: the warning about that, if one is due. */
  readonly warning?: string;
}

export const NO_VERDICT: Verdict = { failuresTolerated: 0, released: [] };

/** The calls from the fleet layer into a replica, which can be in another thread. */
export interface Guided {
  /** Must first be called before the replica starts. */
  guide(guidance: Guidance): void;
  /** The last argument of `guide`. */
  readonly guidance: Guidance | undefined;
  /** The verdict that the replica has reached as the leader, or has last heard from its leader. */
  readonly verdict: Verdict;
  /** Can be called in the replica's turn. */
  verdictChanged: () => void;
}

export function fleetMetrics({ failuresTolerated, isConcentrated }: Verdict): ExtensionMetrics {
  return { failuresTolerated, ...(isConcentrated !== undefined && { majorityInOneDomain: Number(isConcentrated) }) };
}
