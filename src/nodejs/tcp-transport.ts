import { checkedCopy, refuseIneffective } from '../base/validation/rules.ts';
import { resolveQuorumAuth } from '../io/transport/quorum-handshake.ts';
import {
  type TcpTransportOptions as PortableTcpOptions,
  tcpTransport as portableTcpTransport,
  type TcpOpenOptions,
} from '../io/transport/tcp.ts';
import type { QuorumSecurity } from '../seams/quorum-security.ts';
import type { Sockets } from '../seams/sockets.ts';
import { systemRandom } from '../seams/system-clock.ts';
import type { Transport } from '../seams/transport.ts';
import { QUORUM_TLS } from '../server/options/combinations.ts';
import { areOpen, memberPorts, refusalOf } from '../server/options/open-ports.ts';
import { NODE_SOCKETS_RULES, TCP_TRANSPORT_RULES } from '../server/options/tables.ts';
import { quorumSockets } from './net/quorum-sockets.ts';
import { type NodeSocketsOptions, nodeSockets as uncheckedSockets } from './net/sockets.ts';

/** Options of {@link tcpTransport}. */
export interface TcpTransportOptions
  extends Pick<PortableTcpOptions, 'listenHost'>,
    Pick<NodeSocketsOptions, 'lookup'>,
    QuorumSecurity {
  /**
   * The sockets to use. They cannot be combined with `lookup` or the TLS options.
   *
   * @default `nodeSockets({ lookup })`
   */
  readonly sockets?: Sockets | undefined;
}

/**
 * Creates a TCP transport that uses ZooKeeper's wire formats, so it interoperates with Apache ZooKeeper servers.
 *
 * If the host name of another server does not resolve, that connection attempt fails. If this server's own name does
 * not resolve yet, or a port is in use, it makes up to `electionPortBindRetry` attempts and then fails with
 * PORT_UNAVAILABLE. Beyond loopback it needs `quorumTls` or `quorumSasl`, unless its node has the option `insecure`.
 */
export function tcpTransport(options: TcpTransportOptions = {}): Transport {
  const checked = checkedCopy(options, TCP_TRANSPORT_RULES);
  if (checked.sockets) refuseIneffective(checked, [...QUORUM_TLS, 'lookup'], 'with the option sockets');
  return uncheckedTransport(checked);
}

/** Creates the TCP transport from options whose names and types the caller has already checked. */
export function uncheckedTransport(options: TcpTransportOptions): Transport {
  const { listenHost, sockets, lookup, quorumSasl } = options;
  const logins = quorumSasl === undefined ? null : resolveQuorumAuth(quorumSasl, systemRandom());
  const transport = portableTcpTransport({
    listenHost,
    logins,
    ...(sockets === undefined ? quorumSockets(options, { lookup }) : { sockets }),
  });
  return {
    ...transport,
    // The options of a node show neither those of its `transport`, nor the address in a stored configuration.
    open(opening: TcpOpenOptions, handler, done) {
      const ports = memberPorts(listenHost ?? opening.self.host, options);
      if (opening.isClosed && areOpen(ports)) opening.clock.defer(() => done(refusalOf(ports)));
      else transport.open(opening, handler, done);
    },
  };
}

/** Creates sockets backed by Node.js TCP connections, with or without TLS. Throws BAD_OPTIONS for invalid options. */
export function nodeSockets(options: NodeSocketsOptions = {}): Sockets {
  const checked = checkedCopy(options, NODE_SOCKETS_RULES);
  if (checked.listenTls === undefined) refuseIneffective(checked, ['portUnification'], 'without listenTls');
  return uncheckedSockets(checked);
}
