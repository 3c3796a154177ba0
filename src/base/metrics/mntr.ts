import type { Family, Labels } from './families.ts';
import { Distribution, type Summary } from './instruments.ts';

/** The quantiles of `mntr`, by name prefix. */
const QUANTILES = [
  ['p50', 0.5],
  ['p95', 0.95],
  ['p99', 0.99],
  ['p999', 0.999],
] as const;

/** The metrics as the four-letter word `mntr` names them, without `zk_`. Each name occurs once. */
export function* mntrValues(families: Iterable<Family>): Generator<[name: string, value: number]> {
  for (const { name, kind, values } of families) {
    if (kind === 'summary') for (const [key, parts] of byFullName(name, values)) yield* spread(key, parts);
    else for (const [key, parts] of byFullName(name, values)) yield [key, total(parts)];
  }
}

/**
 * Monitoring agents drop the entire response if a name has a character other than a letter, a digit or `_`, so those
 * are replaced. The values of `/my-app` and `/my_app` then have the same name, and are reported together.
 */
function byFullName<T>(name: string, values: readonly (readonly [Labels, T])[]): Map<string, T[]> {
  const groups = new Map<string, T[]>();
  for (const [{ key }, value] of values) {
    const fullName = key === undefined ? name : `${key.replace(/\W/g, '_')}_${name}`;
    groups.getOrInsertComputed(fullName, () => []).push(value);
  }
  return groups;
}

const total = (values: readonly number[]): number => values.reduce((sum, value) => sum + value);

/** Only summaries that are keyed by znode have several parts, and `mntr` has no quantiles for those. */
function* spread(name: string, parts: readonly Summary[]): Generator<[string, number]> {
  const count = total(parts.map((part) => part.count));
  const sum = total(parts.map((part) => part.sum));
  yield [`avg_${name}`, count === 0 ? 0 : sum / count];
  yield [`min_${name}`, count === 0 ? 0 : Math.min(...parts.flatMap((part) => (part.count === 0 ? [] : part.min)))];
  yield [`max_${name}`, Math.max(...parts.map((part) => part.max))];
  yield [`cnt_${name}`, count];
  yield [`sum_${name}`, sum];
  const [first] = parts;
  if (first instanceof Distribution && first.detail === 'advanced')
    for (const [of, share] of QUANTILES) yield [`${of}_${name}`, first.quantile(share) ?? 0];
}
