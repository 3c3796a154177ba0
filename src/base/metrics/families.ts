import type { Summary } from './instruments.ts';

/** Distinguishes the values of one metric, such as `{ key: 'app' }`. */
export type Labels = Readonly<Record<string, string>>;

/** One metric with its values, which must be read immediately. */
export type Family =
  | {
      readonly name: string;
      readonly kind: 'gauge' | 'counter';
      readonly values: readonly (readonly [Labels, number])[];
    }
  | { readonly name: string; readonly kind: 'summary'; readonly values: readonly (readonly [Labels, Summary])[] };

const NO_LABELS: Labels = {};

export const gauge = (name: string, value: number): Family => ({ name, kind: 'gauge', values: [[NO_LABELS, value]] });

export const keyedGauge = (name: string, values: Iterable<readonly [key: string, value: number]>): Family => ({
  name,
  kind: 'gauge',
  values: [...values].map(([key, value]) => [{ key }, value]),
});

export const counter = (name: string, value: number): Family => ({
  name,
  kind: 'counter',
  values: [[NO_LABELS, value]],
});

export const summary = (name: string, value: Summary): Family => ({
  name,
  kind: 'summary',
  values: [[NO_LABELS, value]],
});
