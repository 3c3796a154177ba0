import { afterEach, expect, it, vi } from 'vitest';
import { describeTime, parseTime } from '../../../src/cli/moments/time.ts';

afterEach(() => vi.unstubAllEnvs());

const NOW = Date.parse('2026-12-25T23:30:00Z');
function parsed(zone: string, text: string) {
  vi.stubEnv('TZ', zone);
  const time = parseTime(text, NOW);
  return time === undefined ? undefined : new Date(time).toISOString().replace(/(?::00)?\.000Z$/, '');
}

it.each([
  ['2026-12-25', '2026-12-24T23:00'],
  ['2026-12-25 00:00', '2026-12-24T23:00'],
  ['2026-12-24T24:00', '2026-12-24T23:00'],
  ['2026-07-01T08:52', '2026-07-01T06:52'],
  ['2026-12-25Z', '2026-12-25T00:00'],
  ['2026-12-25T08:00Z', '2026-12-25T08:00'],
  ['2026-12-25 08:00:01,2345 UTC', '2026-12-25T08:00:01.234Z'],
  ['2026-12-25T08:00:00+05:30', '2026-12-25T02:30'],
  ['2026-12-25 08:00 GMT-0800', '2026-12-25T16:00'],
  ['2026-12-25 12:05 AM EST', '2026-12-25T05:05'],
  ['2028-02-29 8:00pm', '2028-02-29T19:00'],
  ['2026-10-25 02:30 +01:00', '2026-10-25T01:30'],
  ['Sun Oct 25 02:30:00 CEST 2026', '2026-10-25T00:30'],
  ['Sat Dec 19 21:49:56 GMT+1 2026', '2026-12-19T20:49:56'],
  ['Sat Dec 19 21:49:56 UTC 2026', '2026-12-19T21:49:56'],
  ['Sun, 27 Dec 2026 11:57:41 +0100', '2026-12-27T10:57:41'],
  ['Sun 27 Dec 2026 01:57:41 PM UTC', '2026-12-27T13:57:41'],
  // It is already December 26 in Berlin.
  ['00:10', '2026-12-25T23:10'],
  ['08:52Z', '2026-12-25T08:52'],
  ['today', '2026-12-25T23:00'],
  ['Yesterday 17:00', '2026-12-25T16:00'],
  ['now', '2026-12-25T23:30'],
  ['1h', '2026-12-25T22:30'],
  ['1h30m', '2026-12-25T22:00'],
  ['1.5 hours ago', '2026-12-25T22:00'],
  ['-2d', '2026-12-23T23:30'],
])('reads %s in Berlin as %s UTC', (text, utc) => {
  expect(parsed('Europe/Berlin', text)).toBe(utc);
});

it.each([
  ['Asia/Shanghai', 'CST', '2026-12-19T04:00'],
  ['America/Chicago', 'CST', '2026-12-19T18:00'],
  ['Asia/Kolkata', 'IST', '2026-12-19T06:30'],
  ['Asia/Kolkata', 'GMT+5:30', '2026-12-19T06:30'],
  ['America/Anchorage', 'AKST', '2026-12-19T21:00'],
])('reads the local zone of %s as %s in a Stat', (zone, name, utc) => {
  expect(parsed(zone, `Sat Dec 19 12:00:00 ${name} 2026`)).toBe(utc);
});

it.each([
  ['2026-02-30', 'no such day'],
  ['2026-13-01', 'no such day'],
  ['Sat Foo 19 21:49:56 UTC 2026', 'no such day'],
  ['24:01', 'no such time of day'],
  ['08:60', 'no such time of day'],
  ['13:00 pm', 'no such time of day'],
  ['2026-03-29 02:30', 'skips that time'],
  ['2026-10-25 02:30', 'twice: add +02:00 or +01:00'],
  ['08:00 IST', 'unknown or ambiguous'],
  ['08:00 +25:00', 'unknown or ambiguous'],
  ['99999999999w', 'before 1970'],
])('refuses %s', (text, reason) => {
  expect(() => parsed('Europe/Berlin', text)).toThrow(reason);
});

it.each(['', 'noon', '15', '1y', '1 month', '500ms', '12/11/2026'])('does not guess what "%s" means', (text) => {
  expect(parsed('UTC', text)).toBeUndefined();
});

it('describes a time in UTC and on the local clock', () => {
  vi.stubEnv('TZ', 'America/St_Johns');
  expect(describeTime(NOW)).toBe('2026-12-25T23:30:00.000Z (2026-12-25 20:00:00 -03:30)');
});
