import { ZabError } from '../../base/model/errors.ts';
import { isMisread, NOT_UTF8 } from '../../base/util/text-file.ts';
import { MAX_SERVER_ID } from '../../client/session/session-id.ts';
import { readServerId } from '../../io/storage/layout.ts';
import { MemberLines } from '../../server/membership/member-lines.ts';
import type { ServerLine } from '../../server/membership/server-line.ts';
import { finishAdmin, newAdminSettings } from './admin-settings.ts';
import { finishClientAuth, newClientAuth } from './client-auth.ts';
import type { ConfigDraft, ZooCfgOptions } from './draft.ts';
import { type Property, readProperties } from './properties.ts';
import { looksProtective, lostProtection } from './protections.ts';
import { NO_QUORUM_SASL, quorumSaslProblems } from './quorum-sasl.ts';
import { closestKey, settingOf } from './settings.ts';

/** The contents of the other files that belong to a configuration file. */
export interface ZooCfgContext {
  /** Text of `<dataDir>/myid`; undefined if the file does not exist. */
  readonly myid?: string;
  /** Text of the file that `dynamicConfigFile` names. */
  readonly dynamicText?: string;
}

/** A parsed configuration file. */
export interface ZooCfg {
  /** For `createEnsembleNode`. */
  readonly options: ZooCfgOptions;
  /** One line for each key that is unknown, has no effect or behaves differently than in ZooKeeper. */
  readonly warnings: string[];
  /** If false (`datadir.autocreate=false`), the directories must exist when the server starts. */
  readonly autocreate: boolean;
  /** From the keys `ssl.*` and `ssl.quorum.*`. */
  readonly tls: ConfigDraft['tls'];
  /** The SASL settings. */
  readonly sasl: ConfigDraft['sasl'];
  /** The settings for client authentication. */
  readonly auth: ConfigDraft['auth'];
  /** From the keys `admin.*`. */
  readonly admin: ConfigDraft['admin'];
}

/** A setting and its location in a file, for messages. */
interface LocatedProperty extends Property {
  readonly where: string;
}

