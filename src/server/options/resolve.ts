import type Long from 'long';
import type { PortableNodeOptions } from '../../api/node-options.ts';
import type { Procedure } from '../../api/procedures.ts';
import { ServerMetrics } from '../../base/metrics/server-metrics.ts';
import { copyOfZxid, longOf, ZXID_NONE } from '../../base/model/zxid.ts';
import { MAX_INT } from '../../base/util/integer.ts';
import { type HostMemory, MemoryAccount } from '../../base/util/memory-account.ts';
import { withMethods } from '../../base/validation/rules.ts';
import { badOption, integerOption } from '../../base/validation/values.ts';
import { Audit } from '../../client/session/audit.ts';
import { loggerOf } from '../../client/session/logging.ts';
import { isProcedureName } from '../../client/session/procedures.ts';
import { MAX_SERVER_ID, type SessionIdShare } from '../../client/session/session-id.ts';
import { CLIENT_SCOPE } from '../../io/auth/client-secret.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Logger } from '../../seams/logger.ts';
import type { ProcessMeter } from '../../seams/process-meter.ts';
import type { Random } from '../../seams/random.ts';
import { withSecrets } from '../../seams/secret-sockets.ts';
import type { Sockets } from '../../seams/sockets.ts';
import type { Storage } from '../../seams/storage.ts';
import type { Transport } from '../../seams/transport.ts';
import { isEnsembleId } from '../../zab/identity.ts';
import { type ResolvedServer, resolveServers } from '../membership/resolve-servers.ts';
import { type ResolvedAuth, resolveAuth } from './auth.ts';
import { clientGap } from './credentials.ts';
import { FORMS, type Form } from './forms.ts';
import { checkedClock, SEAM_METHODS } from './seams.ts';
import { type ValuesOf, valuesOf } from './setting.ts';
import { CLIENT_PORT_SETTINGS, DEFAULTS, derivedDefaults, REPLICA_SETTINGS } from './settings.ts';

/** In ms. With a shorter timeout, every garbage collection pause would depose the leader. */
const MIN_LEADER_TIMEOUT = 50;

type ReplicaSettings = ValuesOf<typeof REPLICA_SETTINGS>;

/** {@link PortableNodeOptions} after validation, with every default filled in. Times are in ms, sizes in bytes. */
export interface ResolvedOptions extends ReplicaSettings {
  readonly form: Form;
  readonly id: number;
  /** The entry of `servers` for this server. */
  readonly self: ResolvedServer;
  /** In ascending order of ids. */
  readonly servers: readonly ResolvedServer[];
  readonly configVersion: Long;
  readonly transport: Transport;
  readonly storage: Storage;
  readonly clock: Clock;
  /** Whether all servers read the same wall clock, as in a test ensemble. */
  readonly hasSharedClock: boolean;
  readonly random: Random;
  readonly logger: Logger;
  /** Gets the lines about the application's listeners, jobs and procedures. It differs only in a test ensemble. */
  readonly applicationLogger: Logger;
  readonly metrics: ServerMetrics;
  readonly processMeter: ProcessMeter;
  /** Undefined: what the memory can hold, if the node measures that. */
  readonly memoryBudget: number | undefined;
  readonly account: MemoryAccount;
  /** A limit that the application has set applies as it is. The account can lower only a default. */
  readonly isSet: Readonly<Record<'maxOutstanding' | 'maxOutstandingBytes' | 'maxLearnerBacklog', boolean>>;
  /** initLimit * tickTime */
  readonly initTime: number;
  /** syncLimit * tickTime */
  readonly syncTime: number;
  /** The range of session ids that this node allocates. */
  readonly sessionIds: SessionIdShare;
  /** The default of the session option. */
  readonly transparentFailover: boolean;
  readonly ensembleId: string | undefined;
  readonly auth: ResolvedAuth;
  readonly insecure: boolean;
  /** Null: there is no audit log. */
  readonly audit: Audit | null;
  /** By name. */
  readonly procedures: ReadonlyMap<string, Procedure>;
  readonly port: ResolvedPort;
}

/** Where to listen, and with which socket implementation. */
export interface PortAddress {
  readonly host: string;
  readonly port: number;
  readonly sockets: Sockets;
}

