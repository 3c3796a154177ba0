import type { Id } from '../../base/model/records.ts';
import { algorithmOf, hashLengthOf } from '../../tree/digest-id.ts';
import type { ClientAuthSettings, ConfigDraft, Setting } from './draft.ts';
import { isProtectionOn, sets, systemFlag } from './flags.ts';
import type { JaasFile } from './jaas.ts';
import { BUILT_IN_PROVIDER } from './protections.ts';
import { nonEmpty } from './values.ts';

export const newClientAuth = (): ClientAuthSettings => ({
  section: 'Server',
  requiresSasl: false,
  isEnforced: false,
  schemes: [],
  providers: new Map(),
});

const superUser =
  (scheme: 'sasl' | 'x509'): Setting =>
  (id, { options }) => {
    const { superUsers = [] }: { superUsers?: readonly Id[] } = options;
    options.superUsers = [...superUsers, { scheme, id: nonEmpty(id) }];
  };

/** The value can also be a JavaScript module, which Apache ZooKeeper ignores with a warning. */
const authProvider =
  (scheme: string): Setting =>
  (value, { auth }, warn) => {
    if (/\.[cm]?js$/.test(value)) auth.providers.set(scheme, value);
    else if (!BUILT_IN_PROVIDER.test(value)) warn('has no effect: it is a Java class');
  };

const SETTINGS: ReadonlyMap<string, Setting> = new Map([
  // Only this server has this key. ZooKeeper ignores it.
  ['clientSecretFile', (value, { auth }) => void (auth.secretFile = nonEmpty(value))],
  [
    'clientSecret',
    () => {
      throw new RangeError('the secret belongs in a file of its own: use clientSecretFile=FILE');
    },
  ],
  ['sasl.serverconfig', (value, { auth }) => void (auth.section = nonEmpty(value))],
  ['SASLAuthenticationProvider.superPassword', (value, { auth }) => void (auth.superPassword = value)],
  ['X509AuthenticationProvider.superUser', superUser('x509')],
  ['superUser', superUser('sasl')],
  ['allowSaslFailedClients', systemFlag(sets('allowSaslFailedClients'))],
  ['sessionRequireClientSASLAuth', (value, { auth }) => void (auth.requiresSasl = isProtectionOn(value))],
  ['enforce.auth.enabled', (value, { auth }) => void (auth.isEnforced = isProtectionOn(value))],
  ['enforce.auth.schemes', (value, { auth }) => void (auth.schemes = value.split(',').map((scheme) => scheme.trim()))],
  [
    'requireKerberosConfig',
    (value) => {
      if (isProtectionOn(value)) throw new RangeError('Kerberos is not supported');
    },
  ],
] satisfies [string, Setting][]);

export const CLIENT_AUTH_KEYS: readonly string[] = [...SETTINGS.keys()];

/** The setting for a client authentication key, or undefined for any other key. */
export function clientAuthSetting(key: string): Setting | undefined {
  const [, family, end] = /^(authProvider|superUser)\.(.+)$/.exec(key) ?? [];
  if (family === 'superUser') return superUser('sasl');
  return family === 'authProvider' ? authProvider(end) : SETTINGS.get(key);
}

/** Applies the authentication requirements to the options. Returns an error if the keys contradict each other. */
export function finishClientAuth(
  { options, auth, sasl }: ConfigDraft,
  warn: (text: string) => void,
): string | undefined {
  const { superDigest, digestAlg = 'SHA1' } = options;
  if (superDigest !== undefined && hashLengthOf(superDigest) !== algorithmOf(digestAlg)?.length) {
    delete options.superDigest;
    warn(
      `superDigest matches no password: it was not hashed with ${digestAlg} (DigestAuthenticationProvider.digestAlg)`,
    );
  }
  const { requiresSasl, isEnforced, schemes } = auth;
  if (requiresSasl) options.enforceAuthSchemes = ['sasl'];
  else if (isEnforced) options.enforceAuthSchemes = schemes;
  if (isEnforced && !requiresSasl && schemes.length === 0)
    return 'enforce.auth.enabled=true: requires enforce.auth.schemes';
  const requiresSaslOnly = options.enforceAuthSchemes?.join() === 'sasl';
  if (!requiresSaslOnly || sasl.jaasFile !== undefined) return undefined;
  return 'mandatory SASL authentication of clients requires java.security.auth.login.config=FILE, the file with their passwords';
}

/** The passwords of the SASL users by name, or undefined if the file has no section for clients. */
export function clientUsersFrom(
  file: JaasFile,
  { section, superPassword }: ClientAuthSettings,
): Record<string, string> | undefined {
  const users = file.users(section);
  return users === undefined || superPassword === undefined ? users : { ...users, super: superPassword };
}
