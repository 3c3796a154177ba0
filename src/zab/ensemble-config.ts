import type Long from 'long';
import { compareZxid, counterOf, formatZxid, parseZxidHex, ZXID_NONE } from '../base/model/zxid.ts';
import type { VoteExtension } from './extension.ts';
import { MAX_PARTICIPANTS, QuorumRules } from './quorum.ts';

/** A server in the configuration text. */
export interface ConfigServer {
  readonly id: number;
  readonly host: string;
  readonly quorumPort: number;
  readonly electionPort: number;
  readonly role?: 'participant' | 'observer';
  readonly weight?: number;
  readonly group?: number;
  readonly client?: { readonly host: string; readonly port: number };
}

/** An IPv6 address in brackets. */
const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host);

function serverLine({ id, host, quorumPort, electionPort, role = 'participant', client }: ConfigServer): string {
  const line = `server.${id}=${bracketed(host)}:${quorumPort}:${electionPort}:${role}`;
  return client === undefined ? line : `${line};${bracketed(client.host)}:${client.port}`;
}

/**
 * Formats an ensemble's configuration as ZooKeeper does
 * (docs/internals/protocol/configuration.md#dynamic-configuration). Version 0 means that it comes from a file and the
 * ensemble has not agreed on it.
 */
export function configText(servers: readonly ConfigServer[], version: Long = ZXID_NONE): string {
  const lines = servers.map(serverLine);
  const groups = new Map<number, number[]>();
  for (const s of servers) if (s.group !== undefined) groups.set(s.group, [...(groups.get(s.group) ?? []), s.id]);
  for (const [group, members] of groups) lines.push(`group.${group}=${members.join(':')}`);
  if (groups.size > 0)
    for (const s of servers) if (s.role !== 'observer') lines.push(`weight.${s.id}=${s.weight ?? 1}`);
  lines.push(`version=${version.toString(16)}`);
  return lines.join('\n');
}

/** The version with which a pending membership is announced. */
const PENDING = 'version=00';

/** A logged configuration that might not be committed. */
interface PendingMembership {
  readonly text: string;
  readonly servers: readonly ConfigServer[];
}

/**
 * The ensemble's membership, as this server knows it and reports it in NEWLEADER, in notifications and in
 * /zookeeper/config.
 *
 * It starts from the options. ZooKeeper servers with reconfig enabled give even their first configuration a version
 * above 0 and can agree on a different membership. The text with the highest version applies. It changes atomically,
 * and Peer decides when: a vote can change the membership only while this server is looking, and the election then
 * restarts.
 */
export class EnsembleConfig {
  readonly #id: number;
  text: string;
  version: Long;
  servers: readonly ConfigServer[];
  ids: ReadonlySet<number>;
  #quorum: QuorumRules | null = null;
  #agreedQuorum: QuorumRules | null = null;
  #pending: PendingMembership | null = null;
  /** Servers whose last announcement had the committed version. A server can lose it again in a restart. */
  readonly #informed = new Set<number>();
  /** Voters from a reconfiguration that only other servers have logged, and that might be committed. */
  #announcedVoters: readonly ConfigServer[] = [];
  /**
   * Whether this server accepts a new membership from votes alone: its options allow it, or the ensemble has versioned
   * its configuration. Otherwise one server with an outdated file cannot redefine the quorum for all others.
   */
  learnsFromVotes: boolean;
  /**
   * Addresses by id as the ensemble reported them, or null before that. `servers` can use other names for the same
   * addresses.
   */
  #reportedAddresses: ReadonlyMap<number, string> | null;

  constructor(
    id: number,
    servers: readonly ConfigServer[],
    version: Long = ZXID_NONE,
    learnsFromVotes = !version.isZero(),
  ) {
    this.#id = id;
    this.learnsFromVotes = learnsFromVotes;
    this.text = configText(servers, version);
    this.version = version;
    this.servers = servers;
    this.ids = new Set(servers.map((server) => server.id));
    this.#reportedAddresses = version.isZero() ? null : addressesOf(servers);
  }

