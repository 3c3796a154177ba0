import Long from 'long';
import type { Request, ZnodeRecord } from '../../../base/model/records.ts';
import { formatZxid } from '../../../base/model/zxid.ts';
import { requestBody } from '../../../io/wire/requests.ts';
import { LogEntry } from '../../../zab/entry.ts';
import { Packet, type QuorumMessage } from '../../../zab/messages.ts';
import { bytesDifference } from '../noise.ts';

/** A message, or one znode of a snapshot, because a transport can batch those differently. */
export type Item = QuorumMessage | { readonly type: 'znode'; readonly node: ZnodeRecord };

export const itemsOf = (messages: readonly QuorumMessage[]): Item[] =>
  messages.flatMap((message): Item | Item[] =>
    message.type === Packet.SNAPSHOT_NODES ? message.nodes.map((node) => ({ type: 'znode', node })) : message,
  );

export const nameOf = ({ type }: Item): string =>
  Object.entries(Packet).find(([, code]) => code === type)?.[0] ?? String(type);

/** Works like {@link difference}, but accepts the changes that the contract allows on a quorum link. */
export function itemDifference(got: Item, sent: Item): string | undefined {
  if (got.type !== sent.type) return `${nameOf(got)} arrived in its place`;
  if (got.type === Packet.SNAP && got.znodes === undefined) return difference(got, { ...sent, znodes: undefined });
  if (got.type === Packet.REQUEST && sent.type === Packet.REQUEST && got.request)
    return difference(got, { ...sent, request: inFormOf(got.request, sent.request) });
  return difference(got, sent);
}

/** A request can arrive with its record, its body or both. */
function inFormOf(got: Request, sent: Request): Request {
  if (sent.record === null || got.body === null) return sent;
  return { ...sent, record: got.record === null ? null : sent.record, body: requestBody(sent.record) };
}

/**
 * Names the first field that differs, or returns undefined. It ignores the class of a byte array, the signedness of a
 * Long, the order of fields, undefined fields and the cache of a log entry.
 */
export function difference(got: unknown, sent: unknown, path = 'message'): string | undefined {
  if (got === sent) return undefined;
  if (isBytes(got) && isBytes(sent)) {
    const wrong = bytesDifference(got, sent);
    return wrong && `${path}: ${wrong}`;
  }
  if (Long.isLong(got) && Long.isLong(sent) && got.low === sent.low && got.high === sent.high) return undefined;
  if (!hasFields(got) || !hasFields(sent) || lengthOf(got) !== lengthOf(sent))
    return `${path} is ${shown(got)} instead of ${shown(sent)}`;
  for (const key of sent instanceof LogEntry ? ['zxid', 'bytes'] : Object.keys({ ...sent, ...got })) {
    const wrong = difference(got[key], sent[key], `${path}.${key}`);
    if (wrong !== undefined) return wrong;
  }
  return undefined;
}

/** Under Jest, a Buffer is not an instance of the global Uint8Array. */
const isBytes = (value: unknown): value is Uint8Array => ArrayBuffer.isView(value);

const hasFields = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' && value !== null && !isBytes(value) && !Long.isLong(value);

const lengthOf = (value: unknown): number => (Array.isArray(value) ? value.length : -1);

function shown(value: unknown): string {
  if (Long.isLong(value)) return `the Long ${formatZxid(value.toUnsigned())}`;
  if (isBytes(value)) return `${value.length} bytes`;
  if (Array.isArray(value)) return `a list of ${value.length}`;
  if (typeof value === 'string') return `${JSON.stringify(value.slice(0, 80))} (length ${value.length})`;
  return hasFields(value) ? 'an object' : String(value);
}
