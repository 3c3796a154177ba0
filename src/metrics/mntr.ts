import type { Family, Labels } from './families.ts';
import { Distribution, type Summary } from './instruments.ts';

/** The quantiles of `mntr`, by name prefix. */
const QUANTILES = [
  ['p50', 0.5],
  ['p95', 0.95],
  ['p99', 0.99],
  ['p999', 0.999],
] as const;

/** The metrics as the four-letter word `mntr` names them, without `zk_`. */
export function* mntrValues(families: Iterable<Family>): Generator<[name: string, value: number]> {
  for (const { name, kind, values } of families) {
    if (kind === 'summary') for (const [labels, value] of values) yield* spread(fullName(name, labels), value);
    else for (const [labels, value] of values) yield [fullName(name, labels), value];
  }
}

/**
 * Monitoring agents drop the entire response if a name has any other character, so a `-` in a znode name is replaced.
 */
const fullName = (name: string, { key }: Labels): string =>
  key === undefined ? name : `${key.replace(/\W/g, '_')}_${name}`;

function* spread(name: string, value: Summary): Generator<[string, number]> {
  yield [`avg_${name}`, value.average];
  yield [`min_${name}`, value.min];
  yield [`max_${name}`, value.max];
  yield [`cnt_${name}`, value.count];
  yield [`sum_${name}`, value.sum];
  if (value instanceof Distribution)
    for (const [of, share] of QUANTILES) yield [`${of}_${name}`, value.quantile(share) ?? 0];
}
