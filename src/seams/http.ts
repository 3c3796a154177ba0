import type { Renewable, TlsServerOptions } from './tls.ts';

/** The address of one of a server's HTTP ports. */
export interface HttpAddress {
  /** 0 selects a free port, which `EnsembleNode.ports` reports. */
  readonly port: number;
  /** `::` for all addresses. @default '127.0.0.1' */
  readonly host?: string | undefined;
  /**
   * How long a connection can be idle, in ms.
   * @default 30000
   */
  readonly idleTimeout?: number | undefined;
  /**
   * Serves HTTPS. Without `ca`, no client certificate is requested. A client certificate issued by `ca` is an identity
   * of scheme x509 (mutual TLS), as on the client port.
   */
  readonly tls?: Renewable<TlsServerOptions> | undefined;
  /** With `tls`, serves plain HTTP on the same port too. @default false */
  readonly portUnification?: boolean | undefined;
}

/** The admin port: ZooKeeper's commands as JSON, and health checks for orchestrators. */
export interface AdminOptions extends HttpAddress {
  /**
   * The URL path of the commands.
   * @default '/commands'
   */
  readonly commandUrl?: string | undefined;
  /**
   * Host names under which the port is reached, in addition to `localhost`, the machine's name and the members' hosts.
   * Behind a reverse proxy, list the name that it passes in `Host` or `X-Forwarded-Host`, without a port or wildcard.
   */
  readonly allowedHosts?: readonly string[] | undefined;
  /**
   * Enables the `snapshot` command, which downloads the entire tree.
   * @default true
   */
  readonly snapshot?: boolean | undefined;
  /**
   * Lets the admin page create, change and delete znodes, with the permissions of its user.
   *
   * @default false
   */
  readonly pageChanges?: boolean | undefined;
  /**
   * Enables the `restore` command, which replaces the state of the entire ensemble with a snapshot.
   *
   * @default false
   */
  readonly restore?: boolean | undefined;
  /**
   * The minimum interval between restores, in ms.
   * @default 300000
   */
  readonly restoreInterval?: number | undefined;
}

/** The port that Prometheus scrapes, at `/metrics`. It also serves `/readyz` and `/livez`. */
export interface PrometheusOptions extends HttpAddress {
  /**
   * Also exports process metrics: memory, CPU time and open files.
   * @default true
   */
  readonly processMetrics?: boolean | undefined;
}
