import { asError } from '../../base/util/exceptions.ts';
import { abortError } from '../../client/session/calls.ts';
import { Cancelled, type ChainStep, run, type Steps } from '../../io/storage/steps.ts';
import { storageError } from '../../io/storage/storage-error.ts';
import type { Clock } from '../../seams/clock.ts';

/** A running server can delete or truncate files while they are being read. The read is then retried. */
export const READ_ATTEMPTS = 3;

/** Runs steps to completion, unless `signal` aborts. */
export function runToCompletion<T>(clock: Clock, steps: Steps<T>, signal: AbortSignal | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    if (signal?.aborted) return reject(abortError(signal, undefined, 'not-done'));
    const abort = (): void => running.cancel(new Cancelled('the read was aborted'));
    // An invalid signal throws here, before any step can throw it in a callback.
    signal?.addEventListener('abort', abort);
    const running = run(clock, steps, (error, value) => {
      signal?.removeEventListener('abort', abort);
      if (error === null) resolve(value as T);
      else reject(error instanceof Cancelled ? abortError(signal!, undefined, 'not-done') : storageError(error));
    });
  });
}

/**
 * Runs steps, and between them yields what they have added to `found`. No step runs while the consumer is busy, so
 * `found` stays small. Whatever the steps have opened is closed, even when the consumer leaves the loop.
 */
export async function* streamResults<T>(
  steps: Steps<unknown>,
  found: T[],
  signal: AbortSignal | undefined,
): AsyncGenerator<T, void, undefined> {
  let next: ChainStep | null = stepOf(steps.next());
  const proceed = async (from: ChainStep): Promise<void> => {
    // If the steps throw, they are over.
    next = null;
    const { error, value } = await runStep(from);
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
    while (next !== null) await proceed(next.always ? next : CANCELLED_STEP).catch(() => {});
  }
  yield* found.splice(0);
}

/** A failing step that replaces one that would continue reading. */
const CANCELLED_STEP: ChainStep = {
  call: (done) => done(new Cancelled('the consumer has stopped reading')),
  always: true,
};

const stepOf = (result: IteratorResult<ChainStep, unknown>): ChainStep | null => (result.done ? null : result.value);

const runStep = ({ call }: ChainStep): Promise<{ readonly error: Error | null; readonly value?: unknown }> =>
  new Promise((resolve) => call((error, value) => resolve({ error, value })));
