/** The index of the first item that fails `isBefore`, by binary search. All items that pass it must come first. */
export function partitionPoint<T>(items: Pick<readonly T[], 'length' | 'at'>, isBefore: (item: T) => boolean): number {
  let [from, to] = [0, items.length];
  while (from < to) {
    const middle = (from + to) >>> 1;
    if (isBefore(items.at(middle)!)) from = middle + 1;
    else to = middle;
  }
  return from;
}
