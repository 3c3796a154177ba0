import type { OpenFile } from './file-system.ts';

/** The arguments of {@link OpenFile.write}. */
export interface FileWrite {
  readonly bytes: Uint8Array;
  readonly length: number;
  readonly position: number;
}

/**
 * Writes `first` and then, only if that has succeeded, `second`. `done` gets the error of each; that of a write that
 * was not attempted is null.
 */
export type WriteChain = (
  first: FileWrite,
  second: FileWrite,
  done: (firstError: Error | null, secondError: Error | null) => void,
) => void;

/** A file of this library's own file systems, whose write can follow one to another file in the same trip to a thread. */
export interface ChainingFile extends OpenFile {
  /** The chain for a write of `length` bytes to `other` and then one to this file; undefined if there is none now. */
  chainAfter?(other: OpenFile, length: number): WriteChain | undefined;
}
