import { readFile, stat } from 'node:fs/promises';
import { resolve } from 'node:path';
import { ZabError } from '../../base/model/errors.ts';
import { checkedText, decodeText } from '../../base/util/text-file.ts';
import { warnIfWeak } from '../../io/auth/secrets.ts';
import { clientUsersFrom } from '../../operations/zoo-cfg/client-auth.ts';
import type { ClientAuthSettings, SaslSettings, ZooCfgOptions } from '../../operations/zoo-cfg/draft.ts';
import { JaasFile } from '../../operations/zoo-cfg/jaas.ts';
import { quorumSaslFrom } from '../../operations/zoo-cfg/quorum-sasl.ts';
import { parseZooCfg } from '../../operations/zoo-cfg/zoo-cfg.ts';
import { adminTlsFromFiles } from './admin-tls.ts';
import { loadAuthProviders } from './auth-modules.ts';
import { checkNoMemberIsLost } from './lost-members.ts';
import { propertiesFileOf } from './properties-file.ts';
import { secretsInFile } from './secret-file.ts';
import { tlsFromFiles } from './tls-files.ts';

type SaslOptions = Pick<ZooCfgOptions, 'saslUsers' | 'quorumSasl'>;

/** The result of `configFromZooCfg`. */
export interface ZooCfgFile {
  /** The options to pass to `createEnsembleNode`. */
  readonly options: ZooCfgOptions;
  /** One line for each setting where this server behaves differently from what the file specifies. */
  readonly warnings: string[];
}

/**
 * Reads a ZooKeeper configuration file, the `myid` file in its data directory, and the dynamic configuration file if
 * there is one. Unknown keys and keys without effect produce warnings. A key is an error if ignoring it would make the
 * server weaker than the file specifies.
 *
 * Rejects with a ZabError with code BAD_OPTIONS if a file cannot be read or has errors. The message names the file and
 * lists every error. It is an error if the files leave a member of an ensemble without the other members.
 */
export async function configFromZooCfg(path: string): Promise<ZooCfgFile> {
  const file = await readZooCfg(path);
  await checkNoMemberIsLost(path, file.options);
  return file;
}

