import { ZabError } from '../../base/model/errors.ts';

/*
 * Rejects the promise of a call so that the error's stack includes the line that made the call.
 *
 * No caller code is on the stack when the response arrives. V8 knows which functions await a promise, but it adds them
 * to a stack trace only inside a reaction that leads to that promise. So the error of a failed call captures its stack
 * in such a reaction, one microtask later. Successful calls have no extra cost.
 */

/**
 * Rejects the promise of a call in the next microtask. `resolve` and `reject` are those of its `new
 * Promise`.
 */
export function fail(resolve: (value: never) => void, reject: (error: unknown) => void, error: unknown): void {
  const reaction = (): void => {
    if (error instanceof ZabError) Error.captureStackTrace(error, reaction);
    reject(error);
  };
  // This `then` leads V8 to the promise of the call. After the rejection `resolve` has no effect.
  void Promise.resolve()
    .then(reaction)
    .then(resolve as () => void);
}
