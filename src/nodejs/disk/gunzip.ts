import { createGunzip, type Gunzip as GunzipStream } from 'node:zlib';
import { asError } from '../../base/util/exceptions.ts';
import { type Gunzip, GunzipError } from '../../seams/gunzip.ts';

/** Decompresses gzip data with `node:zlib`. */
export const nodeGunzip = (take: (chunk: Uint8Array) => void): Gunzip => new NodeGunzip(take);

class NodeGunzip implements Gunzip {
  readonly #gunzip: GunzipStream = createGunzip();
  #waiting: ((error: Error | null) => void) | null = null;
  #failure: Error | null = null;
  /** zlib ends the stream automatically when padding follows the data, and then completes no more calls. */
  #hasEnded = false;

  constructor(take: (chunk: Uint8Array) => void) {
    this.#gunzip.on('data', (chunk: Uint8Array) => {
      if (this.#failure !== null) return;
      try {
        take(chunk);
      } catch (error) {
        this.#fail(asError(error));
      }
    });
    this.#gunzip.on('error', (error: NodeJS.ErrnoException) => {
      // zlib's own errors have codes such as Z_BUF_ERROR (truncated data) and Z_DATA_ERROR.
      const isData = error.code?.startsWith('Z_') === true;
      this.#fail(isData ? new GunzipError(error.message, error.code === 'Z_BUF_ERROR') : error);
    });
    this.#gunzip.on('end', () => {
      this.#hasEnded = true;
      this.#settle(this.#failure);
    });
  }

  push(chunk: Uint8Array, done: (error: Error | null) => void): void {
    if (this.#awaitsStream(done)) this.#gunzip.write(chunk, () => this.#settle(this.#failure));
  }

  end(done: (error: Error | null) => void): void {
    if (this.#awaitsStream(done)) this.#gunzip.end();
  }

  close(): void {
    this.#waiting = null;
    this.#gunzip.destroy();
  }

  /** Registers a call's callback. Returns false if the stream has ended, so that the result is already known. */
  #awaitsStream(done: (error: Error | null) => void): boolean {
    this.#waiting = done;
    if (!this.#hasEnded && this.#failure === null) return true;
    void Promise.resolve().then(() => this.#settle(this.#failure));
    return false;
  }

  #fail(error: Error): void {
    this.#failure ??= error;
    this.#settle(this.#failure);
  }

  #settle(error: Error | null): void {
    const done = this.#waiting;
    this.#waiting = null;
    done?.(error);
  }
}
