import { DataError, Long, type SnapshotSink, type SnapshotSource, type ZnodeRecord, zxidHex } from 'zab-ensemble';

/** Text that sorts like the zxid. SQLite's integers are signed, so they would misorder large zxids. */
export const keyOf = (zxid: Long): string => zxidHex(zxid).padStart(16, '0');
export const zxidOf = (key: string): Long => Long.fromString(key, true, 16);

/** Reads a snapshot into JSON. The data of a znode is a string with one character per byte, which JSON preserves. */
export function encodeSnapshot(source: SnapshotSource): Uint8Array {
  const nodes: ZnodeRecord[] = [];
  for (let batch = source.next(1000); batch.length > 0; batch = source.next(1000)) nodes.push(...batch);
  const snapshot = { zxid: source.zxid, head: source.head, nodes, digest: source.digest() };
  return Buffer.from(JSON.stringify(snapshot, (_, value) => (Long.isLong(value) ? { long: keyOf(value) } : value)));
}

export function replaySnapshot(bytes: Uint8Array, sink: SnapshotSink): void {
  const { zxid, head, nodes, digest } = parse(Buffer.from(bytes).toString());
  sink.begin(zxid, head);
  sink.nodes(nodes);
  sink.end(digest);
}

function parse(json: string) {
  try {
    return JSON.parse(json, (_, value) => (value?.long ? zxidOf(value.long) : value));
  } catch (cause) {
    throw new DataError('CORRUPT', 'the newest snapshot is not valid JSON', { cause });
  }
}
