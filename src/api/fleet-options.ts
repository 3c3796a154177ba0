import type { BackupStore } from './backups.ts';
import type { EnsembleNodeOptions } from './ensemble-node-options.ts';
import type { DiscoveredOptions } from './join-options.ts';

/**
 * Options of `createEnsembleNode` for identical instances that form one ensemble.
 */
export interface FleetOptions
  extends Omit<EnsembleNodeOptions, DiscoveredOptions | 'dataDir' | 'transport' | 'quorumSasl' | 'autocreate'> {
  /**
   * Where the instances are: a DNS name that resolves to all of them, a list of `host` or `host:port` as an array or
   * separated by commas, or a function that returns such a list. It is consulted repeatedly.
   */
  readonly discover:
    | string
    | readonly string[]
    | (() => string | readonly string[] | Promise<string | readonly string[]>);
  /** The name of the application. Instances with different names refuse each other. @default 'default' with `secret`, and otherwise required */
  readonly name?: string | undefined;
  /**
   * How many instances vote. Three tolerate one failure, and five tolerate two. The others are observers. @default 3
   */
  readonly voters?: number | undefined;
  /**
   * Encrypts and authenticates all connections between the instances. Generate it with `openssl rand -hex 32`. In a
   * list, the first is used and up to 8 are accepted, for a rotation; later entries that are undefined or empty are
   * ignored.
   *
   * @default none, which is refused beyond loopback
   */
  readonly secret?: string | readonly (string | undefined)[] | undefined;
  /**
   * Holds the id of this instance and its data, so it is needed with `storage` too. Every instance needs a directory of
   * its own.
   */
  readonly dataDir: string;
  /**
   * The address at which the other instances reach this one. It listens there unless `listenHost` is set.
   *
   * @default the discovered address that leads to this instance, or else the source address that other instances see
   */
  readonly host?: string | undefined;
  /**
   * The discovery port. The next two ports are the quorum port and the election port. It is also the port of discovered
   * addresses that have none.
   *
   * @default the port in `discover`, or 2880
   */
  readonly port?: number | undefined;
  /**
   * The availability zone or rack of this instance. Votes are spread over zones first, and then over machines.
   *
   * @default none
   */
  readonly zone?: string | undefined;
  /** How long a member can be down before it is replaced or removed, in ms. @default 5000 */
  readonly replaceAfter?: number | undefined;
  /** Makes the fleet take backups, each on one of its instances. @default none */
  readonly backups?:
    | {
        /** A directory that exists and that all instances share, or a store such as a bucket. */
        readonly to: string | BackupStore;
        /** The interval, in ms. @default 3600000 */
        readonly every?: number | undefined;
        /** How many backups of this ensemble to retain. @default 24 */
        readonly keep?: number | undefined;
        /**
         * Whether instances that are all empty found their ensemble from the newest good backup. They then start without
         * data only if the store has none, and wait if they cannot tell.
         *
         * @default true
         */
        readonly restore?: boolean | undefined;
        /** For a rehearsal: the fleet restores even beside a live one, and never writes to the store. @default false */
        readonly readOnly?: boolean | undefined;
      }
    | undefined;
  /** Cancels the start and stops the server. */
  readonly signal?: AbortSignal | undefined;
}

/**
 * Options of `createEnsembleNode` for a single server, for development.
 */
export interface SingleServerOptions extends Omit<EnsembleNodeOptions, DiscoveredOptions | 'transport'> {
  /** Not available: with `id` and `servers`, the call returns a node that has not started. */
  readonly servers?: undefined;
  /** Not available: see {@link FleetOptions}. */
  readonly discover?: undefined;
}
