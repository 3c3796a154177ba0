import { keyAt, MAX_KEY_LENGTH, nameOf, turnOf } from '../../base/model/map-keys.ts';
import { DELETIONS_PREFIX, EXPIRY_PREFIX, MAP_INTERNALS, MARKER_PREFIX, TURNS } from '../../base/model/recipe-names.ts';
import { hashOf } from '../../base/util/fnv-hash.ts';
import { show } from '../../base/validation/values.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { childPath } from '../runtime/znodes/own-znode.ts';

/* The znodes of a map (docs/internals/recipes.md#the-znodes-of-a-map). All clients must agree on everything here. */

/** The number of deletion counters. A deletion conflicts only with the readers of keys that share its counter. */
const COUNTERS = 64;

/** Throws BAD_ARGUMENTS unless `key` can be stored. */
export function checkKey(key: string, path: string): void {
  if (typeof key !== 'string') throw badArgument(`a key must be a string, not ${show(key)}`, path);
  if (key.length > MAX_KEY_LENGTH)
    throw badArgument(`a key of ${key.length} characters exceeds the limit of ${MAX_KEY_LENGTH}`, path);
}

export const counterIndexOf = (key: string): number => hashOf(key) % COUNTERS;

export class MapLayout {
  readonly path: string;
  /** The parent of everything but the entries. */
  readonly internal: string;
  readonly #entries: string;
  readonly #expiries: string;
  readonly #counters: string;
  /** The paths of the counters that were used. V8 hashes a new string each time it is looked up. */
  readonly #counterPaths: string[] = new Array(COUNTERS);
  readonly #markers: string;

  constructor(path: string) {
    this.path = path;
    this.#entries = childPath(path, '');
    this.internal = childPath(path, MAP_INTERNALS);
    this.#expiries = `${this.internal}/${EXPIRY_PREFIX}`;
    this.#counters = `${this.internal}/${DELETIONS_PREFIX}`;
    this.#markers = `${this.internal}/${MARKER_PREFIX}`;
  }

  entryOf(key: string): string {
    return this.#entries + nameOf(key);
  }

  expiryOf(key: string): string {
    return this.#expiries + nameOf(key);
  }

  /**
   * The znode whose version counts the deletions of `key`, among others. The entry's own version restarts at 0 when it
   * is recreated, so it cannot prove alone that the entry is unchanged.
   */
  counterOf(key: string): string {
    const index = counterIndexOf(key);
    return (this.#counterPaths[index] ??= this.#counters + index);
  }

  /** The queue of the sessions that contend for one key or deletion counter, or else for the whole map. */
  queueOf(key?: string): string {
    return `${this.internal}/${TURNS}${key === undefined ? '' : turnOf(key)}`;
  }

  /** The key, if `path` is an entry. */
  entryAt(path: string): string | undefined {
    return keyAt(path, this.#entries.length);
  }

  /** The key, if `path` is the expiry of one. */
  expiryAt(path: string): string | undefined {
    return path.startsWith(this.#expiries) ? keyAt(path, this.#expiries.length) : undefined;
  }

  isCounter(path: string): boolean {
    return path.startsWith(this.#counters);
  }

  /** Whether `path` is a marker or a queue of the writers, which readers do not need. */
  isTransient(path: string): boolean {
    return path.startsWith(this.#markers);
  }
}
