import type { Clock } from '../seams/clock.ts';
import { abortError } from '../session/calls.ts';
import { Cancelled, run, type Step, type Steps } from '../storage/steps.ts';
import { storageError } from '../storage/storage-error.ts';
import { asError } from '../util/assert.ts';

/** A running server may delete or truncate files while they are read. Then they are read again. */
export const READ_ATTEMPTS = 3;

/** Runs steps to their end, unless `signal` aborts. */
export function finished<T>(clock: Clock, steps: Steps<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(abortError(signal, undefined, 'not-done'));
    const abort = (): void => running.cancel(new Cancelled('the reading was given up'));
    const running = run(clock, steps, (error, value) => {
      signal?.removeEventListener('abort', abort);
      if (error === null) resolve(value as T);
      else reject(error instanceof Cancelled ? abortError(signal!, undefined, 'not-done') : storageError(error));
    });
    signal?.addEventListener('abort', abort);
  });
}

/**
 * Runs steps, and yields between them what they have put into `found`. No step is made while the
 * consumer is busy, so `found` stays small. What the steps have opened is closed, also when the
 * consumer leaves the loop.
 */
export async function* streamed<T>(
  steps: Steps<unknown>,
  found: T[],
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void, undefined> {
  let next: Step | null = stepOf(steps.next());
  const proceed = async (from: Step): Promise<void> => {
    // If the steps throw, they are over.
    next = null;
    const { error, value } = await made(from);
    next = stepOf(error === null ? steps.next(value) : steps.throw(error));
  };
  try {
    while (next !== null) {
      yield* found.splice(0);
      if (signal?.aborted) throw abortError(signal, undefined, 'not-done');
      await proceed(next);
    }
  } catch (error) {
    yield* found.splice(0);
    throw storageError(asError(error));
  } finally {
    while (next !== null) await proceed(next.always ? next : GIVEN_UP).catch(() => {});
  }
  yield* found.splice(0);
}

/** A step that fails, instead of one that would go on reading. */
const GIVEN_UP: Step = { call: (done) => done(new Cancelled('the reader has left')), always: true };

const stepOf = (result: IteratorResult<Step, unknown>): Step | null => (result.done ? null : result.value);

const made = ({ call }: Step): Promise<{ readonly error: Error | null; readonly value?: unknown }> =>
  new Promise((resolve) => call((error, value) => resolve({ error, value })));
