import { instantOf, localOffsetText, localReading } from './zones.ts';

/* Times as people type them. There is one rule: a time without a zone is local. */

const UNITS: Readonly<Record<string, number>> = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 };
const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec'];

const AMOUNT = /(\d+(?:\.\d+)?) ?(s(?:ec(?:ond)?s?)?|m(?:in(?:ute)?s?)?|h(?:(?:ou)?rs?)?|d(?:ays?)?|w(?:eeks?)?) ?/gi;
const AGE = new RegExp(`^-?(?:${AMOUNT.source})+(?:ago)?$`, 'i');

const DATE = String.raw`(?<year>\d{4})-(?<month>\d\d)-(?<day>\d\d)`;
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d?)(?::(?<second>\d\d?)(?:[.,](?<fraction>\d+))?)?(?: ?(?<half>[AP]M))?`;
const ZONE = String.raw`(?: ?(?<zone>(?:UTC|GMT)?[+-][\d:]+|[A-Z]+))?`;

const FORMS = [
  `${DATE}(?:[T ]${CLOCK})?${ZONE}`,
  `(?<relative>today|yesterday)(?: ${CLOCK})?${ZONE}`,
  `${CLOCK}${ZONE}`,
  // As the shell and zkCli print the times of a Stat.
  String.raw`(?:[A-Z]{3} )?(?<month>[A-Z]{3}) (?<day>\d\d?) ${CLOCK}${ZONE} (?<year>\d{4})`,
  // As in mail headers, and as `date` prints it in some locales.
  String.raw`(?:[A-Z]{3},? )?(?<day>\d\d?) (?<month>[A-Z]{3}) (?<year>\d{4}) ${CLOCK}${ZONE}`,
].map((form) => new RegExp(`^${form}$`, 'i'));

type Fields = Readonly<Record<string, string | undefined>>;

/** Returns ms since 1970, or undefined if `given` has no known form. Throws a RangeError if the time does not exist. */
export function parseTime(given: string, now: number): number | undefined {
  const text = given.trim().replaceAll(/\s+/g, ' ');
  if (text.toLowerCase() === 'now') return now;
  if (AGE.test(text)) return before(now, text);
  const fields: Fields | undefined = FORMS.map((form) => form.exec(text)?.groups).find(Boolean);
  if (fields === undefined) return undefined;
  const clock = clockOf(fields);
  return instantOf((fields.year === undefined ? dayOf(now, fields) : dateOf(fields)) + clock, fields.zone);
}

function before(now: number, text: string): number {
  let time = now;
  for (const [, amount, unit] of text.matchAll(AMOUNT))
    time -= Math.round(Number(amount) * UNITS[unit[0].toLowerCase()]);
  if (time < 0) throw new RangeError('it is before 1970');
  return time;
}

/** The midnight with which today or yesterday begins in the zone of `fields`. */
function dayOf(now: number, { relative, zone }: Fields): number {
  const local = localReading(now);
  const reading = zone === undefined ? local : now + (local - instantOf(local, zone));
  return (Math.floor(reading / UNITS.d) - (relative?.toLowerCase() === 'yesterday' ? 1 : 0)) * UNITS.d;
}

function dateOf({ year, month = '', day }: Fields): number {
  const index = /^\d/.test(month) ? Number(month) - 1 : MONTHS.indexOf(month.toLowerCase());
  const date = new Date(0);
  date.setUTCFullYear(Number(year), index, Number(day));
  if (date.getUTCMonth() !== index) throw new RangeError('there is no such day');
  return date.getTime();
}

/** The time since midnight. 24:00 is the end of the day, as in ISO 8601. */
function clockOf({ hour = '0', minute = '0', second = '0', fraction = '', half }: Fields): number {
  const hours = half === undefined ? Number(hour) : (Number(hour) % 12) + (half.toUpperCase() === 'PM' ? 12 : 0);
  const ms = Number(fraction.slice(0, 3).padEnd(3, '0'));
  const time = hours * UNITS.h + Number(minute) * UNITS.m + Number(second) * UNITS.s + ms;
  if (time > UNITS.d || Number(minute) > 59 || Number(second) > 59 || (half !== undefined && Number(hour) > 12))
    throw new RangeError('there is no such time of day');
  return time;
}

/** An instant in UTC, as `history` prints it, and on the local clock if that differs. */
export function describeTime(time: number): string {
  const utc = new Date(time).toISOString();
  if (localReading(time) === time) return utc;
  const local = new Date(localReading(time))
    .toISOString()
    .replace('T', ' ')
    .replace(/(?:\.000)?Z$/, '');
  return `${utc} (${local} ${localOffsetText(time)})`;
}
