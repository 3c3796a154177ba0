import { readFileSync, statSync } from 'node:fs';
import { checkServerIdentity, type PeerCertificate } from 'node:tls';
import { ZabError } from '../../base/model/errors.ts';
import { orElse } from '../../base/util/exceptions.ts';
import { passwordIn } from '../../base/util/text-file.ts';
import { readKeyStore, readTrustStore } from '../../io/tls/key-store.ts';
import type { StoreSettings, TlsSettings } from '../../operations/zoo-cfg/draft.ts';
import type { QuorumTlsOptions } from '../../seams/quorum-security.ts';
import type { Renewable } from '../../seams/tls.ts';
import { withAbsolutePaths } from '../disk/absolute-path.ts';

/** The key prefix: for clients, or for TLS between servers. */
type Prefix = 'ssl' | 'ssl.quorum';

/**
 * How long to wait before rereading unusable stores that have not changed, in ms. Key derivation is too slow to repeat
 * for every connection.
 */
const RETRY_DELAY = 10_000;

function readTlsFiles(settings: TlsSettings, prefix: Prefix): QuorumTlsOptions {
  const { keyStore, trustStore, clientAuth, protocol, enabledProtocols = protocol, ciphers } = settings;
  const errors: string[] = [];
  const open = <T>(name: string, store: StoreSettings, read: (bytes: Buffer, password: string) => T): T | undefined => {
    try {
      return openStore(`${prefix}.${name}`, store, read);
    } catch (error) {
      errors.push((error as Error).message);
      return undefined;
    }
  };
  const own = open('keyStore', keyStore, readKeyStore);
  // Without a trust store, outgoing connections trust the public CAs, and only host name verification excludes
  // arbitrary holders of such a certificate.
  const dialsAnyName = prefix === 'ssl.quorum' && settings.hostnameVerification === false;
  const needsTrust = trustStore.location !== undefined || clientAuth !== 'none' || dialsAnyName;
  const ca = needsTrust ? open('trustStore', trustStore, readTrustStore) : undefined;
  if (errors.length > 0) throw new ZabError('BAD_OPTIONS', errors.join('\n'));
  const versions = { minVersion: enabledProtocols?.at(0), maxVersion: enabledProtocols?.at(-1) };
  return { ...own, ca, ciphers, ...versions, clientAuth, ...nameChecks(settings, prefix) };
}

/** Host names of servers are verified unless disabled. Those of clients are verified only if enabled. */
function nameChecks(
  { hostnameVerification = true, clientHostnameVerification }: TlsSettings,
  prefix: Prefix,
): Partial<QuorumTlsOptions> {
  const unchecked = (): undefined => undefined;
  if (prefix === 'ssl.quorum') {
    const checksClients = hostnameVerification && clientHostnameVerification !== false;
    return {
      ...(!hostnameVerification && { checkServerIdentity: unchecked }),
      ...(!checksClients && { checkClientIdentity: unchecked }),
    };
  }
  if (!hostnameVerification || clientHostnameVerification !== true) return {};
  return {
    checkClientIdentity: (address, certificate) => checkServerIdentity(address, certificate as PeerCertificate),
  };
}

function openStore<T>(key: string, store: StoreSettings, read: (bytes: Buffer, password: string) => T): T {
  const { location, passwordPath, password = '' } = store;
  if (location === undefined) throw new Error(`${key}.location: must be set`);
  const secret = passwordPath === undefined ? password : readAt(`${key}.passwordPath`, passwordPath, passwordIn);
  return readAt(`${key}.location`, location, (bytes) => read(bytes, secret));
}

/** Prefixes errors with the key and the file name. */
function readAt<T>(key: string, path: string, read: (bytes: Buffer) => T): T {
  try {
    return read(readFileSync(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new Error(`${key}=${path}: ${code === 'ENOENT' ? 'no such file' : message}`, { cause: error });
  }
}

/**
 * Builds TLS options from the keys of a configuration file and the contents of both stores. With `reload`, the stores
 * are reread when a file changes. Kubernetes updates a secret by swapping a link to a parent directory, so the
 * comparison follows links.
 *
 * Throws a ZabError with code BAD_OPTIONS, with one line for each unusable store, giving its key and the reason.
 */
export function tlsFromFiles(settings: TlsSettings, prefix: Prefix): Renewable<QuorumTlsOptions> {
  const [keyStore, trustStore] = [settings.keyStore, settings.trustStore].map((store) =>
    withAbsolutePaths(store, 'location', 'passwordPath'),
  );
  const files = [keyStore, trustStore].flatMap(({ location, passwordPath }) => [location, passwordPath]);
  const state = (): string => files.map((file) => (file === undefined ? '' : stampOf(file))).join();
  // The state is taken before reading, so that a file that changes in between is read again. If a file is
  // inaccessible, reading it fails next, with an error that names its key.
  let last = settings.reload ? orElse(state, '') : '';
  let options = readTlsFiles(settings, prefix);
  if (!settings.reload) return options;
  let failure: { readonly state: string; readonly retryAt: number; readonly error: unknown } | undefined;
  return () => {
    const now = state();
    if (now === last) return options;
    if (now === failure?.state && Date.now() < failure.retryAt) throw failure.error;
    try {
      options = readTlsFiles({ ...settings, keyStore, trustStore }, prefix);
    } catch (error) {
      failure = { state: now, retryAt: Date.now() + RETRY_DELAY, error };
      throw error;
    }
    last = now;
    return options;
  };
}

function stampOf(file: string): string {
  const { ino, size, mtimeMs } = statSync(file);
  return `${ino} ${size} ${mtimeMs}`;
}
