import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { warn } from '../runtime/warnings.ts';

/* Cron expressions that other schedulers read differently. A stored one is not checked, because it has been in force. */

const WEEKDAYS = ['SUN', 'MON', 'TUE', 'WED', 'THU', 'FRI', 'SAT', 'SUN'];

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
  const blanks = fields.flatMap((field, at) => (field.includes('?') ? [at] : []));
  if (blanks.length === 0 || fields.length < 5 || fields.length > 7) return undefined;
  const isQuartz = fields.length === 7;
  if (isQuartz || (fields.length === 6 && blanks.every((at) => at === 2 || at === 4))) {
    const bare = fields
      .join(' ')
      .replace(/^cron\((.*)\)$/, '$1')
      .split(' ');
    const dialect = `is in the dialect of ${isQuartz ? 'Quartz' : 'AWS'}, which ends with the year`;
    const year = bare.at(-1) === '*' ? '' : ', and check the year in the job';
    return `${dialect}. Write ${quoted(withNames(bare.slice(0, -1), 1))}${year}`;
  }
  const [ofMonth, ofWeek] = [fields.length - 3, fields.length - 1];
  if (blanks.some((at) => at !== ofMonth && at !== ofWeek))
    return `has a "?" outside its day fields. Write ${quoted(fields)} for every value of that field`;
  const numbers = fields[ofWeek].match(WEEKDAY_NUMBER)?.map(Number);
  if (numbers === undefined) return undefined;
  const problem = 'has a numbered weekday beside a "?", and dialects number the days differently';
  const inQuartz = numbers.includes(0)
    ? ''
    : ` if 1 is Monday, or ${quoted(withNames(fields, 1))} if it is Sunday, as in Quartz`;
  return `${problem}. Write ${quoted(withNames(fields, 0))}${inQuartz}`;
}

/** Names the weekdays of the last field, in which Sunday has the number `sunday`. */
const withNames = (fields: readonly string[], sunday: number): string[] =>
  fields.with(
    -1,
    fields.at(-1)!.replace(WEEKDAY_NUMBER, (number) => WEEKDAYS[Number(number) - sunday] ?? number),
  );

const quoted = (fields: readonly string[]): string => show(fields.join(' ').replaceAll('?', '*'));
