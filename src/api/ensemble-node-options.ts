import type { AdminOptions, PrometheusOptions } from '../seams/http.ts';
import type { QuorumSecurity } from '../seams/quorum-security.ts';
import type { ClientSecurity } from '../seams/tls.ts';
import type { PortableNodeOptions } from './node-options.ts';

/**
 * Options of `createEnsembleNode`: those of {@link PortableNodeOptions}, with defaults for
 * transport, storage, clock and random numbers.
 */
export interface EnsembleNodeOptions
  extends Omit<
      PortableNodeOptions,
      'transport' | 'storage' | 'clock' | 'random' | 'sockets' | 'secureSockets' | 'digestAlg'
    >,
    QuorumSecurity,
    ClientSecurity {
  /**
   * The ZooKeeper data directory, which holds the transaction log, the snapshots and the epochs. Required unless
   * `storage` is set; a log or snapshots here that `storage` does not use fail the start with FOREIGN. A relative
   * path is resolved when the node is created.
   */
  readonly dataDir?: string | undefined;
  /**
   * A separate directory for the transaction log, ideally on a dedicated device.
   *
   * @default `dataDir`
   */
  readonly dataLogDir?: string | undefined;
  /**
   * The mode of new files in the data directories, such as `0o640` for a backup agent in their group. New directories
   * get the matching mode. The umask does not apply. No effect on Windows.
   *
   * @default `0o600`; in a directory that already has data, the mode of its newest file
   */
  readonly fileMode?: number | undefined;
  /**
   * The address of the quorum and election ports: `::` for all addresses, `0.0.0.0` for all IPv4 addresses.
   *
   * @default the host of this server in `servers`
   */
  readonly listenHost?: string | undefined;
  /**
   * Connects this server to the other members. With a custom transport, `listenHost` and the options for TLS and SASL
   * between servers are refused.
   *
   * @default `tcpTransport`; for a standalone server, a transport that opens no port
   */
  readonly transport?: PortableNodeOptions['transport'] | undefined;
  /** Stores the transaction log, the snapshots and the epochs. @default `fileStorage({ dataDir, dataLogDir })` */
  readonly storage?: PortableNodeOptions['storage'] | undefined;
  /** The source of time and timers. @default `systemClock()` */
  readonly clock?: PortableNodeOptions['clock'] | undefined;
  /** The source of random numbers. @default `systemRandom()` */
  readonly random?: PortableNodeOptions['random'] | undefined;
  /** The sockets for the client port. @default `nodeSockets()` */
  readonly sockets?: PortableNodeOptions['sockets'] | undefined;
  /**
   * Runs the replica in a worker thread, so that its protocol, disk and ports keep working while the application blocks
   * its event loop. `{ module }` also names a module, by its URL or absolute path, that exports the options that
   * contain functions.
   *
   * @default false
   */
  readonly thread?: boolean | ThreadOptions | undefined;
  /**
   * The hash for ids of the scheme `digest`, by its Java name, such as `SHA-256`. Must be the same on every server. Ids
   * in existing ACLs match only under the hash that produced them.
   *
   * @default 'SHA1'
   */
  readonly digestAlg?: string | PortableNodeOptions['digestAlg'] | undefined;
  /** Opens the admin HTTP port, with the admin page, health checks and ZooKeeper's admin commands. @default no port */
  readonly admin?: AdminOptions | undefined;
  /** Opens an HTTP port with metrics for Prometheus, and the probes `/readyz` and `/livez`. @default no port */
  readonly prometheus?: PrometheusOptions | undefined;
}

/** Options for running the replica in a worker thread. */
export interface ThreadOptions {
  /**
   * A module for the thread to load, as a URL or an absolute path. Its named exports become options of the replica. Use
   * it for `procedures`, `authProviders` and any other option that contains functions.
   */
  readonly module?: string | { readonly href: string } | undefined;
  /**
   * If the application's event loop is blocked for this many ms, the replica stops keeping its sessions alive, and
   * `/readyz` and `/livez` fail. Each session then expires after its own timeout, which releases its locks. `Infinity`
   * sets no limit.
   *
   * @default 60000
   */
  readonly hangTimeout?: number | undefined;
}
