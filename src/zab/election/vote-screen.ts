import { counterOf, parseZxidHex, ZXID_NONE } from '../../base/model/zxid.ts';
import { LogThrottle } from '../../base/util/log-throttle.ts';
import { describeConfig, type EnsembleConfig, versionOf } from '../ensemble-config.ts';
import type { EmptyMode, IdentityFields, LeaderExtension, VoteExtension } from '../extension.ts';
import type { History } from '../history.ts';
import type { Identity } from '../identity.ts';
import { type ElectionMessage, type Notification, PeerState } from '../messages.ts';
import type { Outbox } from '../outbox.ts';
import type { VoterSet } from '../quorum.ts';
import { type Vote, voteOf } from './vote.ts';

/** The parts of a server that its {@link VoteScreen} uses. */
interface ScreenHost {
  readonly config: {
    readonly id: number;
    readonly initTime: number;
    readonly foundsUnanimously?: boolean;
    readonly ensemble: EnsembleConfig;
    readonly guide?: object;
  };
  readonly history: History;
  readonly identity: Identity;
  readonly out: Outbox;
  readonly now: number;
}

/** Why the votes of a member are ignored, and until when, monotonic ms. */
interface Exclusion {
  readonly cause: 'foreign' | 'diverged';
  readonly until: number;
}

/**
 * Decides whose votes count in an election. Votes from another ensemble or a diverged history do not, and neither does
 * this server's own while it lacks the history that others have.
 */
export class VoteScreen {
  readonly #host: ScreenHost;
  readonly #excluded = new Map<number, Exclusion>();
  /** The last accepted notification of each member. */
  readonly #heard = new Map<number, Notification>();
  /** The members that have answered a basic election with a vote for an empty history. */
  readonly #polledEmpty = new Set<number>();
  readonly #warnings = new LogThrottle();

  constructor(host: ScreenHost) {
    this.#host = host;
  }

  // ---- other servers ----

