import type { ZabContext } from '../context.ts';
import { type ElectionMessage, type Notification, PeerState, type PeerStateCode } from '../messages.ts';
import type { QuorumRules, VoterSet } from '../quorum.ts';
import { Candidacy } from './candidacy.ts';
import type { Decision, ElectionRun } from './election.ts';
import { notification } from './notification.ts';
import { slowdownOf } from './reachability.ts';
import { compareHistories, compareVotes, NO_VOTE, sameLeader, sameVote, type Vote, voteOf } from './vote.ts';

/*
 * Fast leader election (docs/internals/protocol/election.md#fast-election). A *vote* names a candidate with its epoch
 * and last zxid, and a later history makes a better vote. Every looking server sends the best vote that it knows, its
 * *proposal*, to all voters, in numbered *rounds*. It decides when a quorum in its round has the same vote (`#tally`),
 * or when *settled* servers, which already lead or follow, name their leader (`#settledVote`).
 *
 * The winner must have every committed entry, so a voter does not propose a candidate whose history is behind its own.
 * Suppose that servers 1 and 2 have committed an entry, and 1 fails. If 3 could lead, it would truncate that entry from
 * the log of 2. A decision is not yet leadership: the winner compares the histories again (`Leader.#checkEpochAcks`).
 *
 * With a quorum, ZooKeeper still waits `finalizeWait` for a better vote. Here the wait ends as soon as every other
 * voter has voted in this round or has no link, because no better vote can arrive. This eliminates most of the failover
 * time.
 *
 * A voter that *abstains* (see VoteScreen) follows the election without announcing a vote, until enough others vouch
 * for its proposal. A voter that cannot reach a quorum *stands down* (see Candidacy): it does not propose itself, and
 * loses its votes. A server that *probes* checks which voters it reaches (see Reachability). Apache ZooKeeper does not,
 * so votes that involve its servers follow ZooKeeper's rules.
 */

const MIN_RESEND_DELAY = 200;
const MAX_RESEND_DELAY = 2000;
/** How long an election lasts before it warns of missing voters, in ms. Servers start and stop seconds apart. */
const PATIENCE = 5000;

/** The vote of a server that follows or leads. */
interface SettledVote extends Vote {
  readonly round: number;
  readonly state: PeerStateCode;
  readonly isEstablished: boolean;
}

export class FastElection implements ElectionRun {
  proposal: Vote;
  round: number;
  /** Votes of this round, by server. */
  readonly #votes = new Map<number, Vote>();
  /** Votes of servers that follow or lead, of any round. */
  readonly #settled = new Map<number, SettledVote>();
  #resendAt = 0;
  #resendWait = MIN_RESEND_DELAY;
  #finalizeAt = Number.POSITIVE_INFINITY;
  /** The vote that the voters were last sent. */
  #announced = NO_VOTE;
  /** The voters that were sent no vote because they were silent. */
  readonly #unheard = new Set<number>();
  readonly #own: Vote;
  readonly #warnAt: number;
  readonly #candidacy: Candidacy;
  readonly #ctx: ZabContext;

  constructor(ctx: ZabContext, lastRound: number) {
    this.#ctx = ctx;
    this.round = lastRound + 1;
    this.#warnAt = ctx.now + PATIENCE;
    const { config, history } = ctx;
    this.#own = config.quorum.isVoter(config.id)
      ? { leader: config.id, zxid: history.lastLogged, peerEpoch: history.reachedEpoch }
      : NO_VOTE;
    this.proposal = this.#own;
    this.#candidacy = new Candidacy(ctx, this.#own, this.#votes);
  }

