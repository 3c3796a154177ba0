import type Long from 'long';
import type { LongInput } from '../model/zxid.ts';
import type { ServerAddress } from '../seams/transport.ts';
import type { CallOptions } from './operations.ts';

/** One server of the ensemble. */
export interface ServerSpec extends ServerAddress {
  /**
   * An observer forwards writes and gets every change, but takes part in no vote and no quorum.
   * @default 'participant'
   */
  readonly role?: 'participant' | 'observer';
  /** Weight in a hierarchical quorum; only with groups. @default 1 */
  readonly weight?: number;
  /** Group in a hierarchical quorum. Either every participant names one or none does. */
  readonly group?: number;
  /** The address of its client port, as shown in /zookeeper/config. It opens no port. */
  readonly client?: { readonly host: string; readonly port: number };
}

/** The members of the ensemble, and the version of its configuration. */
export interface Members {
  readonly version: Long;
  readonly servers: readonly ServerSpec[];
}

/** A change of the members. */
export interface MembersChange {
  /** All members, before `remove` and `add` apply. @default the present ones */
  readonly servers?: readonly ServerSpec[];
  /** Ids of servers that leave. */
  readonly remove?: readonly number[];
  /** Servers that join, or are members and get this entry in place of their own. */
  readonly add?: readonly ServerSpec[];
}

export interface ReconfigureOptions extends CallOptions {
  /**
   * Change only this version of the configuration. @default the present one, as often as another
   * change comes first
   */
  readonly version?: LongInput;
}
