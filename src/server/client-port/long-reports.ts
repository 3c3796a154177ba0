import type Long from 'long';
import { LongMap } from '../../base/util/long-map.ts';
import type { WatchedPath } from './port-view.ts';

/*
 * The reports that grow with the watches and the ephemeral znodes. They are made in small steps, between which the
 * server goes on, so they are no snapshot of one moment.
 */

/** A computation that yields between its steps. `PortView.inSlices` runs it. */
export type Stepwise<T> = Generator<void, T>;

/** A text in pieces, each of which is one step. A piece can be empty. */
export type Pieces = Generator<string | undefined, void>;

/** Joining this many pieces at a time keeps the final join short. */
const PIECES_PER_CHUNK = 4096;

export function* joined(pieces: Pieces): Stepwise<string> {
  const [chunks, chunk]: string[][] = [[], []];
  for (const piece of pieces) {
    if (piece && chunk.push(piece) === PIECES_PER_CHUNK) chunks.push(chunk.splice(0).join(''));
    yield;
  }
  return [...chunks, ...chunk].join('');
}

export function* watchesBySession(watches: Iterable<WatchedPath>): Generator<undefined, [Long, string[]][]> {
  const bySession = new LongMap<string[]>();
  const lists: [Long, string[]][] = [];
  for (const [path, sessions] of watches) {
    for (const session of sessions) {
      if (bySession.get(session)?.push(path) !== undefined) continue;
      const paths = [path];
      bySession.set(session, paths);
      lists.push([session, paths]);
    }
    yield;
  }
  return lists;
}

export interface WatchCounts {
  readonly sessions: number;
  readonly paths: number;
  readonly total: number;
}

export function* countWatches(watches: Iterable<WatchedPath>): Generator<undefined, WatchCounts> {
  const seen = new LongMap<true>();
  let [paths, total] = [0, 0];
  for (const [, sessions] of watches) {
    for (const session of sessions) seen.set(session, true);
    paths++;
    total += sessions.length;
    yield;
  }
  return { sessions: seen.size, paths, total };
}
