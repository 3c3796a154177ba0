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