  /** Whether an election message may have any effect. */
  accepts(from: number, message: ElectionMessage): boolean {
    if (message.kind === 'voteResponse' && message.zxid.isZero()) this.#polledEmpty.add(from);
    if (message.kind !== 'notification') return !this.isExcluded(from);
    const { identity, history, config, out } = this.#host;
    if (this.refusesForeign(from, message.extension)) {
      this.exclude(from, 'foreign');
      out.act({ kind: 'backOffElection', peer: from });
      return false;
    }
    const isShared = identity.isShared(message.extension);
    if (isShared && this.#causeOf(from) === 'foreign') this.#excluded.delete(from);
    if (!isShared && !this.#mayBelong(from, message)) return false;
    if (config.ensemble.ids.has(from)) this.#heard.set(from, message);
    // What is known about the candidate might be outdated, unless the sender has no history either.
    const couldWin = message.extension?.empty !== undefined && (message.peerEpoch ?? 0) > history.reachedEpoch;
    if (couldWin && this.refusesRestored(message.leader, this.#heard.get(message.leader)?.extension)) return false;
    const causes = [this.#causeOf(from), this.#causeOf(message.leader)];
    // A server without an identity relays votes for a foreign one.
    if (!isShared && causes.includes('foreign')) return false;
    // Of two histories, the one that a quorum follows is the ensemble's.
    return (
      !causes.includes('diverged') || message.state !== PeerState.LOOKING || message.extension?.empty !== undefined
    );
  }

  /**
   * Whether a server that does not prove this ensemble's identity is allowed to change the membership. A non-member's
   * configuration must share a member with ours. An empty server could have obtained its configuration anywhere.
   */
  #mayBelong(from: number, { config: text, extension }: Notification): boolean {
    const { identity, config } = this.#host;
    const { ensemble } = config;
    if (text === null || !ensemble.wouldLearnFrom(text)) return true;
    if (extension?.empty !== undefined && identity.committed !== undefined) return false;
    if (ensemble.ids.has(from) || ensemble.sharedWith(text).length > 0) return true;
    this.warn(
      `ignoring server ${from}: it is not a member, and its configuration shares no member with this server's: ${describeConfig(text)}`,
    );
    return false;
  }

  /**
   * Whether the configuration in a vote can be adopted. A member's id proves nothing, because most ensembles number
   * their servers from 1. Neither does this server's own address, which another ensemble might have used before.
   */
  trustsConfig(text: string, extension: VoteExtension | undefined): boolean {
    const { identity, config } = this.#host;
    const { ensemble } = config;
    if (identity.isShared(extension) || ensemble.sharedWith(text).some((id) => id !== config.id)) return true;
    // A server that is new to the ensemble might know all others under different names.
    if (ensemble.learnsFromVotes && identity.committed === undefined) return true;
    // A version that comes from no reconfiguration changes no address, and is not stored.
    return ensemble.compare(text) === 'newer' && counterOf(versionOf(text) ?? ZXID_NONE) === 0;
  }

  /** Whether the server belongs to another ensemble. If so, that is reported. */
  refusesForeign(server: number, extension: IdentityFields | undefined): boolean {
    const { identity, out } = this.#host;
    if (!identity.isForeign(extension)) return false;
    const ids = `it belongs to ensemble ${extension?.ensemble}, and this server to ensemble ${identity.committed}`;
    out.act({
      kind: 'refused',
      code: 'FOREIGN',
      text: `refusing server ${server}: ${ids}. Check the addresses and data directories of both`,
    });
    return true;
  }

  /** Whether a candidate has only a backup, with which it would roll this ensemble back. If so, that is reported. */
  refusesRestored(server: number, extension: LeaderExtension | undefined): boolean {
    const { identity, out } = this.#host;
    if (identity.committed === undefined || extension?.empty !== 'restored' || extension.established === true)
      return false;
    const text = `refusing server ${server} as leader: its data directory was restored from a backup, and this server belongs to ensemble ${identity.committed}`;
    out.act({ kind: 'refused', code: 'FOREIGN', text });
    return true;
  }

  /** Excludes this member from the next elections. */
  exclude(server: number, cause: Exclusion['cause']): void {
    const { now, config } = this.#host;
    if (config.ensemble.ids.has(server)) this.#excluded.set(server, { cause, until: now + config.initTime });
  }

  isExcluded(server: number): boolean {
    return this.#causeOf(server) !== undefined;
  }

  #causeOf(server: number): Exclusion['cause'] | undefined {
    const exclusion = this.#excluded.get(server);
    return exclusion !== undefined && this.#host.now < exclusion.until ? exclusion.cause : undefined;
  }

  /** The next connection might be to another process, with another disk. */
  linkChanged(server: number): void {
    this.#excluded.delete(server);
  }

  hasHeard(server: number): boolean {
    return this.#heard.has(server);
  }

  /** The member's last vote. While it is looking, its own history is no longer than the one in that vote. */
  lastVoteOf(server: number): Vote | undefined {
    const heard = this.#heard.get(server);
    return heard === undefined ? undefined : voteOf(heard);
  }

  // ---- empty disks ----

  /** Whether the ensemble is known to have served before, so that an empty server might have lost writes. */
  get knowsOfHistory(): boolean {
    const { history, identity } = this.#host;
    return !history.lastLogged.isZero() || identity.committed !== undefined || this.#heard.values().some(showsHistory);
  }

  get #knowsOfIdentity(): boolean {
    return (
      this.#host.identity.committed !== undefined ||
      this.#heard.values().some((n) => n.extension?.ensemble !== undefined)
    );
  }

  /** A member with a history. While one exists, even `initialize` must not bootstrap an empty ensemble. */
  get #survivor(): number | undefined {
    if (this.#host.history.empty !== 'vote') return undefined;
    return [...this.#heard].find(([, heard]) => heard.extension?.empty === undefined && showsHistory(heard))?.[0];
  }

  /** Whether a server in this state can vouch that it has every write that it has ever acknowledged. */
  canVouch(empty: EmptyMode | undefined): boolean {
    if (empty === 'restored') return !this.#knowsOfIdentity;
    return empty === undefined || empty === 'vote' || (empty === 'new' && !this.knowsOfHistory);
  }

  /** Whether this server is a voter that may only support what others vouch for. */
  get abstains(): boolean {
    const { history, config } = this.#host;
    return !this.canVouch(history.empty) && config.ensemble.quorum.isVoter(config.id);
  }

  /** Whether this server is a voter without history that would help to bootstrap an ensemble. */
  get mayBootstrap(): boolean {
    const { history, config } = this.#host;
    return history.empty !== undefined && this.canVouch(history.empty) && config.ensemble.quorum.isVoter(config.id);
  }

  /**
   * The voters that must answer before this server helps to bootstrap an ensemble. A quorum of lost disks looks like a
   * new ensemble, and any other voter might have the history.
   */
  get awaitedVoters(): readonly number[] {
    const { history, config } = this.#host;
    if (history.empty !== 'new' || !config.foundsUnanimously || this.knowsOfHistory) return [];
    return config.ensemble.quorum.ids.filter(
      (id) => id !== config.id && !this.#heard.has(id) && !this.#polledEmpty.has(id),
    );
  }

  /** Whether this server may support the candidate of these voters. */
  maySupport(candidate: Vote, supporters: VoterSet): boolean {
    if (this.awaitedVoters.length > 0) return false;
    if (candidate.peerEpoch === 0 && candidate.zxid.isZero() && this.#survivor !== undefined) return false;
    if (!this.abstains) return true;
    const { quorum } = this.#host.config.ensemble;
    let heard = 0;
    for (const id of this.#heard.keys()) heard |= quorum.bit(id);
    return quorum.intersectsEveryQuorum(supporters & heard & this.vouchers);
  }

  /** The voters that are not known to be unable to vouch. */
  get vouchers(): VoterSet {
    const { config, history } = this.#host;
    const { quorum } = config.ensemble;
    const emptyOf = (id: number): EmptyMode | undefined =>
      id === config.id ? history.empty : this.#heard.get(id)?.extension?.empty;
    return quorum.ids.reduce((set, id) => (this.canVouch(emptyOf(id)) ? set | quorum.bit(id) : set), 0);
  }

  /** Logs why this server has no leader, if a missing history is the reason. */
  logWaitReason(): void {
    const { history, config } = this.#host;
    const { quorum } = config.ensemble;
    const waiting = 'so it does not vote: waiting for a quorum of the other voters to synchronise from';
    const force = 'run "zab-ensemble members --force" on the surviving servers and let this server join them';
    if (this.#survivor !== undefined) {
      this.warn(
        `not bootstrapping a new ensemble, because server ${this.#survivor} has a history. If it cannot be elected, ${force}`,
      );
    } else if (history.empty !== undefined && !quorum.isVoter(config.id)) {
      // A guide gives its own advice, because it knows whether a survivor exists.
      if (config.guide !== undefined) return;
      this.warn(
        `waiting for a quorum of the voters ${quorum.ids.join(', ')}. If most of them are permanently lost, ${force}`,
      );
    } else if (this.awaitedVoters.length > 0) {
      const advice = 'Start them, or create the file "initialize" in the dataDir of a majority and restart those';
      this.warn(`not bootstrapping a new ensemble until the voters ${this.awaitedVoters.join(', ')} answer. ${advice}`);
    } else if (this.abstains && history.empty === 'restored') {
      const advice =
        'To replace a disk, start with an empty directory; to roll back to the backup, restore every server';
      this.warn(`this server was restored from a backup, and its ensemble still exists, ${waiting}. ${advice}`);
    } else if (this.abstains) {
      const advice =
        'If the ensemble is new, or their data is permanently lost, create the file "initialize" in dataDir and restart';
      this.warn(`this server has no history, ${waiting}. ${advice}`);
    } else {
      const empty = quorum.ids.filter((id) => !this.canVouch(this.#heard.get(id)?.extension?.empty));
      if (empty.length > 0) this.warnAboutEmptyVoters(empty);
    }
  }

  warnAboutEmptyVoters(ids: readonly number[]): void {
    this.warn(`waiting for more voters: those without history (${ids.join(', ')}) do not count towards a quorum`);
  }

  /** Logs a persistent condition, at most once a minute. */
  warn(text: string): void {
    if (this.#warnings.admits(text, this.#host.now)) this.#host.out.log('warn', text);
  }
}

function showsHistory(notification: Notification): boolean {
  const { extension, state } = notification;
  if (extension?.ensemble !== undefined || parseZxidHex(extension?.last ?? '')?.isZero() === false) return true;
  const vote = voteOf(notification);
  // A serving server still reports the zxid of its election, but with the new epoch.
  return (
    vote !== undefined &&
    (!vote.zxid.isZero() || (extension === undefined && state !== PeerState.LOOKING && vote.peerEpoch > 0))
  );
}
