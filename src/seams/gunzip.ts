import { setErrorName } from '../base/util/error-name.ts';

/** Decompresses one gzip stream incrementally. Every callback is called exactly once, and never synchronously. */
export interface Gunzip {
  /** Decompresses a chunk, and calls `done` when it is ready for the next. `chunk` must not change until then. */
  push(chunk: Uint8Array, done: (error: Error | null) => void): void;
  /** Signals the end of the input. Calls `done` when everything has been decompressed and delivered. */
  end(done: (error: Error | null) => void): void;
  /** Releases its resources. No callback is called afterwards. */
  close(): void;
}

/**
 * Starts a stream; `take` receives the decompressed bytes in order. An error thrown by `take` ends the stream and is
 * passed on unchanged. Invalid data is a {@link GunzipError}.
 */
export type NewGunzip = (take: (chunk: Uint8Array) => void) => Gunzip;

/** The data cannot be decompressed. */
export class GunzipError extends Error {
  /** @param incomplete the data is valid but truncated */
  constructor(
    message: string,
    readonly incomplete: boolean,
  ) {
    super(message);
  }
}
setErrorName(GunzipError, 'GunzipError');
