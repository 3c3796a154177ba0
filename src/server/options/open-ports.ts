import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import { isLoopback } from '../../base/util/ip-address.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import { DEFAULTS } from './settings.ts';

/* Where the ports for clients are and whom they admit, judged from validated options. */

type Options = Partial<EnsembleNodeOptions>;

/** The names of the options whose ports listen beyond loopback and let anyone at the tree. */
export function openClientPorts(options: Options): string[] {
  const {
    clientPort,
    clientHost = DEFAULTS.clientHost,
    secureClientPort,
    secureClientHost = DEFAULTS.clientHost,
    clientTls,
    admin,
  } = options;
  const { clientSecret, enforceAuthSchemes: schemes = [] } = options;
  if (clientSecret !== undefined || (schemes.length > 0 && !schemes.includes('digest'))) return [];
  const isOpen = {
    clientPort: clientPort !== undefined && !isLoopback(clientHost),
    secureClientPort: secureClientPort !== undefined && !isLoopback(secureClientHost) && !isMutual(clientTls),
    'admin.port':
      admin !== undefined &&
      !isLoopback(admin.host ?? DEFAULTS.http.host) &&
      !needsCertificate(options) &&
      (admin.portUnification === true || !isMutual(admin.tls, 'none')),
  };
  return Object.entries(isOpen).flatMap(([name, open]) => (open ? [name] : []));
}

/** Whether the only client port is one that requires a client certificate. */
export const needsCertificate = ({ clientPort, clientTls }: Options): boolean =>
  clientPort === undefined && isMutual(clientTls);

/** `withoutCa` is the default of `clientAuth` if there is no `ca`. */
function isMutual(tls: Renewable<TlsServerOptions> | undefined, withoutCa: 'need' | 'none' = 'need'): boolean {
  if (tls === undefined) return false;
  try {
    const { ca, clientAuth } = typeof tls === 'function' ? tls() : tls;
    return (clientAuth ?? (ca === undefined ? withoutCa : 'need')) === 'need';
  } catch {
    // The certificates are being replaced, so assume the stricter setting.
    return true;
  }
}

/** The address of the client port, as it is published. Port 0 is not published, because it changes at each start. */
export const clientOf = ({
  clientPort: port,
  clientHost = DEFAULTS.clientHost,
}: Pick<PortableNodeOptions, 'clientPort' | 'clientHost'>): ServerSpec['client'] =>
  port === undefined || port === 0 ? undefined : { host: clientHost === '::' ? '0.0.0.0' : clientHost, port };