/** The client port options. Without an address the server opens no client port. */
export interface ResolvedPort extends ValuesOf<typeof CLIENT_PORT_SETTINGS> {
  readonly plain: PortAddress | null;
  /** Whether `plain` must stay on loopback, because it has no credentials. */
  readonly needsLoopback: boolean;
  /** For clients that connect over TLS. */
  readonly secure: PortAddress | null;
  /** Infinity: no limit. */
  readonly maxClientCnxns: number;
  /** Infinity: no limit. */
  readonly maxCnxns: number;
  readonly fourLetterWords: ReadonlySet<string>;
  readonly environment: () => Iterable<readonly [name: string, value: string]>;
}

const NO_METER: ProcessMeter = { start: () => {}, stop: () => {}, gauges: () => [], families: () => [] };

/** Checks that `value` has the methods of a seam. Their types are checked by the compiler. */
function seam<T extends object>(kind: keyof typeof SEAM_METHODS, value: T | undefined, option: string = kind): T {
  return withMethods(...SEAM_METHODS[kind])(value, option) as T;
}

/**
 * Validates `options` and fills in the defaults. Throws a ZabError with code BAD_OPTIONS that names the option, the
 * rule and the value.
 */
export function resolveOptions(
  options: PortableNodeOptions,
  form: Form = 'member',
  memory?: HostMemory,
): ResolvedOptions {
  const id = integerOption('id', options.id, 0, MAX_SERVER_ID);
  const servers = resolveServers(options.servers);
  const self = servers.find((server) => server.id === id);
  if (self === undefined)
    throw badOption('id', `must be the id of one of the servers (${servers.map((s) => s.id).join(', ')})`, id);
  const logger = loggerOf(options.logger);
  const configVersion = resolveVersion(options.configVersion ?? ZXID_NONE);
  const auth = resolveAuth(options, logger);
  const settings = valuesOf(REPLICA_SETTINGS, options, derivedDefaults(!configVersion.isZero()));
  checkTimes(settings, options);
  checkEnsemble(settings, options);
  return {
    id,
    self,
    servers,
    configVersion,
    sessionIds: 'all',
    form,
    transparentFailover: FORMS[form].transparentFailover,
    transport: seam('transport', options.transport),
    storage: seam('storage', options.storage),
    clock: checkedClock(seam('clock', options.clock)),
    hasSharedClock: false,
    random: seam('random', options.random),
    logger,
    applicationLogger: logger,
    metrics: new ServerMetrics(),
    processMeter: options.processMeter === undefined ? NO_METER : seam('processMeter', options.processMeter),
    ...settings,
    memoryBudget: resolveBudget(options.memoryBudget),
    account: new MemoryAccount(memory),
    isSet: {
      maxOutstanding: typeof options.maxOutstanding === 'number',
      maxOutstandingBytes: typeof options.maxOutstandingBytes === 'number',
      maxLearnerBacklog: typeof options.maxLearnerBacklog === 'number',
    },
    initTime: settings.initLimit * settings.tickTime,
    syncTime: settings.syncLimit * settings.tickTime,
    ensembleId: options.ensembleId,
    auth,
    insecure: Boolean(options.insecure),
    procedures: resolveProcedures(options.procedures ?? {}),
    // This validates `environment`, which the audit log calls.
    port: resolvePort(options, auth.clientSecrets),
    audit: resolveAudit(options, logger),
  };
}

function resolveProcedures(procedures: object): ReadonlyMap<string, Procedure> {
  const resolved = new Map<string, Procedure>(Object.entries(procedures));
  for (const [name, procedure] of resolved) {
    if (!isProcedureName(name))
      throw badOption('procedures', 'names must have 1 to 100 letters, digits, _, - or .', name);
    if (typeof procedure !== 'function') throw badOption(`procedures.${name}`, 'must be a function', procedure);
  }
  return resolved;
}

function resolveBudget(bytes: number | undefined): number | undefined {
  if (bytes === undefined || bytes === Number.POSITIVE_INFINITY || (Number.isSafeInteger(bytes) && bytes > 0))
    return bytes;
  throw badOption('memoryBudget', 'must be a positive integer of bytes, or Infinity for no budget', bytes);
}

