import type Long from 'long';
import type { Session } from '../../api/session.ts';
import { ZXID_NONE } from '../../base/model/zxid.ts';
import { type Octets, octetsFromBytes, octetsFromText } from '../../base/util/bytes.ts';
import type { Clock } from '../../seams/clock.ts';
import { oneIn } from '../runtime/clock-scope.ts';
import { recipePath } from '../runtime/options.ts';
import { hasCode, retried } from '../runtime/retry.ts';
import { BatchTime } from '../runtime/writer/batch-time.ts';
import type { MarkerLocation } from '../runtime/writer/markers.ts';
import { createParent } from '../runtime/znodes/parents.ts';
import {
  bytesOf,
  type Codec,
  checkedCodec,
  decoded,
  encoded,
  encodedInitial,
  isCheckedJson,
  type Stored,
} from './codecs.ts';
import { resultOf } from './function-result.ts';
import { updated } from './revisions.ts';

/** A value with its version. */
export interface Versioned<T> {
  readonly value: T;
  /** Incremented by each update. -1 while the znode does not exist. */
  readonly version: number;
  /** The transaction that set the value. 0 while the znode does not exist. */
  readonly zxid: Long;
}

/** The data of a znode. Null means that no value is set. */
export type Data = Uint8Array | string | null;

/** The result of a read, before it is decoded. */
export interface Snapshot extends Omit<Versioned<unknown>, 'value'> {
  readonly data: Data;
  /** The transaction that created the znode. 0 while it does not exist. */
  readonly czxid: Long;
  /** The last transaction that changed its children. */
  readonly pzxid: Long;
}

/** The result of a read. */
export interface Reading<T> extends Snapshot {
  readonly value: T;
}

/** The version of a znode that does not exist. */
export const MISSING = -1;

export const octetsOf = (data: Uint8Array | string): Octets =>
  typeof data === 'string' ? octetsFromText(data) : octetsFromBytes(data);

/** Reads a znode from the session's server. */
export async function snapshotOf(session: Session, path: string, signal?: AbortSignal): Promise<Snapshot> {
  try {
    const { data, stat } = await retried(session, signal, () => session.getData(path, { signal }));
    return { data, version: stat.version, zxid: stat.mzxid, czxid: stat.czxid, pzxid: stat.pzxid };
  } catch (error) {
    if (!hasCode(error, 'NO_NODE')) throw error;
    return { data: null, version: MISSING, zxid: ZXID_NONE, czxid: ZXID_NONE, pzxid: ZXID_NONE };
  }
}

/** A znode whose data is one value. */
export class ValueZnode<T, Input = T> {
  readonly path: string;
  readonly clock: Clock;
  readonly #codec: Codec<T, Input>;
  readonly #initial: Input;
  /** The data with which the znode is created. Null if the initial value is a placeholder that readers would reject. */
  readonly #initialData: Data;

  constructor(path: string, codec: Codec<T, Input>, initial: Input, clock: Clock) {
    this.path = recipePath(path);
    this.#codec = checkedCodec(codec);
    this.clock = clock;
    this.#initial = initial;
    this.#initialData = encodedInitial(codec, initial, this.path);
  }

  /** The markers are its children. Creating the first one also creates the znode. */
  get markers(): MarkerLocation {
    return { parent: this.path, data: this.#initialData, clock: this.clock };
  }

  /** Throws BAD_ARGUMENTS for a value that cannot be stored, or that readers would reject. */
  encode(value: Input, room?: number): Uint8Array | string {
    return encoded(this.#codec, value, this.path, room);
  }

  /** The function that runs `change`, and tells `updated` whose result it returns. */
  updaterFor<Run extends (value: T) => unknown>(change: Run, run: Run): Run {
    return isCheckedJson(this.#codec) ? (((old) => resultOf(change, run(old))) as Run) : run;
  }

  /** Like `encode`, for an update of the `old` data. It has the value that readers get. */
  updated(old: Data, value: Input): Stored<T> {
    return updated(this.#codec, () => (old?.length ? old : this.#initialData), value, this.path);
  }

  /**
   * Decodes a private copy of the value. Throws MARSHALLING_ERROR if the codec rejects the data. Null data, or empty data
   * that does not decode, means "not set yet". kazoo's recipes create such znodes.
   */
  decode(data: Data): T {
    if (data === null)
      return this.#initialData === null ? (this.#initial as unknown as T) : this.#decodeCopy(this.#initialData);
    try {
      return this.#decodeCopy(data);
    } catch (error) {
      if (data.length === 0) return this.decode(null);
      throw error;
    }
  }

  /** Reads the value from the session's server. Throws MARSHALLING_ERROR if it cannot be decoded. */
  async read(session: Session, signal?: AbortSignal): Promise<Versioned<T>> {
    const { value, version, zxid } = await this.inspect(session, signal);
    return { value, version, zxid };
  }

  /** Like `read`, with the fields that only recipes need. */
  async inspect(session: Session, signal?: AbortSignal): Promise<Reading<T>> {
    const found = await snapshotOf(session, this.path, signal);
    // The replies to a burst of reads arrive together, and each is decoded.
    const time = oneIn({ session, clock: this.clock }, BatchTime);
    while (time.pause !== undefined) await time.pause;
    const begun = this.clock.now();
    const value = this.decode(found.data);
    time.spendSince(begun);
    return { ...found, value };
  }

  /**
   * Creates the znode with the initial value. Resolves to undefined if it has another value: Curator's clients create
   * it with the first value that they set.
   */
  async create(session: Session, signal?: AbortSignal): Promise<Snapshot | undefined> {
    await createParent(session, this.path, signal, this.#initialData).catch((error: unknown) => {
      // A parent was deleted concurrently. The write's marker recreates it.
      if (!hasCode(error, 'NO_NODE')) throw error;
    });
    const found = await snapshotOf(session, this.path, signal);
    return this.isUnset(found) ? found : undefined;
  }

  /** Whether no value has been set. The znode can exist all the same, for the sake of its markers. */
  isUnset({ version, data }: Snapshot): boolean {
    return version <= 0 && this.#isInitial(data);
  }

  #isInitial(data: Data): boolean {
    if (data === null || octetsOf(data) === octetsOf(this.#initialData ?? '')) return true;
    if (data.length > 0) return false;
    try {
      this.#decodeCopy(data);
      return false;
    } catch {
      return true;
    }
  }

  /** A value that is a view of the data could mutate it. */
  #decodeCopy(data: Uint8Array | string): T {
    return decoded(this.#codec, bytesOf(data), this.path);
  }
}
