import { join } from 'node:path';
import { runChildSync } from '../support/children.ts';
import { buildOptions } from './earlier.ts';
import { type Result, type Row, tenths } from './report.ts';
import { spread } from './stats.ts';

const PROGRAM = join(import.meta.dirname, 'functions-program.mjs');

const CASES = {
  map: 'map.update',
  check: 'map.update with a check',
  value: 'value.update',
  pending: 'map.update beside a pending async update',
  large: 'a transaction that reads 100 KB',
  lock: 'a network lock and a write to its map',
};

export const functions: Row = {
  name: 'functions',
  warmth: 'Each case runs for 3 s before it is measured.',
  how: 'The processor time of calls that take a function, with 32 in flight. Each case has a process with a single server on memory storage.',
  run: async ({ quick }) =>
    Object.entries(CASES).map(([name, what]): Result => {
      const measure = (): number => Number(runChildSync(process.execPath, [...buildOptions(), PROGRAM, name]).stdout);
      return { what, unit: 'µs', value: spread(Array.from({ length: quick ? 1 : 5 }, measure)), show: tenths };
    }),
};
