/* Every behaviour has a fixed case that always runs. `THOROUGH=1` adds further seeds, sizes and combinations. */

export const IS_THOROUGH: boolean = Boolean(process.env.THOROUGH);

/** The cases that every run has, followed in a thorough run by the others. */
export const some = <T>(always: readonly T[], also: readonly T[]): readonly T[] =>
  IS_THOROUGH ? [...always, ...also] : always;

/** How many seeds a test runs. `SEEDS` overrides both numbers. */
export const seedCount = (always: number, thorough: number): number =>
  Number(process.env.SEEDS ?? (IS_THOROUGH ? thorough : always));
