/**
 * The cases that every run has, or all of them with `THOROUGH=1`. All combinations of servers, stores and logins take
 * an hour, and those left out differ from the others in one respect only.
 */
export const some = <T>(always: readonly T[], also: readonly T[]): readonly T[] =>
  process.env.THOROUGH ? [...always, ...also] : always;
