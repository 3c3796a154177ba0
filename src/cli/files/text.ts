import { printable } from '../../base/util/printable.ts';
import { permissionsText } from '../../client/session/audit-entry.ts';
import { type Acl, formatZxid, Long } from '../../index.ts';
import type { Output } from '../output.ts';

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

export const aclText = (acl: readonly Acl[]): string =>
  acl.map(({ scheme, id, perms }) => `${scheme}:${id}:${permissionsText(perms)}`).join(',');

/** Any field: a number as it is, a zxid or an id in hex, bytes and ACLs as above. */
export function valueText(value: unknown): string {
  if (Long.isLong(value)) return formatZxid(value);
  if (value === null || value instanceof Uint8Array) return dataText(value);
  if (Array.isArray(value)) return typeof value[0] === 'object' ? aclText(value as Acl[]) : value.join(',');
  return String(value);
}

export const mebibytes = (bytes: number): string => `${Math.round(bytes / 0x100000)} MiB`;

/** Returns a function that shows the progress of work on files. */
export const progressOn =
  (output: Output) =>
  (read: number, written = 0): void =>
    output.progress(`read ${mebibytes(read)}${written === 0 ? '' : `, written ${mebibytes(written)}`}`);
