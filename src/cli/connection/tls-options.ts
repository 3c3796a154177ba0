import { readFileSync } from 'node:fs';
import { normalizePem } from '../../base/util/pem.ts';
import { passwordIn } from '../../base/util/text-file.ts';
import type { TlsClientOptions } from '../../index.ts';
import { readKeyStore, readTrustStore } from '../../io/tls/key-store.ts';
import { FlagError } from './flag-error.ts';

/** The command-line options for TLS. */
export const TLS_OPTIONS = {
  tls: { type: 'boolean', default: false },
  ca: { type: 'string' },
  cert: { type: 'string' },
  key: { type: 'string' },
  'passphrase-file': { type: 'string' },
  servername: { type: 'string' },
  insecure: { type: 'boolean', default: false },
} as const;

/** The values of {@link TLS_OPTIONS}. */
export interface TlsValues {
  readonly tls: boolean;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly 'passphrase-file'?: string;
  readonly servername?: string;
  readonly insecure: boolean;
}

/**
 * The TLS options from the command line, or undefined for a plaintext connection. Files can be PEM or Java key stores.
 * If one is unusable, the error names the option and the file.
 */
export function tlsOf(values: TlsValues): TlsClientOptions | undefined {
  const { tls, ca, cert, key, 'passphrase-file': secret, servername, insecure } = values;
  if (!tls && [ca, cert, key, secret, servername].every((value) => value === undefined) && !insecure) return undefined;
  if (key !== undefined && cert === undefined) throw new FlagError('key', ' requires --cert');
  if (insecure && ca !== undefined) throw new FlagError('ca', ' has no effect with --insecure');
  if (secret !== undefined && (ca ?? cert) === undefined)
    throw new FlagError('passphrase-file', ' requires --ca or --cert');
  const password = secret === undefined ? '' : readAt('passphrase-file', secret, passwordIn);
  // One file may have both.
  const keyBytes = Buffer.from(key === undefined ? '' : readAt('key', key, normalizePem));
  return {
    ...(cert !== undefined &&
      readAt('cert', cert, (bytes) => readKeyStore(Buffer.concat([bytes, keyBytes]), password))),
    ...(ca !== undefined && { ca: readAt('ca', ca, (bytes) => readTrustStore(bytes, password)) }),
    ...(servername !== undefined && { servername }),
    rejectUnauthorized: !insecure,
  };
}

function readAt<T>(option: string, path: string, read: (bytes: Buffer) => T): T {
  try {
    return read(readFileSync(path));
  } catch (error) {
    throw new FlagError(option, ` ${path}: ${(error as Error).message}`, { cause: error });
  }
}
