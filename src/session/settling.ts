import { ZabError } from '../model/errors.ts';

/*
 * Settles the promise of a call such that the stack of a rejection has the line that made the call.
 *
 * No code of the caller is on the stack when the answer comes. V8 knows which functions await a
 * promise, but it names them only to a reaction that leads to this promise. So the error of a
 * failed call gets its stack in such a reaction, one microtask later. A call that succeeds has no
 * extra cost.
 */

/** Captures the stack of an error again. Only V8 is sure to have it. */
const { captureStackTrace } = Error as { captureStackTrace?: (error: Error, below: unknown) => void };

/**
 * Rejects the promise of a call in the next microtask. `resolve` and `reject` are those of its `new
 * Promise`.
 */
export function fail(resolve: (value: never) => void, reject: (error: unknown) => void, error: unknown): void {
  const reaction = (): void => {
    if (error instanceof ZabError) captureStackTrace?.(error, reaction);
    reject(error);
  };
  // This `then` leads V8 to the promise of the call. After the rejection `resolve` has no effect.
  void Promise.resolve()
    .then(reaction)
    .then(resolve as () => void);
}
