import { type Octets, octetsToText } from '../util/bytes.ts';

/** How a number is stored in a znode. The codecs of the recipes and the leader's increments share these. */
export interface NumberFormat {
  readonly name: string;
  /** The values that it holds, for messages. */
  readonly range: string;
  holds(value: number): boolean;
  /** `value` must be one that it holds. */
  write(value: number): Octets;
  /** Throws for data that is no such number. */
  read(data: Octets): number;
}

const TWO_32 = 2 ** 32;

const wordOf = (value: number): string =>
  String.fromCharCode(value >>> 24, (value >>> 16) & 0xff, (value >>> 8) & 0xff, value & 0xff);

const wordAt = (data: Octets, at: number): number =>
  (data.charCodeAt(at) << 24) |
  (data.charCodeAt(at + 1) << 16) |
  (data.charCodeAt(at + 2) << 8) |
  data.charCodeAt(at + 3);

function checkLength({ length }: Octets, expected: number): void {
  if (length !== expected) throw new RangeError(`it has ${length} bytes instead of ${expected}`);
}

function within(format: NumberFormat, value: number): number {
  if (!format.holds(value)) throw new RangeError(`${value} is not ${format.range}`);
  return value;
}

/** Four bytes, the most significant first. */
export const INT: NumberFormat = {
  name: 'int',
  range: 'a 32-bit integer',
  holds: (value) => (value | 0) === value,
  write: (value) => wordOf(value) as Octets,
  read(data) {
    checkLength(data, 4);
    return wordAt(data, 0);
  },
};

/** Eight bytes, the most significant first. */
export const LONG: NumberFormat = {
  name: 'long',
  range: 'a safe integer (at most 2^53 - 1)',
  holds: Number.isSafeInteger,
  write: (value) => (wordOf(Math.floor(value / TWO_32)) + wordOf(value)) as Octets,
  read(data) {
    checkLength(data, 8);
    return within(LONG, wordAt(data, 0) * TWO_32 + (wordAt(data, 4) >>> 0));
  },
};

/** Decimal text. */
export const DECIMAL: NumberFormat = {
  name: 'decimal',
  range: 'a finite number in the safe range',
  holds: (value) => Math.abs(value) <= Number.MAX_SAFE_INTEGER,
  write: (value) => String(value) as Octets,
  read(data) {
    const digits = octetsToText(data).trim();
    if (!/^[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)?$/i.test(digits)) throw new TypeError('it is not a decimal number');
    return within(DECIMAL, Number(digits));
  },
};

export const NUMBER_FORMATS: ReadonlyMap<string, NumberFormat> = new Map(
  [INT, LONG, DECIMAL].map((format) => [format.name, format]),
);