/** Explains two common mistakes: comments and quotation marks are part of a value. */
function hint(value: string): string {
  if (/\s[#!]/.test(value)) return '. A comment must be on its own line';
  return /^(["']).*\1$/.test(value) ? '. Quotation marks are part of the value' : '';
}

/** Collects the warnings and errors of a file, so that one run reports all of them. */
class Diagnostics {
  readonly warnings: string[] = [];
  readonly errors: string[] = [];

  /** Runs `take`, and records an error if the value is invalid. */
  check(property: LocatedProperty, take: () => void): void {
    try {
      take();
    } catch (error) {
      if (!(error instanceof RangeError)) throw error;
      this.errors.push(`${shown(property)}: ${error.message}${hint(property.value)}`);
    }
  }

  warn(property: LocatedProperty, text: string): void {
    this.warnings.push(`${shown(property)} ${text}`);
  }
}

/** Keys whose values are passwords, or digests, which are just as secret. All keys for SASL match. */
const SECRET = /(?:^|\.)sasl\.|pass|pwd|digest$|secret|credential|private/i;

/**
 * Keeps secrets out of messages and logs. The value of an unknown key can be a secret too: the key might be misspelt,
 * or the line might be the continuation of another.
 */
function shown({ where, key, value }: LocatedProperty): string {
  const isKnown = MemberLines.has(key) || settingOf(withoutPrefix(key)) !== undefined;
  if (!isKnown) return value === '' ? where : `${where}: ${key}`;
  return `${where}: ${key}=${SECRET.test(key) && value !== '' ? '(not shown)' : value}`;
}

const PREFIX = 'zookeeper.';
const withoutPrefix = (key: string): string => (key.startsWith(PREFIX) ? key.slice(PREFIX.length) : key);

/** The largest server id with which ZooKeeper starts while TTL znodes are enabled. */
const MAX_ID_WITH_TTLS = 254;

/**
 * Parses a ZooKeeper configuration file, as described in the administrator's guide of ZooKeeper 3.8. Omitted settings
 * get ZooKeeper's defaults where the difference is observable (tickTime 3000, digests, no TTL znodes, no purging, quotas
 * that only warn, open ports). A file with at most one server line describes a standalone server.
 *
 * A key is an error if ignoring it would make the server weaker than the file specifies (Kerberos, revocation checks, a
 * misspelt key for TLS). Other unknown keys and keys without effect produce a warning. Throws a ZabError with code
 * BAD_OPTIONS whose message has one line per error, with the line number, key, value and rule.
 */
export function parseZooCfg(text: string, { myid, dynamicText }: ZooCfgContext = {}): ZooCfg {
  const found = new Diagnostics();
  const draft: ConfigDraft = {
    options: {
      tickTime: 3000,
      digest: true,
      extendedTypes: false,
      keepWrittenContainers: false,
      standaloneEnabled: true,
      autocreate: true,
      enforceQuota: false,
      insecure: 'warn',
    },
    tls: { client: { keyStore: {}, trustStore: {} }, quorum: { keyStore: {}, trustStore: {} } },
    admin: newAdminSettings(),
    sasl: { quorum: { ...NO_QUORUM_SASL } },
    auth: newClientAuth(),
    purgeInterval: 0,
    autocreate: true,
  };
  const members = new MemberLines();
  const properties = propertiesOf(text, '', found);
  const isDynamic = properties.some(({ key }) => key === 'dynamicConfigFile');
  const keys = new Map(properties.map(({ key, value }) => [key, value]));
  for (const property of properties) {
    if (!MemberLines.has(property.key)) applySetting(property, draft, keys, found);
    else if (isDynamic) found.check(property, () => refuse('must be in the file that dynamicConfigFile names'));
    else found.check(property, () => members.add(property.key, property.value));
  }
  if (isDynamic) applyDynamicFile(dynamicText, members, found);
  // A misspelt key has an error of its own.
  if (!properties.some(({ key, value }) => key === 'dataDir' || (value !== '' && meantKey(key) === 'dataDir')))
    found.errors.push('dataDir: must be set');
  finish(draft, members, myid, found);
  for (const property of properties) {
    const loss = lostProtection(property.key, property.value, { draft, keys });
    if (loss !== undefined) found.check(property, () => refuse(loss));
  }
  if (found.errors.length > 0) throw new ZabError('BAD_OPTIONS', found.errors.join('\n'));
  const { options, autocreate, tls, sasl, auth, admin } = draft;
  return { options: options as ZooCfgOptions, warnings: found.warnings, autocreate, tls, sasl, auth, admin };
}

function refuse(rule: string): never {
  throw new RangeError(rule);
}

/** The settings of a file. As in Java, the last occurrence of a repeated key wins. */
function propertiesOf(text: string, file: string, found: Diagnostics): LocatedProperty[] {
  let all: LocatedProperty[] = [];
  try {
    all = readProperties(text).map((property) => ({ ...property, where: `${file}line ${property.line}` }));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    found.errors.push(`${file}${error.message}`);
  }
  const last = new Map<string, LocatedProperty>();
  for (const property of all) {
    const before = last.get(property.key);
    if (before !== undefined) found.warn(before, `is overridden by line ${property.line}`);
    last.set(property.key, property);
  }
  return [...last.values()];
}

function applySetting(
  property: LocatedProperty,
  draft: ConfigDraft,
  keys: ReadonlyMap<string, string>,
  found: Diagnostics,
): void {
  const { key, value } = property;
  const setting = settingOf(key);
  if (setting !== undefined)
    return found.check(property, () => setting(value, draft, (text) => found.warn(property, text)));
  // A line without a value might be the continuation of a secret, so its key is not shown.
  const meant = value === '' ? undefined : meantKey(key);
  const problem = unknownKeyProblem(key, meant);
  // Without its members, each server would run alone and accept writes of its own.
  const isEssential =
    meant !== undefined && !keys.has(meant) && /^(?:dataDir|dynamicConfigFile|server\.\d+)$/.test(meant);
  const isRepetition = meant !== undefined && keys.get(meant) === value;
  if (isEssential) found.errors.push(`${shown(property)} ${problem}`);
  else if (!FOREIGN_COMMENT.test(key) && !isRepetition && looksProtective(key, value, meant))
    found.errors.push(`${shown(property)} ${problem}. It might be meant to restrict access, so correct or remove it`);
  else found.warn(property, problem);
}

/** The start of a line that was meant as a comment, in the syntax of other formats. */
const FOREIGN_COMMENT = /^[;/]/;

/** The known key that `key` stands for, or probably does. */
function meantKey(key: string): string | undefined {
  if (FOREIGN_COMMENT.test(key)) return undefined;
  const bare = withoutPrefix(key);
  if (settingOf(bare) !== undefined) return bare;
  return MemberLines.has(bare.toLowerCase()) ? bare.toLowerCase() : closestKey(bare);
}

function unknownKeyProblem(key: string, meant: string | undefined): string {
  if (meant === undefined) return 'is unknown and has no effect';
  if (meant === withoutPrefix(key))
    return `has no effect: ZooKeeper adds the prefix ${PREFIX} to the keys of this file itself, so write ${meant}`;
  if (meant.toLowerCase() === key.toLowerCase()) return `has no effect: keys are case-sensitive, so write ${meant}`;
  return `is unknown and has no effect; the closest match is ${meant}`;
}

function applyDynamicFile(text: string | undefined, members: MemberLines, found: Diagnostics): void {
  if (text === undefined) return void found.errors.push('dynamicConfigFile: no such file');
  const properties = propertiesOf(text, 'dynamic file, ', found);
  // ZooKeeper would start a standalone server, which acknowledges writes that its ensemble never gets.
  if (properties.length === 0) found.errors.push('dynamicConfigFile: the file has no server lines');
  for (const property of properties) {
    if (MemberLines.has(property.key)) found.check(property, () => members.add(property.key, property.value));
    else
      found.check(property, () => refuse('is not allowed in a dynamic file: only server, group and weight lines are'));
  }
}

// ---- settings that depend on several lines ----

function finish(draft: ConfigDraft, members: MemberLines, myid: string | undefined, found: Diagnostics): void {
  const { options } = draft;
  if (options.minSessionTimeout !== undefined && options.maxSessionTimeout !== undefined) {
    if (options.minSessionTimeout > options.maxSessionTimeout)
      found.errors.push('minSessionTimeout: must not exceed maxSessionTimeout');
  }
  if (draft.purgeInterval === 0) {
    options.snapRetainCount = Number.POSITIVE_INFINITY;
    found.warnings.push('autopurge.purgeInterval is 0: old snapshots and logs are never deleted');
  }
  const warn = (text: string): void => void found.warnings.push(text);
  found.errors.push(
    ...[finishAdmin(draft, warn), finishClientAuth(draft, warn)].filter((error) => error !== undefined),
  );
  found.errors.push(...quorumSaslProblems(draft.sasl));
  applyServers(draft, members, myid, found);
  if (options.standalone) dropQuorumTls(options, found);
  applyClientPorts(draft, members, found);
  if (options.leaderTimeout && options.election === 'basic' && !options.reconfigEnabled) {
    options.leaderTimeout = 0;
    warn('leaderTimeout has no effect with electionAlg=0');
  }
  if (options.extendedTypes && (options.id ?? 0) > MAX_ID_WITH_TTLS) {
    found.warnings.push(
      `extendedTypesEnabled: with this setting, ZooKeeper does not start a server with an id above ${MAX_ID_WITH_TTLS}`,
    );
  }
}

function applyServers(draft: ConfigDraft, members: MemberLines, myid: string | undefined, found: Diagnostics): void {
  const { options, peerType } = draft;
  const { standaloneEnabled } = options;
  const servers = members.specs();
  const voters = servers.filter(({ role }) => role !== 'observer').length;
  found.errors.push(...members.problems());
  const own = ownId(myid, draft, found);
  options.standalone = standaloneEnabled === true && servers.length <= 1;
  if (servers.length === 0) {
    if (!standaloneEnabled) found.errors.push('standaloneEnabled=false: requires server lines');
    options.id = own ?? 1;
    // A standalone server opens no quorum port, so this address is never used.
    options.servers = [{ id: options.id, host: 'localhost', quorumPort: 2888, electionPort: 3888 }];
    return;
  }
  if (voters === 0) found.errors.push('server lines: at least one server must be a participant');
  if (voters === 1 && servers.length > 1 && standaloneEnabled) {
    found.errors.push('server lines: one participant with observers requires standaloneEnabled=false');
  }
  options.servers = servers;
  options.id = own ?? (options.standalone ? servers[0].id : undefined);
  if (options.id === undefined) {
    if (myid === undefined && options.dataDir !== undefined)
      found.errors.push('myid: the file does not exist in dataDir. It must contain the id of this server');
    return;
  }
  // No other server connects to a standalone server, so the id in its only line does not matter.
  if (options.standalone) options.servers = [{ ...servers[0], id: options.id }];
  const self = options.servers.find(({ id }) => id === options.id);
  if (self !== undefined && ANY.test(self.host)) options.listenHost = '::';
  if (self === undefined) found.errors.push(`myid: there is no line server.${options.id}`);
  else if (peerType !== undefined && peerType !== self.role) {
    found.warnings.push(`peerType=${peerType} has no effect: the line server.${self.id} says ${self.role}`);
  }
}

function dropQuorumTls(options: ConfigDraft['options'], found: Diagnostics): void {
  for (const key of ['sslQuorum', 'portUnification'] as const) {
    if (!options[key]) continue;
    options[key] = false;
    found.warnings.push(`${key} has no effect: a standalone server has no port for other servers`);
  }
}

/** The server id in `myid`; undefined if the file does not exist or is not valid. */
function ownId(myid: string | undefined, { options }: ConfigDraft, found: Diagnostics): number | undefined {
  if (myid === undefined) return undefined;
  const id = readServerId(myid);
  if (id !== undefined && id <= MAX_SERVER_ID) return id;
  const line = myid.split(/\r|\n/, 1)[0].slice(0, 80);
  const rule = `must be an integer from 0 to ${MAX_SERVER_ID}, not ${JSON.stringify(line)}`;
  found.errors.push(isMisread(line) ? `${options.dataDir}/myid ${NOT_UTF8}` : `myid: ${rule}`);
  return undefined;
}

/** Applies the client port keys, and the client ports in this server's own server line. */
function applyClientPorts(draft: ConfigDraft, { servers }: MemberLines, found: Diagnostics): void {
  const { options, clientPortAddress, secureClientPortAddress } = draft;
  const own = options.id === undefined ? undefined : servers.get(options.id);
  applyClientPort(options, ['clientPort', 'clientHost'], clientPortAddress, own?.client, found);
  applyClientPort(options, ['secureClientPort', 'secureClientHost'], secureClientPortAddress, own?.secure, found);
  if (options.clientPortUnification && options.clientPort === undefined) {
    options.clientPortUnification = false;
    found.warnings.push('client.portUnification has no effect: clientPort is not set');
  }
  if (options.clientPort === undefined && options.secureClientPort === undefined) {
    found.warnings.push('clientPort is not set: no client can connect');
  }
}

/** The port of the server line must not contradict the keys. */
function applyClientPort(
  options: ConfigDraft['options'],
  [port, host]: ['clientPort', 'clientHost'] | ['secureClientPort', 'secureClientHost'],
  address: string | undefined,
  line: ServerLine['client'] | undefined,
  found: Diagnostics,
): void {
  if (address !== undefined && options[port] === undefined) found.errors.push(`${port}Address: requires ${port}`);
  if (address !== undefined) options[host] = listenAddress(address);
  if (line === undefined || line === null) return;
  const [givenPort, givenHost] = [options[port], options[host]];
  const isOtherHost = givenHost !== undefined && !ANY.test(givenHost) && givenHost !== line.host;
  if (givenPort !== undefined && (givenPort !== line.port || isOtherHost)) {
    found.errors.push(`${port}: differs from the line server.${options.id}`);
  }
  options[port] = line.port;
  options[host] = listenAddress(line.host);
}

/** In Java, 0.0.0.0 means all IPv4 and IPv6 addresses, unless IPv6 is disabled. */
const listenAddress = (host: string): string => (ANY.test(host) ? '::' : host);

const ANY = /^(?:0\.0\.0\.0|::)$/;
