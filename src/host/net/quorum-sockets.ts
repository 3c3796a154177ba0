import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { ZabError } from '../../model/errors.ts';
import type { QuorumSecurity, QuorumTlsOptions } from '../../seams/quorum-security.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Renewable, ShownCertificate, TlsServerOptions } from '../../seams/tls.ts';
import type { ServerAddress } from '../../seams/transport.ts';
import { emitHostWarning } from '../../util/host-warning.ts';
import { type NodeSocketsOptions, nodeSockets } from './sockets.ts';

/**
 * The sockets for connections between servers. `setMembers` is to be told who belongs to the
 * ensemble: a server that dials must have a certificate for the host of a member, or for the address
 * that it comes from. Throws BAD_OPTIONS for TLS options that cannot be used.
 */
export function quorumSockets(
  { quorumTls, sslQuorum = quorumTls !== undefined, portUnification = false }: QuorumSecurity,
  options: NodeSocketsOptions,
): { readonly sockets: Sockets; setMembers(members: readonly ServerAddress[]): void } {
  for (const [name, value] of Object.entries({ sslQuorum, portUnification })) {
    if (value && quorumTls === undefined) throw new ZabError('BAD_OPTIONS', `option ${name}: needs quorumTls`);
  }
  let hosts: readonly string[] = [];
  const checkClientIdentity = (address: string, certificate: ShownCertificate): Error | undefined => {
    const fits = (name: string): boolean => checkServerIdentity(name, certificate as PeerCertificate) === undefined;
    // An address of IPv4 has this prefix on a port of both families.
    const names = [address.replace(/^::ffff:/, ''), ...hosts];
    return names.some(fits)
      ? undefined
      : new Error(`it is neither for ${names[0]} nor for the host of a server of the ensemble`);
  };
  return {
    sockets: nodeSockets({
      ...options,
      connectTls: sslQuorum && quorumTls ? withWarning(quorumTls) : undefined,
      listenTls: quorumTls && withCheck(quorumTls, checkClientIdentity),
      portUnification,
    }),
    setMembers(members) {
      hosts = members.map(({ host }) => host);
    },
  };
}

/**
 * Warns once about options that accept servers of every public CA. Only those with `clientAuth: 'none'` may lack `ca`.
 */
function withWarning(source: Renewable<QuorumTlsOptions>): () => QuorumTlsOptions {
  let hasWarned = false;
  return () => {
    const options = typeof source === 'function' ? source() : source;
    if (!hasWarned && !options.ca && options.clientAuth === 'none') {
      hasWarned = true;
      emitHostWarning(
        "quorumTls has no ca (ssl.quorum.trustStore.location), so the other servers are verified against Node's public CAs",
      );
    }
    return options;
  };
}

/** Adds a check to options that have none. The same options give the same object. */
function withCheck(
  source: Renewable<QuorumTlsOptions>,
  checkClientIdentity: NonNullable<TlsServerOptions['checkClientIdentity']>,
): () => TlsServerOptions {
  let given: QuorumTlsOptions | undefined;
  let checked: TlsServerOptions = {};
  return () => {
    const options = typeof source === 'function' ? source() : source;
    if (options !== given)
      checked = { ...options, checkClientIdentity: options.checkClientIdentity ?? checkClientIdentity };
    given = options;
    return checked;
  };
}
