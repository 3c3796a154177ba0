import type Long from 'long';
import type { ServerSpec } from '../api/members.ts';
import type { PortableNodeOptions } from '../api/node-options.ts';
import type { Procedure } from '../api/procedures.ts';
import { CLIENT_SCOPE } from '../auth/client-secret.ts';
import type { ResolvedServer } from '../membership/resolve-servers.ts';
import { resolveServers } from '../membership/resolve-servers.ts';
import { ServerMetrics } from '../metrics/server-metrics.ts';
import { longOf, ZXID_NONE } from '../model/zxid.ts';
import type { Clock } from '../seams/clock.ts';
import type { Logger } from '../seams/logger.ts';
import type { ProcessMeter } from '../seams/process-meter.ts';
import type { Random } from '../seams/random.ts';
import { withSecrets } from '../seams/secret-sockets.ts';
import type { Sockets } from '../seams/sockets.ts';
import type { Storage } from '../seams/storage.ts';
import type { Transport } from '../seams/transport.ts';
import { Audit } from '../session/audit.ts';
import { silent } from '../session/listeners.ts';
import { isLogger, LOGGER_FORMS, loggerOf } from '../session/logging.ts';
import { badOption, flag, integerOption } from '../session/options.ts';
import { isProcedureName } from '../session/procedures.ts';
import { MAX_SERVER_ID, type SessionIdShare } from '../session/session-id.ts';
import { MAX_INT } from '../util/integer.ts';
import { isEnsembleId } from '../zab/identity.ts';
import { type ResolvedAuth, resolveAuth } from './auth-options.ts';

/** {@link PortableNodeOptions} after validation, with every default filled in. Times are in ms, sizes in bytes. */
export interface ResolvedOptions {
  readonly id: number;
  /** The entry of `servers` for this server. */
  readonly self: ResolvedServer;
  /** In ascending order of ids. */
  readonly servers: readonly ResolvedServer[];
  readonly configVersion: Long;
  readonly reconfigEnabled: boolean;
  readonly standalone: boolean;
  readonly standaloneEnabled: boolean;
  readonly transport: Transport;
  readonly storage: Storage;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly metrics: ServerMetrics;
  readonly processMeter: ProcessMeter;
  readonly tickTime: number;
  readonly initLimit: number;
  readonly syncLimit: number;
  /** initLimit * tickTime */
  readonly initTime: number;
  /** syncLimit * tickTime */
  readonly syncTime: number;
  /** 0: only `syncTime` applies. */
  readonly leaderTimeout: number;
  readonly election: 'fast' | 'basic';
  readonly finalizeWait: number;
  /** 0: no limit. */
  readonly electionPortBindRetry: number;
  readonly releaseTimeout: number;
  readonly minSessionTimeout: number;
  readonly maxSessionTimeout: number;
  readonly snapCount: number;
  /** 0: no limit. */
  readonly snapSizeLimitInKb: number;
  /** The range of session ids that this node allocates. */
  readonly sessionIds: SessionIdShare;
  /** The default of the session option. */
  readonly transparentFailover: boolean;
  /** Infinity: keep all. */
  readonly snapRetainCount: number;
  readonly commitLogCount: number;
  readonly maxRequestBytes: number;
  readonly maxOutstanding: number;
  readonly maxOutstandingBytes: number;
  readonly maxLearnerBacklog: number;
  readonly fsyncWarningThreshold: number;
  readonly snapshotConcurrency: number;
  readonly earlyCommit: boolean;
  readonly selfRepair: boolean;
  readonly autocreate: boolean;
  readonly ensembleId: string | undefined;
  readonly skipAcl: boolean;
  readonly auth: ResolvedAuth;
  /** Null: there is no audit log. */
  readonly audit: Audit | null;
  readonly extendedTypes: boolean;
  readonly enforceQuota: boolean;
  readonly digest: boolean;
  readonly containerCheckInterval: number;
  /** By name. */
  readonly procedures: ReadonlyMap<string, Procedure>;
  readonly procedureReads: 'all' | 'caller';
  readonly port: ResolvedPort;
}