function resolveVersion(version: unknown): Long {
  const long = longOf(version);
  if (long === undefined)
    throw badOption('configVersion', 'must be a Long, a bigint, decimal text, or the JSON form of a Long', version);
  return copyOfZxid(long);
}

function resolveAudit(
  { audit = false, environment = () => [], id }: PortableNodeOptions,
  logger: Logger,
): Audit | null {
  if (typeof audit !== 'boolean' && typeof audit !== 'function')
    throw badOption('audit', 'must be true, false or a function', audit);
  if (audit === false) return null;
  const user = new Map(environment()).get('user.name') ?? '<NA>';
  return new Audit(audit === true ? (line) => logger('info', line, { server: id }) : audit, user);
}

function resolvePort(options: PortableNodeOptions, secrets: readonly string[]): ResolvedPort {
  const words = options.fourLetterWords ?? DEFAULTS.fourLetterWords;
  if (!Array.isArray(words) || !words.every((word) => typeof word === 'string' && /^([a-z]{4}|\*)$/.test(word))) {
    throw badOption('fourLetterWords', "must be a list of four-letter words or '*'", words);
  }
  const environment = options.environment ?? (() => []);
  if (typeof environment !== 'function') throw badOption('environment', 'must be a function', environment);
  const plain = resolveAddress(options, 'clientPort', 'clientHost', 'sockets');
  const settings = valuesOf(CLIENT_PORT_SETTINGS, options);
  return {
    ...settings,
    plain:
      plain === null || secrets.length === 0
        ? plain
        : { ...plain, sockets: withSecrets(plain.sockets, { scope: CLIENT_SCOPE, secrets }) },
    needsLoopback: !options.insecure && clientGap(options) !== undefined,
    secure: resolveAddress(options, 'secureClientPort', 'secureClientHost', 'secureSockets'),
    maxClientCnxns: settings.maxClientCnxns || Number.POSITIVE_INFINITY,
    maxCnxns: settings.maxCnxns || Number.POSITIVE_INFINITY,
    fourLetterWords: new Set(words),
    environment,
  };
}

function resolveAddress(
  options: PortableNodeOptions,
  port: 'clientPort' | 'secureClientPort',
  host: 'clientHost' | 'secureClientHost',
  sockets: 'sockets' | 'secureSockets',
): PortAddress | null {
  const address = options[host] ?? DEFAULTS.clientHost;
  if (typeof address !== 'string' || address === '')
    throw badOption(host, 'must be a host name or an IP address', address);
  if (options[port] === undefined) return null;
  return {
    host: address,
    port: integerOption(port, options[port], 0, 65535),
    sockets: seam('sockets', options[sockets], sockets),
  };
}

function checkTimes(settings: ReplicaSettings, { sessionTimeout }: PortableNodeOptions): void {
  const { tickTime, leaderTimeout, minSessionTimeout: min, maxSessionTimeout: max } = settings;
  for (const name of ['initLimit', 'syncLimit'] as const)
    integerOption(name, settings[name], 1, Math.floor(MAX_INT / tickTime));
  if (max < min) throw badOption('maxSessionTimeout', `must not be below minSessionTimeout (${min})`, max);
  // The leader hears of the sessions of another server only twice per tick.
  if ((sessionTimeout ?? tickTime) < tickTime)
    throw badOption('sessionTimeout', `must not be below tickTime (${tickTime}), so lower that too`, sessionTimeout);
  if (leaderTimeout > 0 && leaderTimeout < MIN_LEADER_TIMEOUT)
    throw badOption('leaderTimeout', `must be 0 or at least ${MIN_LEADER_TIMEOUT} ms`, leaderTimeout);
}

function checkEnsemble(
  { standalone, selfRepair }: ReplicaSettings,
  { servers, storage, ensembleId }: PortableNodeOptions,
): void {
  if (standalone && servers.length > 1)
    throw badOption('standalone', `must be false with ${servers.length} servers`, true);
  if (selfRepair && storage?.quarantine === undefined)
    throw badOption('selfRepair', 'must be false with a storage that does not implement quarantine', true);
  if (ensembleId !== undefined && !isEnsembleId(ensembleId))
    throw badOption('ensembleId', 'must be 16 lower-case hexadecimal digits', ensembleId);
}