/** Reads a configuration file, or accepts a data directory in its place, because a fleet has no such file. */
export async function readZooCfgOrDirectory(path: string): Promise<ZooCfgFile> {
  if (!(await stat(path).catch(() => undefined))?.isDirectory()) return readZooCfg(path);
  // In a properties file, a backslash begins an escape.
  const escaped = resolve(path).replace(
    /[^\w/.-]/g,
    (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return { ...(await readZooCfg(path, Buffer.from(`dataDir=${escaped}\n`))), warnings: [] };
}

/** Reads the same files for a server that will not be started, so they need not list its members. */
export async function readZooCfg(path: string, given?: Uint8Array): Promise<ZooCfgFile> {
  const bytes = given ?? (await contentOf(path));
  if (bytes === undefined) throw new ZabError('BAD_OPTIONS', `${path}: no such file`);
  const { text, properties } = propertiesFileOf(path, bytes);
  const setting = (name: string): string | undefined => properties.findLast(({ key }) => key === name)?.value;
  const [dataDir, dynamicFile] = [setting('dataDir'), setting('dynamicConfigFile')];
  const myid = dataDir === undefined ? undefined : await contentOf(`${dataDir}/myid`);
  const dynamic = dynamicFile === undefined ? undefined : await contentOf(dynamicFile);
  const dynamicText = dynamic && propertiesFileOf(dynamicFile!, dynamic).text;
  try {
    const { options, warnings, autocreate, tls, sasl, auth, admin } = parseZooCfg(text, {
      myid: myid && decodeText(myid),
      dynamicText,
    });
    if (!autocreate) await mustExist(options);
    const usesTls = !options.standalone && (options.sslQuorum || options.portUnification);
    const quorumTls = usesTls ? tlsFromFiles(tls.quorum, 'ssl.quorum') : undefined;
    const usesClientTls = options.secureClientPort !== undefined || options.clientPortUnification;
    const clientTls = usesClientTls ? tlsFromFiles(tls.client, 'ssl') : undefined;
    const https = options.admin && {
      admin: { ...options.admin, ...adminTlsFromFiles(admin, tls, clientTls !== undefined) },
    };
    const saslOptions =
      sasl.jaasFile === undefined ? {} : await saslOptionsFrom(sasl.jaasFile, sasl, auth, options, warnings);
    if (sasl.jaasFile !== undefined && saslOptions.saslUsers === undefined && !sasl.quorum.enableSasl) {
      warnings.push(
        `java.security.auth.login.config: section ${auth.section} is missing, so clients cannot authenticate with SASL`,
      );
    }
    // A replica thread refuses this option even if it is empty.
    const authProviders = auth.providers.size === 0 ? undefined : await loadAuthProviders(auth.providers);
    return {
      options: {
        ...options,
        quorumTls,
        clientTls,
        ...https,
        ...saslOptions,
        ...clientSecretFrom(auth, options, warnings),
        authProviders,
      },
      warnings,
    };
  } catch (error) {
    if (!(error instanceof ZabError)) throw error;
    const lines = error.message.split('\n').map((line) => `${path}: ${line}`);
    throw new ZabError('BAD_OPTIONS', lines.join('\n'), undefined, undefined, { cause: error.cause ?? error });
  }
}

function clientSecretFrom(
  { secretFile }: ClientAuthSettings,
  { clientPort, admin }: ZooCfgOptions,
  warnings: string[],
): Pick<ZooCfgOptions, 'clientSecret' | 'clientPort'> {
  if (secretFile === undefined) return {};
  const clientSecret = secretsInFile(
    secretFile,
    (problem) => new ZabError('BAD_OPTIONS', `clientSecretFile: ${problem}`),
    (problem) => warnings.push(`clientSecretFile: ${problem}`),
  );
  warnIfWeak('clientSecretFile', clientSecret, (_, text) => warnings.push(text));
  if ((clientPort ?? admin) === undefined) warnings.push('clientSecretFile: no client can use it without clientPort');
  // A node refuses the secret unless its options name a port, even an undefined one.
  return { clientSecret, clientPort };
}

/** Reads the SASL users from the JAAS file. */
function saslOptionsFrom(
  path: string,
  { quorum }: SaslSettings,
  auth: ClientAuthSettings,
  options: ZooCfgOptions,
  warnings: string[],
): Promise<SaslOptions> {
  return fromJaasFile(path, (jaas) => {
    const saslUsers = clientUsersFrom(jaas, auth);
    if (saslUsers === undefined && options.enforceAuthSchemes?.join() === 'sasl') {
      throw new RangeError(
        `section ${auth.section} is missing: it defines the users, and SASL authentication is mandatory`,
      );
    }
    const quorumSasl = !options.standalone && quorum.enableSasl ? quorumSaslFrom(jaas, quorum) : undefined;
    // A node refuses an empty password, with which ZooKeeper starts.
    const usable = (users: Readonly<Record<string, string>> = {}): Record<string, string> => {
      for (const user of Object.keys(users).filter((user) => users[user] === ''))
        warnings.push(`the SASL user ${JSON.stringify(user)} cannot authenticate, because its password is empty`);
      return Object.fromEntries(Object.entries(users).filter(([, password]) => password !== ''));
    };
    return {
      saslUsers: saslUsers && usable(saslUsers),
      quorumSasl: quorumSasl && { ...quorumSasl, users: usable(quorumSasl.users) },
    };
  });
}

/** Undefined if the file does not exist. */
async function contentOf(path: string): Promise<Uint8Array | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT') return undefined;
    const problem = code === 'EISDIR' ? 'EISDIR: expected a configuration file, found a directory' : message;
    throw new ZabError('BAD_OPTIONS', `${path}: ${problem}`, undefined, undefined, { cause: error });
  }
}

async function mustExist({ dataDir, dataLogDir = dataDir }: ZooCfgOptions): Promise<void> {
  for (const directory of new Set([dataDir, dataLogDir])) {
    const found = await stat(directory).catch(() => undefined);
    if (!found?.isDirectory())
      throw new ZabError('BAD_OPTIONS', `${directory}: no such directory, and datadir.autocreate=false`);
  }
}

/**
 * Parses the JAAS file and returns what `read` extracts from it. Rejects with BAD_OPTIONS, with one line per error,
 * each prefixed with the key and the file name.
 */
async function fromJaasFile<T>(path: string, read: (file: JaasFile) => T): Promise<T> {
  try {
    return read(new JaasFile(checkedText(await readFile(path))));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const reasons = code === 'ENOENT' ? ['no such file'] : message.split('\n');
    const lines = reasons.map((reason) => `java.security.auth.login.config=${path}: ${reason}`);
    throw new ZabError('BAD_OPTIONS', lines.join('\n'), undefined, undefined, { cause: error });
  }
}
