import { suggestion } from '../base/util/closest.ts';

const bare = (word: string): string => word.replace(/^-+/, '');

/** ` Did you mean "NAME"?`, or nothing if none of `names` is a plausible correction. Leading hyphens do not count. */
export function hint(word: string, names: readonly string[]): string {
  const meant = names.length === 0 ? undefined : suggestion(bare(word), names.map(bare));
  return meant === undefined ? '' : ` Did you mean "${names.find((name) => bare(name) === meant)}"?`;
}
