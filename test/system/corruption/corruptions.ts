import { LogReader, SECTOR } from '../../../src/io/wire/txnlog.ts';

/** One way to corrupt a file. */
export interface Damage {
  readonly kind: 'flip' | 'zero' | 'truncate' | 'delete';
  readonly offset: number;
}

/** The content after the damage; undefined if the file is gone. */
export function damaged(bytes: Uint8Array, { kind, offset }: Damage): Uint8Array | undefined {
  if (kind === 'delete') return undefined;
  const copy = Uint8Array.from(bytes);
  if (kind === 'truncate') return copy.subarray(0, offset);
  if (kind === 'zero') return copy.fill(0, offset, offset + SECTOR);
  copy[offset] ^= 1 << (offset % 8);
  return copy;
}

/** Up to `count` numbers from 0 to `size - 1`, evenly spread, with the first and the last. */
const spread = (size: number, count: number): number[] =>
  size === 0 ? [] : Array.from({ length: count }, (_, i) => Math.round((i * (size - 1)) / (count - 1)));

/** Damages at `count` offsets of each kind, and in a log also at record boundaries and length fields. */
export function damagesOf(bytes: Uint8Array, count: number): Damage[] {
  let size = bytes.length;
  while (size > 0 && bytes[size - 1] === 0) size--;
  const records: number[] = [];
  new LogReader((_zxid, _payload, offset) => records.push(offset) > 0).push(bytes);
  const starts = spread(records.length, count).map((i) => records[i]);
  const at = (kind: Damage['kind'], offsets: number[]): Damage[] =>
    [...new Set(offsets)].map((offset) => ({ kind, offset }));
  return [
    ...at('flip', [...spread(size, count), ...starts.map((start) => start + 10)]),
    ...at(
      'zero',
      spread(Math.ceil(size / SECTOR), count).map((sector) => sector * SECTOR),
    ),
    ...at('truncate', [...spread(size, count), ...starts]),
    ...at('delete', [0]),
  ];
}
