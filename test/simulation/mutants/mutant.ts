import type { PlanName } from '../sim/plans.ts';

/** A small deliberate fault in the production code: one piece of text replaced by another. */
export interface Mutant {
  readonly name: string;
  /** The rule that it breaks, for readers. */
  readonly why: string;
  /** From the root of the repository. */
  readonly file: string;
  /** Found exactly once in the file. */
  readonly find: string;
  readonly replace: string;
  /** The exploration should find it within so many seeds: at least three times the mean, which `--rate` measures. */
  readonly seeds: number;
  /**
   * The plan whose runs search for it. A fault that shows only in rare circumstances needs a plan that produces them.
   *
   * @default two dense runs, then the general exploration
   */
  readonly plan?: PlanName;
  /** The recipe rule that searches for it, as `ROOM/RULE`. @default the runs of `plan` */
  readonly rule?: string;
}

/**
 * A fault in a recipe, found by the plan `recipes` or by one of its own rules. `Rules` are the names of the functions in
 * test/unit/recipes/rules/ROOM.ts, for a list in test/simulation/mutants/recipes/ROOM.ts.
 */
export interface RecipeMutant<Rules extends string> extends Mutant {
  readonly rule?: Rules;
}
