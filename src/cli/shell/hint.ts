import { closest } from '../../util/closest.ts';

/** ` Did you mean "NAME"?`, or nothing if none of `names` is a plausible correction of `word`. */
export function hint(word: string, names: readonly string[]): string {
  const plausible = names.filter((name) => isPlausible(bare(word), bare(name)));
  return plausible.length === 0 ? '' : ` Did you mean "${closest(word, plausible)}"?`;
}

const bare = (word: string): string => word.replace(/^-+/, '').toLowerCase();

/** Whether `word` is an abbreviation of `name`, or differs only in a short stretch of letters. */
function isPlausible(word: string, name: string): boolean {
  if (word === name || (word.length >= 3 && name.startsWith(word))) return true;
  const [shorter, longer] = [Math.min(word.length, name.length), Math.max(word.length, name.length)];
  let same = 0;
  while (same < shorter && word[same] === name[same]) same++;
  let end = 0;
  while (same + end < shorter && word.at(-1 - end) === name.at(-1 - end)) end++;
  const isSwap = word === name.slice(0, same) + name[same + 1] + name[same] + name.slice(same + 2);
  return isSwap || longer - same - end <= (longer >= 7 ? 2 : longer >= 3 ? 1 : 0);
}