  /**
   * Whether this server is an observer. A server that is not in the configuration, because it is joining or was
   * removed, follows without a vote. So does one that a reconfiguration might have promoted: its ACKs might be needed
   * to complete the change.
   */
  get isObserver(): boolean {
    return !this.mayLead(this.#id) && this.servers.some(({ id, role }) => id === this.#id && role === 'observer');
  }

  /** The current and pending members, with their addresses. */
  get known(): readonly ConfigServer[] {
    const known = [...this.servers];
    for (const server of [...(this.#pending?.servers ?? []), ...this.#announcedVoters]) {
      if (!known.some(({ id }) => id === server.id)) known.push(server);
    }
    return known;
  }

  /**
   * The quorum rules of the committed configuration alone, if another one is pending. They apply to servers that
   * already follow a leader: those have discarded the pending configuration, or will announce it.
   */
  get agreedQuorum(): QuorumRules | null {
    if (this.#pending === null) return null;
    this.#agreedQuorum ??= new QuorumRules(this.servers.filter(isVoter));
    return this.#agreedQuorum;
  }

  /**
   * The configuration to announce to another server in an election: normally the committed one. If the server already
   * has that and a later membership is pending, it gets the pending lines. A server that lacks the transaction thereby
   * learns which servers it can vote for; otherwise neither the new nor the old members might reach a quorum. The lines
   * have version 00, which is never newer than another, so no server can mistake them for committed.
   */
  announcedTo(server: number): string {
    if (this.#pending === null || !this.#informed.has(server)) return this.text;
    return this.#pending.text.replace(/^version=.*$/m, PENDING);
  }

  /** Processes another server's announcement. Returns whether it names previously unknown voters. */
  noteAnnouncement(server: number, text: string, extension?: VoteExtension): boolean {
    const isPending = text.endsWith(`\n${PENDING}`);
    const committed = isPending ? parseZxidHex(extension?.configVersion ?? '') : versionOf(text);
    if (committed?.equals(this.version) === true) this.#informed.add(server);
    else if (committed !== undefined) this.#informed.delete(server);
    if (!isPending) return false;
    const heard = serversIn(text)?.filter((server) => isVoter(server) && !this.quorum.isVoter(server.id)) ?? [];
    if (heard.every(({ id }) => this.#announcedVoters.some((server) => server.id === id))) return false;
    this.#announcedVoters = heard;
    this.ids = new Set(this.known.map(({ id }) => id));
    return true;
  }

  /** Whether an announcement would change the configuration or the known voters. */
  wouldLearnFrom(text: string): boolean {
    return this.compare(text) !== 'old' || text.endsWith(`\n${PENDING}`);
  }

  /** The known servers that a configuration contains with the same id and address. */
  sharedWith(text: string): number[] {
    const known = addressesOf(this.known);
    return (serversIn(text) ?? [])
      .filter((server) => [known.get(server.id), this.#reportedAddresses?.get(server.id)].includes(addressOf(server)))
      .map(({ id }) => id);
  }

  /** Whether the server has a vote here, or in a configuration that another server has logged. */
  mayLead(id: number): boolean {
    return this.quorum.isVoter(id) || this.#announcedVoters.some((server) => server.id === id && isVoter(server));
  }

  /** All servers that {@link mayLead}. */
  get candidates(): readonly number[] {
    return [...this.quorum.ids, ...this.#announcedVoters.map(({ id }) => id)];
  }

  /** See {@link QuorumRules.weight}; also covers voters from a reconfiguration that only other servers have logged. */
  weight(id: number): number {
    const heard = this.quorum.isVoter(id) ? undefined : this.#announcedVoters.find((server) => server.id === id);
    return heard === undefined ? this.quorum.weight(id) : (heard.weight ?? 1);
  }

  get quorum(): QuorumRules {
    this.#quorum ??= new QuorumRules(this.servers.filter(isVoter), this.#pending?.servers.filter(isVoter));
    return this.#quorum;
  }

  /** See {@link setLogged}. */
  get pending(): string | null {
    return this.#pending?.text ?? null;
  }

  /** What a leader sends to its learners. By the time it takes effect, they also have it in their logs. */
  get latest(): string {
    return this.#pending?.text ?? this.text;
  }

  /**
   * Records a logged configuration that is not known to be committed (null: the log has none). If it is newer and
   * changes the membership, both the old and the new quorum are required from now on: with only one of them, commits
   * made under the other could be lost. Returns whether the membership differs.
   */
  setLogged(text: string | null): boolean {
    if (text !== null && versionOf(text)?.isZero() === false) this.learnsFromVotes = true;
    const what = text === null ? 'old' : this.compare(text);
    const servers = what === 'changed' || what === 'newer' ? serversIn(text as string) : null;
    const pending = servers === null ? null : { text: text as string, servers };
    if (pending?.text === this.#pending?.text) return false;
    this.#setPending(pending);
    return what === 'changed';
  }

  #setPending(pending: PendingMembership | null): void {
    this.#pending = pending;
    this.#quorum = null;
    this.#agreedQuorum = null;
    this.#announcedVoters = [];
    this.ids = new Set(this.known.map(({ id }) => id));
  }

  /**
   * What {@link adopt} would change. `newer`: only the version. `changed`: members or addresses. `unreadable`: it is
   * newer, but not a configuration that this server can use.
   */
  compare(text: string): 'old' | 'newer' | 'changed' | 'unreadable' {
    if (text === this.text) return 'old';
    const version = versionOf(text);
    if (version === undefined || compareZxid(version, this.version) <= 0) return 'old';
    const servers = serversIn(text);
    if (servers === null) return 'unreadable';
    if (membersOf(servers) !== membersOf(this.servers)) return 'changed';
    const reported = this.#reportedAddresses;
    return reported === null || servers.every((server) => addressOf(server) === reported.get(server.id))
      ? 'newer'
      : 'changed';
  }

  canAdopt(text: string): boolean {
    const what = this.compare(text);
    return what === 'newer' || what === 'changed';
  }

  /**
   * Starts from the configuration that the ensemble had agreed on before this server stopped, unless the options have a
   * newer one. Returns whether it was adopted.
   */
  restore(text: string): boolean {
    if (!this.canAdopt(text)) return false;
    this.learnsFromVotes = true;
    // The addresses of the stored configuration replace those of the options.
    this.#reportedAddresses = new Map();
    this.adopt(text);
    return true;
  }

  /** Whether the configuration results from a reconfiguration. Otherwise it comes from the servers' files. */
  get isAgreed(): boolean {
    return counterOf(this.version) !== 0;
  }

  /** Whether the options name a single server, and no reconfiguration has confirmed that. */
  get isAlone(): boolean {
    return this.ids.size === 1 && !this.isAgreed;
  }

  /**
   * Adopts a configuration, which must be newer or changed. Known servers keep their known addresses unless the
   * ensemble had reported different ones before. If the membership is the same, the quorum rules are kept, including
   * those of a still newer pending configuration, because a leader might be counting acknowledgements with them.
   *
   * @param isLooking whether this server is looking for a leader. If the ensemble has not reported any addresses yet,
   * those of a reconfiguration then take precedence: the other servers might have moved since the options were written.
   */
  adopt(text: string, isLooking = false): void {
    this.#informed.clear();
    const servers = serversIn(text) as readonly ConfigServer[];
    const isSame = membersOf(servers) === membersOf(this.servers);
    const known = new Map(this.servers.map((server) => [server.id, server]));
    const reported = this.#reportedAddresses;
    this.text = text;
    this.version = versionOf(text) as Long;
    this.#reportedAddresses = addressesOf(servers);
    const keepsOwn = !(isLooking && this.isAgreed);
    this.servers = servers.map((server) => {
      const before = known.get(server.id);
      const isSame =
        before !== undefined && (reported === null ? keepsOwn : reported.get(server.id) === addressOf(server));
      return isSame
        ? { ...server, host: before.host, quorumPort: before.quorumPort, electionPort: before.electionPort }
        : server;
    });
    const pending = this.#pending;
    if (!isSame || (pending !== null && compareZxid(versionOf(pending.text) as Long, this.version) <= 0))
      this.#setPending(null);
  }
}

export const isVoter = ({ role }: ConfigServer): boolean => role !== 'observer';

const addressOf = ({ host, quorumPort, electionPort }: ConfigServer): string => `${host}:${quorumPort}:${electionPort}`;

const addressesOf = (servers: readonly ConfigServer[]): ReadonlyMap<number, string> =>
  new Map(servers.map((server) => [server.id, addressOf(server)]));

export function versionOf(text: string): Long | undefined {
  const found = /^version=([0-9a-f]+)$/m.exec(text);
  return found === null ? undefined : parseZxidHex(found[1]);
}

/** `host:port:port:role;client`. The first of several addresses is used. The role and client parts are optional. */
const SPEC = /^(?:\[([^\]]+)\]|([^:|;]+)):(\d+):(\d+)(?:\|[^;]*?)?(?::(participant|observer))?(?:;(.*))?$/;

/** The servers of a configuration text, or null if it cannot be parsed or has no possible quorum. */
export function serversIn(text: string): readonly ConfigServer[] | null {
  const specs = new Map<number, RegExpExecArray>();
  const groups = new Map<number, number>();
  const weights = new Map<number, number>();
  for (const line of text.split('\n')) {
    const [, kind, name, value] = /^(server|group|weight)\.(\d+)=(.*)$/.exec(line) ?? [];
    if (kind === 'weight') weights.set(Number(name), Number(value));
    else if (kind === 'group') for (const id of value.split(':')) groups.set(Number(id), Number(name));
    else if (kind === 'server') {
      const spec = SPEC.exec(value);
      if (spec === null) return null;
      specs.set(Number(name), spec);
    }
  }
  const servers = [...specs].map(([id, [, bracketed, name, quorumPort, electionPort, role, client]]): ConfigServer => {
    const group = groups.get(id);
    return {
      id,
      host: bracketed ?? name,
      quorumPort: Number(quorumPort),
      electionPort: Number(electionPort),
      role: role === 'observer' ? role : 'participant',
      ...(group === undefined || role === 'observer' ? {} : { group, weight: weights.get(id) ?? 1 }),
      ...clientIn(client),
    };
  });
  const voters = servers.filter(isVoter);
  const isGrouped =
    voters.every(({ group }) => group !== undefined) || voters.every(({ group }) => group === undefined);
  return isGrouped && voters.length > 0 && voters.length <= MAX_PARTICIPANTS ? servers : null;
}

function clientIn(text: string | undefined): Pick<ConfigServer, 'client'> {
  const [, bracketed, name, port] = /^(?:\[([^\]]+)\]:|([^:]+):)?(\d+)(?:;|$)/.exec(text ?? '') ?? [];
  return port === undefined ? {} : { client: { host: bracketed ?? name ?? '0.0.0.0', port: Number(port) } };
}

/**
 * The quorum-relevant part of a configuration, in canonical order: voters with weight and group, and observers.
 * Addresses are omitted, because each server can know them by different names.
 */
const membersOf = (servers: readonly ConfigServer[]): string =>
  servers
    .map(({ id, role, group, weight }) =>
      role === 'observer' ? `${id} observer` : `${id} ${group === undefined ? '' : `${group} ${weight ?? 1}`}`,
    )
    .sort()
    .join('\n');

/**
 * Whether a leader continues after a reconfiguration: it is a voter in the new configuration, and its learners reach it
 * at the same address. A leader that completes the change might not be in any older configuration.
 */
export function isSameVoter(before: readonly ConfigServer[], after: readonly ConfigServer[], id: number): boolean {
  const next = after.find((server) => server.id === id && isVoter(server));
  const { host, quorumPort } = before.find((server) => server.id === id) ?? next ?? {};
  return next !== undefined && next.host === host && next.quorumPort === quorumPort;
}

/** For log lines and errors. */
export const describeConfig = (text: string): string =>
  `version ${formatZxid(versionOf(text) ?? ZXID_NONE)}: ${text
    .split('\n')
    .filter((line) => line.startsWith('server.'))
    .join(', ')}`;
