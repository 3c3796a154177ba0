import type { Place } from '../../server/node/guidance.ts';

/** An instance, as far as its failure domains are known. */
export interface Located {
  readonly id: number;
  readonly isUp: boolean;
  readonly spec?: { readonly host: string };
  readonly place?: Place;
}

/** A machine or zone that has a majority of the votes. */
export interface Concentration {
  readonly name: string;
  readonly kind: 'zone' | 'machine';
  /** Whether instances run outside it, which its loss would stop. */
  readonly hasOutsiders: boolean;
}

/** The domain of each instance at one level. An instance without an entry shares its domain with no other. */
type Level = ReadonlyMap<number, string>;

/** More than the pairs among the most voters, so that each level outweighs those below it. */
const WEIGHT = 1000;

/**
 * The failure domains of a fleet, in three levels: zones, machines and addresses. Instances share a machine if they
 * share a kernel or an address.
 */
export class Domains {
  readonly #instances: readonly Located[];
  readonly #zones = new Map<number, string>();
  readonly #machines = new Map<number, string>();
  readonly #addresses = new Map<number, string>();

  constructor(instances: readonly Located[]) {
    this.#instances = instances;
    const hostOfKernel = new Map<string, string>();
    const merged = new Map<string, string>();
    const machineOf = (host: string): string => (merged.has(host) ? machineOf(merged.get(host)!) : host);
    for (const { id, spec, place } of instances) {
      if (spec !== undefined) this.#addresses.set(id, spec.host);
      if (place === undefined) continue;
      this.#zones.set(id, place.zone ?? '');
      if (spec === undefined) continue;
      const [first, second] = [spec.host, hostOfKernel.getOrInsertComputed(place.machine, () => spec.host)]
        .map(machineOf)
        .sort();
      if (first !== second) merged.set(second, first);
    }
    for (const [id, host] of this.#addresses) this.#machines.set(id, machineOf(host));
  }

  /** Counts the pairs of these voters that share a domain. The lowest count is the most even spread. */
  crowding(voters: readonly number[]): number {
    const pairs = (level: Level): number =>
      [...sizesIn(level, voters).values()].reduce((sum, size) => sum + (size * (size - 1)) / 2, 0);
    return (pairs(this.#zones) * WEIGHT + pairs(this.#machines)) * WEIGHT + pairs(this.#addresses);
  }

  /** `candidates`, first those that would add the least crowding to `voters`. Equal ones keep their order. */
  ranked<T extends { readonly id: number }>(candidates: readonly T[], voters: readonly number[]): T[] {
    const crowding = new Map(candidates.map(({ id }) => [id, this.crowding([...voters, id])]));
    return [...candidates].sort((a, b) => crowding.get(a.id)! - crowding.get(b.id)!);
  }

  /** The domain that has a majority of these voters, if any. */
  concentration(voters: readonly number[]): Concentration | undefined {
    const found = (['zone', 'machine'] as const).flatMap((kind) => {
      const level = kind === 'zone' ? this.#zones : this.#machines;
      const [key] = [...sizesIn(level, voters)].find(([, size]) => size > voters.length / 2) ?? [];
      const hasOutsiders = this.#instances.some(({ id, isUp }) => isUp && level.has(id) && level.get(id) !== key);
      // A machine can have several addresses, and is named by that of a voter.
      const name = kind === 'zone' ? key : this.#addresses.get(voters.find((id) => level.get(id) === key) as number);
      return key ? { name: `${kind} ${name}`, kind, hasOutsiders } : [];
    });
    return found.find(({ hasOutsiders }) => hasOutsiders) ?? found[0];
  }
}

function sizesIn(level: Level, ids: readonly number[]): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const id of ids) {
    const key = level.get(id);
    if (key !== undefined) sizes.set(key, (sizes.get(key) ?? 0) + 1);
  }
  return sizes;
}
