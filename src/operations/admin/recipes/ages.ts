/** A child of a znode, with the time that its age counts from. */
export interface Dated {
  readonly name: string;
  readonly since: number;
}

export const dated = (name: string, since: number): Dated => ({ name, since });

const numberIn = (name: string): string => name.slice(name.lastIndexOf('-') + 1).replace(/^0+/, '');

/** Oldest first. Children of the same millisecond go by the numbers that end their names, which can exceed 2^53. */
export function byAge(a: Dated, b: Dated): number {
  if (a.since !== b.since) return a.since - b.since;
  const [x, y] = [numberIn(a.name), numberIn(b.name)];
  return x.length - y.length || ((x === y ? a.name < b.name : x < y) ? -1 : 1);
}
