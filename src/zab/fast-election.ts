import type { ZabContext } from './context.ts';
import type { Decision, Election } from './election.ts';
import { type ElectionMessage, type Notification, PeerState, type PeerStateCode } from './messages.ts';
import type { QuorumRules, VoterSet } from './quorum.ts';
import { Reachability } from './reachability.ts';
import { compareVotes, hasSameHistory, NO_VOTE, sameLeader, sameVote, type Vote, voteOf } from './vote.ts';

const MIN_RESEND_DELAY = 200;
const MAX_RESEND_DELAY = 2000;

/** The vote of a server that follows or leads. */
interface SettledVote extends Vote {
  readonly round: number;
  readonly state: PeerStateCode;
}

/**
 * Fast leader election (docs/internals/protocol/election.md#fast-election). Every looking server sends the best vote
 * that it knows to all voters, in numbered rounds. It decides when a quorum in its round has the same vote, or when
 * settled servers name their leader.
 *
 * ZooKeeper then waits `finalizeWait` for a better vote. Here the wait ends as soon as every other voter has voted in
 * this round or has no link, because no better vote can arrive. This eliminates most of the failover time.
 *
 * A voter that abstains (see VoteScreen) follows the election without announcing a vote, until enough others vouch for
 * its proposal. A voter that cannot reach a quorum (see Reachability) does not propose itself.
 */
export class FastElection implements Election {
  proposal: Vote;
  round: number;
  /** Votes of this round, by server. */
  readonly #votes = new Map<number, Vote>();
  /** Votes of servers that follow or lead, of any round. */
  readonly #settled = new Map<number, SettledVote>();
  #resendAt = 0;
  #resendWait = MIN_RESEND_DELAY;
  #finalizeAt = Number.POSITIVE_INFINITY;
  /** Whether the proposal was left out of a notification. */
  #hasWithheld = false;
  readonly #own: Vote;
  readonly #reachability: Reachability;
  readonly #ctx: ZabContext;

  constructor(ctx: ZabContext, lastRound: number) {
    this.#ctx = ctx;
    this.#reachability = new Reachability(ctx);
    this.round = lastRound + 1;
    const { config, history } = ctx;
    this.#own = config.quorum.isVoter(config.id)
      ? { leader: config.id, zxid: history.lastLogged, peerEpoch: history.reachedEpoch }
      : NO_VOTE;
    this.proposal = this.#own;
  }