  get deadline(): number {
    return Math.min(this.#resendAt, this.#finalizeAt);
  }

  /** A server that votes only in the pending configuration first lets the others propose themselves. */
  start(): Decision | undefined {
    const { id, quorum } = this.#ctx.config;
    this.#announced = this.#offer;
    if (quorum.isVoter(id) && !quorum.isCurrentVoter(id)) this.#resendAt = this.#ctx.now + this.#resendWait;
    else this.#broadcast();
    return this.#reconsider();
  }

  message(from: number, message: ElectionMessage): Decision | undefined {
    if (message.kind !== 'notification') return undefined;
    if (this.#unheard.delete(from)) this.#sendTo(from);
    const vote = voteOf(message);
    const isLooking = message.state === PeerState.LOOKING;
    if (isLooking && !this.#mayLead(from)) {
      this.#reply(from);
      return this.#ctx.screen.mayBootstrap ? this.#reconsider() : undefined;
    }
    if (message.state === PeerState.OBSERVING || !this.#mayLead(from)) return undefined;
    this.#settled.delete(from);
    if (vote === undefined || !this.#mayLead(vote.leader)) {
      this.#votes.delete(from);
      // A voter that has stood down supports only candidates in its round. An empty one joins the round of the others.
      const isAhead = isLooking && message.electionEpoch > this.round && message.extension?.empty === undefined;
      return isAhead && this.#probes(from) ? this.#enterRound(message.electionEpoch) : this.#reconsider();
    }
    return isLooking ? this.#looking(from, vote, message) : this.#settledVote(from, vote, message);
  }

  /**
   * A voter whose link went down might be dead, and its vote could complete a quorum that no leader can gather. It
   * receives this server's vote again when the link is back.
   */
  linkChanged(peer: number, up: boolean): Decision | undefined {
    if (up) {
      // A non-member must send first: it might have dialled a reused address, and would adopt this membership.
      if (!this.#votes.has(peer) && this.#ctx.config.serverIds.has(peer)) this.#sendTo(peer);
      return undefined;
    }
    this.#votes.delete(peer);
    this.#settled.delete(peer);
    return this.#reconsider();
  }

  tick(): Decision | undefined {
    const { now, out, config } = this.#ctx;
    if (!this.#maySupport(this.proposal)) this.#finalizeAt = Number.POSITIVE_INFINITY;
    if (now >= this.#finalizeAt) return { vote: this.proposal, round: this.round };
    if (now >= this.#resendAt) {
      const leading = config.quorum.isCurrentVoter(config.id) ? undefined : this.#leading();
      if (leading !== undefined) return { vote: leading, round: leading.round };
      this.#resendWait = Math.min(this.#resendWait * 2, MAX_RESEND_DELAY);
      if (now >= this.#warnAt) this.#ctx.screen.logWaitReason();
      if (now >= this.#warnAt && this.#candidacy.isCutOff)
        this.#ctx.screen.warn('not standing for election: the reachable voters do not form a quorum');
      out.act({ kind: 'reconnectElection', only: this.#needsObservers ? undefined : config.quorum.ids });
      this.#broadcast();
    }
    return undefined;
  }

  /**
   * Links between all observers would be quadratic in number. An observer needs them only if the voters that it knows
   * do not respond, because it might have missed their replacement. A guide finds that out by itself, which spares
   * the voters a handshake with every observer.
   */
  get #needsObservers(): boolean {
    const { config, reachability } = this.#ctx;
    if (config.guide !== undefined) return false;
    return config.quorum.isVoter(config.id) || config.quorum.ids.every((voter) => reachability.isSilent(voter));
  }

  probe(): Decision | undefined {
    const { id, ensemble } = this.#ctx.config;
    const candidacy = this.#candidacy;
    candidacy.probes++;
    const decision = this.#reconsider();
    if (decision !== undefined) return decision;
    const lacksVotes = this.#offer.leader === id && this.#finalizeAt === Number.POSITIVE_INFINITY;
    const longer = lacksVotes ? candidacy.historyToFetch : undefined;
    if (longer !== undefined) return { vote: longer, round: this.round, isFetch: true };
    for (const peer of ensemble.candidates) if (peer !== id && this.#probes(peer)) this.#sendTo(peer);
    return undefined;
  }

  #looking(from: number, vote: Vote, n: Notification): Decision | undefined {
    // A server without a vote might be in a later round than all voters. Members that only their logs contain might
    // still need its support, and no voter follows it into its round.
    const isIgnored = this.#ctx.screen.abstains || (!this.#probes(from) && this.#offer === NO_VOTE);
    if (n.electionEpoch < this.round && this.#votes.size > 0 && !isIgnored) {
      this.#votes.delete(from);
      this.#reply(from);
      return this.#reconsider();
    }
    if (n.electionEpoch !== this.round) return this.#enterRound(n.electionEpoch, [from, vote]);
    const before = this.#votes.get(from);
    this.#votes.set(from, vote);
    // The sender might have started looking after this server's broadcast. Without a reply, both would wait for the
    // next resend. Each vote gets only one reply: a server that cannot adopt this vote, because it does not know that
    // member, would respond to every one of them.
    const isNew = before === undefined || !sameVote(before, vote);
    if (isNew && sameVote(this.#best, this.proposal) && this.#prefers(this.proposal, vote)) this.#reply(from);
    return this.#reconsider();
  }

  #enterRound(round: number, first?: readonly [from: number, vote: Vote]): Decision | undefined {
    this.round = round;
    // Rounds can follow each other faster than a long backoff expires. This server would then never resend, and so
    // never learn that the others have a leader.
    this.#resendWait = MIN_RESEND_DELAY;
    this.#finalizeAt = Number.POSITIVE_INFINITY;
    this.#votes.clear();
    if (first !== undefined) this.#votes.set(...first);
    return this.#reconsider(true);
  }

  #settledVote(from: number, vote: Vote, n: Notification): Decision | undefined {
    const isEstablished = n.extension?.established === true;
    this.#settled.set(from, { ...vote, round: n.electionEpoch, state: n.state, isEstablished });
    if (n.electionEpoch === this.round) this.#votes.set(from, vote);
    else this.#votes.delete(from);
    if (this.#isProvenLeader(from, vote, n)) return { vote, round: n.electionEpoch };
    // A new leader resigns for a learner with a longer history. The voters have passed this server over, and would do
    // so again, so it waits until that leader is established. Only a leader without any history must not get that far.
    const wouldDepose = this.#probes(vote.leader) && vote.peerEpoch > 0 && compareHistories(vote, this.#own) < 0;
    if (wouldDepose && this.#settled.get(vote.leader)?.isEstablished !== true) return this.#reconsider();
    if (n.electionEpoch === this.round) {
      const inRound = this.#supporters(this.#votes, vote, sameLeader);
      const isElected = this.#ctx.config.quorum.isQuorum(inRound) && this.#maySupport(vote);
      if (isElected && this.#leaderConfirmed(vote, n.electionEpoch)) return { vote, round: this.round };
    }
    const { quorum, ensemble } = this.#ctx.config;
    const rules = ensemble.agreedQuorum ?? quorum;
    if (
      rules.isQuorum(this.#supporters(this.#settled, vote, sameLeader, rules)) &&
      this.#leaderConfirmed(vote, n.electionEpoch)
    ) {
      this.round = n.electionEpoch;
      return { vote, round: this.round };
    }
    return this.#reconsider();
  }

  /**
   * Whether the word of a leader is enough to follow it, because it has counted a quorum itself. This server might
   * reach none of the others.
   */
  #isProvenLeader(from: number, vote: Vote, n: Notification): boolean {
    const { screen, history } = this.#ctx;
    if (n.state !== PeerState.LEADING || vote.leader !== from || !this.#probes(from)) return false;
    if (screen.isExcluded(from)) return false;
    if (n.extension?.established === true) return vote.peerEpoch >= history.reachedEpoch;
    return compareHistories(vote, this.#own) >= 0 && !this.#candidacy.avoids(from) && this.#maySupport(vote);
  }

  /**
   * The most recent server that claims to lead. That suffices for a server that currently has no vote and has seen no
   * quorum: a joining server's options can name voters that do not exist, and the leader might need exactly its support
   * to complete the reconfiguration that adds it. A leader without a quorum cannot serve it.
   */
  #leading(): SettledVote | undefined {
    const leaders = [...this.#settled].filter(([id, vote]) => vote.state === PeerState.LEADING && vote.leader === id);
    return leaders.map(([, vote]) => vote).sort((a, b) => b.peerEpoch - a.peerEpoch || b.round - a.round)[0];
  }

  #maySupport(vote: Vote): boolean {
    if (vote.leader === this.#ctx.config.id && this.#candidacy.standsDown) return false;
    return this.#ctx.screen.maySupport(vote, this.#supporters(this.#votes, vote, sameLeader));
  }

  /** What this server announces. */
  get #offer(): Vote {
    return this.#maySupport(this.proposal) ? this.proposal : NO_VOTE;
  }

  #probes(server: number): boolean {
    return this.#ctx.reachability.probes(server) === true;
  }

  #mayLead(id: number): boolean {
    return this.#ctx.config.ensemble.mayLead(id);
  }

  /** A leader counts only if it announces itself as leading. A vote for this server counts only in its own round. */
  #leaderConfirmed(vote: Vote, round: number): boolean {
    if (vote.leader === this.#ctx.config.id) return round === this.round;
    return this.#settled.get(vote.leader)?.state === PeerState.LEADING;
  }

  /**
   * A candidate without weight is worse than any other. Two such candidates are equal, or they would keep replying to
   * each other.
   *
   * While a reconfiguration is in doubt, some voters might not know about it. They cannot reach a leader that is only
   * in the next configuration, so of two candidates with equal logs the current voter is better.
   */
  #prefers(a: Vote, b: Vote): boolean {
    const { quorum, ensemble } = this.#ctx.config;
    if (ensemble.weight(a.leader) === 0 || ensemble.weight(b.leader) === 0) return ensemble.weight(a.leader) !== 0;
    const isPresent = quorum.isCurrentVoter(a.leader);
    if (isPresent === quorum.isCurrentVoter(b.leader) || compareHistories(a, b) !== 0) return compareVotes(a, b) > 0;
    return isPresent;
  }

  /** The best candidate that this server could follow. Without one it is this server, even if that does not stand. */
  get #best(): Vote {
    const own = this.#own;
    const { standsDown } = this.#candidacy;
    let best = standsDown ? undefined : own;
    for (const [from, vote] of this.#votes) {
      if (!this.#mayAdopt(from, vote) || (standsDown && vote.leader === own.leader)) continue;
      const isBetter =
        best === undefined ? compareHistories(vote, own) === 0 || this.#prefers(vote, own) : this.#prefers(vote, best);
      if (isBetter) best = vote;
    }
    return best ?? own;
  }

  /**
   * A candidate that probes must ask for the vote itself, which shows that it is reachable and still stands. Votes that
   * involve other servers are passed on as in ZooKeeper, where no server changes to a worse vote within a round.
   */
  #mayAdopt(from: number, { leader }: Vote): boolean {
    const { config, reachability } = this.#ctx;
    if (from === config.id) return false;
    if (leader === from) return this.#candidacy.reaches(from) && !this.#candidacy.avoids(from);
    return !this.#settled.has(from) && (!this.#probes(from) || reachability.probes(leader) === false);
  }

  /** Updates the proposal after anything has changed, announces it if it is new, and counts the votes. */
  #reconsider(mustAnnounce = false): Decision | undefined {
    const { id, quorum } = this.#ctx.config;
    const best = this.#best;
    if (!sameVote(best, this.proposal)) this.#finalizeAt = Number.POSITIVE_INFINITY;
    this.proposal = best;
    if (quorum.isVoter(id)) this.#votes.set(id, best);
    if (mustAnnounce || !sameVote(this.#offer, this.#announced)) this.#broadcast();
    return this.#tally();
  }

  #supporters(
    votes: ReadonlyMap<number, Vote>,
    vote: Vote,
    same: (a: Vote, b: Vote) => boolean,
    rules: QuorumRules = this.#ctx.config.quorum,
  ): VoterSet {
    let set = 0;
    for (const [id, v] of votes) if (same(v, vote)) set |= rules.bit(id);
    return set;
  }

  #tally(): Decision | undefined {
    const { id, quorum, finalizeWait } = this.#ctx.config;
    // A candidate that probes announces its victory. Until then it might still change its own vote.
    const isAwaited = this.proposal.leader !== id && this.#probes(this.proposal.leader);
    if (
      isAwaited ||
      !this.#maySupport(this.proposal) ||
      !quorum.isQuorum(this.#supporters(this.#votes, this.proposal, sameVote))
    ) {
      this.#finalizeAt = Number.POSITIVE_INFINITY;
      return undefined;
    }
    const hasResponded = (peer: number): boolean =>
      quorum.isVoter(peer) ? this.#votes.has(peer) : this.#ctx.screen.hasHeard(peer);
    const open = this.#recipients.some((peer) => !hasResponded(peer) && this.#ctx.electionLinkUp(peer));
    if (!open) return { vote: this.proposal, round: this.round };
    if (this.#finalizeAt === Number.POSITIVE_INFINITY) this.#finalizeAt = this.#ctx.now + finalizeWait;
    return undefined;
  }

  /** The other candidates. Before an ensemble is bootstrapped, also the observers, because one might have a history. */
  get #recipients(): readonly number[] {
    const { config, screen } = this.#ctx;
    const servers = screen.mayBootstrap ? [...config.serverIds] : config.ensemble.candidates;
    return servers.filter((peer) => peer !== config.id);
  }

  #broadcast(): void {
    this.#resendAt = this.#ctx.now + this.#resendWait * slowdownOf(this.#ctx.config);
    this.#announced = this.#offer;
    for (const peer of this.#recipients) this.#sendTo(peer);
  }

  /**
   * Servers without a vote do not reply to votes. Every server replies to a looking one, so replying to the reply would
   * never end.
   */
  #reply(peer: number): void {
    const { id, quorum } = this.#ctx.config;
    if (quorum.isVoter(id)) this.#sendTo(peer);
  }

  #sendTo(peer: number): void {
    // Over a one-way link, that voter would otherwise wait for a candidate that never receives its vote.
    const isUnheard = this.#probes(peer) && !this.#candidacy.reaches(peer);
    if (isUnheard) this.#unheard.add(peer);
    const fields = isUnheard || this.#candidacy.avoids(peer) ? { declines: true } : undefined;
    const vote = isUnheard ? NO_VOTE : this.#offer;
    const message = notification(this.#ctx, peer, PeerState.LOOKING, vote, this.round, fields);
    this.#ctx.out.act({ kind: 'election', peer, message });
  }
}
