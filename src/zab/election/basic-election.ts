import type Long from 'long';
import { compareZxid, makeZxid, maxZxid } from '../../base/model/zxid.ts';
import type { ZabContext } from '../context.ts';
import type { History } from '../history.ts';
import type { ElectionMessage } from '../messages.ts';
import type { Decision, ElectionRun } from './election.ts';
import { NO_VOTE, type Vote } from './vote.ts';

/** How long one round waits for responses, in ms. */
const RESPONSE_TIMEOUT = 200;
/** Backoff between rounds, in ms. It doubles from the first value up to the second. */
const MIN_BACKOFF = 8;
const MAX_BACKOFF = 128;

/**
 * The last zxid that this server claims in an election: at least the start of the epoch that it has reached. Basic
 * election messages carry no epoch, and discovery compares epochs first. Without this rule, a server with a long
 * history from an old epoch would be elected and rejected forever.
 */
export function claimedZxid(history: History): Long {
  return maxZxid(history.lastLogged, makeZxid(history.reachedEpoch, 0));
}

/**
 * The basic, Paxos-style election (docs/internals/protocol/election.md#basic-election). It polls every voter, counts
 * the votes, adopts the best one and polls again until one vote has a quorum. The messages carry no epoch, so discovery
 * rejects a leader that lags.
 *
 * Two things differ from ZooKeeper. Responses use the election connections instead of UDP. A round ends when every
 * connected server has responded, and the backoff before the next one starts at a few ms and depends on the id, because
 * all servers notice a lost leader at about the same time.
 */
export class BasicElection implements ElectionRun {
  proposal: Vote;
  readonly round = 0;
  deadline = 0;
  #xid = 0;
  #polling = false;
  #backoff = MIN_BACKOFF;
  readonly #responses = new Map<number, { leader: number; zxid: Long }>();
  readonly #own: Vote;
  readonly #ctx: ZabContext;

  constructor(ctx: ZabContext, nonce: number) {
    this.#ctx = ctx;
    this.#xid = nonce & 0x7fffffff;
    const { config, history } = ctx;
    this.#own = config.quorum.isVoter(config.id)
      ? { leader: config.id, zxid: claimedZxid(history), peerEpoch: history.reachedEpoch }
      : NO_VOTE;
    this.proposal = this.#own;
  }

  start(): Decision | undefined {
    return this.#poll();
  }

  message(from: number, message: ElectionMessage): Decision | undefined {
    if (message.kind !== 'voteResponse' || message.xid !== this.#xid || !this.#polling) return undefined;
    if (message.id !== from || !this.#ctx.config.quorum.isVoter(from)) return undefined;
    this.#responses.set(from, message);
    return this.#allResponded() ? this.#count() : undefined;
  }

  linkChanged(peer: number, up: boolean): Decision | undefined {
    if (up) {
      if (this.#polling) this.#pollOne(peer);
      return undefined;
    }
    this.#responses.delete(peer);
    return this.#polling && this.#allResponded() ? this.#count() : undefined;
  }

  tick(): Decision | undefined {
    if (this.#ctx.now < this.deadline) return undefined;
    return this.#polling ? this.#count() : this.#poll();
  }

  probe(): undefined {}

  #poll(): Decision | undefined {
    const { config, out, now } = this.#ctx;
    this.#xid = (this.#xid + 1) & 0x7fffffff;
    this.#responses.clear();
    this.#polling = true;
    this.deadline = now + RESPONSE_TIMEOUT;
    if (config.quorum.isVoter(config.id)) this.#responses.set(config.id, this.proposal);
    for (const voter of config.quorum.ids) this.#pollOne(voter);
    out.act({ kind: 'reconnectElection' });
    return config.quorum.ids.every((v) => v === config.id) ? this.#count() : undefined;
  }

  #pollOne(peer: number): void {
    const { config, out } = this.#ctx;
    if (peer !== config.id && config.quorum.isVoter(peer)) {
      out.act({ kind: 'election', peer, message: { kind: 'voteRequest', xid: this.#xid } });
    }
  }

  #allResponded(): boolean {
    return this.#ctx.config.quorum.ids.every((v) => this.#responses.has(v) || !this.#ctx.electionLinkUp(v));
  }

  #count(): Decision | undefined {
    const { config, now, screen } = this.#ctx;
    this.#polling = false;
    this.deadline = now + this.#backoff * (1 + (config.id % 8) / 8);
    this.#backoff = Math.min(2 * this.#backoff, MAX_BACKOFF);
    // Count only candidates that responded themselves: any other might be dead. Each counts with the highest zxid that
    // any server reported for it.
    const zxids = new Map<number, Long>();
    const mustNotBootstrap = screen.awaitedVoters.length > 0;
    for (const [id, { leader, zxid }] of this.#responses) {
      // A follower reports its own zxid, with which an empty candidate would seem to have a history.
      if (mustNotBootstrap && id !== leader) continue;
      if (this.#responses.has(leader)) zxids.set(leader, maxZxid(zxids.get(leader) ?? zxid, zxid));
    }
    let best: number | undefined;
    let winner: number | undefined;
    let maxVotes = 0;
    for (const [leader, zxid] of zxids) {
      if (config.quorum.weight(leader) === 0) continue;
      if (best === undefined || (compareZxid(zxid, zxids.get(best) as Long) || leader - best) > 0) best = leader;
      let supporters = 0;
      let votes = 0;
      for (const [id, answer] of this.#responses) {
        if (answer.leader !== leader) continue;
        supporters |= config.quorum.bit(id);
        votes++;
      }
      if (votes > maxVotes && config.quorum.isQuorum(supporters)) {
        maxVotes = votes;
        winner = leader;
      }
    }
    if (winner !== undefined && !(mustNotBootstrap && zxids.get(winner)?.isZero()))
      return { vote: { leader: winner, zxid: zxids.get(winner) as Long, peerEpoch: this.#own.peerEpoch }, round: 0 };
    this.proposal =
      best === undefined ? this.#own : { leader: best, zxid: zxids.get(best) as Long, peerEpoch: this.#own.peerEpoch };
    return undefined;
  }
}
