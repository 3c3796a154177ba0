import type { ConnectOptions } from '../../index.ts';
import { secretsInFile } from '../../nodejs/zoo-cfg/secret-file.ts';
import { FlagError } from './flag-error.ts';
import { credentialsOf } from './sasl-options.ts';
import { TLS_OPTIONS, type TlsValues, tlsOf } from './tls-options.ts';

/** The options of every command that connects to an ensemble. */
export const CONNECTION_OPTIONS = {
  timeout: { type: 'string', default: '30000' },
  'read-only': { type: 'boolean', default: false },
  auth: { type: 'string', multiple: true, default: [] as string[] },
  jaas: { type: 'string' },
  'secret-file': { type: 'string' },
  ...TLS_OPTIONS,
} as const;

/** The values of {@link CONNECTION_OPTIONS}. */
export interface ConnectionValues extends TlsValues {
  readonly timeout: string;
  readonly 'read-only': boolean;
  readonly auth: readonly string[];
  readonly jaas?: string;
  readonly 'secret-file'?: string;
}

/** The part of a help text that describes {@link CONNECTION_OPTIONS}. */
export const CONNECTION_USAGE = `  --timeout MS        the session timeout (default 30000)
  --read-only         accept a server without a quorum
  --auth SCHEME:DATA  an identity, such as digest:user:password or sasl:user:password; can be
                      given more than once
  --jaas FILE         authenticate with SASL, using the section Client of this JAAS file
  --secret-file FILE  connect with the servers' client secret, the first line of this file
                      (default, without TLS options: the variable ZAB_CLIENT_SECRET)

TLS options (files are PEM, PKCS12 or JKS):
  --tls               connect over TLS; implied by the options below
  --ca FILE           the CAs to trust (default: the public CAs)
  --cert FILE         a client certificate, for mutual TLS
  --key FILE          its private key, if that is in a separate file
  --passphrase-file FILE
                      a file with the password of these files
  --servername NAME   the name to expect in the server certificate (default: the host name)
  --insecure          accept any certificate, which allows man-in-the-middle attacks
`;

type Environment = Readonly<Record<string, string | undefined>>;

/** Throws an error that names the option if a value or a file is unusable. */
export function connectOptionsOf(values: ConnectionValues, environment: Environment = process.env): ConnectOptions {
  const timeout = Number(values.timeout);
  if (!/^\d{1,15}$/.test(values.timeout) || timeout === 0)
    throw new FlagError('timeout', ` must be a positive integer (ms), not ${values.timeout}`);
  const tls = tlsOf(values);
  return {
    timeout,
    ...credentialsOf(values.auth, values.jaas),
    readOnly: values['read-only'],
    openTimeout: timeout,
    // A command reports the end of its session itself.
    logger() {},
    tls,
    secret: secretOf(values['secret-file'], tls !== undefined, environment),
  };
}

/** No option takes the secret itself, because other users can see a command line. */
export function secretOf(file: string | undefined, usesTls: boolean, environment: Environment): string | undefined {
  if (file === undefined) return usesTls ? undefined : environment.ZAB_CLIENT_SECRET || undefined;
  if (usesTls)
    throw new FlagError('secret-file', ' cannot be combined with TLS options: the secret encrypts the connection');
  return secretsInFile(file, (problem) => new FlagError('secret-file', `: ${problem}`))[0];
}
