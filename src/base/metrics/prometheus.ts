import type { Family, Labels } from './families.ts';
import { Distribution, type Summary } from './instruments.ts';

const QUANTILES = { basic: [0.5], advanced: [0.5, 0.9, 0.99] } as const;

/** Prometheus' text format 0.0.4, with the names that ZooKeeper's provider has. */
export function prometheusText(families: Iterable<Family>): string {
  const lines: string[] = [];
  for (const { name, kind, values } of families) {
    lines.push(`# HELP ${name} ${name}`, `# TYPE ${name} ${kind}`);
    if (kind === 'summary') for (const [labels, value] of values) lines.push(...summaryLines(name, labels, value));
    else for (const [labels, value] of values) lines.push(`${name}${labelText(labels)} ${value}`);
  }
  return `${lines.join('\n')}\n`;
}

function* summaryLines(name: string, labels: Labels, value: Summary): Generator<string> {
  if (value instanceof Distribution) {
    for (const quantile of QUANTILES[value.detail]) {
      yield `${name}${labelText({ ...labels, quantile: String(quantile) })} ${value.quantile(quantile) ?? Number.NaN}`;
    }
  }
  yield `${name}_count${labelText(labels)} ${value.count}`;
  yield `${name}_sum${labelText(labels)} ${value.sum}`;
}

function labelText(labels: Labels): string {
  const all = Object.entries(labels);
  return all.length === 0 ? '' : `{${all.map(([name, value]) => `${name}="${escaped(value)}"`).join(',')}}`;
}

const escaped = (value: string): string =>
  value.replaceAll('\\', '\\\\').replaceAll('"', '\\"').replaceAll('\n', '\\n');
