import type { SnapshotSource } from '../model/records.ts';
import { SnapshotFileWriter } from '../wire/snapshot.ts';

/** The bytes of a snapshot file, made as they are read. */
export async function* snapshotFile(source: SnapshotSource): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    const writer = new SnapshotFileWriter(source);
    // The writer uses the memory of a piece again, and `slice` of a Buffer would not copy it.
    for (let piece = writer.next(); piece !== null; piece = writer.next()) yield new Uint8Array(piece);
  } finally {
    source.close();
  }
}
