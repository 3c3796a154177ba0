/** Fewer names than this are simply sorted. */
const FEW = 4000;
const SAMPLES = 31;

/**
 * The same as `names.sort().slice(start, end)` for distinct names, but in linear time: it sorts only the part that
 * contains the slice.
 */
export function sortedSlice(names: string[], start: number, end: number): string[] {
  if (end <= 0 || start >= names.length) return [];
  if (names.length < FEW) return names.sort().slice(Math.max(0, start), end);
  const samples = Array.from({ length: SAMPLES }, (_, i) => names[Math.floor((i * names.length) / SAMPLES)]);
  const pivot = samples.sort()[SAMPLES >> 1];
  const [before, after]: string[][] = [[], []];
  for (const name of names) (name < pivot ? before : after).push(name);
  const { length } = before;
  return [...sortedSlice(before, start, end), ...sortedSlice(after, start - length, end - length)];
}
