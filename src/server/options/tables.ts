import type { ServerSpec } from '../../api/members.ts';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { SessionOptions } from '../../api/session.ts';
import type { Id } from '../../base/model/records.ts';
import { FILE_MODE_RULE, isFileMode } from '../../base/util/file-mode.ts';
import {
  boolean,
  callback,
  checkedWithRange,
  fields,
  listOf,
  number,
  type OptionRule,
  type OptionRules,
  orNull,
  record,
  renewable,
  string,
  typed,
  withMethods,
} from '../../base/validation/rules.ts';
import { badOption, optionError } from '../../base/validation/values.ts';
import type { ConnectOptions, Credential } from '../../client/remote/options.ts';
import { isLogger, LOGGER_FORMS } from '../../client/session/logging.ts';
import type { SaslLogin } from '../../io/auth/sasl-client.ts';
import type { AdminOptions, HttpAddress, PrometheusOptions } from '../../seams/http.ts';
import type { QuorumSaslOptions, QuorumSecurity, QuorumTlsOptions } from '../../seams/quorum-security.ts';
import type { TlsClientOptions, TlsOptions, TlsServerOptions } from '../../seams/tls.ts';
import { customClientSockets, customFileSystem, customSockets, customStorage, customTransport } from './seams.ts';
import { NODE_SETTINGS } from './settings.ts';

const BACKUP_METHODS = ['list', 'write', 'read', 'remove'];
const backupDirectory: OptionRule = typed(
  `a directory, or an object with ${BACKUP_METHODS.join(', ')}`,
  (value) => typeof value === 'string' && value !== '',
);
const backupTarget: OptionRule = (value, name) =>
  (Object(value) === value && !(value instanceof URL) ? withMethods(...BACKUP_METHODS) : backupDirectory)(value, name);

/*
 * Every option of the public functions, with the rule for its type. The compiler compares a table with its type of
 * options: by `satisfies`, or else where `checkedCopy` is called.
 */

// ---- TLS and SASL ----

const isPem = (value: unknown): boolean => typeof value === 'string' || ArrayBuffer.isView(value);
const isPems = (value: unknown): boolean => (Array.isArray(value) ? value.every(isPem) : isPem(value));
/** Node.js also accepts lists of keys, each with its passphrase. */
const keyMaterial: OptionRule = orNull(typed('a string or bytes', (value) => isPem(value) || Array.isArray(value)));

const TLS = {
  cert: keyMaterial,
  key: keyMaterial,
  pfx: keyMaterial,
  passphrase: orNull(typed('a string or bytes', isPem)),
  // For null or an empty string, Node.js would trust the public CAs.
  ca: typed('certificates as a string, bytes or a list of these', (value) => value !== '' && isPems(value)),
  crl: orNull(typed('a string, bytes or a list of these', isPems)),
  ciphers: orNull(string),
  minVersion: orNull(string),
  maxVersion: orNull(string),
} satisfies OptionRules<TlsOptions>;

/** The other settings of a secure context, which are passed through to the `tls` module. */
const PASSTHROUGH_TLS = {
  allowPartialTrustChain: boolean,
  dhparam: checkedWithRange,
  ecdhCurve: checkedWithRange,
  honorCipherOrder: boolean,
  sessionIdContext: checkedWithRange,
  sessionTimeout: checkedWithRange,
  sigalgs: checkedWithRange,
  ticketKeys: checkedWithRange,
};

const TLS_CLIENT = {
  ...TLS,
  servername: string,
  checkServerIdentity: callback,
  rejectUnauthorized: orNull(boolean),
} satisfies OptionRules<TlsClientOptions>;

const TLS_SERVER = {
  ...TLS,
  clientAuth: checkedWithRange,
  checkClientIdentity: orNull(callback),
} satisfies OptionRules<TlsServerOptions>;

const tlsFields = <Options>(rules: OptionRules<Options>): OptionRule =>
  renewable(fields({ ...PASSTHROUGH_TLS, ...rules }));
const clientSideTls: OptionRule = tlsFields<TlsClientOptions>(TLS_CLIENT);
const serverSideTls: OptionRule = tlsFields<TlsServerOptions>(TLS_SERVER);

