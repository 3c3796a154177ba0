import { DataError } from '../../base/model/errors.ts';
import { octetsFromText, octetsToBytes } from '../../base/util/bytes.ts';
import { adler32 } from '../wire/adler32.ts';
import type { Steps } from './steps.ts';

export const bytesOf = (text: string): Uint8Array => octetsToBytes(octetsFromText(text));

/** The Adler-32 of a text in UTF-8. */
export function checksumOf(text: string): number {
  const bytes = bytesOf(text);
  return adler32(bytes, 0, bytes.length);
}

export const corrupt = (message: string): DataError => new DataError('CORRUPT', message);

/** The result of a read; null if it finds corruption. */
export function* unlessCorrupt<T>(read: Steps<T>): Steps<T | null> {
  try {
    return yield* read;
  } catch (error) {
    if (error instanceof DataError) return null;
    throw error;
  }
}
