import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { ZabError } from '../../model/errors.ts';
import { ZXID_NONE } from '../../model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import { checkedPath } from '../../session/arguments.ts';
import { copyOfData } from '../../session/copies.ts';
import { type Octets, octetsFromBytes, octetsFromText, octetsToBytes } from '../../util/bytes.ts';
import { ExactlyOnce } from '../exactly-once.ts';
import { createParent } from '../parents.ts';
import { retryOnConnectionLoss } from '../waits.ts';
import { type Codec, checkedCodec, decoded, encoded } from './codecs.ts';

/** A value with its version. */
export interface Versioned<T> {
  readonly value: T;
  /** Incremented by each update. -1 while the znode does not exist. */
  readonly version: number;
  /** The transaction that set the value. 0 while the znode does not exist. */
  readonly zxid: Long;
}

/** A value with its stored form. */
export interface Stored<T> {
  readonly value: T;
  readonly data: Uint8Array | string;
}

/** The result of a read. */
export interface Reading<T> extends Versioned<T>, Stored<T> {
  /** The transaction that created the znode. 0 while it does not exist. */
  readonly czxid: Long;
  /** The last transaction that changed its children. */
  readonly pzxid: Long;
}

/** The version of a znode that does not exist. */
export const MISSING = -1;

export const octetsOf = (data: Uint8Array | string): Octets =>
  typeof data === 'string' ? octetsFromText(data) : octetsFromBytes(data);

/** A znode whose data is one value. */
export class ValueZnode<T> {
  readonly path: string;
  readonly #codec: Codec<T>;
  readonly #initial: Stored<T>;
  readonly #clock: Clock;

  constructor(path: string, codec: Codec<T>, initial: T, clock: Clock) {
    this.path = checkedPath(path);
    this.#codec = checkedCodec(codec);
    this.#clock = clock;
    this.#initial = { value: initial, data: this.encode(initial) };
  }

  /** Throws BAD_ARGUMENTS for a value that cannot be stored. */
  encode(value: T): Uint8Array | string {
    return encoded(this.#codec, value, this.path);
  }

  /** Reads the value from the session's server. Throws MARSHALLING_ERROR if it cannot be decoded. */
  async read(session: Session, signal?: AbortSignal): Promise<Versioned<T>> {
    const { value, version, zxid } = await this.inspect(session, signal);
    return { value, version, zxid };
  }

  /** Like `read`, with the fields that only recipes need. */
  async inspect(session: Session, signal?: AbortSignal): Promise<Reading<T>> {
    try {
      const { data, stat } = await retryOnConnectionLoss(session, signal, () => session.getData(this.path, { signal }));
      const stored = this.#stored(data);
      return {
        value: stored.value,
        data: stored.data,
        version: stat.version,
        zxid: stat.mzxid,
        czxid: stat.czxid,
        pzxid: stat.pzxid,
      };
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
      return { ...this.copyOf(this.#initial), version: MISSING, zxid: ZXID_NONE, czxid: ZXID_NONE, pzxid: ZXID_NONE };
    }
  }

  /**
   * Sets the data exactly once, provided that the znode has the version `basis` or is unchanged since that reading.
   * Without `basis` the write is unconditional. Resolves to false on a conflict.
   */
  async write(
    session: Session,
    data: Uint8Array | string,
    basis?: number | Reading<T>,
    signal?: AbortSignal,
  ): Promise<boolean> {
    const version = typeof basis === 'object' ? basis.version : basis;
    const expected = version === MISSING ? 0 : version;
    let reading = typeof basis === 'object' ? basis : undefined;
    if (version === MISSING) {
      reading = await this.create(session, signal);
      if (reading === undefined) return false;
    }
    const once = ExactlyOnce.of(session, this.path, this.#clock, this.#initial.data);
    try {
      await once.multi([{ type: 'setData', path: this.path, data, version: expected }], signal, reading);
      return true;
    } catch (error) {
      if (error instanceof ZabError && error.code === 'BAD_VERSION') return false;
      throw error;
    }
  }

  /**
   * Creates the znode with the initial value. Resolves to undefined if it has another value: Curator's clients create
   * it with the first value that they set.
   */
  async create(session: Session, signal?: AbortSignal): Promise<Reading<T> | undefined> {
    const initial = this.#initial.data;
    await createParent(session, this.path, signal, initial).catch((error: unknown) => {
      // A parent was deleted concurrently. The write's marker recreates it.
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
    });
    const found = await this.inspect(session, signal);
    return found.version <= 0 && String(this.encode(found.value)) === String(initial) ? found : undefined;
  }

  /** Decodes an object again, so that the result is not shared. */
  copyOf(stored: Stored<T>): Stored<T> {
    const { value, data } = stored;
    if (typeof value !== 'object' || value === null) return stored;
    try {
      return { value: this.#codec.decode(octetsToBytes(octetsOf(data))), data };
    } catch {
      // A placeholder that the codec's check rejects.
      return stored;
    }
  }

  /** Null data, or empty data that does not decode, means "not set yet". kazoo's recipes create such znodes. */
  #stored(data: Uint8Array | null): Stored<T> {
    if (data === null) return this.copyOf(this.#initial);
    try {
      const value = decoded(this.#codec, data, this.path);
      // A value that is a view of the data could mutate it.
      return { value, data: ArrayBuffer.isView(value) ? copyOfData(data) : data };
    } catch (error) {
      if (data.length === 0) return this.copyOf(this.#initial);
      throw error;
    }
  }
}
