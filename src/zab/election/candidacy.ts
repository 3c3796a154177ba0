import type { ZabContext } from '../context.ts';
import type { VoterSet } from '../quorum.ts';
import { PROBES_PER_TIMEOUT } from './reachability.ts';
import { compareHistories, compareVotes, type Vote } from './vote.ts';

/**
 * For how many probes of an election a server with a blocked quorum port is passed over. That is enough for the others
 * to elect a leader. If they cannot, the port might work again.
 */
const AVOIDANCE_PROBES = 2 * PROBES_PER_TIMEOUT;

/**
 * Decides during one election whether this server can gather a quorum, and whom it could follow
 * (docs/internals/protocol/election.md#partial-partitions). A server that stands without reaching a quorum would keep
 * the votes of those that it does reach.
 */
export class Candidacy {
  /** How often the voters have been probed in this election. */
  probes = 0;
  readonly #ctx: ZabContext;
  readonly #own: Vote;
  readonly #votes: ReadonlyMap<number, Vote>;

  /** @param votes the votes of the current round, by server */
  constructor(ctx: ZabContext, own: Vote, votes: ReadonlyMap<number, Vote>) {
    this.#ctx = ctx;
    this.#own = own;
    this.#votes = votes;
  }

  avoids(server: number): boolean {
    return this.probes < AVOIDANCE_PROBES && this.#ctx.reachability.isBlocked(server);
  }

  /** Apache ZooKeeper rarely repeats a vote, so its silence means nothing while its link stands. */
  reaches(server: number): boolean {
    const { reachability } = this.#ctx;
    return !reachability.isSilent(server) || (reachability.probes(server) === false && this.#votes.has(server));
  }

  /** A voter that is shutting down leaves the first timeout of an election to those that are not. */
  get standsDown(): boolean {
    const ctx = this.#ctx;
    const { id, quorum } = ctx.config;
    const isSuccessor = (voter: number): boolean =>
      !ctx.config.guide?.isLeaving(voter) && ctx.electionLinkUp(voter) && this.reaches(voter);
    return (
      (this.probes < PROBES_PER_TIMEOUT && ctx.config.guide?.isLeaving(id) === true && quorum.ids.some(isSuccessor)) ||
      this.isCutOff
    );
  }

  /**
   * Whether this server reaches other voters, but too few that would elect it. One that reaches none keeps standing, so
   * that it sends its vote as soon as it hears one.
   */
  get isCutOff(): boolean {
    const { config, identity, history, screen } = this.#ctx;
    const { id, quorum } = config;
    // Without an identity, only its vote shows empty servers that they must not bootstrap a new ensemble.
    if (!quorum.isVoter(id) || (identity.committed === undefined && !history.lastLogged.isZero())) return false;
    const reached = quorum.ids.filter((voter) => voter !== id && this.reaches(voter));
    const willing = reached.filter((voter) => this.#isWilling(voter));
    if (reached.length === 0 || willing.length === quorum.ids.length - 1) return false;
    const set = willing.reduce((all: VoterSet, voter) => all | quorum.bit(voter), quorum.bit(id));
    return !quorum.isQuorum(set) || !quorum.intersectsEveryQuorum(set & screen.vouchers);
  }

  /** A voter with a longer history helps only if that history can be fetched. */
  #isWilling(voter: number): boolean {
    const { reachability, screen } = this.#ctx;
    if (reachability.declines(voter) || screen.isExcluded(voter)) return false;
    return !this.avoids(voter) || this.#longerHistoryOf(voter) === undefined;
  }

  /** The longest history among the reachable voters that have a longer one than this server, but cannot lead. */
  get historyToFetch(): Vote | undefined {
    const { config, history, isDurable } = this.#ctx;
    // An empty voter might have acknowledged writes that the other server lacks.
    if (history.empty !== undefined || !isDurable) return undefined;
    return config.quorum.ids
      .filter((voter) => voter !== config.id && this.reaches(voter) && this.#isWilling(voter))
      .flatMap((voter) => this.#longerHistoryOf(voter) ?? [])
      .sort(compareVotes)
      .at(-1);
  }

  #longerHistoryOf(voter: number): Vote | undefined {
    const history = this.#ctx.reachability.unofferedHistoryOf(voter);
    return history !== undefined && compareHistories(history, this.#own) > 0 ? history : undefined;
  }
}
