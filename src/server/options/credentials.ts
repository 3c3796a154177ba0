import type { EnsembleNodeOptions } from '../../api/ensemble-node-options.ts';
import { orElse } from '../../base/util/exceptions.ts';
import { secretsOf, weakAmong } from '../../io/auth/secrets.ts';
import type { QuorumSecurity } from '../../seams/quorum-security.ts';
import type { Renewable, TlsServerOptions } from '../../seams/tls.ts';
import { digestIdBy } from '../../tree/digest-id.ts';
import type { FleetSettings, ResolvedFleet } from './fleet.ts';

/*
 * Whom the ports of a node admit, judged from options that have the right types. A *gap* is a clause that says why a
 * port admits strangers. It is undefined if the port does not.
 */

type Options = Partial<EnsembleNodeOptions>;

export const NO_CLIENT_SECRET = 'option clientSecret is not set';

/** The gap of a client port or admin port that asks for no certificate. */
export function clientGap({ clientSecret, enforceAuthSchemes, saslUsers, superDigest }: Options): string | undefined {
  // The scheme `digest` accepts any name.
  const isEnforced = Boolean(enforceAuthSchemes?.length) && !enforceAuthSchemes?.includes('digest');
  if (clientSecret === undefined && !isEnforced) return NO_CLIENT_SECRET;
  const secrets = clientSecret === undefined ? [] : secretsOf('clientSecret', clientSecret);
  return (
    weakAmong('clientSecret', secrets).at(0) ??
    weakAmong('saslUsers', Object.values(saslUsers ?? {})).at(0) ??
    (isEnforced ? undefined : superGap(superDigest))
  );
}

/** The passwords of examples and of unset variables. A digest shows nothing else about its password. */
const COMMON_PASSWORDS = ',undefined,null,1234,12345,123456,admin,changeme,password,secret,test,zookeeper'.split(',');

/** The super user is admitted without the client secret. */
function superGap(superDigest = ''): string | undefined {
  const [user] = superDigest.split(':');
  const isCommon =
    user !== '' &&
    [user, ...COMMON_PASSWORDS].some((password) => digestIdBy(undefined, `${user}:${password}`) === superDigest);
  return isCommon ? 'option superDigest has a common password' : undefined;
}

export const secureClientGap = (options: Options): string | undefined =>
  isMutual(options.clientTls) ? undefined : clientGap(options);

export function adminGap(options: Options): string | undefined {
  const isMutualOnly = options.admin?.portUnification !== true && isMutual(options.admin?.tls, 'none');
  return isMutualOnly || needsCertificate(options) ? undefined : clientGap(options);
}

/** The gap of the quorum port and the election port of a static member. */
export function memberGap(options: QuorumSecurity): string | undefined {
  const { quorumTls, quorumSasl } = options;
  if (admitsCertificatesOnly(options)) return undefined;
  if (quorumSasl === undefined)
    return quorumTls === undefined
      ? 'neither quorumTls nor quorumSasl is set'
      : 'option quorumTls does not require a certificate, because of clientAuth or portUnification';
  const { password, users = { password }, learnerRequireSasl = true, serverRequireSasl } = quorumSasl;
  if (!(serverRequireSasl ?? learnerRequireSasl)) return 'option quorumSasl.serverRequireSasl is false';
  return weakAmong('quorumSasl', Object.values(users)).at(0);
}

/** The gap of the three ports of an instance. */
export function instanceGap(options: FleetSettings & QuorumSecurity, fleet: ResolvedFleet): string | undefined {
  return admitsCertificatesOnly(options) ? undefined : secretGap(options, fleet);
}

export const secretGap = ({ secret }: FleetSettings, { name, secrets }: ResolvedFleet): string | undefined =>
  secret === undefined ? 'option secret is not set' : weakAmong('secret', secrets, [name]).at(0);

/** Whether the only client port is one that requires a client certificate. */
export const needsCertificate = ({ clientPort, clientTls }: Options): boolean =>
  clientPort === undefined && isMutual(clientTls);

/** Whether the node accepts any server that a public CA has certified. */
export const trustsPublicCas = ({ quorumTls, sslQuorum = true }: QuorumSecurity): boolean =>
  sslQuorum && quorumTls !== undefined && holds(quorumTls, ({ ca }) => ca === undefined, false);

const admitsCertificatesOnly = ({ quorumTls, portUnification }: QuorumSecurity): boolean =>
  portUnification !== true && isMutual(quorumTls);

/** `withoutCa` is the default of `clientAuth` if there is no `ca`. */
const isMutual = (tls: Renewable<TlsServerOptions> | undefined, withoutCa: 'need' | 'none' = 'need'): boolean =>
  tls !== undefined &&
  holds(tls, ({ ca, clientAuth }) => (clientAuth ?? (ca === undefined ? withoutCa : 'need')) === 'need', true);

/** A function throws while the certificates are being replaced. The result is then that of the `stricter` setting. */
const holds = (
  tls: Renewable<TlsServerOptions>,
  test: (options: TlsServerOptions) => boolean,
  stricter: boolean,
): boolean => orElse(() => test(typeof tls === 'function' ? tls() : tls), stricter);
