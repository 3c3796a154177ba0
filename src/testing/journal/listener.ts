import type Long from 'long';
import type { Activity } from '../../client/session/activity.ts';
import type { Owner } from '../time/owner.ts';

/**
 * A running process that holds something. A `term` is a hold that has lasted long, such as that of an election. The
 * process that holds a `schedule` is idle except during a `run`.
 */
export interface Holder {
  readonly machine: number;
  readonly kind: 'lock' | 'job' | 'term' | 'schedule' | 'run';
  /** The age of the hold, as a fraction of the usual length of its kind. */
  readonly progress: number;
  /** Whether it is a term, or a lock that can be expected to become one. */
  readonly isLasting: boolean;
}

/** What concerns the application and is invisible to a probe. A listener must not change the run. */
export interface ApplicationListener {
  told(machine: number, kind: 'note' | 'fault' | 'process', text: string): void;
  began(machine: Owner, activity: Activity): (() => void) | undefined;
  connected(client: number, sessionId: Long): void;
  /** The application has an invariant with this name. */
  ownsRule(rule: string): void;
  /** A program of the application has started. */
  spawned(): void;
  holders(): Holder[];
  /** The server or client that has opened a session. */
  machineOf(sessionId: Long): number;
}
