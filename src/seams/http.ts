import type { Renewable, TlsServerOptions } from './tls.ts';

/** Where a server answers HTTP beside its clients. */
export interface HttpAddress {
  readonly port: number;
  /** `::` for all addresses. @default '127.0.0.1' */
  readonly host?: string;
  /** How long a connection may be silent, ms. @default 30000 */
  readonly idleTimeout?: number;
  /**
   * Serves HTTPS. Without `ca` no client certificate is requested. A certificate that `ca` vouches for
   * is an identity of scheme x509, as at the client port.
   */
  readonly tls?: Renewable<TlsServerOptions>;
  /** With `tls`, serves plain HTTP on the same port too. @default false */
  readonly portUnification?: boolean;
}

/** The port for administrators: ZooKeeper's commands as JSON, and health for orchestrators. */
export interface AdminOptions extends HttpAddress {
  /** Where the commands are. @default '/commands' */
  readonly commandUrl?: string;
  /** Names under which the port is reached, besides `localhost`, the machine's name and the hosts of the members. */
  readonly allowedHosts?: readonly string[];
  /** Takes the command `snapshot`, which downloads the whole tree. @default true */
  readonly snapshot?: boolean;
  /**
   * Lets the page in the browser create, change and delete znodes, with the rights of who uses it.
   *
   * @default false
   */
  readonly pageChanges?: boolean;
  /**
   * Takes the command `restore`, which replaces the state of the whole ensemble by a snapshot.
   *
   * @default false
   */
  readonly restore?: boolean;
  /** The shortest time from one restore to the next, ms. @default 300000 */
  readonly restoreInterval?: number;
}

/** The port that Prometheus reads, at `/metrics`. */
export interface PrometheusOptions extends HttpAddress {
  /** Also tells of the process: memory, processor time, open files. @default true */
  readonly processMetrics?: boolean;
}
