import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { optionError } from '../../base/validation/values.ts';
import { defaultLogger } from '../../client/session/logging.ts';
import type { QuorumSecurity, QuorumTlsOptions } from '../../seams/quorum-security.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import type { ServerAddress } from '../../seams/transport.ts';
import { type NodeSocketsOptions, nodeSockets } from './sockets.ts';

const NO_CA =
  'quorumTls has no ca (ssl.quorum.trustStore.location), so the other servers are verified against the public CAs of Node.js';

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
        listenTls: quorumTls && withCheck(quorumTls, checkOf, sslQuorum),
        portUnification,
      },
      { reusesChunks: true },
    ),
    setMembers(members) {
      hosts = members.map(({ host }) => host);
    },
  };
}

/**
 * Adds `checkClientIdentity` to options that lack it. Returns the same object while the source does. If this server
 * `dials` with TLS, it warns when the first options trust every public CA, which only `clientAuth: 'none'` allows.
 */
function withCheck(
  source: Renewable<QuorumTlsOptions>,
  checkOf: IdentityCheck,
  dials: boolean,
): () => TlsServerOptions {
  let given: QuorumTlsOptions | undefined;
  let checked: TlsServerOptions = {};
  return () => {
    const options = typeof source === 'function' ? source() : source;
    if (dials && given === undefined && !options.ca && options.clientAuth === 'none') defaultLogger('warn', NO_CA);
    if (options !== given)
      checked = { ...options, checkClientIdentity: options.checkClientIdentity ?? checkOf(options.servername) };
    given = options;
    return checked;
  };
}
