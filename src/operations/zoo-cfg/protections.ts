import { resolve } from 'node:path';
import type { ConfigDraft } from './draft.ts';
import { MEANS_OFF } from './flags.ts';
import { isTrue } from './values.ts';

/* The lines that ask for a restriction which this server would not apply. Each is an error. */

/** A file after all its lines have been applied. */
export interface ParsedFile {
  readonly draft: ConfigDraft;
  /** The keys of its lines, with their values. */
  readonly keys: ReadonlyMap<string, string>;
}

/** Schemes that this server always supports. In ZooKeeper, ACLs can use them only if these classes are configured. */
export const BUILT_IN_PROVIDER =
  /^org\.apache\.zookeeper\.server\.auth\.(?:SASL|X509|Digest|IP)AuthenticationProvider$/;

/** Why ignoring a known key would admit more than the file says; undefined if it would not. */
export function lostProtection(key: string, value: string, { draft, keys }: ParsedFile): string | undefined {
  const { options, tls, auth } = draft;
  if (key.startsWith('authProvider.') && value !== '' && !BUILT_IN_PROVIDER.test(value) && auth.providers.size === 0)
    return 'is a Java class, which this server cannot run. Write authProvider.SCHEME=FILE.js with a module that replaces it';
  if (/^metricsProvider\.(?:httpsPort$|ssl\.)/.test(key) && !MEANS_OFF.test(value)) {
    if (options.prometheus === undefined || keys.has('metricsProvider.httpPort')) return undefined;
    return 'is not supported: metrics are served over plain HTTP to anyone. Set metricsProvider.httpPort to accept that';
  }
  switch (key) {
    case 'ssl.server.trustStore.location':
    case 'ssl.quorum.server.trustStore.location': {
      const { keyStore, trustStore, clientAuth } = key.startsWith('ssl.quorum.') ? tls.quorum : tls.client;
      const verifiesCallers = keyStore.location !== undefined && clientAuth !== 'none';
      if (!verifiesCallers || value === '' || resolve(value) === resolve(trustStore.location ?? '')) return undefined;
      return `is not supported: those who connect are verified with ${key.replace('server.', '')}, so name their CAs there`;
    }
    case 'ssl.authProvider':
      if (tls.client.keyStore.location === undefined || value === '' || value === 'x509') return undefined;
      return 'is not supported: every certificate that ssl.trustStore.location verifies is admitted';
    case 'DigestAuthenticationProvider.enabled':
      return isTrue(value) ? undefined : 'is not supported: digest authentication is always enabled';
    case 'IPAuthenticationProvider.usexforwardedfor':
      if (options.admin === undefined || !isTrue(value)) return undefined;
      return 'is not supported: every caller of the admin port would have the address of the proxy';
    case 'requireClientAuthScheme':
      if (options.enforceAuthSchemes !== undefined || value === '') return undefined;
      return 'is ignored, by ZooKeeper too, so clients need no authentication. Write sessionRequireClientSASLAuth=true, or remove the line';
    default:
      return undefined;
  }
}

/** A word of the keys for TLS, authentication and the addresses of ports, between dots or changes of case. */
const SECURITY_WORD =
  /\b(?:ssl|m?tls|https|x509|crl|ocsp|(?:key|trust) ?store|secure|secret|sasl|auth|authentication|port address|http host)\b/;

/** Keys that admit more, configure a client, or only say how to load certificates. Nothing is exposed without them. */
const PERMISSIVE =
  /super|allowSasl|allowReverse|unification|reload|store\.type$|^(?:zookeeper\.)?(?:authProvider\.|sasl\.client|client\.secure$|ssl\.client\.enable)/i;

/** Keys that restrict with the value false. */
const SWITCHES_OFF = /(?:admin\.snapshot|DigestAuthenticationProvider)\.enabled$/;

const wordsOf = (key: string): string =>
  key.replaceAll(/(?<=[a-z\d])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])|_/g, ' ').toLowerCase();

/** Whether an unknown key, or the known key that was probably `meant`, looks like a restriction. */
export function looksProtective(key: string, value: string, meant = key): boolean {
  if (PERMISSIVE.test(meant) || (meant.endsWith('sasl.serverconfig') && value === 'Server')) return false;
  if (SWITCHES_OFF.test(meant)) return !isTrue(value);
  return !MEANS_OFF.test(value) && [key, meant].some((name) => SECURITY_WORD.test(wordsOf(name)));
}
