import { parseZxidHex } from '../../base/model/zxid.ts';
import { formatZxid, type Long } from '../../index.ts';
import type { Output } from '../output.ts';
import { UsageError } from '../parse-options.ts';
import { describeTime, parseTime } from './time.ts';

/** A point in the history, as the command line gives it. */
export type GivenMoment = { readonly zxid: Long } | { readonly time: number };

/** The part of a help text that explains MOMENT. */
export const MOMENT_USAGE = `A MOMENT is a zxid (0x500000123), a time (08:52, "yesterday 17:00", 2026-12-19, 2026-12-19T08:00Z,
or as the shell prints it) or an age (90s, 15m, 1h30m, 2d). A time without a zone is local.
`;

/** Reads the value of an option, and tells the user what it was taken to mean. */
export function readMoment(option: string, text: string | undefined, output: Output): GivenMoment | undefined {
  if (text === undefined) return undefined;
  const zxid = text.startsWith('0x') ? parseZxidHex(text.slice(2)) : undefined;
  if (zxid !== undefined) {
    output.note(`${option} is the transaction ${formatZxid(zxid)}`);
    return { zxid };
  }
  const now = Date.now();
  const time = readTime(option, text, now);
  output.note(`${option} is ${describeTime(time)}${time > now ? ', which is in the future' : ''}`);
  return { time };
}

function readTime(option: string, text: string, now: number): number {
  try {
    const time = parseTime(text, now);
    if (time !== undefined) return time;
  } catch (error) {
    throw new UsageError(`${option} ${text}: ${(error as Error).message}`);
  }
  throw new UsageError(`${option} must be a zxid, a time or an age, not ${text}`);
}