/** Where to listen, and with which socket implementation. */
export interface PortAddress {
  readonly host: string;
  readonly port: number;
  readonly sockets: Sockets;
}

/** The client port options. Without an address the server opens no client port. */
export interface ResolvedPort {
  readonly plain: PortAddress | null;
  /** For clients that connect over TLS. */
  readonly secure: PortAddress | null;
  /** Infinity: no limit. */
  readonly maxClientCnxns: number;
  /** Infinity: no limit. */
  readonly maxCnxns: number;
  readonly globalOutstandingLimit: number;
  readonly fourLetterWords: ReadonlySet<string>;
  readonly environment: () => Iterable<readonly [name: string, value: string]>;
  readonly readOnlyMode: boolean;
}

const NO_METER: ProcessMeter = { start: () => {}, stop: () => {}, gauges: () => [], families: () => [] };

/** Checks that `value` has the methods of a seam. Their types are checked by the compiler. */
function seam<T extends object>(option: string, value: T | undefined, methods: readonly (keyof T)[]): T {
  if (typeof value === 'object' && value !== null && methods.every((name) => typeof value[name] === 'function'))
    return value;
  throw badOption(option, `must be an object with ${methods.join(', ')}`, value);
}

/**
 * Validates `options` and fills in the defaults. Throws a ZabError with code BAD_OPTIONS that names the option, the
 * rule and the value.
 */
export function resolveOptions(options: PortableNodeOptions): ResolvedOptions {
  const id = integerOption('id', options.id, 0, MAX_SERVER_ID);
  const servers = resolveServers(options.servers);
  const self = servers.find((server) => server.id === id);
  if (self === undefined)
    throw badOption('id', `must be the id of one of the servers (${servers.map((s) => s.id).join(', ')})`, id);
  if (options.logger !== undefined && !isLogger(options.logger))
    throw badOption('logger', `must be ${LOGGER_FORMS}`, options.logger);
  const logger = loggerOf(options.logger) ?? silent;
  const configVersion = resolveVersion(options.configVersion ?? ZXID_NONE);
  const auth = resolveAuth(options, logger);
  return {
    id,
    self,
    servers,
    configVersion,
    sessionIds: 'all',
    transparentFailover: false,
    reconfigEnabled: flag('reconfigEnabled', options.reconfigEnabled ?? !configVersion.isZero()),
    standalone: resolveStandalone(options.standalone, servers),
    standaloneEnabled: flag('standaloneEnabled', options.standaloneEnabled ?? false),
    transport: seam('transport', options.transport, ['open']),
    storage: seam('storage', options.storage, ['open', 'recover', 'append']),
    clock: seam('clock', options.clock, ['now', 'wall', 'setTimer', 'clearTimer', 'defer']),
    random: seam('random', options.random, ['below']),
    logger,
    metrics: new ServerMetrics(),
    processMeter:
      options.processMeter === undefined
        ? NO_METER
        : seam('processMeter', options.processMeter, ['start', 'stop', 'gauges', 'families']),
    ...resolveTimes(options),
    ...resolveLimits(options),
    ...resolveRules(options),
    ...resolveIntegrity(options),
    auth,
    procedures: resolveProcedures(options.procedures ?? {}),
    // This validates `environment`, which the audit log calls.
    port: resolvePort(options, auth.clientSecrets),
    audit: resolveAudit(options, logger),
  };
}

function resolveProcedures(procedures: unknown): ReadonlyMap<string, Procedure> {
  if (typeof procedures !== 'object' || procedures === null || Array.isArray(procedures)) {
    throw badOption('procedures', 'must be an object of functions', procedures);
  }
  const resolved = new Map<string, Procedure>(Object.entries(procedures));
  for (const [name, procedure] of resolved) {
    if (!isProcedureName(name))
      throw badOption('procedures', 'names must have 1 to 100 letters, digits, _, - or .', name);
    if (typeof procedure !== 'function') throw badOption(`procedures.${name}`, 'must be a function', procedure);
  }
  return resolved;
}

