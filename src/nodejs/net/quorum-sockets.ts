import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { optionError } from '../../base/validation/values.ts';
import type { QuorumSecurity, QuorumTlsOptions } from '../../seams/quorum-security.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import type { ServerAddress } from '../../seams/transport.ts';
import { type NodeSocketsOptions, nodeSockets } from './sockets.ts';

type IdentityCheck = (servername: string | undefined) => NonNullable<TlsServerOptions['checkClientIdentity']>;

/**
 * The sockets for connections between servers. Call `setMembers` with the current membership: a connecting server must
 * have a certificate for the host of a member, for `servername`, or for its source address. Throws BAD_OPTIONS for
 * invalid TLS options.
 */
export function quorumSockets(
  { quorumTls, sslQuorum = quorumTls !== undefined, portUnification = false }: QuorumSecurity,
  options: NodeSocketsOptions,
): { readonly sockets: Sockets; setMembers(members: readonly ServerAddress[]): void } {
  for (const [name, value] of Object.entries({ sslQuorum, portUnification })) {
    if (value && quorumTls === undefined) throw optionError(name, 'requires quorumTls');
  }
  let hosts: readonly string[] = [];
  const checkOf: IdentityCheck = (servername) => (address, certificate) => {
    const fits = (name: string): boolean => checkServerIdentity(name, certificate as PeerCertificate) === undefined;
    // On a dual-stack port, IPv4 addresses have this prefix.
    const names = [address.replace(/^::ffff:/, ''), ...hosts, ...(servername === undefined ? [] : [servername])];
    return names.some(fits) ? undefined : new Error(`it matches neither ${names[0]} nor the host of any member`);
  };
  return {
    sockets: nodeSockets(
      {
        ...options,
        connectTls: sslQuorum ? quorumTls : undefined,
        listenTls: quorumTls && withCheck(quorumTls, checkOf),
        portUnification,
      },
      { reusesChunks: true },
    ),
    setMembers(members) {
      hosts = members.map(({ host }) => host);
    },
  };
}

/** Adds `checkClientIdentity` to options that lack it. Returns the same object while the source does. */
function withCheck(source: Renewable<QuorumTlsOptions>, checkOf: IdentityCheck): () => TlsServerOptions {
  let given: QuorumTlsOptions | undefined;
  let checked: TlsServerOptions = {};
  return () => {
    const options = typeof source === 'function' ? source() : source;
    if (options !== given)
      checked = { ...options, checkClientIdentity: options.checkClientIdentity ?? checkOf(options.servername) };
    given = options;
    return checked;
  };
}
