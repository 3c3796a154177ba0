import { indentedJson, isJson } from './json-text.ts';

const numbers = new Intl.NumberFormat('en', { maximumFractionDigits: 1 });

export const count = (value: number): string => numbers.format(value);

/** A count with its noun, as in `1 path` and `2 paths`. */
export const counted = (value: number, noun: string): string => `${count(value)} ${noun}${value === 1 ? '' : 's'}`;

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'];

export function bytes(value: number): string {
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${numbers.format(value)} ${UNITS[unit]}`;
}

const STEPS = [
  [86_400_000, 'd'],
  [3_600_000, 'h'],
  [60_000, 'min'],
  [1000, 's'],
] as const;

/** A length of time in its largest unit, from ms. */
export function duration(ms: number): string {
  const [size, unit] = STEPS.find(([least]) => ms >= least) ?? [1, 'ms'];
  return `${numbers.format(Math.floor((ms / size) * 10) / 10)} ${unit}`;
}

const two = (value: number): string => String(value).padStart(2, '0');

/** The browser's time zone at that time, as in `UTC+01:00`. */
export function zone(ms: number): string {
  const offset = -new Date(ms).getTimezoneOffset();
  const minutes = Math.abs(offset);
  return offset === 0 ? 'UTC' : `UTC${offset < 0 ? '-' : '+'}${two(Math.floor(minutes / 60))}:${two(minutes % 60)}`;
}

/** The time of day in the browser's time zone. */
export function clock(ms: number): string {
  const date = new Date(ms);
  return `${two(date.getHours())}:${two(date.getMinutes())}:${two(date.getSeconds())}`;
}

/** The date, the time of day and the time zone. */
export function time(ms: number): string {
  const date = new Date(ms);
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(ms)} ${zone(ms)}`;
}

export const bytesOf = (base64: string): Uint8Array => Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));

export type DataFormat = 'text' | 'json' | 'hex';

/** Data in the form that suits it: JSON, text, or bytes. */
export function bestFormat(data: Uint8Array): DataFormat {
  const text = textOf(data);
  if (text === undefined) return 'hex';
  if (/^\s*[[{]/.test(text) && isJson(text.trimStart())) return 'json';
  // Only control characters suggest bytes. Invisible ones, such as joiners, are part of ordinary text.
  return /[^\P{Cc}\s]/u.test(text) ? 'hex' : 'text';
}

/** Keeps a byte order mark. Undefined if the data is not UTF-8. */
export function textOf(data: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data);
  } catch {
    return undefined;
  }
}

export function shown(data: Uint8Array, form: DataFormat): string {
  if (form === 'hex') return hexLines(data);
  const text = new TextDecoder().decode(data);
  return form === 'json' && isJson(text) ? indentedJson(text) : text;
}

/** A hex dump with 16 bytes per line, followed by their ASCII characters. */
function hexLines(data: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < data.length; at += 16) {
    const part = [...data.subarray(at, at + 16)];
    const hex = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const letters = part.map((byte) => (byte >= 0x20 && byte < 0x7f ? String.fromCharCode(byte) : '.')).join('');
    lines.push(`${at.toString(16).padStart(6, '0')}  ${hex.padEnd(47)}  ${letters}`);
  }
  return lines.join('\n');
}
