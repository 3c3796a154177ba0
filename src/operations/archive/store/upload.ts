import { asError } from '../../../base/util/exceptions.ts';

type Pieces = AsyncIterable<Uint8Array> | Iterable<Uint8Array>;
type Next = IteratorResult<Uint8Array, undefined>;

const END: Next = { done: true, value: undefined };
const never = (): Promise<never> => new Promise(() => {});

/**
 * The data of one call of a store's `write`. It ends normally only if it is complete, and its failure must not become
 * an uncaught exception (docs/internals/protocol/backups.md#abandoned-calls).
 */
export class Upload {
  /** Data in memory stays valid, so a store that is late can still finish. */
  readonly #isInMemory: boolean;
  /** Undefined when the rest of the data is not available. */
  #source: AsyncIterator<Uint8Array> | Iterator<Uint8Array> | undefined;
  #bytes = 0;
  #isComplete = false;
  #isWriting = true;
  #failure: Error | undefined;

  constructor(
    private readonly name: string,
    data: Pieces,
  ) {
    this.#isInMemory = Symbol.iterator in data;
    this.#source = Symbol.iterator in data ? data[Symbol.iterator]() : data[Symbol.asyncIterator]();
  }

  /** Settles like `write`, but rejects as soon as the data fails. `progress` gets the number of bytes so far. */
  run(write: (data: AsyncIterable<Uint8Array>) => Promise<unknown>, progress: (bytes: number) => void): Promise<void> {
    return new Promise((resolve, reject) => {
      const data: AsyncIterableIterator<Uint8Array, undefined> = {
        [Symbol.asyncIterator]: () => data,
        next: () =>
          this.#next(progress).catch((error: unknown) => {
            this.#failure ??= asError(error);
            reject(this.#failure);
            // After the end of `write`, nothing is known to handle an error.
            return this.#isWriting ? Promise.reject(this.#failure) : never();
          }),
        return: async () => {
          this.#source = undefined;
          return END;
        },
        throw: (error: unknown) => {
          this.#source = undefined;
          // `Readable.from` passes a failure back, and emits it when this settles. `pipe` has no listener for it.
          return error === this.#failure ? never() : Promise.reject(error);
        },
      };
      new Promise((done) => done(write(data))).finally(() => (this.#isWriting = false)).then(() => resolve(), reject);
    });
  }

  /** Must be called when the call is over, before the source of the data is closed. */
  end(): void {
    if (!this.#isInMemory) this.#source = undefined;
  }

  async #next(progress: (bytes: number) => void): Promise<Next> {
    if (this.#isComplete) return END;
    progress(this.#bytes);
    let next: IteratorResult<Uint8Array> | undefined;
    try {
      next = await this.#source?.next();
    } catch (error) {
      // A generator that has thrown would report its end to the next call.
      this.#source = undefined;
      throw error;
    }
    if (next === undefined || this.#source === undefined)
      throw new Error(`the attempt to write ${this.name} was abandoned`);
    if (next.done) {
      this.#isComplete = true;
      return END;
    }
    this.#bytes += next.value.length;
    progress(this.#bytes);
    return { done: false, value: next.value };
  }
}
