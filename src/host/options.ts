import type { PortableNodeOptions } from '../api/node-options.ts';
import type { AdminOptions, PrometheusOptions } from '../seams/http.ts';
import type { QuorumSecurity } from '../seams/quorum-security.ts';
import type { ClientSecurity } from '../seams/tls.ts';
import type { ThreadOptions } from '../thread/sendable-options.ts';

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
   * Folder of the transaction log, the snapshots and the epochs: a ZooKeeper data directory.
   * Required unless `storage` is given. A relative path is resolved when the node is created.
   */
  readonly dataDir?: string;
  /**
   * Another folder for the transaction log, best on a device of its own.
   *
   * @default `dataDir`
   */
  readonly dataLogDir?: string;
  /**
   * Address to listen on for other servers: `::` for all, `0.0.0.0` for all of IPv4.
   *
   * @default the host of this server in `servers`
   */
  readonly listenHost?: string;
  /**
   * With another one `listenHost` and the options for TLS and SASL between servers have no effect,
   * and cause a warning.
   *
   * @default `tcpTransport`; for a standalone server one that opens no port
   */
  readonly transport?: PortableNodeOptions['transport'];
  /** @default `fileStorage({ dataDir, dataLogDir })` */
  readonly storage?: PortableNodeOptions['storage'];
  /** @default `systemClock()` */
  readonly clock?: PortableNodeOptions['clock'];
  /** @default `systemRandom()` */
  readonly random?: PortableNodeOptions['random'];
  /** Network sockets for the client port. @default `nodeSockets()` */
  readonly sockets?: PortableNodeOptions['sockets'];
  /**
   * Runs the replica in a thread of its own: its protocol, disk and ports go on while the application
   * blocks its event loop. See docs/guides/threads.md. @default false
   */
  readonly thread?: boolean | ThreadOptions;
  /**
   * The hash for ids of scheme `digest`, by its name in Java, such as `SHA-256`. Every server needs the same one.
   * @default 'SHA1'
   */
  readonly digestAlg?: string | PortableNodeOptions['digestAlg'];
  /** Opens a port for administrators. @default none */
  readonly admin?: AdminOptions;
  /** Opens a port for Prometheus. @default none */
  readonly prometheus?: PrometheusOptions;
}