function resolveVersion(version: unknown): Long {
  const long = longOf(version);
  if (long === undefined)
    throw badOption('configVersion', 'must be a Long, a bigint, decimal text, or the JSON form of a Long', version);
  return long;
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
  const words = options.fourLetterWords ?? ['srvr'];
  if (!Array.isArray(words) || !words.every((word) => typeof word === 'string' && /^([a-z]{4}|\*)$/.test(word))) {
    throw badOption('fourLetterWords', "must be a list of four-letter words or '*'", words);
  }
  const environment = options.environment ?? (() => []);
  if (typeof environment !== 'function') throw badOption('environment', 'must be a function', environment);
  const plain = resolveAddress(options, 'clientPort', 'clientHost', 'sockets');
  return {
    plain:
      plain === null || secrets.length === 0
        ? plain
        : { ...plain, sockets: withSecrets(plain.sockets, { scope: CLIENT_SCOPE, secrets }) },
    secure: resolveAddress(options, 'secureClientPort', 'secureClientHost', 'secureSockets'),
    maxClientCnxns: integerOption('maxClientCnxns', options.maxClientCnxns ?? 60, 0) || Number.POSITIVE_INFINITY,
    maxCnxns: integerOption('maxCnxns', options.maxCnxns ?? 0, 0) || Number.POSITIVE_INFINITY,
    globalOutstandingLimit: integerOption('globalOutstandingLimit', options.globalOutstandingLimit ?? 10_000, 1),
    fourLetterWords: new Set(words),
    environment,
    readOnlyMode: flag('readOnlyMode', options.readOnlyMode ?? false),
  };
}

function resolveAddress(
  options: PortableNodeOptions,
  port: 'clientPort' | 'secureClientPort',
  host: 'clientHost' | 'secureClientHost',
  sockets: 'sockets' | 'secureSockets',
): PortAddress | null {
  const address = options[host] ?? '::';
  if (typeof address !== 'string' || address === '')
    throw badOption(host, 'must be a host name or an IP address', address);
  if (options[port] === undefined) return null;
  return {
    host: address,
    port: integerOption(port, options[port], 0, 65535),
    sockets: seam(sockets, options[sockets], ['connect', 'listen', 'lookup']),
  };
}

function resolveTimes(options: PortableNodeOptions) {
  const tickTime = integerOption('tickTime', options.tickTime ?? 2000, 1, 3_600_000);
  const ticks = (name: 'initLimit' | 'syncLimit', fallback: number) =>
    integerOption(name, options[name] ?? fallback, 1, Math.floor(MAX_INT / tickTime));
  const initLimit = ticks('initLimit', 10);
  const syncLimit = ticks('syncLimit', 5);
  const minSessionTimeout = integerOption('minSessionTimeout', options.minSessionTimeout ?? 2 * tickTime, 1);
  const maxSessionTimeout = integerOption(
    'maxSessionTimeout',
    options.maxSessionTimeout ?? Math.max(20 * tickTime, minSessionTimeout),
    1,
  );
  if (maxSessionTimeout < minSessionTimeout) {
    throw badOption(
      'maxSessionTimeout',
      `must not be below minSessionTimeout (${minSessionTimeout})`,
      maxSessionTimeout,
    );
  }
  return {
    tickTime,
    initLimit,
    syncLimit,
    initTime: initLimit * tickTime,
    syncTime: syncLimit * tickTime,
    leaderTimeout: leaderTimeoutOf(options.leaderTimeout ?? 0),
    minSessionTimeout,
    maxSessionTimeout,
    finalizeWait: integerOption('finalizeWait', options.finalizeWait ?? 200, 0),
    electionPortBindRetry: integerOption('electionPortBindRetry', options.electionPortBindRetry ?? 3, 0),
    releaseTimeout: integerOption('releaseTimeout', options.releaseTimeout ?? 0, 0),
    containerCheckInterval: integerOption('containerCheckInterval', options.containerCheckInterval ?? 60_000, 1),
  };
}

