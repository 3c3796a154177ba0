import { tooLarge } from '../../client/session/arguments.ts';
import { internalsOf } from '../../client/session/internals.ts';

/*
 * An operation takes far more memory while it is planned than in a request. So a call with any number of them must fail
 * as soon as they cannot fit, long before the session checks the exact size.
 */

/** The least that an operation takes in a request in bytes: a check of the root. */
export const LEAST_OPERATION = 18;
/** The least that a create takes besides its path and its data. */
export const LEAST_CREATE = 37;

/** Throws BAD_ARGUMENTS if a request of at least `bytes` is too large. The limit of a kept session can be unknown. */
export function checkRequestSize(source: object, bytes: number, path: string): void {
  const { maxRequestBytes = Number.POSITIVE_INFINITY } = internalsOf(source);
  if (bytes > maxRequestBytes) throw tooLarge(`at least ${bytes}`, maxRequestBytes, path);
}

/**
 * The size beyond which a value is not worth encoding, in bytes. One that repeats a part can be small in memory and vast
 * as JSON. Below that size the session reports the exact one.
 */
export const roomForValue = (source: object): number =>
  2 * (internalsOf(source).maxRequestBytes ?? Number.POSITIVE_INFINITY);
