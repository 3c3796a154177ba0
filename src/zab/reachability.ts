import type { ZabContext } from './context.ts';

/**
 * How long a voter counts as reachable after its last notification, in ms. A looking voter sends at least two in this
 * time.
 */
export const REACHABILITY_TIMEOUT = 5000;

/**
 * Tracks which voters a looking server hears from (docs/operations/failures.md#partial-partitions). If they do not form
 * a quorum, it cannot lead. They would still relay its vote, and a majority that it cannot reach would elect it
 * repeatedly.
 */
export class Reachability {
  readonly #ctx: ZabContext;
  readonly #since: number;
  readonly #heardAt = new Map<number, number>();

  constructor(ctx: ZabContext) {
    this.#ctx = ctx;
    this.#since = ctx.now;
  }

  heard(from: number): void {
    if (this.#ctx.config.quorum.isVoter(from)) this.#heardAt.set(from, this.#ctx.now);
  }

  /**
   * Whether this server hears from other voters, but too few. Those in `voted` count too, because Apache ZooKeeper
   * rarely repeats a vote.
   */
  isPartial(voted: ReadonlyMap<number, unknown>): boolean {
    const { now, config, identity } = this.#ctx;
    // Without an identity, only its vote shows empty servers that they must not bootstrap a new ensemble.
    if (now - this.#since < REACHABILITY_TIMEOUT || identity.committed === undefined) return false;
    const others = [...this.#heardAt]
      .filter(([id, at]) => now - at < REACHABILITY_TIMEOUT || voted.has(id))
      .map(([id]) => id);
    const rules = config.ensemble.agreedQuorum ?? config.quorum;
    return others.length > 0 && !rules.isQuorum(others.reduce((set, id) => set | rules.bit(id), rules.bit(config.id)));
  }
}
