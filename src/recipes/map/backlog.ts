import { ZabError } from '../../model/errors.ts';

/** The writes of a map that run at a time. More would only wait for a marker, at a far higher cost. */
const MAX_RUNNING = 128;
/** The limits on running and waiting writes together. They equal the defaults of a node. */
const MAX_WRITES = 100_000;
const MAX_BYTES = 512 * 1024 * 1024;

/** A write in a {@link Backlog}. */
export class Place {
  /** Resolves when the write may run. Undefined if it did not have to wait. */
  admitted: Promise<void> | undefined;
  admit: (() => void) | undefined;
  /** Where it waits. Undefined once it runs. */
  line: Line | undefined;
  previous: Place | undefined;
  next: Place | undefined;

  constructor(
    readonly key: string | undefined,
    readonly bytes: number,
  ) {}
}

/** A linked list, so that a cancelled write leaves in constant time. */
class Line {
  first: Place | undefined;
  #last: Place | undefined;

  push(place: Place): void {
    place.line = this;
    place.previous = this.#last;
    if (this.#last === undefined) this.first = place;
    else this.#last.next = place;
    this.#last = place;
  }

  remove(place: Place): void {
    const { previous, next } = place;
    if (previous === undefined) this.first = next;
    else previous.next = next;
    if (next === undefined) this.#last = previous;
    else next.previous = previous;
    place.line = place.previous = place.next = undefined;
  }
}

/**
 * Orders and limits the writes of a map. Those for one key run one at a time, and so do transactions, which have no key.
 * Only the first of each competes for a slot, so a busy key does not delay the others.
 */
export class Backlog {
  readonly #path: string;
  /** The writes that wait only for a slot. */
  readonly #ready = new Line();
  /** For each key with a write that runs or is ready, the later ones. */
  readonly #later = new Map<string | undefined, Line | null>();
  #running = 0;
  #writes = 0;
  #bytes = 0;

  constructor(path: string) {
    this.#path = path;
  }

  /** Throws OVERLOADED. Call `leave` when the write has settled or is cancelled. */
  join(key: string | undefined, bytes: number): Place {
    if (this.#writes >= MAX_WRITES) throw this.#overloaded(`${MAX_WRITES} writes`);
    if (this.#writes > 0 && this.#bytes + bytes > MAX_BYTES) throw this.#overloaded(`${MAX_BYTES} bytes of writes`);
    this.#writes++;
    this.#bytes += bytes;
    const place = new Place(key, bytes);
    let later = this.#later.get(key);
    if (later === null) this.#later.set(key, (later = new Line()));
    if (later === undefined) this.#later.set(key, null);
    if (later === undefined && this.#running < MAX_RUNNING) this.#running++;
    else {
      (later ?? this.#ready).push(place);
      place.admitted = new Promise((resolve) => (place.admit = resolve));
    }
    return place;
  }

  leave(place: Place): void {
    const { key, line } = place;
    this.#writes--;
    this.#bytes -= place.bytes;
    if (line === undefined) this.#running--;
    else line.remove(place);
    if (line !== undefined && line !== this.#ready) return;
    const successor = this.#later.get(key)?.first;
    if (successor === undefined) this.#later.delete(key);
    else {
      successor.line!.remove(successor);
      this.#ready.push(successor);
    }
    const { first } = this.#ready;
    if (first === undefined || this.#running === MAX_RUNNING) return;
    this.#ready.remove(first);
    this.#running++;
    first.admit!();
  }

  #overloaded(limit: string): ZabError {
    const message = `OVERLOADED ${this.#path}: the map has reached its limit of ${limit} pending; nothing was sent`;
    return new ZabError('OVERLOADED', message, 'not-done', this.#path);
  }
}