const secretText: OptionRule = typed('a string or a list of strings', (value) => typeof value === 'string');
/** A list of secrets. It accepts undefined entries, so that it can name environment variables that are not set. */
const secretList: OptionRule = listOf((value, name) => (value === undefined ? value : string(value, name)));
const secrets: OptionRule = (value, name) => (Array.isArray(value) ? secretList : secretText)(value, name);

/** An empty password is most often an empty file or an unset variable. */
const passwords: OptionRule = (value, name) => {
  for (const [user, password] of Object.entries(record(value, name) as object)) {
    if (user === '' || password === '' || typeof password !== 'string')
      throw optionError(name, `must map user names to passwords that are not empty, unlike ${JSON.stringify(user)}`);
  }
  return value;
};

const QUORUM_SECURITY = {
  quorumTls: tlsFields<QuorumTlsOptions>({ ...TLS_CLIENT, ...TLS_SERVER }),
  sslQuorum: boolean,
  portUnification: boolean,
  quorumSasl: fields<QuorumSaslOptions>({
    username: checkedWithRange,
    password: checkedWithRange,
    users: passwords,
    learnerRequireSasl: boolean,
    serverRequireSasl: boolean,
  }),
} satisfies OptionRules<QuorumSecurity>;

// ---- nodes ----

const SERVER = {
  host: checkedWithRange,
  quorumPort: checkedWithRange,
  electionPort: checkedWithRange,
  role: checkedWithRange,
  weight: checkedWithRange,
  group: checkedWithRange,
  client: fields<NonNullable<ServerSpec['client']>>({ host: checkedWithRange, port: checkedWithRange }),
} satisfies OptionRules<Omit<ServerSpec, 'id'>>;

const SIMPLE_RULES = Object.fromEntries(
  Object.keys(NODE_SETTINGS).map((name) => [name, checkedWithRange]),
) as OptionRules<typeof NODE_SETTINGS>;

/** The options of `createNode`. */
export const NODE_RULES = {
  ...SIMPLE_RULES,
  id: checkedWithRange,
  servers: listOf(fields<ServerSpec>({ id: checkedWithRange, ...SERVER })),
  configVersion: checkedWithRange,
  reconfigEnabled: orNull(boolean),
  transport: orNull(customTransport),
  storage: orNull(customStorage),
  clock: checkedWithRange,
  random: checkedWithRange,
  logger: typed(LOGGER_FORMS, isLogger),
  ensembleId: checkedWithRange,
  superDigest: checkedWithRange,
  digestAlg: checkedWithRange,
  saslUsers: orNull(passwords),
  allowSaslFailedClients: checkedWithRange,
  superUsers: orNull(listOf(fields<Id>({ scheme: checkedWithRange, id: checkedWithRange }))),
  enforceAuthSchemes: orNull(listOf(checkedWithRange)),
  clientSecret: secrets,
  insecure: typed("true, false or 'warn'", (value) => typeof value === 'boolean' || value === 'warn'),
  authProviders: orNull(record),
  audit: checkedWithRange,
  procedures: orNull(record),
  clientPort: checkedWithRange,
  clientHost: checkedWithRange,
  sockets: orNull(customSockets),
  secureClientPort: checkedWithRange,
  secureClientHost: checkedWithRange,
  secureSockets: orNull(customSockets),
  fourLetterWords: checkedWithRange,
  environment: checkedWithRange,
  processMeter: checkedWithRange,
  memoryBudget: checkedWithRange,
} satisfies OptionRules<PortableNodeOptions>;

const HTTP = {
  port: checkedWithRange,
  host: checkedWithRange,
  idleTimeout: checkedWithRange,
  tls: serverSideTls,
  portUnification: boolean,
} satisfies OptionRules<HttpAddress>;

const isHostName = (value: unknown): boolean =>
  typeof value === 'string' && /^[\w.:-]+$/.test(value) && value.split(':').length !== 2;

