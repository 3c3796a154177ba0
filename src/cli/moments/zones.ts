/* Converts a reading of a clock in some time zone to an instant. A reading is in ms, as if the zone were UTC. */

const MINUTE = 60_000;
const DAY = 86_400_000;

/** Hours east of UTC. An abbreviation that several zones share is listed only for the US, as in RFC 5322. */
const ABBREVIATIONS: Readonly<Record<string, number>> = {
  Z: 0,
  UT: 0,
  UTC: 0,
  GMT: 0,
  WET: 0,
  WEST: 1,
  CET: 1,
  CEST: 2,
  EET: 2,
  EEST: 3,
  MSK: 3,
  JST: 9,
  KST: 9,
  AEST: 10,
  AEDT: 11,
  NZST: 12,
  NZDT: 13,
  EST: -5,
  EDT: -4,
  CST: -6,
  CDT: -5,
  MST: -7,
  MDT: -6,
  PST: -8,
  PDT: -7,
};

/** The reading of the local clock at an instant. */
export const localReading = (time: number): number => time - new Date(time).getTimezoneOffset() * MINUTE;

/** The offset of the local zone at an instant, such as `+01:00`. */
export function localOffsetText(time: number): string {
  const offset = localReading(time) - time;
  return `${offset < 0 ? '-' : '+'}${new Date(Math.abs(offset)).toISOString().slice(11, 16)}`;
}

/** The instant of a reading in `zone`, or in the local zone without one. Throws if there is not exactly one. */
export function instantOf(reading: number, zone: string | undefined): number {
  const [, sign, hours, minutes = '0'] = /^(?:UTC|GMT)?([+-])(\d\d?)(?::?([0-5]\d))?$/i.exec(zone ?? '') ?? [];
  if (sign !== undefined && Number(hours) < 24)
    return reading - (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * MINUTE;
  const local = localInstants(reading);
  if (zone === undefined) {
    if (local.length === 1) return local[0];
    if (local.length === 0) throw new RangeError('the local clock skips that time');
    throw new RangeError(`the local clock shows that time twice: add ${local.map(localOffsetText).join(' or ')}`);
  }
  const name = zone.toUpperCase();
  const named = local.filter((time) => localNames(time).includes(name));
  if (named.length === 1) return named[0];
  if (Object.hasOwn(ABBREVIATIONS, name)) return reading - ABBREVIATIONS[name] * 60 * MINUTE;
  throw new RangeError(`the time zone ${zone} is unknown or ambiguous: use Z or an offset such as +01:00`);
}

/** None when the clocks go forward over the reading, and two when they go back. */
function localInstants(reading: number): number[] {
  const candidates = [reading - DAY, reading + DAY].map((near) => reading - (localReading(near) - near));
  return [...new Set(candidates)].filter((time) => localReading(time) === reading);
}

/** What our shell and Java call the local zone. Java's name is mostly the initials: CST is China Standard Time there. */
function localNames(time: number): string[] {
  const [short, long] = (['short', 'long'] as const).map((timeZoneName) => {
    const parts = new Intl.DateTimeFormat('en-US', { timeZoneName }).formatToParts(time);
    return parts.find(({ type }) => type === 'timeZoneName')?.value ?? '';
  });
  const initials = long.replace(/ Standard(?= Time)/, (word) => (long.includes('European') ? '' : word));
  return [short, initials.replaceAll(/[^A-Z]/g, '')];
}
