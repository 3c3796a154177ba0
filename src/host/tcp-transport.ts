import { NODE_SOCKETS_RULES, TCP_TRANSPORT_RULES } from '../node/option-tables.ts';
import type { QuorumSecurity } from '../seams/quorum-security.ts';
import type { Sockets } from '../seams/sockets.ts';
import { systemRandom } from '../seams/system-clock.ts';
import type { Transport } from '../seams/transport.ts';
import { checkedOptions, warnerOf, warnIneffective } from '../session/option-rules.ts';
import { quorumLogins } from '../transport/quorum-login.ts';
import {
  type TcpTransportOptions as PortableTcpOptions,
  tcpTransport as portableTcpTransport,
} from '../transport/tcp.ts';
import { quorumSockets } from './net/quorum-sockets.ts';
import { type NodeSocketsOptions, nodeSockets as uncheckedSockets } from './net/sockets.ts';

export const QUORUM_TLS = ['quorumTls', 'sslQuorum', 'portUnification'] as const;

/** Options of {@link tcpTransport}. */
export interface TcpTransportOptions
  extends Pick<PortableTcpOptions, 'listenHost'>,
    Pick<NodeSocketsOptions, 'lookup'>,
    QuorumSecurity {
  /**
   * Network sockets to use. `lookup` and the options for TLS have no effect then, and cause a warning.
   *
   * @default `nodeSockets({ lookup })`
   */
  readonly sockets?: Sockets;
}

/**
 * A transport over TCP in ZooKeeper's formats: it can talk to Apache ZooKeeper servers.
 *
 * If another server's name can't be resolved, the attempt to connect fails. If this server's own
 * name can't be resolved yet, or a port is in use, it is tried again up to `electionPortBindRetry`
 * times.
 */
export function tcpTransport(options: TcpTransportOptions = {}): Transport {
  const warn = warnerOf();
  const checked = checkedOptions(options, TCP_TRANSPORT_RULES, warn);
  if (checked.sockets) warnIneffective(checked, [...QUORUM_TLS, 'lookup'], 'with the option sockets', warn);
  return uncheckedTransport(checked);
}

export function uncheckedTransport(options: TcpTransportOptions): Transport {
  const { listenHost, sockets, lookup, quorumSasl } = options;
  const logins = quorumSasl === undefined ? null : quorumLogins(quorumSasl, systemRandom());
  return portableTcpTransport({
    listenHost,
    logins,
    ...(sockets === undefined ? quorumSockets(options, { lookup }) : { sockets }),
  });
}

/**
 * TCP connections of Node, with TLS or without. Throws BAD_OPTIONS for options that cannot be used.
 */
export function nodeSockets(options: NodeSocketsOptions = {}): Sockets {
  const warn = warnerOf();
  const checked = checkedOptions(options, NODE_SOCKETS_RULES, warn);
  if (checked.listenTls === undefined) warnIneffective(checked, ['portUnification'], 'without listenTls', warn);
  return uncheckedSockets(checked);
}
