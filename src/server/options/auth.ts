import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { Id } from '../../base/model/records.ts';
import { badOption, flag, optionError } from '../../base/validation/values.ts';
import type { AuthenticationOptions } from '../../client/session/authentication.ts';
import { CustomScheme } from '../../client/session/custom-scheme.ts';
import { secretsOf } from '../../io/auth/secrets.ts';
import type { Logger } from '../../seams/logger.ts';
import type { AclRules } from '../../tree/acl-schemes.ts';
import { type Hash, hashLengthOf, SHA1_LENGTH } from '../../tree/digest-id.ts';

/** Who may connect and what they may do. */
export interface ResolvedAuth extends AclRules, AuthenticationOptions {
  readonly schemes: ReadonlyMap<string, CustomScheme>;
  readonly allowSaslFailedClients: boolean;
}

/** Schemes that ZooKeeper reserves. */
const RESERVED_SCHEMES: readonly string[] = ['world', 'auth', 'ip', 'super', 'digest', 'sasl', 'x509'];

/** Error messages never include secret values. */
export function resolveAuth(options: PortableNodeOptions, logger: Logger): ResolvedAuth {
  const { digestAlg: digestHash } = options;
  const superDigest = resolveDigest(options.superDigest, lengthOf(digestHash));
  const schemes = resolveProviders(options.authProviders ?? {}, logger);
  const superUsers = resolveSuperUsers(options.superUsers ?? []);
  const enforceAuthSchemes = resolveEnforced(options.enforceAuthSchemes ?? [], schemes);
  const clientSecrets = options.clientSecret === undefined ? [] : secretsOf('clientSecret', options.clientSecret);
  if (clientSecrets.length > 0 && enforceAuthSchemes.includes('digest'))
    throw badOption('enforceAuthSchemes', 'with clientSecret, must not list a scheme that admits anyone', 'digest');
  return {
    superDigest,
    digestHash,
    superUsers: superDigest === null ? superUsers : [...superUsers, { scheme: 'digest', id: superDigest }],
    saslUsers: new Map(Object.entries(options.saslUsers ?? {})),
    schemes,
    enforceAuthSchemes,
    clientSecrets,
    allowSaslFailedClients: flag('allowSaslFailedClients', options.allowSaslFailedClients ?? false),
  };
}

/** The length of a hash, bytes. */
function lengthOf(hash: Hash | undefined): number {
  if (hash === undefined) return SHA1_LENGTH;
  const sample: unknown = typeof hash === 'function' ? hash(new Uint8Array(0)) : undefined;
  if (sample instanceof Uint8Array && sample.length > 0) return sample.length;
  throw badOption(
    'digestAlg',
    'must be a function that returns bytes, or for createEnsembleNode the name of an algorithm',
    hash,
  );
}

function resolveDigest(digest: unknown, hashLength: number): string | null {
  if (digest === undefined) return null;
  if (typeof digest === 'string' && hashLengthOf(digest) === hashLength) return digest;
  const hash = hashLength === SHA1_LENGTH ? 'sha1' : 'digestAlg';
  throw optionError('superDigest', `must be user:base64(${hash}(user:password)), as returned by digestId`);
}

function resolveSuperUsers(users: readonly Id[]): readonly Id[] {
  const wrong = users.find(({ scheme, id }) => typeof id !== 'string' || (scheme !== 'sasl' && scheme !== 'x509'));
  if (wrong === undefined) return users;
  const rule = "must be a list of { scheme, id } with the scheme 'sasl' or 'x509'";
  throw badOption('superUsers', rule, wrong.id === undefined ? wrong : wrong.scheme);
}

function resolveProviders(providers: object, logger: Logger): ReadonlyMap<string, CustomScheme> {
  return new Map(
    Object.entries(providers).map(([scheme, provider]) => {
      if (scheme === '' || RESERVED_SCHEMES.includes(scheme))
        throw badOption('authProviders', `must not redefine a built-in ZooKeeper scheme`, scheme);
      const bad = (rule: string): Error => optionError(`authProviders.${scheme}`, rule);
      if (typeof provider?.authenticate !== 'function') throw bad('must have an authenticate method');
      const wrong = ['isValid', 'matches'].find(
        (name) => provider[name] !== undefined && typeof provider[name] !== 'function',
      );
      if (wrong !== undefined) throw bad(`${wrong} must be a function`);
      return [scheme, new CustomScheme(scheme, provider, logger)] as const;
    }),
  );
}

function resolveEnforced(schemes: readonly string[], own: ReadonlyMap<string, CustomScheme>): readonly string[] {
  const known = ['sasl', 'x509', 'digest', ...own.keys()];
  for (const scheme of schemes)
    if (!known.includes(scheme))
      throw badOption('enforceAuthSchemes', `must be a list of schemes (${known.join(', ')})`, scheme);
  return schemes;
}