  get deadline(): number {
    return Math.min(this.#resendAt, this.#finalizeAt);
  }

  /** A server that votes only in the pending configuration first lets the others propose themselves. */
  start(): Decision | undefined {
    const { id, quorum } = this.#ctx.config;
    if (quorum.isVoter(id) && !quorum.isCurrentVoter(id)) this.#resendAt = this.#ctx.now + this.#resendWait;
    else this.#broadcast();
    return this.#propose(this.#own);
  }

  message(from: number, message: ElectionMessage): Decision | undefined {
    if (message.kind !== 'notification') return undefined;
    const wasCutOff = this.#isCutOff(this.proposal);
    this.#reachability.heard(from);
    if (wasCutOff && !this.#isCutOff(this.proposal)) this.#broadcast();
    const vote = voteOf(message);
    if (message.state === PeerState.LOOKING && !this.#mayLead(from)) {
      this.#reply(from);
      return this.#ctx.screen.mayBootstrap ? this.#tally() : undefined;
    }
    if (vote === undefined && this.#votes.delete(from)) return this.#tally();
    if (vote === undefined || !this.#mayLead(from) || !this.#mayLead(vote.leader)) return undefined;
    if (message.state === PeerState.LOOKING) return this.#looking(from, vote, message);
    if (message.state === PeerState.OBSERVING) return undefined;
    return this.#settledVote(from, vote, message);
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
    return this.#tally();
  }

  tick(): Decision | undefined {
    const { now, out, config } = this.#ctx;
    if (!this.#maySupport(this.proposal)) this.#finalizeAt = Number.POSITIVE_INFINITY;
    if (now >= this.#finalizeAt) return { vote: this.proposal, round: this.round };
    if (now >= this.#resendAt) {
      const leading = config.quorum.isCurrentVoter(config.id) ? undefined : this.#leading();
      if (leading !== undefined) return { vote: leading, round: leading.round };
      this.#resendWait = Math.min(this.#resendWait * 2, MAX_RESEND_DELAY);
      if (this.#resendWait === MAX_RESEND_DELAY) this.#ctx.screen.logWaitReason();
      if (this.#isCutOff(this.proposal))
        this.#ctx.screen.warn('not standing for election: the reachable voters do not form a quorum');
      out.act({ kind: 'reconnectElection' });
      this.#broadcast();
    }
    return undefined;
  }

  #looking(from: number, vote: Vote, n: Notification): Decision | undefined {
    // A server without a vote might be in a later round than all voters. Members that only their logs contain might
    // still need its support, and no voter follows it into its round.
    const isAlone = this.#votes.size === 0 || this.#ctx.screen.abstains;
    if (n.electionEpoch < this.round && !isAlone) {
      this.#reply(from);
      return undefined;
    }
    if (n.electionEpoch !== this.round) {
      this.round = n.electionEpoch;
      // Rounds can follow each other faster than a long backoff expires. This server would then never resend, and so
      // never learn that the others have a leader.
      this.#resendWait = MIN_RESEND_DELAY;
      this.#votes.clear();
      const better = this.#prefers(vote, this.#own) ? vote : this.#own;
      this.#votes.set(from, vote);
      return this.#propose(better, true);
    }
    const before = this.#votes.get(from);
    this.#votes.set(from, vote);
    if (this.#prefers(vote, this.proposal)) return this.#propose(vote, true);
    // The sender might have started looking after this server's broadcast. Without a reply, both would wait for the
    // next resend. Each vote gets only one reply: a server that cannot adopt this vote, because it does not know that
    // member, would respond to every one of them.
    if (this.#prefers(this.proposal, vote) && (before === undefined || !sameVote(before, vote))) this.#reply(from);
    return this.#tally();
  }

  #settledVote(from: number, vote: Vote, n: Notification): Decision | undefined {
    this.#settled.set(from, { ...vote, round: n.electionEpoch, state: n.state });
    if (n.electionEpoch === this.round) {
      this.#votes.set(from, vote);
      // The proposal might have lost its quorum to a leader that this server did not learn about in time.
      const loyal = this.#supporters(this.#votes, this.proposal, (a, b) => a.leader === b.leader);
      if (!this.#ctx.config.quorum.isQuorum(loyal)) this.#finalizeAt = Number.POSITIVE_INFINITY;
      const inRound = this.#supporters(this.#votes, vote, sameLeader);
      const isElected = this.#ctx.config.quorum.isQuorum(inRound) && this.#maySupport(vote);
      if (isElected && this.#leaderConfirmed(vote, n.electionEpoch)) return { vote, round: this.round };
      // That server leads in this round and might lack only this server's vote.
      if (n.state === PeerState.LEADING && from === vote.leader && this.#prefers(vote, this.proposal))
        return this.#propose(vote, true);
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
    return undefined;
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
    return !this.#isCutOff(vote) && this.#ctx.screen.maySupport(vote, this.#supporters(this.#votes, vote, sameLeader));
  }

  /** Whether the vote is for this server, which cannot gather a quorum. */
  #isCutOff(vote: Vote): boolean {
    return vote.leader === this.#ctx.config.id && this.#reachability.isPartial(this.#votes);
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
    if (isPresent === quorum.isCurrentVoter(b.leader) || !hasSameHistory(a, b)) return compareVotes(a, b) > 0;
    return isPresent;
  }

  #propose(vote: Vote, broadcast = false): Decision | undefined {
    const { id, quorum } = this.#ctx.config;
    this.proposal = vote;
    this.#finalizeAt = Number.POSITIVE_INFINITY;
    if (quorum.isVoter(id)) this.#votes.set(id, vote);
    if (broadcast) this.#broadcast();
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
    const { quorum, finalizeWait } = this.#ctx.config;
    const maySupport = this.#maySupport(this.proposal);
    if (maySupport && this.#hasWithheld) this.#broadcast();
    if (!maySupport || !quorum.isQuorum(this.#supporters(this.#votes, this.proposal, sameVote))) {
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

  /** The other voters. Before an ensemble is bootstrapped, also the observers, because one might have a history. */
  get #recipients(): readonly number[] {
    const { config, screen } = this.#ctx;
    return (screen.mayBootstrap ? [...config.serverIds] : config.quorum.ids).filter((peer) => peer !== config.id);
  }

  #broadcast(): void {
    this.#resendAt = this.#ctx.now + this.#resendWait;
    this.#hasWithheld = false;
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
    const vote = this.#maySupport(this.proposal) ? this.proposal : NO_VOTE;
    if (vote !== this.proposal) this.#hasWithheld = true;
    this.#ctx.out.act({
      kind: 'election',
      peer,
      message: notification(this.#ctx, peer, PeerState.LOOKING, vote, this.round),
    });
  }
}

/** This server's notification (docs/internals/protocol/election.md#notifications). */
export function notification(
  ctx: ZabContext,
  to: number,
  state: PeerStateCode,
  vote: Vote,
  round: number,
): Notification {
  return {
    kind: 'notification',
    state,
    leader: vote.leader,
    zxid: vote.zxid,
    electionEpoch: round,
    peerEpoch: vote.peerEpoch,
    version: 2,
    config: ctx.config.ensemble.announcedTo(to),
    extension: {
      ensemble: ctx.identity.committed,
      empty: ctx.history.empty,
      leaderTimeout: ctx.config.leaderTimeout || undefined,
    },
  };
}
