import type Long from 'long';
import { ZabError } from '../../model/errors.ts';
import { ZXID_NONE } from '../../model/zxid.ts';
import type { Clock } from '../../seams/clock.ts';
import type { Session } from '../../session/api.ts';
import { checkedPath } from '../../session/arguments.ts';
import type { ZnodeData } from '../../tree/znode-data.ts';
import { octetsFromBytes, octetsFromText, octetsToBytes } from '../../util/bytes.ts';
import { ExactlyOnce } from '../exactly-once.ts';
import { makeFolder } from '../locks/line.ts';
import { steadily } from '../waits.ts';
import { type Codec, checkedCodec, decoded, encoded } from './codecs.ts';

/** A value as it was at one moment. */
export interface Versioned<T> {
  readonly value: T;
  /** Grows by 1 with each change. -1 while the znode does not exist. */
  readonly version: number;
  /** The transaction that has set the value. 0 while the znode does not exist. */
  readonly zxid: Long;
}

/** The version of a znode that does not exist. */
const MISSING = -1;

/** A znode whose data is one value. */
export class ValueZnode<T> {
  readonly path: string;
  readonly #codec: Codec<T>;
  readonly #initial: T;
  readonly #initialData: Uint8Array | string;
  readonly #clock: Clock;

  constructor(path: string, codec: Codec<T>, initial: T, clock: Clock) {
    this.path = checkedPath(path);
    this.#codec = checkedCodec(codec);
    this.#initial = initial;
    this.#clock = clock;
    this.#initialData = this.encode(initial);
  }

  /** Throws BAD_ARGUMENTS for a value that cannot be stored. */
  encode(value: T): Uint8Array | string {
    return encoded(this.#codec, value, this.path);
  }

  /** The value as the server of the session has it. Throws MARSHALLING_ERROR if it cannot be read. */
  async read(session: Session, signal?: AbortSignal): Promise<Versioned<T>> {
    try {
      const znode = await steadily(session, signal, () => session.getData(this.path, { signal }));
      return { value: this.#valueOf(znode), version: znode.stat.version, zxid: znode.stat.mzxid };
    } catch (error) {
      if (!(error instanceof ZabError) || error.code !== 'NO_NODE') throw error;
      return { value: this.#initialValue(), version: MISSING, zxid: ZXID_NONE };
    }
  }

  /** Sets the data exactly once, if the znode has that version. Without one it may have any. Resolves to false if it has another. */
  async write(session: Session, data: Uint8Array | string, version?: number, signal?: AbortSignal): Promise<boolean> {
    const expected = version === MISSING ? 0 : version;
    if (version === MISSING && !(await this.#begin(session, signal))) return false;
    const once = ExactlyOnce.of(session, this.path, this.#clock, this.#initialData);
    try {
      await once.multi([{ type: 'setData', path: this.path, data, version: expected }], signal);
      return true;
    } catch (error) {
      if (error instanceof ZabError && error.code === 'BAD_VERSION') return false;
      throw error;
    }
  }

  /**
   * Makes the znode with the initial value. Resolves to false if it has another one: clients of
   * Curator make it with the first value that they set.
   */
  async #begin(session: Session, signal?: AbortSignal): Promise<boolean> {
    const initial = this.#initialData;
    await makeFolder(session, this.path, signal, initial);
    const { value, version } = await this.read(session, signal);
    return version === 0 && String(this.encode(value)) === String(initial);
  }

  /** An object is decoded for each read, as a stored value is, so that no two readers share it. */
  #initialValue(): T {
    if (typeof this.#initial !== 'object' || this.#initial === null) return this.#initial;
    const data = this.#initialData;
    try {
      return this.#codec.decode(octetsToBytes(typeof data === 'string' ? octetsFromText(data) : octetsFromBytes(data)));
    } catch {
      // A placeholder that the codec's check refuses.
      return this.#initial;
    }
  }

  /** A znode without data, or with empty data that is no value, is as kazoo's recipes make it: not set yet. */
  #valueOf({ data }: ZnodeData): T {
    if (data === null) return this.#initialValue();
    try {
      return decoded(this.#codec, data, this.path);
    } catch (error) {
      if (data.length === 0) return this.#initialValue();
      throw error;
    }
  }
}
