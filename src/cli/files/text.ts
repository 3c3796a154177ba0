import { type Acl, formatZxid, Long, Perms } from '../../index.ts';
import { printable } from '../../util/printable.ts';

/* Values of logs and snapshots on one line. */

export const timeText = (ms: number): string => (Math.abs(ms) <= 8.64e15 ? new Date(ms).toISOString() : String(ms));

/** Text with its control characters escaped, or the bytes as base64. */
export function dataText(data: Uint8Array | null): string {
  if (data === null) return 'null';
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(data);
    return printable(JSON.stringify(text));
  } catch {
    return `base64:${Buffer.from(data).toString('base64')}`;
  }
}

const LETTERS = [
  [Perms.CREATE, 'c'],
  [Perms.DELETE, 'd'],
  [Perms.READ, 'r'],
  [Perms.WRITE, 'w'],
  [Perms.ADMIN, 'a'],
] as const;

export const aclText = (acl: readonly Acl[]): string =>
  acl
    .map(
      ({ scheme, id, perms }) =>
        `${scheme}:${id}:${LETTERS.map(([bit, letter]) => (perms & bit ? letter : '')).join('')}`,
    )
    .join(',');

/** Any field: a number as it is, a zxid or an id in hex, bytes and ACLs as above. */
export function valueText(value: unknown): string {
  if (Long.isLong(value)) return formatZxid(value);
  if (value === null || value instanceof Uint8Array) return dataText(value);
  if (Array.isArray(value)) return typeof value[0] === 'object' ? aclText(value as Acl[]) : value.join(',');
  return String(value);
}
