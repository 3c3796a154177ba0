import { afterAll, expect, it } from 'vitest';
import { Schedule } from 'zab-ensemble/recipes';
import { createSimulation } from 'zab-ensemble/testing';
import { storedTimetable } from '../../../../src/recipes/schedules/timetable.ts';

const sim = createSimulation({ seed: 1, servers: 1 });
await sim.start();
afterAll(() => sim.close());
const scheduleOf = (cron: string) => new Schedule(sim.node(1).session, '/job', { cron });

it.each([
  ['0 18 * * ? *', 'AWS, which ends with the year. Write "0 18 * * *"'],
  ['cron(0/15 * * * ? *)', 'Write "0/15 * * * *"'],
  ['0 18 ? * MON-FRI *', 'Write "0 18 * * MON-FRI"'],
  ['0 18 ? * 2-6 *', 'Write "0 18 * * MON-FRI"'],
  ['0 9 ? * 2#1 *', 'Write "0 9 * * MON#1"'],
  ['0 10 L * ? 2027', 'Write "0 10 L * *", and check the year in the job'],
  ['0 15 10 ? * 6L *', 'Quartz, which ends with the year. Write "0 15 10 * * FRIL"'],
  ['? 3 * * *', 'outside its day fields. Write "* 3 * * *" for every value of that field'],
  ['0 0 ? * * ?', 'outside its day fields. Write "0 0 * * * *" for every value of that field'],
  ['0 0 12 ? * 2', 'Write "0 0 12 * * TUE" if 1 is Monday, or "0 0 12 * * MON" if it is Sunday'],
  ['0 0 12 ? * 0-6', 'Write "0 0 12 * * SUN-SAT"'],
  ['0 12 ? * SUN,7#3', 'Write "0 12 * * SUN,SUN#3" if 1 is Monday, or "0 12 * * SUN,SAT#3"'],
])('%s is refused with the form to write', (cron, advice) => {
  const message = expect.stringContaining(advice);
  expect(() => scheduleOf(cron)).toThrow(expect.objectContaining({ code: 'BAD_ARGUMENTS', message }));
  for (const [, form] of advice.matchAll(/"(.+?)"/g)) scheduleOf(form);
});

it.each([
  ['0 0 12 * * ?', '01T12'],
  ['0 0 12 L * ?', '31T12'],
  ['0 12 ? * MON', '04T12'],
  ['0 0 12 ? * FRI#3', '15T12'],
  ['0 0 12 ? * */2', '02T12'],
  ['0 12 * * 1', '04T12'],
  ['@daily', '02T00'],
])('%s is accepted', (cron, due) => {
  scheduleOf(cron);
  const next = storedTimetable(JSON.stringify({ cron }), undefined)!.next(Date.UTC(2027, 0));
  expect(new Date(next).toISOString()).toBe(`2027-01-${due}:00:00.000Z`);
});

it('reads a stored expression as the release that stored it did', () => {
  expect(storedTimetable('{"cron":"0 18 * * ? *"}', undefined)?.next(0)).toBe(18 * 60_000);
});
