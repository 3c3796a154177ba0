import { assert } from '../base/util/assert.ts';

/** A server that votes. Either all have a `group` (hierarchical quorum) or none has (majority). */
export interface Voter {
  readonly id: number;
  readonly weight?: number;
  readonly group?: number;
}

/** A set of participants as a bit mask: bit k represents the k-th participant in `QuorumRules.ids`. */
export type VoterSet = number;

/** The maximum number of participants in a {@link VoterSet}. */
export const MAX_PARTICIPANTS = 31;

/**
 * Defines which sets of participants are a quorum (docs/internals/protocol/election.md#quorums). Majority: more than
 * half of the participants. Hierarchical: more than half of the groups that have any weight, each with more than half
 * of its weight. Observers are not included, so they never count: a commit that depends on an observer's disk could be
 * unknown to the next leader (ZOOKEEPER-2959).
 *
 * While a reconfiguration is in doubt, `next` holds the new voters, and a quorum of both sets is required.
 */
export class QuorumRules {
  readonly ids: readonly number[];
  readonly #bits = new Map<number, number>();
  readonly #rules: readonly VoterRule[];

  constructor(voters: readonly Voter[], next: readonly Voter[] = []) {
    // In this order the voters have the same bits with and without a next configuration.
    this.ids = [...new Set([voters, next].flatMap((some) => some.map((v) => v.id).sort((a, b) => a - b)))];
    assert(
      voters.length >= 1 && this.ids.length <= MAX_PARTICIPANTS,
      `expected 1 to ${MAX_PARTICIPANTS} participants, not ${this.ids.length}`,
    );
    for (const [k, id] of this.ids.entries()) this.#bits.set(id, 1 << k);
    this.#rules = [voters, next].filter((some) => some.length > 0).map((some) => new VoterRule(some, this.#bits));
  }

  /** The set that holds only server `id`, or an empty set for a server without a vote. */
  bit(id: number): VoterSet {
    return this.#bits.get(id) ?? 0;
  }

  isVoter(id: number): boolean {
    return this.#bits.has(id);
  }

  /** Whether server `id` is a voter in the current configuration, and not only in the pending one. */
  isCurrentVoter(id: number): boolean {
    return this.#rules[0].has(id);
  }

  /**
   * The voter's weight, 1 for majority quorums. A server of weight 0 is never preferred as leader.
   */
  weight(id: number): number {
    return Math.max(...this.#rules.map((rule) => rule.weight(id)));
  }

  isQuorum(set: VoterSet): boolean {
    for (const rule of this.#rules) if (!rule.isQuorum(set)) return false;
    return true;
  }

  /** Whether every committed write was acknowledged by one of these voters. Each quorum is such a set. */
  intersectsEveryQuorum(set: VoterSet): boolean {
    return this.#rules.every((rule) => !rule.isQuorum(~set));
  }
}

/** The rule of one set of voters. */
class VoterRule {
  readonly #all: VoterSet;
  readonly #count: number;
  readonly #groups: { need: number; members: { bit: number; weight: number }[] }[] = [];
  readonly #weights = new Map<number, number>();
  readonly #hierarchical: boolean;

  constructor(voters: readonly Voter[], bits: ReadonlyMap<number, number>) {
    const bit = (id: number): number => bits.get(id) as number;
    this.#all = voters.reduce((set, v) => set | bit(v.id), 0);
    this.#count = voters.length;
    this.#hierarchical = voters.some((v) => v.group !== undefined);
    for (const v of voters) this.#weights.set(v.id, v.weight ?? 1);
    if (!this.#hierarchical) return;
    for (const members of Map.groupBy(voters, (v) => v.group).values()) {
      const total = members.reduce((sum, v) => sum + this.weight(v.id), 0);
      if (total === 0) continue;
      const parts = members.map((v) => ({ bit: bit(v.id), weight: this.weight(v.id) }));
      this.#groups.push({ need: Math.floor(total / 2), members: parts });
    }
  }

  has(id: number): boolean {
    return this.#weights.has(id);
  }

  weight(id: number): number {
    return this.#hierarchical ? (this.#weights.get(id) ?? 0) : 1;
  }

  isQuorum(set: VoterSet): boolean {
    if (!this.#hierarchical) return popCount(set & this.#all) * 2 > this.#count;
    let groups = 0;
    for (const group of this.#groups) {
      let weight = 0;
      for (const member of group.members) if (set & member.bit) weight += member.weight;
      if (weight > group.need) groups++;
    }
    return groups > Math.floor(this.#groups.length / 2);
  }
}

function popCount(set: number): number {
  let n = 0;
  for (let rest = set; rest !== 0; rest &= rest - 1) n++;
  return n;
}
