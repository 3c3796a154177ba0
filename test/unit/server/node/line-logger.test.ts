import { expect, test } from 'vitest';
import { type LineLoggerOptions, type LogLevel, lineLogger } from '../../../../src/index.ts';

function written(options: LineLoggerOptions): string[] {
  const lines: string[] = [];
  const log = lineLogger({ ...options, write: (line, level) => lines.push(`${level}> ${line}`) });
  log('debug', 'a');
  log('info', 'b', { peer: 2, missing: undefined });
  log('warn', 'c\n  d', { error: new Error('e') });
  return lines.map((line) => line.replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z/, 'TIME'));
}

test('text has time, level, message and fields in one line', () => {
  expect(written({})).toEqual(['info> TIME INFO  b peer=2 missing=undefined', 'warn> TIME WARN  c d error=e']);
});

test.each<[LogLevel, number]>([
  ['debug', 3],
  ['info', 2],
  ['warn', 1],
  ['error', 0],
])('from %s on there are %d lines', (level, count) => {
  expect(written({ level })).toHaveLength(count);
});

test('json has one object per line, with the stack of an error', () => {
  const [info, warn] = written({ format: 'json' }).map((line) => JSON.parse(line.slice(6)));
  expect(info).toEqual({ time: 'TIME', level: 'info', message: 'b', peer: 2, missing: 'undefined' });
  expect(warn).toEqual({
    time: 'TIME',
    level: 'warn',
    message: 'c\n  d',
    error: 'e',
    stack: expect.stringContaining('line-logger.test'),
  });
});

test('no field makes it throw', () => {
  const lines: string[] = [];
  const circle: Record<string, unknown> = { big: 1n };
  circle.self = circle;
  for (const format of ['text', 'json'] as const)
    lineLogger({ format, write: (line) => lines.push(line) })('info', 'x', { ...circle, at: Symbol('s') });
  expect(lines).toHaveLength(2);
});
