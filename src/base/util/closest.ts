/** The most similar of `names`, ignoring case. One that contains `word`, or is part of it, is preferred. */
export function closest(word: string, names: readonly string[]): string {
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
  const name = closest(word, names);
  const [a, b] = [word.toLowerCase(), name.toLowerCase()];
  const isPart = a.length > 2 && (b.startsWith(a) || b.endsWith(a));
  return isPart || editDistance(a, b) <= Math.min(2, Math.floor(a.length / 2)) ? name : undefined;
}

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
