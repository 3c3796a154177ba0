/* Each family of faults has a case that always runs. `THOROUGH=1` adds further cases, seeds, sizes and combinations. */

export const IS_THOROUGH: boolean = Boolean(process.env.THOROUGH);

/** Declares a test or a suite only in a thorough run: `thorough(test)('name', …)`. */
export const thorough = <Declare>(declare: Declare): Declare | (() => void) => (IS_THOROUGH ? declare : () => {});

/** The cases that every run has, followed in a thorough run by the others. */
export const some = <T>(always: readonly T[], also: readonly T[]): readonly T[] =>
  IS_THOROUGH ? [...always, ...also] : always;

/** How many seeds a test runs. `SEEDS` overrides both numbers. */
export const seedCount = (always: number, thorough: number): number =>
  Number(process.env.SEEDS ?? (IS_THOROUGH ? thorough : always));

/** Every `step`th case of a sweep, or all of them in a thorough run. */
export const sample = <T>(cases: readonly T[], step: number): readonly T[] =>
  cases.filter((_, i) => IS_THOROUGH || i % step === 0);

/** Values of the option `thread`, for a scenario whose neighbours already run without it. */
export const THREAD_FIRST: readonly boolean[] = some([true], [false]);
