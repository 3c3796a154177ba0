import { distance } from 'fastest-levenshtein';

/** The most similar of `names`, ignoring case. One that contains `word`, or is part of it, is preferred. */
function closest(word: string, names: readonly string[]): string {
  const wanted = word.toLowerCase();
  const costs = names.map((name) => {
    const candidate = name.toLowerCase();
    const cost = distance(wanted, candidate) / Math.max(wanted.length, candidate.length);
    return candidate.includes(wanted) || wanted.includes(candidate) ? cost * 0.6 : cost;
  });
  return names[costs.indexOf(Math.min(...costs))];
}

/** The name that `word` is probably a typo of, if any. */
export function suggestion(word: string, names: readonly string[]): string | undefined {
  const close = names.filter((name) => isClose(word.toLowerCase(), name.toLowerCase()));
  return close.length === 0 ? undefined : closest(word, close);
}

/** A word is close to a name that it abbreviates, that is at least half of it, or that is a few edits away. */
function isClose(word: string, name: string): boolean {
  if (isEndOf(word, name) || (isEndOf(name, word) && 2 * name.length >= word.length)) return true;
  return distance(word, name) <= Math.max(Math.min(2, word.length / 2), word.length / 5);
}

const isEndOf = (part: string, whole: string): boolean =>
  part.length > 2 && (whole.startsWith(part) || whole.endsWith(part));
