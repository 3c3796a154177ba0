/** The most similar of `names`, ignoring case. One that contains `word`, or is part of it, is preferred. */
function closest(word: string, names: readonly string[]): string {
  const wanted = word.toLowerCase();
  const costs = names.map((name) => {
    const candidate = name.toLowerCase();
    const cost = editDistance(wanted, candidate) / Math.max(wanted.length, candidate.length);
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
  return editDistance(word, name) <= Math.max(Math.min(2, word.length / 2), word.length / 5);
}

const isEndOf = (part: string, whole: string): boolean =>
  part.length > 2 && (whole.startsWith(part) || whole.endsWith(part));

/** The Levenshtein distance. */
function editDistance(a: string, b: string): number {
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 0; i < a.length; i++) {
    const next = [i + 1];
    for (let j = 0; j < b.length; j++)
      next.push(Math.min(next[j] + 1, row[j + 1] + 1, row[j] + (a[i] === b[j] ? 0 : 1)));
    row = next;
  }
  return row[b.length];
}