const threadFields: OptionRule = fields({ module: checkedWithRange, hangTimeout: checkedWithRange });
const { secureSockets: _, ...HOSTED_NODE } = NODE_RULES;

const fileMode: OptionRule = (value, name) => {
  if (isFileMode(value)) return value;
  throw badOption(name, FILE_MODE_RULE, value);
};

/** The options of `createEnsembleNode`, in all its forms. */
export const ENSEMBLE_NODE_RULES = {
  ...HOSTED_NODE,
  ...QUORUM_SECURITY,
  dataDir: string,
  dataLogDir: string,
  fileMode,
  listenHost: string,
  clientTls: serverSideTls,
  clientPortUnification: orNull(boolean),
  thread: (value, name) => (typeof value === 'object' ? threadFields : checkedWithRange)(value, name),
  admin: fields<AdminOptions>({
    ...HTTP,
    commandUrl: string,
    allowedHosts: listOf(typed('a host name without a scheme, port or wildcard', isHostName)),
    snapshot: boolean,
    pageChanges: orNull(boolean),
    restore: orNull(boolean),
    restoreInterval: checkedWithRange,
  }),
  prometheus: fields<PrometheusOptions>({ ...HTTP, processMetrics: boolean }),
  join: string,
  self: fields(SERVER),
  discover: typed(
    'a string, a list or a function',
    (value) => Array.isArray(value) || /string|function/.test(typeof value),
  ),
  name: string,
  voters: number,
  secret: secrets,
  host: string,
  port: number,
  replaceAfter: number,
  zone: string,
  backups: fields(
    {
      to: backupTarget,
      every: number,
      keep: number,
      restore: boolean,
      readOnly: boolean,
    },
    ['to'],
  ),
  signal: orNull(withMethods('addEventListener')),
} satisfies Record<string, OptionRule>;

// ---- sessions ----

/** The options of `openSession`. Their errors have the code BAD_ARGUMENTS, like those of session calls. */
export const SESSION_RULES = {
  timeout: checkedWithRange,
  resume: checkedWithRange,
  defaultAcl: checkedWithRange,
  transparentFailover: orNull(boolean),
  signal: orNull(withMethods('addEventListener')),
} satisfies OptionRules<SessionOptions>;

/** The options of a network session, whatever supplies its sockets. */
export const CONNECT_SESSION_RULES = {
  ...SESSION_RULES,
  sockets: customClientSockets,
  clock: withMethods('now', 'setTimer', 'clearTimer'),
  random: withMethods('below'),
  logger: orNull(NODE_RULES.logger),
  auth: orNull(listOf(fields<Credential>({ scheme: checkedWithRange, credential: checkedWithRange }))),
  sasl: fields<SaslLogin>({ username: checkedWithRange, password: checkedWithRange }),
  secret: string,
  readOnly: orNull(boolean),
  followMembers: orNull(boolean),
  openTimeout: checkedWithRange,
  connectTimeout: checkedWithRange,
  backoff: orNull(fields<NonNullable<ConnectOptions['backoff']>>({ min: checkedWithRange, max: checkedWithRange })),
  maxRequestBytes: checkedWithRange,
  maxReplyBytes: checkedWithRange,
  maxOutstanding: checkedWithRange,
} satisfies OptionRules<ConnectOptions>;

/** The options of `connect`. */
export const CONNECT_RULES = {
  ...CONNECT_SESSION_RULES,
  clock: orNull(CONNECT_SESSION_RULES.clock),
  random: orNull(CONNECT_SESSION_RULES.random),
  tls: clientSideTls,
};

// ---- implementations of seams ----

export const TCP_TRANSPORT_RULES = { ...QUORUM_SECURITY, listenHost: string, lookup: callback, sockets: customSockets };

export const NODE_SOCKETS_RULES = {
  lookup: callback,
  connectTls: clientSideTls,
  listenTls: serverSideTls,
  portUnification: orNull(boolean),
};

export const FILE_STORAGE_RULES = {
  dataDir: string,
  dataLogDir: string,
  fileMode,
  preAllocSize: number,
  logSizeLimit: number,
  fsync: boolean,
  fs: customFileSystem,
};
