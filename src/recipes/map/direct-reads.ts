import type { KeptSession } from '../../api/kept-session.ts';
import type { Session } from '../../api/session.ts';
import { MAX_KEY_LENGTH } from '../../base/model/map-keys.ts';
import { badArgument } from '../../client/session/arguments.ts';
import { isSameSession } from '../../client/session/internals.ts';
import { isInRepeatable } from '../../client/session/repeatable.ts';
import { bytesOf, decoded } from '../values/codecs.ts';
import type { Attempt } from './attempt.ts';
import type { Copies } from './copies.ts';
import type { Draft, MapParts } from './draft.ts';
import { Footprint } from './footprint.ts';
import { immutable, readable } from './immutable.ts';

/*
 * The function of an update or a transaction can read a map without `tx`. If the call writes to that map or has joined
 * it, a read of one key goes through the draft, so that it is checked. No operation can check a read of all keys, so
 * that is refused. Other maps are read as usual.
 */

type AnyMap = MapParts<unknown, never>;

/** Has the reads of the function that is on the stack. */
export const running: { reads: DirectReads | undefined } = { reads: undefined };

const INSTEAD_OF_ALL =
  'count the keys in a key of their own, as in tx.set("count", (tx.get("count") ?? 0) + 1), or write const keys = [...map.keys()] before the call and read each with tx.get(key)';

/** The direct reads of one run of a function. */
export class DirectReads {
  readonly #attempt: Attempt;
  /** The map of the call, and those that it has joined. */
  readonly #joined: AnyMap[];
  /** The other maps that were read. */
  #others: Set<AnyMap> | undefined;
  /** The keys that were read through a draft. */
  #keys: string[] | undefined;
  readonly #copies: Copies | undefined;

  constructor(attempt: Attempt, own: AnyMap, copies?: Copies) {
    this.#copies = copies;
    this.#attempt = attempt;
    this.#joined = [own];
  }

  during<Value, Result>(fn: (value: Value) => Result, value: Value): Result {
    const outer = running.reads;
    running.reads = this;
    try {
      return fn(value);
    } finally {
      running.reads = outer;
    }
  }

  /** Refuses a map that was read before, because that read did not see the calls that precede this one. */
  join(map: AnyMap): void {
    if (this.#joined.includes(map)) return;
    for (const other of this.#others ?? [])
      if (this.#isSameMap(map, other))
        throw badArgument(
          'the transaction has read this map before tx.in(map), which cannot be checked: write tx.in(map).get(key)',
          map.layout.path,
        );
    this.#joined.push(map);
  }

  /** Whether a recipe with this source uses the session of the call. */
  usesSession(source: Session | KeptSession): boolean {
    const current = ('current' in source ? source.current : source) ?? source;
    return source === this.#joined[0].source() || isSameSession(current, this.#attempt.session);
  }

  /** The draft that must answer a read of this key, if any. A key that cannot be stored is always missing. */
  draftFor(map: AnyMap, key: string): Draft<unknown, never> | undefined {
    const joined = this.#joinedAs(map);
    if (joined === undefined || typeof key !== 'string' || key.length > MAX_KEY_LENGTH) return undefined;
    (this.#keys ??= []).push(key);
    return this.#attempt.draftOf(joined);
  }

  /** For an update of `key` that has read further keys. After a conflict, it must take its turn at the one at fault. */
  footprintWith(key: string): Footprint | undefined {
    if (this.#keys === undefined) return undefined;
    const [{ layout }, footprint] = [this.#joined[0], new Footprint()];
    for (const read of [key, ...this.#keys]) footprint.read(layout.entryOf(read), layout.queueOf(read));
    footprint.write(layout.entryOf(key));
    return footprint;
  }

  /** The value is frozen, as it is outside the function. */
  get<T>(map: MapParts<T, never>, key: string): T | undefined {
    const draft = this.draftFor(map, key);
    if (draft === undefined) return map.contents.get(key);
    // The draft throws if the entry is unreadable.
    if (!draft.has(key)) return draft.get(key) as undefined;
    this.#copies?.noteSource(draft, key);
    const shared = draft.parts === map && !draft.isWritten(key) ? map.contents.get(key) : undefined;
    return shared ?? readable(immutable(decoded(map.codec, bytesOf(draft.dataOf(key)), map.layout.entryOf(key))));
  }

  /** Throws BAD_ARGUMENTS if the call would have to check this read of all keys. */
  checkReadOfAll(map: AnyMap, call: string): void {
    if (this.#joinedAs(map) === undefined) return;
    const problem = `${call} reads all keys inside an update or a transaction of this map, which cannot be checked for conflicts`;
    throw badArgument(`${problem}: ${INSTEAD_OF_ALL}`, map.layout.path);
  }

  /** The map through which the call uses the entries of `map`. */
  #joinedAs(map: AnyMap): AnyMap | undefined {
    // A listener that the function has caused to run is no part of it.
    if (!isInRepeatable()) return undefined;
    const joined = this.#joined.find((one) => this.#isSameMap(one, map));
    if (joined === undefined) (this.#others ??= new Set()).add(map);
    return joined;
  }

  /** With another session, the same path can be in another chroot or another ensemble. */
  #isSameMap(joined: AnyMap, map: AnyMap): boolean {
    return joined === map || (joined.layout.path === map.layout.path && this.usesSession(map.source()));
  }
}
