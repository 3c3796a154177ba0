import { Cron } from 'croner';
import { orElse } from '../../base/util/exceptions.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { parseRecord } from '../values/records.ts';

/** The times at which a job is due, in ms since the Unix epoch. */
export interface Timetable {
  /** The options that define it, as JSON. */
  readonly definition: string;
  /** The first one after `time`; Infinity if there is none. */
  next(time: number): number;
  /** The last one up to and including `time`; -Infinity if there is none. */
  latest(time: number): number;
}

interface Times {
  readonly every?: number;
  readonly offset?: number;
  readonly cron?: string;
  readonly timeZone?: string;
}

/** Throws BAD_ARGUMENTS. */
export function timetableOf({ every, offset, cron, timeZone }: Times): Timetable {
  if (cron === undefined) {
    if (timeZone !== undefined) throw badArgument('timeZone requires cron, and cannot be combined with every');
    return interval(every, offset);
  }
  if (every !== undefined || offset !== undefined) throw badArgument('cron cannot be combined with every or offset');
  return calendar(cron, timeZone);
}

/** The timetable with this `definition`, or `fallback` if it is invalid. */
export function storedTimetable<Fallback extends Timetable | undefined>(
  definition: string,
  fallback: Fallback,
): Timetable | Fallback {
  if (definition === fallback?.definition) return fallback;
  return orElse(() => timetableOf(parseRecord(definition) as Times), fallback);
}

function interval(every: number | undefined, offset = 0): Timetable {
  if (!(every !== undefined && Number.isInteger(every) && every > 0)) {
    throw badArgument(`every must be a positive integer number of ms, not ${show(every)}`);
  }
  if (!Number.isInteger(offset)) throw badArgument(`offset must be a number of ms, not ${show(offset)}`);
  const latest = (time: number): number => Math.floor((time - offset) / every) * every + offset;
  return { definition: JSON.stringify({ every, offset }), latest, next: (time) => latest(time) + every };
}

function calendar(expression: string, timeZone = 'UTC'): Timetable {
  const cron = parsed(expression, checkedZone(timeZone));
  return {
    definition: JSON.stringify({ cron: expression, timeZone }),
    next: (time) => cron.nextRun(new Date(time))?.getTime() ?? Number.POSITIVE_INFINITY,
    latest: (time) =>
      cron.previousRuns(1, new Date((Math.floor(time / 1000) + 1) * 1000))[0]?.getTime() ?? Number.NEGATIVE_INFINITY,
  };
}

/** croner knows days and months only by their first three letters. */
const FULL_NAMES =
  /(?:sun|mon|tues|wednes|thurs|fri|satur)day|january|february|march|april|june|july|august|(?:septem|octo|novem|decem)ber/gi;

/** Without a function or a name, a `Cron` sets no timer and is registered nowhere. Sloppy ranges are those like `0/15`. */
function parsed(expression: string, timezone: string): Cron {
  try {
    if (typeof expression !== 'string') throw new TypeError('it is not a string');
    const abbreviated = expression.replace(FULL_NAMES, (name) => name.slice(0, 3));
    const cron = new Cron(abbreviated, {
      timezone,
      mode: '5-or-6-parts',
      fixedTimeRule: 'no-wildcard',
      sloppyRanges: true,
    });
    if (cron.getOnce() !== null) throw new TypeError('it is a date');
    if (cron.nextRun(new Date(0)) === null) throw new RangeError('no date matches it');
    return cron;
  } catch (error) {
    throw badArgument(
      `cron must be an expression such as "30 2 * * *", not ${show(expression)}: ${(error as Error).message}`,
    );
  }
}

function checkedZone(timeZone: string): string {
  try {
    return new Intl.DateTimeFormat('en-US', { timeZone }).resolvedOptions().timeZone;
  } catch {
    throw badArgument(`timeZone must be an IANA name such as "Europe/Berlin", not ${show(timeZone)}`);
  }
}
