import type { SnapshotSource } from '../../base/model/records.ts';
import { SnapshotFileWriter } from '../../io/wire/snapshot.ts';
import type { Turns } from './pacing.ts';

/** Streams a snapshot file, generated on demand. Downloads take `turns` with each other and with the replica. */
export async function* snapshotFile(source: SnapshotSource, turns: Turns): AsyncGenerator<Uint8Array, void, undefined> {
  try {
    const writer = new SnapshotFileWriter(source);
    for (let piece = writer.next(); piece !== null; piece = writer.next()) {
      // The writer reuses the memory of a chunk, and `slice` of a Buffer would not copy it.
      yield new Uint8Array(piece);
      await turns.take();
    }
  } finally {
    source.close();
  }
}
