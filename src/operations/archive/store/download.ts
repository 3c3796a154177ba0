import type { SnapshotSink } from '../../../base/model/records.ts';
import { ZXID_NONE } from '../../../base/model/zxid.ts';
import { asError } from '../../../base/util/exceptions.ts';
import { SnapshotFileReader } from '../../../io/wire/snapshot.ts';
import type { StoreClient } from './store-client.ts';

/** A download can end early without an error, so one attempt does not prove that a backup is corrupt. */
const ATTEMPTS = 3;

/** The content of a backup is at fault, and not its store. */
export class BadBackup extends Error {}

/** Turns any error of `parse` into a {@link BadBackup}. */
export function judged<T>(parse: () => T): T {
  try {
    return parse();
  } catch (error) {
    throw new BadBackup(asError(error).message);
  }
}

/** Reads a backup into a sink, and checks its structure and its checksums. Returns the sink, and the size in bytes. */
export async function download<Sink extends SnapshotSink>(
  store: StoreClient,
  name: string,
  newSink: () => Sink,
): Promise<{ readonly sink: Sink; readonly bytes: number }> {
  for (let attempt = 1; ; attempt++) {
    const sink = newSink();
    const reader = new SnapshotFileReader(ZXID_NONE, sink);
    let bytes = 0;
    const consume = (piece: Uint8Array): void => {
      bytes += piece.length;
      judged(() => reader.push(piece));
    };
    try {
      await store.read(name, consume, 'large');
      judged(() => reader.end());
      return { sink, bytes };
    } catch (error) {
      if (!(error instanceof BadBackup) || attempt === ATTEMPTS) throw error;
    }
  }
}