function resolveLimits(options: PortableNodeOptions) {
  return {
    snapCount: integerOption('snapCount', options.snapCount ?? 100_000, 2),
    snapSizeLimitInKb: integerOption('snapSizeLimitInKb', options.snapSizeLimitInKb ?? 262_144, 0),
    snapRetainCount:
      options.snapRetainCount === Infinity
        ? Infinity
        : integerOption('snapRetainCount', options.snapRetainCount ?? 3, 3),
    commitLogCount: integerOption('commitLogCount', options.commitLogCount ?? 500, 1),
    maxRequestBytes: integerOption('maxRequestBytes', options.maxRequestBytes ?? 0xfffff, 1024),
    maxOutstanding: integerOption('maxOutstanding', options.maxOutstanding ?? 100_000, 1),
    maxOutstandingBytes: integerOption(
      'maxOutstandingBytes',
      options.maxOutstandingBytes ?? 536_870_912,
      1,
      Number.MAX_SAFE_INTEGER,
    ),
    maxLearnerBacklog: integerOption(
      'maxLearnerBacklog',
      options.maxLearnerBacklog ?? 268_435_456,
      1,
      Number.MAX_SAFE_INTEGER,
    ),
    fsyncWarningThreshold: integerOption('fsyncWarningThreshold', options.fsyncWarningThreshold ?? 1000, 1),
    snapshotConcurrency: integerOption('snapshotConcurrency', options.snapshotConcurrency ?? 2, 1),
  };
}

function resolveRules(options: PortableNodeOptions) {
  const election = options.election ?? 'fast';
  if (election !== 'fast' && election !== 'basic') throw badOption('election', "must be 'fast' or 'basic'", election);
  const procedureReads = options.procedureReads ?? 'all';
  if (procedureReads !== 'all' && procedureReads !== 'caller')
    throw badOption('procedureReads', "must be 'all' or 'caller'", procedureReads);
  return {
    election,
    procedureReads,
    earlyCommit: flag('earlyCommit', options.earlyCommit ?? false),
    skipAcl: flag('skipAcl', options.skipAcl ?? false),
    extendedTypes: flag('extendedTypes', options.extendedTypes ?? true),
    enforceQuota: flag('enforceQuota', options.enforceQuota ?? false),
    digest: flag('digest', options.digest ?? false),
  } as const;
}

function resolveIntegrity(
  options: PortableNodeOptions,
): Pick<ResolvedOptions, 'selfRepair' | 'autocreate' | 'ensembleId'> {
  const { ensembleId, storage } = options;
  const selfRepair = flag('selfRepair', options.selfRepair ?? false);
  if (selfRepair && storage?.quarantine === undefined)
    throw badOption('selfRepair', 'must be false with a storage that does not implement quarantine', true);
  if (ensembleId !== undefined && !isEnsembleId(ensembleId))
    throw badOption('ensembleId', 'must be 16 lower-case hexadecimal digits', ensembleId);
  return { selfRepair, autocreate: flag('autocreate', options.autocreate ?? true), ensembleId };
}

function resolveStandalone(value: unknown, servers: readonly ServerSpec[]): boolean {
  const standalone = flag('standalone', value ?? false);
  if (standalone && servers.length > 1)
    throw badOption('standalone', `must be false with ${servers.length} servers`, value);
  return standalone;
}

/** In ms. With a shorter timeout, every garbage collection pause would depose the leader. */
const MIN_LEADER_TIMEOUT = 50;

function leaderTimeoutOf(given: number): number {
  const timeout = integerOption('leaderTimeout', given, 0);
  if (timeout > 0 && timeout < MIN_LEADER_TIMEOUT)
    throw badOption('leaderTimeout', `must be 0 or at least ${MIN_LEADER_TIMEOUT} ms`, given);
  return timeout;
}
