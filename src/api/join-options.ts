import type { EnsembleNodeOptions } from './ensemble-node-options.ts';
import type { ServerSpec } from './members.ts';

/**
 * The options that a joining server takes from the ensemble.
 *
 * @internal
 */
export type DiscoveredOptions =
  'id' | 'servers' | 'configVersion' | 'reconfigEnabled' | 'standalone' | 'standaloneEnabled' | 'election';

/**
 * Use `JoinOptions`, which includes these options.
 *
 * @internal
 */
export interface JoinSettings {
  /**
   * The election addresses of one or more members, such as `host:3888,host2:3888`. Every IP address of a host name is
   * tried.
   */
  readonly join: string;
  /**
   * The role of this server, and the addresses at which all members must be able to reach it. `client` defaults to
   * `clientHost` and `clientPort`.
   */
  readonly self: Omit<ServerSpec, 'id'>;
  /**
   * A server id that no other server has ever used.
   *
   * @default a random id, which is stored in `dataDir` for later starts; without `dataDir`, one derived from `self`
   */
  readonly id?: number | undefined;
  /** Cancels the join and stops the server. */
  readonly signal?: AbortSignal | undefined;
}

/** Options of {@link createEnsembleNode} for a server that joins a running ensemble. */
export interface JoinOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions>, JoinSettings {}
