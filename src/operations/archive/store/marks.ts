import { bytesOf } from '../../../io/storage/checksums.ts';
import type { StoreClient } from './store-client.ts';

/* A mark is the entry that the proposer of an ensemble writes, so that the other founders can show that they see it. */

const NAME = /^founder\.([\w.-]+)\.(\d+)$/;

/** Undefined if this is not the name of a mark. */
export const fleetOfMark = (name: string): string | undefined => NAME.exec(name)?.[1];

/** The ids of the instances of `fleet` whose marks are among `names`. */
export const marksAmong = (names: readonly string[], fleet: string): number[] =>
  names.filter((name) => fleetOfMark(name) === fleet).map((name) => Number(NAME.exec(name)![2]));

export const writeMark = (store: StoreClient, fleet: string, id: number): Promise<void> =>
  store.write(`founder.${fleet}.${id}`, [bytesOf('The next backup of this fleet removes this entry.\n')]);

/** A mark that stays does no harm, and the next call tries it again. */
export async function removeMarks(store: StoreClient, names: readonly string[], fleet: string): Promise<void> {
  try {
    for (const name of names) if (fleetOfMark(name) === fleet) await store.remove(name);
  } catch {
    // The pruning of the backups reports a store that refuses deletions.
  }
}
