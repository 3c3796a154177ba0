import type { Random } from '../../seams/random.ts';

/**
 * A PRNG whose stream depends only on a seed and a name. It uses integer arithmetic, so every machine and engine
 * produces the same numbers. Streams with different names are independent: drawing more from one does not affect
 * another.
 */
export class Chance implements Random {
  #a: number;
  #b: number;
  #c: number;
  #counter = 1;
  readonly #seed: number;
  readonly #name: string;

  /** @param seed an integer from 0 to 2^53 - 1 */
  constructor(seed: number, name: string) {
    this.#seed = seed;
    this.#name = name;
    let hash = 0x811c9dc5;
    const mix = (value: number): number => {
      hash = Math.imul(hash ^ value, 0x01000193);
      hash ^= hash >>> 15;
      hash = Math.imul(hash, 0x2c1b3c6d);
      hash ^= hash >>> 12;
      return hash;
    };
    for (let i = 0; i < name.length; i++) mix(name.charCodeAt(i));
    this.#a = mix(seed >>> 0);
    this.#b = mix(Math.floor(seed / 0x100000000));
    this.#c = mix(name.length);
    for (let i = 0; i < 12; i++) this.#next();
  }

  /** Derives an independent stream. */
  fork(name: string): Chance {
    return new Chance(this.#seed, `${this.#name}/${name}`);
  }

  /** sfc32 */
  #next(): number {
    const t = (this.#a + this.#b + this.#counter) | 0;
    this.#counter = (this.#counter + 1) | 0;
    this.#a = this.#b ^ (this.#b >>> 9);
    this.#b = (this.#c + (this.#c << 3)) | 0;
    this.#c = ((this.#c << 21) | (this.#c >>> 11)) + t;
    return t >>> 0;
  }

  below(bound: number): number {
    return this.#next() % bound;
  }

  /** An integer from `low` to `high`, inclusive. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  /** True with probability `p`, with a precision of one millionth. */
  chance(p: number): boolean {
    return this.below(1_000_000) < p * 1_000_000;
  }

  /** A random element of a non-empty list. */
  pick<T>(list: readonly T[]): T {
    return list[this.below(list.length)];
  }

  /** A shuffled copy. */
  shuffle<T>(list: readonly T[]): T[] {
    const copy = [...list];
    for (let i = copy.length - 1; i > 0; i--) {
      const j = this.below(i + 1);
      [copy[i], copy[j]] = [copy[j], copy[i]];
    }
    return copy;
  }
}
