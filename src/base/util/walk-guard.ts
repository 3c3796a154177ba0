/*
 * A recursive function that treats a value as a tree never ends if the value has a cycle, or shares its parts so often
 * that the tree is vast. The limit of the stack is no remedy, because each level can first read the rest of the value.
 */

/** The JSON of this many values has at least 32 MiB. */
const MAX_VALUES = 2 ** 24;

/** Follows one such function through one value. */
export class WalkGuard {
  /** By depth: the objects that contain the current part. */
  readonly #ancestors: unknown[] = [];
  #values = 0;

  /** Notes a part of the value. Returns what is wrong with it, if the walk must end here. */
  obstacleAt(part: unknown, depth: number): string | undefined {
    if (++this.#values > MAX_VALUES) return `exceeds the limit of ${MAX_VALUES} values, counting each repetition`;
    if (typeof part !== 'object' || part === null) return undefined;
    const ancestors = this.#ancestors;
    for (let level = 0; level < depth; level++) if (ancestors[level] === part) return 'refers to itself';
    ancestors[depth] = part;
    return undefined;
  }

  /** Like {@link obstacleAt}, but throws a RangeError, as an overflow of the stack would. */
  visit(part: unknown, depth: number): void {
    const obstacle = this.obstacleAt(part, depth);
    if (obstacle !== undefined) throw new RangeError(`the value ${obstacle}`);
  }
}

/** Throws a RangeError if a walk that enters the `partsOf` each object would not end. */
export function checkFinite(value: unknown, partsOf: (value: object) => readonly unknown[]): void {
  const walk = new WalkGuard();
  const enter = (part: unknown, depth: number): void => {
    walk.visit(part, depth);
    if (typeof part === 'object' && part !== null) for (const inner of partsOf(part)) enter(inner, depth + 1);
  };
  enter(value, 0);
}
