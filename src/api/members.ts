import type Long from 'long';
import type { LongInput } from '../base/model/zxid.ts';
import type { ServerAddress } from '../seams/transport.ts';
import type { CallOptions } from './operations.ts';

/** One server of the ensemble. */
export interface ServerSpec extends ServerAddress {
  /**
   * A participant votes and counts towards the quorum. An observer forwards writes and receives every change, but does
   * not vote.
   *
   * @default 'participant'
   */
  readonly role?: 'participant' | 'observer' | undefined;
  /** The weight in a hierarchical quorum. Only valid together with `group`. @default 1 */
  readonly weight?: number | undefined;
  /** The group in a hierarchical quorum. Set it for every participant or for none. */
  readonly group?: number | undefined;
  /** The address of the server's client port, as published in /zookeeper/config. Setting it does not open a port. */
  readonly client?: { readonly host: string; readonly port: number } | undefined;
}

/** The membership of an ensemble. */
export interface Members {
  /** The configuration version, a zxid. It increases with every reconfiguration. */
  readonly version: Long;
  /** All participants and observers. */
  readonly servers: readonly ServerSpec[];
}

/** A reconfiguration: the members to add, remove or replace. */
export interface MembersChange {
  /** The complete membership, to which `remove` and `add` are then applied. @default the current members */
  readonly servers?: readonly ServerSpec[] | undefined;
  /** The ids of the servers to remove. */
  readonly remove?: readonly number[] | undefined;
  /** The servers to add. An entry with the id of an existing member replaces that member's entry. */
  readonly add?: readonly ServerSpec[] | undefined;
}

/** Options of `reconfigure`. */
export interface ReconfigureOptions extends CallOptions {
  /**
   * Makes the reconfiguration a compare-and-set: it rejects with BAD_VERSION unless the configuration has this version.
   * By default, the change is applied to the current version and retried after a concurrent reconfiguration.
   */
  readonly version?: LongInput;
}
