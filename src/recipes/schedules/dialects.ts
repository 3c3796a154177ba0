import { orUndefined } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { warn } from '../runtime/warnings.ts';
import { timetableOf } from './timetable.ts';

/* Cron expressions that other schedulers read differently. A stored one is not checked, because it has been in force. */

const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT'];

/** A number after `#` or `/` is a count. */
const WEEKDAY_NUMBER = /(?<![#/\d])\d+/g;

/** Throws BAD_ARGUMENTS for what can only be another dialect, and warns of what might be. */
export function checkDialect(expression: string, source: object): void {
  const fields = String(expression).trim().split(/\s+/);
  const problem = problemOf(fields);
  if (problem !== undefined) throw badArgument(`the cron expression ${show(expression)} ${problem}`);
  // In cron a day needs to match only one of the two day fields. In node-cron it must match both.
  const [ofMonth, , ofWeek] = fields.slice(-3);
  if (fields.length < 5 || ofWeek.startsWith('+') || [ofMonth, ofWeek].some((field) => /^[*?]$/.test(field))) return;
  const both = [...fields.slice(0, -1), `+${ofWeek}`].join(' ');
  warn(
    source,
    `cron ${expression}`,
    `the cron expression "${expression}" is due on days that match either its day of the month or its day of the week. For days that match both, as in node-cron, write "${both}"`,
  );
}

/** AWS and Quartz require a `?` in one day field, so its position tells them apart. */
function problemOf(fields: readonly string[]): string | undefined {
  const marks = fields.flatMap((field, at) => (field.includes('?') ? [at] : []));
  if (marks.length === 0 || fields.length < 5 || fields.length > 7) return undefined;
  const isQuartz = fields.length === 7;
  if (isQuartz || (fields.length === 6 && marks.every((at) => at === 2 || at === 4))) {
    const bare = fields
      .join(' ')
      .replace(/^cron\((.*)\)$/, '$1')
      .split(' ');
    const advice = [formOf(withNames(bare.slice(0, -1), 1)), bare.at(-1) !== '*' && 'check the year in the job'];
    const dialect = `is in the dialect of ${isQuartz ? 'Quartz' : 'AWS'}, which ends with the year`;
    return `${dialect}. ${advice.filter(Boolean).join(', and ')}`;
  }
  const [ofMonth, ofWeek] = [fields.length - 3, fields.length - 1];
  if (marks.some((at) => at !== ofMonth && at !== ofWeek))
    return `has a "?" outside its day fields. ${formOf(fields)} for every value of that field`;
  if (fields[ofWeek].search(WEEKDAY_NUMBER) === -1) return undefined;
  const problem = 'has a numbered weekday beside a "?", and Quartz counts from Sunday as 1, but others from Monday';
  return `${problem}. Use its name. ${formOf(withNames(fields, 1))} for Quartz's days, or ${quoted(withNames(fields, 0))}`;
}

/** Names the weekdays of the last field, in which Sunday has the number `sunday`. */
const withNames = (fields: readonly string[], sunday: number): string[] =>
  fields.with(
    -1,
    fields.at(-1)!.replace(WEEKDAY_NUMBER, (number) => WEEKDAYS[(Number(number) - sunday) % 7] ?? 'SUN'),
  );

const plain = (fields: readonly string[]): string => fields.join(' ').replaceAll('?', '*');
const quoted = (fields: readonly string[]): string => show(plain(fields));

/** The advice to write these fields. They can have a syntax that only their own dialect knows. */
const formOf = (fields: readonly string[]): string =>
  orUndefined(() => timetableOf({ cron: plain(fields) })) === undefined
    ? 'Write five fields, or six with the seconds first, such as "30 2 * * MON-FRI"'
    : `Write ${quoted(fields)}`;
